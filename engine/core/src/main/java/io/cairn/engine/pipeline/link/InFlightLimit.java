package io.cairn.engine.pipeline.link;

import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes in a queue to what it delivers in its round trip plus {@link #QUEUE_NS}. That keeps the path busy and the queue short. Owned by
 * one thread.
 *
 * <p>The rate is measured in rounds. A round begins at a delivery, or when the queue stops being empty, and ends when the first item added after that
 * is delivered. So it lasts at least a round trip, and a burst of acknowledgements does not pass for a fast path.
 */
public final class InFlightLimit {
    private static final long BYTES_MIN = 128 << 10;
    private static final long QUEUE_NS = TimeUnit.MILLISECONDS.toNanos(200);
    /** A longer delay is taken for a stall and not for distance. */
    private static final long ROUND_TRIP_MAX_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** Callers read their clock about this often. */
    private static final long ROUND_MIN_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** An unused limit returns to its minimum in this time, because the path may have changed. */
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long NO_MARK = Long.MAX_VALUE;

    /** Never below {@link #BYTES_MIN}. */
    private long limitBytes = BYTES_MIN;
    /** Running totals. The second never exceeds the first. */
    private long addedBytes;
    private long deliveredBytes;
    /** When the current round began, and {@link #deliveredBytes} at that time. */
    private long roundStartNs;
    private long roundStartBytes;
    /** The value of {@link #deliveredBytes} that ends the round, and when that item was added. */
    private long markBytes = NO_MARK;
    private long markNs;
    /** The least delay since the queue was last short. The delay of a long queue must not count as distance, or the limit would feed itself. */
    private long roundTripNs;

    /** Returns true if nothing more may be added. Until then an item of any length may, so an empty queue takes the longest one. */
    public boolean isReached() {
        return addedBytes - deliveredBytes >= limitBytes;
    }

    public long limitBytes() {
        return limitBytes;
    }

    /** Returns about how long the path is busy with one byte. */
    public double nsPerByte() {
        return (double)(roundTripNs + QUEUE_NS) / limitBytes;
    }

    public void onAdded(final int bytes, final long nowNs) {
        if (addedBytes == deliveredBytes) {
            limitBytes = decayedLimit(nowNs - roundStartNs, IDLE_NS);
            beginRound(nowNs);
        }
        addedBytes += bytes;
        if (markBytes == NO_MARK) {
            markBytes = addedBytes;
            markNs = nowNs;
        }
    }

    /** Records how many of the added bytes are still undelivered. Report a burst of deliveries in one call. */
    public void onRemaining(final long bytes, final long nowNs) {
        deliveredBytes = addedBytes - bytes;
        if (deliveredBytes < markBytes) {
            return;
        }
        final boolean wasShort = markBytes - roundStartBytes <= 2 * BYTES_MIN;
        roundTripNs = Math.min(nowNs - markNs, wasShort ? ROUND_TRIP_MAX_NS : roundTripNs);
        final long targetNs = roundTripNs + QUEUE_NS;
        final long roundNs = Math.max(ROUND_MIN_NS, nowNs - roundStartNs);
        final long measuredBytes = (long)((double)(deliveredBytes - roundStartBytes) * targetNs / roundNs);
        // A quick round may have had little to carry, so it lowers the limit only a little.
        limitBytes = Math.max(measuredBytes, decayedLimit(roundNs, targetNs));
        beginRound(nowNs);
    }

    /** Forgets the queue and the path. */
    public void reset() {
        deliveredBytes = addedBytes;
        markBytes = NO_MARK;
        limitBytes = BYTES_MIN;
        roundTripNs = 0;
    }

    private long decayedLimit(final long elapsedNs, final long lifetimeNs) {
        return Math.max(BYTES_MIN, (long)(limitBytes * (1 - (double)Math.max(0, elapsedNs) / lifetimeNs)));
    }

    private void beginRound(final long nowNs) {
        roundStartNs = nowNs;
        roundStartBytes = deliveredBytes;
        markBytes = NO_MARK;
    }
}
