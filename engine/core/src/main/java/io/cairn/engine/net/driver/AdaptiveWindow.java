package io.cairn.engine.net.driver;

import java.util.concurrent.TimeUnit;

/**
 * Decides how many bytes of one stream may be on the network. The aim is a full path with a short queue, because heartbeats wait in that queue too.
 * <ul>
 * <li>A window that is in use doubles with each round trip until the first congestion, and then grows by about a tenth.
 * <li>If the queueing delay stays above {@link #QUEUE_MAX_NS} for a round trip, the window shrinks to a little less than the path holds. That
 * empties the queue, so all streams on the path keep seeing its base round trip.
 * <li>Heavy loss shrinks it too, because a queue may overflow before it causes that delay. Light loss does not.
 * </ul>
 *
 * <p>Owned by the driver's receiver thread.
 */
final class AdaptiveWindow {
    static final int INITIAL_LENGTH = 128 << 10;
    static final int LENGTH_MIN = 16 << 10;
    static final long QUEUE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(10);

    /** On a slow link one long datagram takes most of {@link #QUEUE_MAX_NS}, so a little jitter looks like a queue. */
    private static final int DATAGRAMS_MIN = 8;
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
    private boolean isQueueLong;
    /** While the queue is long, only a measurement begun after this time confirms it. One pause of a process delays all the earlier ones. */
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
        if (nowNs - recoveredNs < 0) {
            return;
        }
        lostBytes += skippedBytes;
        final long usedBytes = Math.max(receivedBytes, previousReceivedBytes);
        if (lostBytes >= Math.max(HEAVY_LOSS_DATAGRAMS * mtuLength, HEAVY_LOSS * usedBytes)) {
            shrink(LOSS_FACTOR, nowNs);
        } else if (!isQueueLong && length < 2 * usedBytes) {
            resize(length + bytes * (hasSeenCongestion ? GROWTH + GROWTH_BYTES / length : 1));
        }
    }

    /** Call this after each measurement of the round trip. */
    void onRoundTrip(final long nowNs) {
        final long latestNs = roundTrip.latestNs();
        if (latestNs - roundTrip.baseNs() <= QUEUE_MAX_NS) {
            isQueueLong = false;
        } else if (!isQueueLong) {
            isQueueLong = true;
            confirmAfterNs = nowNs;
        } else if (nowNs - latestNs - confirmAfterNs >= 0) {
            if (length <= lengthMin && latestNs > 2 * roundTrip.baseNs()) {
                // Shrinking has not helped, so the route is longer or the queue belongs to other traffic.
                roundTrip.resetBase();
            }
            shrink(Math.max(FACTOR_MIN, DRAIN_FACTOR * roundTrip.baseNs() / latestNs), nowNs);
        }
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
