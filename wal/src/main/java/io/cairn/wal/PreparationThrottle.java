package io.cairn.wal;

import io.cairn.wal.io.IoBudget;

import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.IntSupplier;

/** Throttles the preallocation of a log segment, unless the appender will need it soon. Used by the {@link SegmentAllocator}. */
final class PreparationThrottle {
    static final int SLICE_LENGTH = IoBudget.SLICE_BYTES_MIN;
    /** Even an urgent segment is fsynced after this many slices, or a commit could wait for the whole segment to be flushed. */
    private static final int URGENT_SLICES = 4;
    private static final long PAUSE_MAX_NS = 5_000_000L;
    private static final long PAUSE_AHEAD_NS = 20_000_000L;
    /**
     * The maximum number of pauses between two slices. Each slice delays one commit. With a single pause, 50 slices per second would determine the
     * p99 latency of a single writer, which needs only about ten per second.
     */
    private static final int PAUSES_AHEAD_MAX = 5;

    private final boolean isThrottled;
    private final IoBudget budget;
    private final PreTouch preTouch;
    private final Queue<Segment> ready;
    private final BooleanSupplier hasSpaceToFree;
    private final IntSupplier freeDeleted;
    /** When work on the current slice began, moved forward by the time spent freeing deleted files. */
    private long sliceStartNs;
    /** The bytes written since {@link #endSlice} last asked for an fsync. */
    private long unsyncedBytes;
    /** The bytes written so far of the segment in preparation, whose length is {@link #segmentBytes}. */
    private long preparedBytes;
    private int segmentBytes;
    /** The space that the appender had left when the preparation of this segment began. */
    private long freeAtBeginBytes;
    /** Set when the log is closing, and never cleared. */
    private volatile boolean isUnthrottled;
    /** True while the appender waits for one of the {@link LongSegments}. */
    private volatile boolean isAwaited;

    /**
     * @param hasSpaceToFree returns true if the allocator has files to delete, which must wait until this segment is finished.
     * @param freeDeleted frees the next piece of a file that is already deleted, if one is due.
     */
    PreparationThrottle(
        final boolean isThrottled,
        final IoBudget budget,
        final PreTouch preTouch,
        final Queue<Segment> ready,
        final BooleanSupplier hasSpaceToFree,
        final IntSupplier freeDeleted) {
        this.freeDeleted = freeDeleted;
        this.hasSpaceToFree = hasSpaceToFree;
        this.isThrottled = isThrottled;
        this.budget = budget;
        this.preTouch = preTouch;
        this.ready = ready;
    }

    /** Disables all further pauses. Any thread may call this. */
    void unthrottle() {
        isUnthrottled = true;
    }

    boolean isUnthrottled() {
        return isUnthrottled;
    }

    void awaited(final boolean value) {
        isAwaited = value;
    }

    void beginSegment(final int length) {
        segmentBytes = length;
        sliceStartNs = System.nanoTime();
        preparedBytes = 0;
        freeAtBeginBytes = appendableBytes(preTouch.tail(), ready.peek());
    }

    /** Records that a slice was written. Returns true if the slices written so far should be fsynced now. */
    boolean endSlice(final boolean isKeptClean) {
        unsyncedBytes += SLICE_LENGTH;
        preparedBytes += SLICE_LENGTH;
        final boolean isSyncDue = isKeptClean && unsyncedBytes + SLICE_LENGTH > (long)budget.sliceBytes() * (isUrgent() ? URGENT_SLICES : 1);
        if (isSyncDue) {
            unsyncedBytes = 0;
        }
        return isSyncDue;
    }

    /**
     * Pauses between two slices of a segment that is not urgent. It pauses even while the log is idle, so other threads on this core wait for one
     * slice rather than a whole segment. This matters because members that share a machine prepare their segments at the same time.
     *
     * <p>The pause is longer if the {@link IoBudget} requires it. It is longer still if commits are waiting for fsyncs and preparation is ahead of
     * the appender, which spreads the load over the lifetime of a segment.
     */
    void pause() {
        // A busy allocator prepares one segment after another, so deleted files would pile up if they were freed only in between.
        final long freeingStartNs = System.nanoTime();
        if (freeDeleted.getAsInt() > 0) {
            // Freeing charges the I/O budget itself.
            sliceStartNs += System.nanoTime() - freeingStartNs;
        }
        if (!isThrottled || isUrgent()) {
            return;
        }
        preTouch.doWork();
        final long nowNs = System.nanoTime();
        final long pauseNs = budget.charge(sliceStartNs, nowNs);
        final long parkNs = pauseNs > 0 && isAhead() ? PAUSE_AHEAD_NS : Math.min(PAUSE_MAX_NS, budget.pauseNs(nowNs - sliceStartNs));
        LockSupport.parkNanos(Math.max(pauseNs, parkNs));
        for (int pauses = 1; pauses < PAUSES_AHEAD_MAX && pauseNs > 0 && isAhead() && !isUnthrottled && !hasSpaceToFree.getAsBoolean(); pauses++) {
            preTouch.doWork();
            LockSupport.parkNanos(PAUSE_AHEAD_NS);
        }
        sliceStartNs = System.nanoTime();
    }

    /** Returns true if another segment is ready, and more of this one is prepared than the appender has filled of the active one. */
    private boolean isAhead() {
        final Segment tail = preTouch.tail();
        return !ready.isEmpty() && tail != null && preparedBytes > tail.publishedEnd();
    }

    /**
     * Returns true if the log is closing, or if the appender may run out of space before this segment is finished. It has enough if, at its current
     * rate, it uses less than half of its space by then. The rate is ignored in the second half of a segment, where the appender may be stalled on a
     * large record.
     */
    private boolean isUrgent() {
        if (isAwaited) {
            return true;
        }
        final Segment next = ready.peek();
        if (isUnthrottled || next != null && next.length() >= segmentBytes) {
            return isUnthrottled;
        }
        final Segment segment = preTouch.tail();
        if (segment == null || segment.isRetired()) {
            return true;
        }
        final long roomBytes = appendableBytes(segment, next);
        if (roomBytes >= segment.length() / 2 && isSpaceSufficient(roomBytes, freeAtBeginBytes - roomBytes, preparedBytes, segmentBytes)) {
            return false;
        }
        return roomBytes < (segment.length() < segmentBytes ? segmentBytes : segmentBytes / 2);
    }

    /**
     * Returns true if the appender will use less than half of {@code roomBytes} before the segment is finished, given that it used {@code usedBytes}
     * while {@code preparedBytes} were prepared.
     */
    static boolean isSpaceSufficient(final long roomBytes, final long usedBytes, final long preparedBytes, final long segmentBytes) {
        return 2.0 * usedBytes * (segmentBytes - preparedBytes) < (double)roomBytes * preparedBytes;
    }

    private static long appendableBytes(final Segment tail, final Segment next) {
        return tail == null || tail.isRetired() ? 0 : tail.limit() - tail.publishedEnd() + (next == null ? 0L : next.length());
    }
}
