package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/** The round trip of one stream's path: the latest, and the base without queueing. Owned by the driver's receiver thread. */
final class RoundTrip {
    /** Applies until the sender answers a measurement. On a client's connection, release 0.2.1 never does. */
    static final long ASSUMED_NS = TimeUnit.MILLISECONDS.toNanos(40);
    /** The base is the minimum over two such periods, so it follows a longer route, or a queue that other traffic keeps full. */
    static final long PERIOD_NS = TimeUnit.SECONDS.toNanos(2);

    /** Bounds the waits that derive from a measurement during which a process was paused. */
    private static final long MEASURED_MAX_NS = TimeUnit.SECONDS.toNanos(1);

    private boolean isMeasured;
    private long latestNs = ASSUMED_NS;
    private long minNs = Long.MAX_VALUE;
    private long previousMinNs;
    private long periodNs;

    void onMeasured(final long durationNs, final long nowNs) {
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

    long latestNs() {
        return latestNs;
    }

    long baseNs() {
        return isMeasured ? Math.min(minNs, previousMinNs) : ASSUMED_NS;
    }
}
