package io.cairn.engine.cluster.transfer;

import java.util.concurrent.TimeUnit;

/**
 * The flow control limits and timeouts of a snapshot transfer.
 *
 * @param chunkBytes the maximum payload of one message.
 * @param windowBytes the maximum number of unacknowledged bytes in flight.
 * @param bytesPerSecond the rate limit per receiver, or 0 for none.
 * @param retryIntervalNs the interval at which an unanswered message is repeated.
 * @param silenceTimeoutNs how long the other side may be silent before the transfer fails.
 */
public record TransferSettings(int selfId, int chunkBytes, long windowBytes, long bytesPerSecond, long retryIntervalNs, long silenceTimeoutNs) {
    /** The default payload size of a chunk, in bytes. */
    public static final int CHUNK_BYTES = 16 << 10;
    private static final long WINDOW_BYTES = 4 << 20;
    private static final long RETRY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SILENCE_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(10);

    /** Returns the default settings with the given rate limit per receiver; 0 means no limit. */
    public static TransferSettings of(final int selfId, final long bytesPerSecond) {
        return new TransferSettings(selfId, CHUNK_BYTES, WINDOW_BYTES, bytesPerSecond, RETRY_INTERVAL_NS, SILENCE_TIMEOUT_NS);
    }
}
