package io.cairn.wal.io;

/**
 * The rate at which one or more {@link GradualRemoval}s free blocks: their largest backlog since they last had none, divided by the time that they
 * have. So a backlog is freed evenly, and more deletions raise the rate. Thread-safe.
 */
final class RemovalRate {
    private volatile long durationNs;
    private long backlogBytes;
    private long backlogBytesMax;
    /** When the last chunk was freed; valid once there has been one. */
    private long lastChunkNs;
    private boolean hasFreed;

    void spreadOver(final long value) {
        durationNs = value;
    }

    /** Counts the bytes of a deleted file, or with a negative value those that were freed. */
    synchronized void addBytes(final long bytes) {
        backlogBytes += bytes;
        backlogBytesMax = backlogBytes == 0 ? 0 : Math.max(backlogBytesMax, backlogBytes);
    }

    synchronized boolean allows(final long nowNs) {
        final double evenNs = (double)durationNs * GradualRemoval.CHUNK_BYTES / Math.max(1, backlogBytesMax);
        return !hasFreed || nowNs - lastChunkNs >= Math.max(GradualRemoval.CHUNK_INTERVAL_NS, Math.min(GradualRemoval.POLL_INTERVAL_NS, evenNs));
    }

    synchronized void onChunk(final long nowNs) {
        lastChunkNs = nowNs;
        hasFreed = true;
    }
}
