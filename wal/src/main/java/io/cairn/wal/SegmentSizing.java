package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;

/**
 * Chooses the length of the next segment from the write rate, the size of the log and the free space on its volume. A length is either the minimum
 * times a power of two or the maximum, so that compacted segments are likely to be reusable. Runs on the thread of the {@link SegmentAllocator}.
 *
 * <p>The rate is measured with the wall clock, because that is the clock that the simulator controls. A clock step only makes a few segments shorter
 * or longer.
 *
 * <p>The minimum holds one record of {@code wal.record.max}, which makes 2 MiB by default. A single node keeps that minimum with a higher limit; see
 * {@link LongSegments}. A segment holds the recent writes, because a roll costs several fsyncs. The upper bounds, 1/16 of the space that the log may
 * take and of what has been logged, override the write rate and the size of the log.
 *
 * <p>A spare is deleted once it is over four times what the recent peak needs, or over an eighth of the free space. An idle node, a nearly full
 * volume and a compaction end an oversized last segment early, so that it can be compacted.
 */
final class SegmentSizing {
    /** A segment is sized to hold the bytes that are written in this many milliseconds. */
    private static final double RECENT_MS = 2_000;
    /** Makes that the nearest length instead of the next larger one. A log keeps up to four segments that it does not need. */
    private static final double ROUNDING = 0.7;
    /** The time constant with which the peak write rate decays. Until it has decayed, a burst's segments are kept for the next burst. */
    private static final double PEAK_MS = 15_000;
    /** A segment is at least 1/32 of the log at any write rate, because each segment needs a file descriptor and a mapping. */
    private static final int LOG_SIZE_DIVISOR = 32;
    /** A segment is at most 1/16 of what has been logged, rounded up, because the log of a young store is kept in whole segments. */
    private static final int LOGGED_DIVISOR = 16;
    /** Even a young log's segment may hold this many long records, or each of them would wait for one of its own. */
    private static final int LONG_RECORDS_PER_SEGMENT = 4;
    private static final int FREE_SPACE_DIVISOR = 16;
    /** A segment is oversized if it is more than this many times as long as the write rate requires. */
    private static final int OVERSIZE_FACTOR = 4;

    private final WalContext context;
    private final int lengthMin;
    private final int lengthMax;
    /** The time of the last update, when the running total of appended bytes was {@link #appendedBytes}. */
    private long lastMs;
    private long appendedBytes;
    /** The bytes appended since the log was opened, plus as many as its last segment then stood for. */
    private long loggedBytes;
    private long longRecordBytes;
    /** The value of {@link #appendedBytes} when the log was opened. */
    private long appendedAtStartBytes;
    /** The appended bytes, decayed with the time constant {@link #RECENT_MS}. */
    private double recentBytes;
    /** The peak of {@link #recentBytes}, decayed with the time constant {@link #PEAK_MS}. At most twice the longest segment. */
    private double peakBytes;
    /** The size of the log at the last {@link #measure}. {@link #usableBytes} is the free space at the last one that succeeded. */
    private long logBytes;
    private long usableBytes = Long.MAX_VALUE;
    /** With {@link #isTrimming}, an argument of the last {@link #update}. */
    private long reservedBytes;
    private boolean isTrimming;
    /** What a quota left at the last {@link #measure}. */
    private long quotaRoomBytes = Long.MAX_VALUE;

    SegmentSizing(final WalContext context) {
        this.context = context;
        lengthMin = context.segmentBytesMin();
        lengthMax = context.segmentBytes();
    }

    /** Initialises the estimate after the log is opened. The length of the last segment stands in for the earlier peak load. */
    void start(final long nowMs, final long appended, final int tailLength) {
        lastMs = nowMs;
        appendedBytes = appended;
        appendedAtStartBytes = appended;
        peakBytes = tailLength > lengthMin ? tailLength : 0;
        loggedBytes = (long)LOGGED_DIVISOR * tailLength;
    }

    /**
     * Updates the decaying estimates of the recent and the peak write rate.
     *
     * @param appended a running total of the bytes appended to the log.
     */
    void update(final long nowMs, final long appended, final long reserved, final boolean trimming) {
        if (nowMs > lastMs) {
            recentBytes *= StrictMath.exp((lastMs - nowMs) / RECENT_MS);
            peakBytes *= StrictMath.exp((lastMs - nowMs) / PEAK_MS);
        }
        loggedBytes += Math.max(0, appended - appendedBytes);
        recentBytes += Math.max(0, appended - appendedBytes);
        peakBytes = Math.max(trimming ? 0 : peakBytes, Math.min(recentBytes, 2.0 * lengthMax));
        lastMs = nowMs;
        appendedBytes = appended;
        reservedBytes = reserved;
        isTrimming = trimming;
    }

    void resetWriteRate() {
        recentBytes = 0;
        peakBytes = 0;
    }

    /** Records the log's size and queries the volume's free space. If the query fails, the previous value is kept. */
    void measure(final long currentLogBytes, final long roomBytes) {
        quotaRoomBytes = roomBytes;
        logBytes = currentLogBytes;
        try {
            usableBytes = Math.min(roomBytes, context.storageIo().usableSpaceBytes(context.dir()));
        } catch (final StorageException | OutOfMemoryError ignore) {
            // A full disk is still detected when a segment is allocated.
        }
    }

    long usableBytes() {
        return usableBytes;
    }

    /** Returns the bytes available for new segments: the free space minus the reservation. The result may be negative. */
    long availableBytes() {
        return usableBytes - reservedBytes;
    }

    /**
     * Returns true if a new segment would leave the reserved space free. Without a reservation the file system decides, because a privileged process
     * may get more than the reported usable space.
     */
    boolean mayCreate(final int length) {
        return reservedBytes == 0 && quotaRoomBytes >= length || availableBytes() >= length;
    }

    /**
     * Returns how many segments to keep prepared. A log that has one short segment, and has not written half of one since it was opened, keeps one:
     * with that it can roll, and so be compacted, on a full disk.
     */
    int segmentsAhead() {
        final boolean isUsed = logBytes > lengthMin || appendedBytes - appendedAtStartBytes >= lengthMin / 2;
        return isUsed || isFixed() || isSpaceShort() ? context.segmentsAhead() : 1;
    }

    private boolean isSpaceShort() {
        return availableBytes() < (long)FREE_SPACE_DIVISOR * lengthMin;
    }

    /** Sets the mean length of the latest records if they are long, or else 0. */
    void longRecordBytes(final long value) {
        longRecordBytes = value;
    }

    int nextLength() {
        final double bytesMax = Math.max((double)loggedBytes / LOGGED_DIVISOR, (double)LONG_RECORDS_PER_SEGMENT * longRecordBytes);
        return Math.min(lengthFor(Math.min(ROUNDING * recentBytes, bytesMax)), lengthForFreeSpace());
    }

    /** Returns true if a compacted segment of this length can be recycled instead of creating a new one. */
    boolean isRecyclable(final int length) {
        return length >= nextLength() && length <= (long)OVERSIZE_FACTOR * nextLength() && !isOversized(length);
    }

    /** Returns true if a spare of this length is too large for the load or the free space, so that its space should be freed. */
    boolean isOversized(final int length) {
        return exceedsLoad(length) || length > lengthMin && length > 2 * (availableBytes() / FREE_SPACE_DIVISOR);
    }

    /**
     * Returns true if the free space is at least {@link #OVERSIZE_FACTOR} times the size of the log's files, so that spare files do not crowd out
     * others.
     */
    boolean hasSpaceForSpares(final long logDiskBytes) {
        return availableBytes() / OVERSIZE_FACTOR >= logDiskBytes;
    }

    /**
     * Returns the active segment if it should be rolled early, or null. Its unused space is lost until it is compacted, so the volume must have that
     * much free. An empty segment is never rolled, because its successor would have the same base index.
     */
    Segment oversizedTail(final Segment tail, final Segment next) {
        if (!exceedsLoad(tail.length()) || next == null || isOversized(next.length())) {
            return null;
        }
        final boolean hasRecords = tail.publishedEnd() > SegmentDescriptor.RECORDS_OFFSET;
        return hasRecords && availableBytes() >= tail.limit() - tail.publishedEnd() ? tail : null;
    }

    boolean exceedsLoad(final int length) {
        return length > lengthFor(OVERSIZE_FACTOR * peakBytes);
    }

    /**
     * Returns true if segments have a fixed length, or if the longest segment fills within two seconds. At that rate, zeros written in advance are
     * overwritten before write-back reaches them.
     */
    boolean isWriteRateHigh() {
        return isFixed() || recentBytes >= lengthMax;
    }

    /**
     * Returns true if a compacted segment should be kept, because it is likely to be recycled soon or there may be no space for a new one.
     *
     * @param recyclesOnlyWhenFast true if the allocator prefers new files at low write rates, and at any rate while memory is short.
     */
    boolean isWorthKeeping(final int length, final boolean recyclesOnlyWhenFast, final boolean isMemoryShort) {
        if (length < lengthMin || length > lengthMax || isOversized(length)) {
            return false;
        }
        final boolean isLoaded = peakBytes >= (recyclesOnlyWhenFast ? lengthMax : lengthMin) / 2.0;
        if (isFixed() || isSpaceShort()) {
            return true;
        }
        return isLoaded && length >= nextLength() && !(recyclesOnlyWhenFast && isMemoryShort);
    }

    private boolean isFixed() {
        return lengthMin == lengthMax;
    }

    private int lengthFor(final double writtenBytes) {
        final double bytes = Math.max(writtenBytes, isTrimming ? 0 : (double)logBytes / LOG_SIZE_DIVISOR);
        long length = lengthMin;
        while (length < bytes && length < lengthMax) {
            length *= 2;
        }
        return (int)Math.min(length, lengthMax);
    }

    int lengthForFreeSpace() {
        final long bytes = availableBytes() / FREE_SPACE_DIVISOR;
        if (bytes >= lengthMax) {
            return lengthMax;
        }
        long length = lengthMin;
        while (2 * length <= bytes) {
            length *= 2;
        }
        return (int)length;
    }
}
