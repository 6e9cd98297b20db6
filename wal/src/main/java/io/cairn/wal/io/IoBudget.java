package io.cairn.wal.io;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * Limits the share of a node's disk time that background work may use while commits wait for the log. Segment preparation, snapshots, backups and
 * deletions share one budget.
 *
 * <p>A log fsync waits for all I/O queued before it. Background work therefore runs in slices, each fsynced separately and followed by a pause. The
 * pauses of different callers are queued one after another, so that they share the budget fairly.
 *
 * <p>The budget counts time, not bytes, so it adapts to any disk. It requires no pauses while the log is idle. Thread-safe. All times are values of
 * {@link System#nanoTime()}.
 *
 * @hidden
 */
public final class IoBudget {
    /** The minimum slice length in bytes, which applies to disks with fast fsyncs. */
    public static final int SLICE_BYTES_MIN = 256 << 10;

    private static final int SLICE_BYTES_MAX = 4 << 20;
    /** Scales slices with the fsync latency: a slice is as long as what a disk writes at 250 MB/s during one log fsync. */
    private static final int NS_PER_BYTE = 4;
    /** The pause after a slice lasts this many times as long as the slice took. */
    private static final int PAUSE_FACTOR = 3;
    /** Caps the pause, so that one slice delayed by a disk stall does not starve the background work that lets the log be compacted. */
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long LOG_IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);

    private volatile boolean hasLogSynced;
    private volatile long logSyncedNs;
    private volatile long typicalSyncNs;
    private boolean hasPaused;
    private long pausedUntilNs;

    /**
     * Records that the log has completed an fsync that a commit waited for.
     *
     * @param nowNs the time at which the fsync ended.
     * @param usualNs the typical duration of a log fsync.
     */
    public void onLogSynced(final long nowNs, final long usualNs) {
        typicalSyncNs = usualNs;
        logSyncedNs = nowNs;
        hasLogSynced = true;
    }

    /** Returns the maximum number of bytes that background work should write between two of its own fsyncs. */
    public int sliceBytes() {
        return (int)Math.max(SLICE_BYTES_MIN, Math.min(SLICE_BYTES_MAX, typicalSyncNs / NS_PER_BYTE));
    }

    private boolean isLogBusy(final long nowNs) {
        return hasLogSynced && nowNs - logSyncedNs < LOG_IDLE_NS;
    }

    /**
     * Charges the budget for a slice of work that ran from {@code startNs} to {@code endNs}. Does not pause.
     *
     * @return the nanoseconds that the caller must wait after {@code endNs} before it starts its next slice.
     */
    public synchronized long charge(final long startNs, final long endNs) {
        if (!isLogBusy(startNs)) {
            return 0;
        }
        final long tookNs = endNs - startNs;
        final long queuedNs = hasPaused ? Math.max(0, pausedUntilNs - startNs) : 0;
        final long pauseNs = Math.min(PAUSE_MAX_NS, queuedNs + PAUSE_FACTOR * tookNs);
        hasPaused = true;
        pausedUntilNs = endNs + pauseNs;
        return pauseNs;
    }

    /**
     * Charges the budget for a slice of work that began at {@code startNs} and has just ended, then parks for the required pause.
     *
     * @return the time after the pause, to be used as the start of the next slice.
     */
    public long pace(final long startNs) {
        LockSupport.parkNanos(charge(startNs, System.nanoTime()));
        return System.nanoTime();
    }
}
