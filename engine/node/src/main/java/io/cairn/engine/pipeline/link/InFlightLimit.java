package io.cairn.engine.pipeline.link;

import java.util.concurrent.TimeUnit;

/**
 * Limits the bytes in a queue to what it delivers in its round trip plus {@link #QUEUE_NS}. That keeps the path busy and the queue short. Owned by
 * one thread.
 *
 * <p>The rate is measured in rounds. A round begins at a delivery, or when the queue stops being empty, and ends when the first item added after that
 * is delivered. So it lasts at least a round trip, and a burst of acknowledgements does not pass for a fast path.
 *
 * <p>A narrow path delivers steadily, one message after another. Group commit delivers a batch after a pause, and would deliver a larger one in the
 * same time, so its rate is only what the limit has let it have. The limit therefore also has room for {@link #BATCHES} such batches.
 *
 * <p>A wait of over {@link #QUEUE_NS} that neither a queue nor a narrow path explains opens the limit at once, to {@link #BYTES_MIN} for each 100 ms,
 * because growing from the minimum would take many such waits.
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
    /** One is being synced and one collects. The others let them grow. */
    private static final int BATCHES = 4;
    /** These bound the batches of a disk whose pauses grow with them. Raft has at most four of this length in flight. */
    private static final long BATCH_BYTES_MAX = 1 << 20;
    private static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    /** Half of the longest message that Raft makes of several entries. */
    private static final int HALF_MESSAGE_BYTES = 32 << 10;
    /** A byte takes this long at 0.5 Mbit/s. */
    private static final long NARROWEST_NS_PER_BYTE = 16_000;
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
    /** The time of the round's last delivery, or else of its start, and its longest wait for a delivery. */
    private long deliveredNs;
    private long pauseNs;
    /** The longest item added in this round, and in the one before. No older item is in the queue. */
    private int lengthMax;
    private int previousLengthMax;
    private long previousBatchNs;
    private long syncNs;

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
        lengthMax = Math.max(lengthMax, bytes);
        if (markBytes == NO_MARK) {
            markBytes = addedBytes;
            markNs = nowNs;
        }
    }

    /** Records how many of the added bytes are still undelivered. Report a burst of deliveries in one call. */
    public void onRemaining(final long bytes, final long nowNs) {
        if (addedBytes - bytes > deliveredBytes) {
            pauseNs = Math.max(pauseNs, nowNs - deliveredNs);
            deliveredNs = nowNs;
        }
        deliveredBytes = addedBytes - bytes;
        if (deliveredBytes < markBytes) {
            return;
        }
        final long roundNs = Math.max(ROUND_MIN_NS, nowNs - roundStartNs);
        final double bytesPerNs = (double)(deliveredBytes - roundStartBytes) / roundNs;
        final long batchNs = batchNs(bytesPerNs);
        final boolean wasShort = markBytes - roundStartBytes <= 2 * BYTES_MIN;
        // The room for batches can keep the queue from becoming short after the path has grown longer. Pauses that recur reveal that.
        final long distanceNs = wasShort ? ROUND_TRIP_MAX_NS : Math.max(roundTripNs, Math.min(batchNs, previousBatchNs));
        previousBatchNs = batchNs;
        roundTripNs = Math.min(nowNs - markNs, Math.min(ROUND_TRIP_MAX_NS, distanceNs));
        final long targetNs = roundTripNs + QUEUE_NS;
        final long measuredBytes = (long)(bytesPerNs * targetNs + BATCHES * Math.min(BATCH_BYTES_MAX, bytesPerNs * batchNs));
        // A quick round, or one that was mostly a pause, may have had little to carry, so it lowers the limit only a little.
        limitBytes = Math.max(measuredBytes, decayedLimit(roundNs, targetNs + BATCHES * Math.min(PAUSE_MAX_NS, pauseNs)));
        limitBytes = Math.max(limitBytes, startingBytes(nowNs - markNs));
        beginRound(nowNs);
    }

    /** Records how long an item has waited for a sync, if the owner can see that. */
    public void onSynced(final long durationNs) {
        syncNs = durationNs;
    }

    /**
     * Returns how much of the round's longest pause counts as the wait for a batch. A narrow path pauses too, while it carries a message. Unless a
     * sync explains the pause, only {@link #HALF_MESSAGE_BYTES} of one message count, which just lets batches grow from {@link #BYTES_MIN}.
     */
    private long batchNs(final double bytesPerNs) {
        final int messageBytes = Math.max(2 * HALF_MESSAGE_BYTES, Math.max(lengthMax, previousLengthMax));
        final long carryingNs = (long)((messageBytes - HALF_MESSAGE_BYTES) / bytesPerNs);
        return Math.min(PAUSE_MAX_NS, Math.max(Math.min(pauseNs, syncNs), pauseNs - carryingNs));
    }

    /**
     * Returns the limit to grow from after a round that has measured only latency, or else 0. Such rounds are long, and say nothing of the rate. This
     * assumes the rate that {@link #BYTES_MIN} does, for two waits.
     */
    private long startingBytes(final long delayNs) {
        final long waitNs = Math.max(Math.min(pauseNs, syncNs), pauseNs - (deliveredBytes - roundStartBytes) * NARROWEST_NS_PER_BYTE);
        return waitNs > QUEUE_NS && delayNs < 2 * waitNs + QUEUE_NS ? BYTES_MIN * 2 * Math.min(PAUSE_MAX_NS, waitNs) / QUEUE_NS : 0;
    }

    /** Forgets the queue and the path. */
    public void reset() {
        deliveredBytes = addedBytes;
        markBytes = NO_MARK;
        limitBytes = BYTES_MIN;
        roundTripNs = 0;
        previousBatchNs = 0;
        syncNs = 0;
    }

    private long decayedLimit(final long elapsedNs, final long lifetimeNs) {
        return Math.max(BYTES_MIN, (long)(limitBytes * (1 - (double)Math.max(0, elapsedNs) / lifetimeNs)));
    }

    private void beginRound(final long nowNs) {
        roundStartNs = nowNs;
        roundStartBytes = deliveredBytes;
        deliveredNs = nowNs;
        pauseNs = 0;
        previousLengthMax = lengthMax;
        lengthMax = 0;
        markBytes = NO_MARK;
    }
}
