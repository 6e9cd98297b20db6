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
 * <p>A budget with other limits makes background work yield to other foreground I/O, such as reads that miss the cache.
 *
 * @hidden
 */
public final class IoBudget {
    /** The minimum slice length in bytes, which applies to disks with fast fsyncs. */
    public static final int SLICE_BYTES_MIN = 256 << 10;

    private static final int SLICE_BYTES_MAX = 4 << 20;
    /** Scales slices with the fsync latency: a slice is as long as what a disk writes at 250 MB/s during one log fsync. */
    private static final int NS_PER_BYTE = 4;
    private static final int PAUSE_FACTOR = 3;
    /** Caps the pause, so that one slice delayed by a disk stall does not starve the background work that lets the log be compacted. */
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(20);
    private static final long LOG_IDLE_NS = TimeUnit.MILLISECONDS.toNanos(50);
    /** The log is loaded if it spends more than an eighth of the time in fsyncs. */
    private static final int LOADED_SHARE_DIVISOR = 8;
    private static final int AVERAGE_SAMPLES = 4;

    final RemovalRate removalRate = new RemovalRate();

    private final int pauseFactor;
    private final long pauseMaxNs;
    private final long idleNs;
    /** When the last foreground I/O ended; valid once there has been any. */
    private volatile long foregroundNs;
    private volatile boolean hasForegroundIo;
    private volatile long typicalSyncNs;
    /** The moving average of the time from one log fsync to the next. Only the thread that fsyncs writes it. */
    private volatile long syncIntervalNs;
    /** When the last pause ends; valid once there has been one. Guarded by the monitor. */
    private long pausedUntilNs;
    private boolean hasPaused;

    /** Creates the budget of a log. */
    public IoBudget() {
        this(PAUSE_FACTOR, PAUSE_MAX_NS, LOG_IDLE_NS);
    }

    /**
     * Creates a budget with other limits.
     *
     * @param pauseFactor the pause after a slice lasts this many times as long as the slice took.
     * @param idleNs how long after its last I/O the foreground counts as busy.
     */
    public IoBudget(final int pauseFactor, final long pauseMaxNs, final long idleNs) {
        this.pauseFactor = pauseFactor;
        this.pauseMaxNs = pauseMaxNs;
        this.idleNs = idleNs;
    }

    /**
     * Records that the log has completed an fsync that a commit waited for.
     *
     * @param nowNs the time at which the fsync ended.
     * @param usualNs the typical duration of a log fsync.
     */
    public void onLogSynced(final long nowNs, final long usualNs) {
        typicalSyncNs = usualNs;
        // The log starts out as loaded, and one long gap does not change that.
        final long averageNs = syncIntervalNs;
        syncIntervalNs = averageNs == 0 ? usualNs : averageNs + (Math.min(nowNs - foregroundNs, 2 * averageNs) - averageNs) / AVERAGE_SAMPLES;
        onForegroundIo(nowNs);
    }

    /** Records I/O that a client waited for. */
    public void onForegroundIo(final long nowNs) {
        foregroundNs = nowNs;
        hasForegroundIo = true;
    }

    /** Returns the maximum number of bytes that background work should write between two of its own fsyncs. */
    public int sliceBytes() {
        return (int)Math.max(SLICE_BYTES_MIN, Math.min(SLICE_BYTES_MAX, typicalSyncNs / NS_PER_BYTE));
    }

    /** Returns true if foreground I/O has ended recently, so that slices are followed by pauses. */
    public boolean isForegroundBusy(final long nowNs) {
        return hasForegroundIo && nowNs - foregroundNs < idleNs;
    }

    /** Returns true if the log's recent fsyncs take so much of the time that commits would pile up if each took a little longer. */
    public boolean isLogLoaded(final long nowNs) {
        return isForegroundBusy(nowNs) && syncIntervalNs < LOADED_SHARE_DIVISOR * typicalSyncNs;
    }

    /** Returns true if the last pause has not ended. */
    public synchronized boolean isPausing(final long nowNs) {
        return hasPaused && pausedUntilNs - nowNs > 0;
    }

    /** Returns the pause for a slice of this duration alone. Charges nothing. */
    public long pauseNs(final long sliceNs) {
        return Math.min(pauseMaxNs, pauseFactor * sliceNs);
    }

    /**
     * Charges the budget for a slice of work that ran from {@code startNs} to {@code endNs}. Does not pause.
     *
     * @return the nanoseconds that the caller must wait after {@code endNs} before it starts its next slice.
     */
    public synchronized long charge(final long startNs, final long endNs) {
        if (!isForegroundBusy(startNs)) {
            return 0;
        }
        final long queuedNs = hasPaused ? Math.max(0, pausedUntilNs - startNs) : 0;
        final long pauseNs = Math.min(pauseMaxNs, queuedNs + pauseNs(endNs - startNs));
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
