package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/** The round trip of one stream's path: the latest, the base without queueing, and the jitter. Owned by the driver's receiver thread. */
final class RoundTrip {
    /** Applies until the sender answers a measurement. */
    static final long ASSUMED_NS = TimeUnit.MILLISECONDS.toNanos(40);
    /** The base is the minimum over two such periods, so it follows a longer route, or a queue that other traffic keeps full. */
    static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(2);

    /** Bounds the waits that derive from a measurement during which a process was paused. */
    private static final long MEASURED_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    /** A window advances in small steps, so its own queue seldom grows by more than this between two measurements. */
    private static final long JUMP_NS = TimeUnit.MILLISECONDS.toNanos(10);
    /** A third of the default election timeout. A queue can hide in the jitter. */
    private static final long JITTER_MAX_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private boolean isMeasured;
    private long latestNs = ASSUMED_NS;
    private long minNs = Long.MAX_VALUE;
    private long previousMinNs;
    private long periodNs;
    private long measuredNs;
    private double jumpsNs;

    void onMeasured(final long durationNs, final long nowNs) {
        if (isMeasured) {
            // One jump counts for little, because it may be the first burst of another stream.
            final long jumpNs = Math.max(0, Math.min(JUMP_NS, Math.min(MEASURED_MAX_NS, durationNs) - latestNs - JUMP_NS));
            jumpsNs = jumpsNs * Math.max(0, 1 - (double)(nowNs - measuredNs) / PERIOD_NS) + jumpNs;
        }
        measuredNs = nowNs;
        latestNs = Math.max(0, Math.min(MEASURED_MAX_NS, durationNs));
        if (!isMeasured || nowNs - periodNs > PERIOD_NS) {
            isMeasured = true;
            periodNs = nowNs;
            previousMinNs = minNs;
            minNs = latestNs;
        }
        minNs = Math.min(minNs, latestNs);
    }

    /** Takes the latest measurement as the base. */
    void resetBase() {
        minNs = latestNs;
        previousMinNs = latestNs;
    }

    /** Returns true if a request cannot have been answered in so short a time. */
    boolean isTooSoonForAnswer(final long durationNs) {
        return isMeasured && durationNs < baseNs() * 3 / 4;
    }

    /** Returns the sum of the round trip's sudden rises in about the last {@link #PERIOD_NS}. */
    long jitterNs() {
        return Math.min(JITTER_MAX_NS, (long)jumpsNs);
    }

    long latestNs() {
        return latestNs;
    }

    long baseNs() {
        return isMeasured ? Math.min(minNs, previousMinNs) : ASSUMED_NS;
    }
}
