package io.cairn.wal;

import io.cairn.wal.io.StorageException;

/**
 * Chooses the length of the next segment from the write rate, the size of the log and the room on its volume. Lengths are the minimum times a power
 * of two, or the maximum, so that released segments are likely to fit again. Owner: the {@link SegmentAllocator}.
 * <p>
 * The wall clock is used because it is the one that a simulation controls. A step in it only makes a few segments shorter or longer.
 */
final class SegmentSizing {
    /** A segment is to hold what is written in this time. */
    private static final double RECENT_MS = 2_000;
    /** The time constant with which a burst is forgotten. Until then its segments are kept for the next one. */
    private static final double PEAK_MS = 15_000;
    /** Each segment takes a file descriptor and a mapping, so a long log gets long segments at any rate. */
    private static final int LOG_SHARE = 32;
    private static final int ROOM_SHARE = 16;
    /** A segment is oversized if it is more than this many times as long as the rate needs. */
    private static final int SLACK = 4;

    private final WalContext context;
    private final int lengthMin;
    private final int lengthMax;
    private long lastMs;
    private long appendedBytes;
    private double recentBytes;
    private double peakBytes;
    private long logBytes;
    private long usableBytes = Long.MAX_VALUE;
    private long reservedBytes;
    private boolean isTrimming;

    SegmentSizing(final WalContext context) {
        this.context = context;
        lengthMin = context.segmentBytesMin();
        lengthMax = context.segmentBytes();
    }

    /** The last segment of a log that was just opened tells the load before. */
    void start(final long nowMs, final long appended, final int tailLength) {
        lastMs = nowMs;
        appendedBytes = appended;
        peakBytes = tailLength > lengthMin ? tailLength : 0;
    }

    /** @param appended the bytes appended since some fixed point. */
    void update(final long nowMs, final long appended, final long reserved, final boolean trimming) {
        if (nowMs > lastMs) {
            recentBytes *= StrictMath.exp((lastMs - nowMs) / RECENT_MS);
            peakBytes *= StrictMath.exp((lastMs - nowMs) / PEAK_MS);
        }
        recentBytes += Math.max(0, appended - appendedBytes);
        peakBytes = Math.max(trimming ? 0 : peakBytes, Math.min(recentBytes, 2.0 * lengthMax));
        lastMs = nowMs;
        appendedBytes = appended;
        reservedBytes = reserved;
        isTrimming = trimming;
    }

    void forgetLoad() {
        recentBytes = 0;
        peakBytes = 0;
    }

    /** Asks the file system for its free space. If it does not answer, the last value stays. */
    void measure(final long currentLogBytes) {
        logBytes = currentLogBytes;
        try {
            usableBytes = context.storageIo().usableSpaceBytes(context.dir());
        } catch (final StorageException ignore) {
            // A full disk still shows when a segment is allocated.
        }
    }

    long usableBytes() {
        return usableBytes;
    }

    /** What new segments may take; negative if the volume has less than is to be left free. */
    long roomBytes() {
        return usableBytes - reservedBytes;
    }

    /** Without a reservation the file system decides, which may give a privileged process more than it calls usable. */
    boolean mayCreate(final int length) {
        return reservedBytes == 0 || roomBytes() >= length;
    }

    int nextLength() {
        return Math.min(lengthFor(recentBytes), lengthForRoom());
    }

    /** Whether a released segment can stand in for a new one. */
    boolean suits(final int length) {
        return length >= nextLength() && length <= (long)SLACK * nextLength() && !isOversized(length);
    }

    /** Whether a spare of this length is to be given back. */
    boolean isOversized(final int length) {
        return exceedsLoad(length) || length > lengthMin && length > 2 * (roomBytes() / ROOM_SHARE);
    }

    boolean exceedsLoad(final int length) {
        return length > lengthFor(SLACK * peakBytes);
    }

    /** Whether the longest segment is filled within two seconds, so that zeros written ahead are overwritten before they are written back. */
    boolean isFast() {
        return isFixed() || recentBytes >= lengthMax;
    }

    /**
     * Whether a released segment is likely to be recycled soon, or a new one may not be allowed.
     *
     * @param recyclesOnlyWhenFast true where new files are taken at lower rates.
     */
    boolean isWorthKeeping(final int length, final boolean recyclesOnlyWhenFast) {
        if (length < lengthMin || length > lengthMax || isOversized(length)) {
            return false;
        }
        final boolean isLoaded = peakBytes >= (recyclesOnlyWhenFast ? lengthMax : lengthMin) / 2.0;
        return isFixed() || roomBytes() < (long)ROOM_SHARE * lengthMin || isLoaded && length >= nextLength();
    }

    private boolean isFixed() {
        return lengthMin == lengthMax;
    }

    private int lengthFor(final double writtenBytes) {
        final double bytes = Math.max(writtenBytes, isTrimming ? 0 : (double)logBytes / LOG_SHARE);
        long length = lengthMin;
        while (length < bytes && length < lengthMax) {
            length *= 2;
        }
        return (int)Math.min(length, lengthMax);
    }

    int lengthForRoom() {
        final long bytes = roomBytes() / ROOM_SHARE;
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
