package io.cairn.wal;

import io.cairn.wal.io.IoBudget;

import java.util.Queue;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Spreads the preparation of a segment over time, unless the appender is about to need it. Owner: the {@link SegmentAllocator}. */
final class PreparationPace {
    static final int SLICE_LENGTH = IoBudget.SLICE_BYTES_MIN;
    /** Even urgent work is fsynced in parts, or a commit would wait for the whole segment. */
    private static final int URGENT_SLICES = 4;
    private static final int REST_SHARE = 3;
    private static final long REST_MAX_NS = 5_000_000L;
    private static final long REST_AHEAD_NS = 20_000_000L;
    /** Each slice delays a commit. At 50 slices a second that sets the p99 of a single writer, who fills about ten. */
    private static final int RESTS_AHEAD_MAX = 5;

    private final boolean isGentle;
    private final IoBudget budget;
    private final PreTouch preTouch;
    private final Queue<Segment> ready;
    private final BooleanSupplier hasSpaceToFree;
    private long sliceStartNs;
    private long unsyncedBytes;
    private long preparedBytes;
    private int segmentBytes;
    private long roomAtBeginBytes;
    private volatile boolean isHurried;

    /** @param hasSpaceToFree whether the allocator has files to delete, which wait for this segment. */
    PreparationPace(
        final boolean isGentle, final IoBudget budget, final PreTouch preTouch, final Queue<Segment> ready, final BooleanSupplier hasSpaceToFree) {
        this.hasSpaceToFree = hasSpaceToFree;
        this.isGentle = isGentle;
        this.budget = budget;
        this.preTouch = preTouch;
        this.ready = ready;
    }

    /** No more pauses. Any thread. */
    void hurry() {
        isHurried = true;
    }

    void beginSegment(final int length) {
        segmentBytes = length;
        sliceStartNs = System.nanoTime();
        preparedBytes = 0;
        roomAtBeginBytes = roomBytes(preTouch.tail(), ready.peek());
    }

    /** Counts a slice that was written. @return true if the slices so far should be fsynced now. */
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
     * Between two slices of a segment that nobody waits for yet: three times as long as the slice took, so that whoever shares the core is kept
     * waiting for a slice and not for a segment. Members that share a machine and a log's pace prepare theirs at the same moment. Longer where
     * the {@link IoBudget} asks for it, and longer still while commits wait for the log and this work is ahead of the appender: spread over the time
     * that a segment lasts, it causes no burst of load.
     */
    void rest() {
        if (!isGentle || isUrgent()) {
            return;
        }
        preTouch.doWork();
        final long nowNs = System.nanoTime();
        final long pauseNs = budget.charge(sliceStartNs, nowNs);
        final long restNs = pauseNs > 0 && isAhead() ? REST_AHEAD_NS : Math.min(REST_MAX_NS, REST_SHARE * (nowNs - sliceStartNs));
        LockSupport.parkNanos(Math.max(pauseNs, restNs));
        for (int rests = 1; rests < RESTS_AHEAD_MAX && pauseNs > 0 && isAhead() && !isHurried && !hasSpaceToFree.getAsBoolean(); rests++) {
            preTouch.doWork();
            LockSupport.parkNanos(REST_AHEAD_NS);
        }
        sliceStartNs = System.nanoTime();
    }

    /** Another segment is ready, and more of this one is prepared than the appender has filled of its own. */
    private boolean isAhead() {
        final Segment tail = preTouch.tail();
        return !ready.isEmpty() && tail != null && preparedBytes > tail.publishedEnd();
    }

    /**
     * True if the log is closing, or the appender may run out of room. It has enough if, at its present rate, it uses less than half of that
     * room until this segment is finished. One that is far into its segment may be waiting with a long record, so its rate proves nothing.
     */
    private boolean isUrgent() {
        final Segment next = ready.peek();
        if (isHurried || next != null && next.length() >= segmentBytes) {
            return isHurried;
        }
        final Segment segment = preTouch.tail();
        if (segment == null || segment.isRetired()) {
            return true;
        }
        final long roomBytes = roomBytes(segment, next);
        if (roomBytes >= segment.length() / 2 && lasts(roomBytes, roomAtBeginBytes - roomBytes, preparedBytes, segmentBytes)) {
            return false;
        }
        return roomBytes < (segment.length() < segmentBytes ? segmentBytes : segmentBytes / 2);
    }

    /** Whether half of the room lasts for the rest of a segment, if the appender has used so much during its first part. */
    static boolean lasts(final long roomBytes, final long usedBytes, final long preparedBytes, final long segmentBytes) {
        return 2.0 * usedBytes * (segmentBytes - preparedBytes) < (double)roomBytes * preparedBytes;
    }

    private static long roomBytes(final Segment tail, final Segment next) {
        return tail == null || tail.isRetired() ? 0 : tail.limit() - tail.publishedEnd() + (next == null ? 0L : next.length());
    }
}
