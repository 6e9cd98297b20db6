package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many bytes of one stream may be on the network. The aim is a full path with a short queue, because heartbeats wait in that queue too.
 * <ul>
 * <li>A window that is in use doubles with each round trip until the first congestion, and then grows by about a tenth.
 * <li>It stops growing while the round trip exceeds its base by more than {@link #QUEUE_MAX_NS} and the path's jitter. Waits for a core and other
 * chance delays then pass, but a queue stays.
 * <li>If the delay stays, the window shrinks to a little less than the path holds. That empties the queue, so all streams on the path keep seeing
 * its base round trip. If the delay does not fall, the window was not its cause, and is restored.
 * <li>Heavy loss shrinks it too, because a queue may overflow before it causes that delay. Light loss does not.
 * </ul>
 *
 * <p>A delay counts as a queue only if it behaves like one. It must persist for {@link #STANDING_NS}, or for one round trip if it comes with loss and
 * without jitter. It must have grown gradually, since sudden rises count as jitter. And the stream must have at least half of the smallest window in
 * flight.
 *
 * <p>Owned by the driver's receiver thread.
 */
final class AdaptiveWindow {
    static final int INITIAL_LENGTH = 128 << 10;
    static final int LENGTH_MIN = 16 << 10;
    static final long QUEUE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /** On a slow link one long datagram takes most of {@link #QUEUE_MAX_NS}, so a little jitter looks like a queue. */
    private static final int DATAGRAMS_MIN = 8;
    /** How long a delay must stay. Within {@link RoundTrip#PERIOD_NS}, the queue must also have drained, or it would become the base. */
    private static final double STANDING_NS = TimeUnit.SECONDS.toNanos(1);
    /** A delay above both this and the jitter must stay for proportionally less time. */
    private static final double URGENT_NS = TimeUnit.MILLISECONDS.toNanos(20);
    /** The window is not the cause if, at this share of the bytes in flight, the round trip still has {@link #UNCHANGED_SHARE} of its length. */
    private static final double TRIAL_SHARE = 0.7;
    private static final double UNCHANGED_SHARE = 0.9;
    private static final double GROWTH = 0.1;
    /** Added in each round trip whatever the length, so that streams on one path converge on equal shares. */
    private static final double GROWTH_BYTES = 1_024;
    private static final double DRAIN_FACTOR = 0.9;
    private static final double LOSS_FACTOR = 0.7;
    private static final double FACTOR_MIN = 0.5;
    private static final double HEAVY_LOSS = 0.05;
    private static final int HEAVY_LOSS_DATAGRAMS = 4;

    private final RoundTrip roundTrip;
    private final int mtuLength;
    private final int lengthMin;
    private final int lengthMax;
    private double length;
    private boolean hasSeenCongestion;
    private boolean wasShrunkByLoss;
    private boolean isDelayed;
    /** While delayed: since when, the bytes received since then, and the shortest round trip that has confirmed it. */
    private long delayedNs;
    private long delayedBytes;
    private long leastNs;
    /** The length before this delay shrank the window, or 0 if it has not; and the bytes in flight and the round trip at that time. */
    private double formerLength;
    private double formerBytes;
    private long formerNs;
    /** Only a measurement begun after this time confirms a delay. One pause of a process delays all the earlier ones. */
    private long confirmAfterNs;
    /** Loss before this time stems from a window that has shrunk since. */
    private long recoveredNs;
    /** The start of the period over which bytes are counted: a round trip with the longest acceptable queue. */
    private long periodNs;
    private long receivedBytes;
    private long previousReceivedBytes;
    private long lostBytes;

    AdaptiveWindow(final RoundTrip roundTrip, final int mtuLength, final int lengthMax, final long nowNs) {
        this.roundTrip = roundTrip;
        this.mtuLength = mtuLength;
        this.lengthMax = lengthMax;
        lengthMin = Math.min(INITIAL_LENGTH, Math.max(LENGTH_MIN, DATAGRAMS_MIN * mtuLength));
        periodNs = nowNs;
        recoveredNs = nowNs;
        resize(INITIAL_LENGTH);
    }

    int length() {
        return (int)length;
    }

    /** @param skippedBytes the loss that this datagram has revealed, or 0. */
    void onDatagram(final int bytes, final int skippedBytes, final long nowNs) {
        if (nowNs - periodNs > roundTrip.baseNs() + QUEUE_MAX_NS) {
            periodNs = nowNs;
            previousReceivedBytes = receivedBytes;
            receivedBytes = 0;
            lostBytes = 0;
        }
        receivedBytes += bytes;
        delayedBytes += bytes;
        if (nowNs - recoveredNs < 0) {
            return;
        }
        lostBytes += skippedBytes;
        final long usedBytes = Math.max(receivedBytes, previousReceivedBytes);
        if (lostBytes >= Math.max(HEAVY_LOSS_DATAGRAMS * mtuLength, HEAVY_LOSS * usedBytes)) {
            shrink(LOSS_FACTOR, nowNs);
            wasShrunkByLoss = true;
            formerLength = Math.min(formerLength, length);
        } else if (mayGrow() && length < 2 * usedBytes) {
            resize(length + bytes * (isDoubling() ? 1 : GROWTH + GROWTH_BYTES / length));
        }
    }

    private boolean mayGrow() {
        return !isDelayed || formerLength == 0 && roundTrip.latestNs() - roundTrip.baseNs() < roundTrip.jitterNs();
    }

    /** Amid much jitter a delay is weak evidence, so what it has taken from the initial window returns quickly. */
    private boolean isDoubling() {
        return !hasSeenCongestion || length < INITIAL_LENGTH && !wasShrunkByLoss && roundTrip.jitterNs() > 2 * URGENT_NS;
    }

    /** Call this after each measurement of the round trip. */
    void onRoundTrip(final long nowNs) {
        final long latestNs = roundTrip.latestNs();
        // The jitter is not added to the base here. A queue that is never drained becomes the base, and so would grow without end.
        if (latestNs <= Math.max(roundTrip.baseNs() + QUEUE_MAX_NS, roundTrip.jitterNs())) {
            isDelayed = false;
        } else if (!isDelayed) {
            isDelayed = true;
            delayedNs = nowNs;
            delayedBytes = 0;
            leastNs = Long.MAX_VALUE;
            formerLength = 0;
            confirmAfterNs = nowNs;
        } else if (nowNs - latestNs - confirmAfterNs >= 0) {
            leastNs = Math.min(leastNs, latestNs);
            if (formerLength == 0) {
                onDelayAtFullLength(nowNs);
            } else {
                onDelayAfterShrinking(latestNs, nowNs);
            }
        }
    }

    private void onDelayAtFullLength(final long nowNs) {
        final double urgentNs = Math.max(URGENT_NS, roundTrip.jitterNs());
        final boolean hasOverflowed = lostBytes > 0 && roundTrip.jitterNs() < QUEUE_MAX_NS;
        if (!hasOverflowed && nowNs - delayedNs < STANDING_NS * urgentNs / Math.max(urgentNs, leastNs - roundTrip.baseNs())) {
            return;
        }
        formerBytes = (double)delayedBytes * leastNs / (nowNs - delayedNs);
        // No window would restrain a stream that carries less.
        if (2 * formerBytes >= lengthMin) {
            formerLength = length;
            formerNs = leastNs;
            drain(nowNs);
        }
    }

    private void onDelayAfterShrinking(final long latestNs, final long nowNs) {
        if (length <= lengthMin && latestNs > 2 * roundTrip.baseNs()) {
            // The route is longer, or the queue belongs to other traffic.
            roundTrip.resetBase();
        }
        final boolean isUnrelated = length <= Math.max(lengthMin, TRIAL_SHARE * formerBytes) && latestNs > UNCHANGED_SHARE * formerNs;
        // A longer window was reached without delay. The initial one may be flooding the path, together with those of other streams.
        if (isUnrelated && formerLength > INITIAL_LENGTH) {
            resize(formerLength);
            isDelayed = false;
        } else {
            drain(nowNs);
        }
    }

    private void drain(final long nowNs) {
        wasShrunkByLoss = false;
        shrink(Math.max(FACTOR_MIN, DRAIN_FACTOR * Math.min(1, (double)roundTrip.baseNs() / leastNs)), nowNs);
    }

    private void shrink(final double factor, final long nowNs) {
        resize(length * factor);
        hasSeenCongestion = true;
        lostBytes = 0;
        recoveredNs = nowNs + roundTrip.latestNs();
        confirmAfterNs = recoveredNs;
    }

    private void resize(final double wanted) {
        length = Math.min(lengthMax, Math.max(lengthMin, wanted));
    }
}
