package io.cairn.wal;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

/**
 * Prefetches the pages that a lagging cursor is about to read, so that the cursor's thread does not block in a major page fault. The kernel may have
 * evicted those pages, and its own read-ahead is disabled for the mapping. A single read from a busy disk can take 100 ms, which would stall a
 * leader's Sequencer.
 *
 * <p>The cursor's thread publishes its position and checks how far the prefetch has got. The allocator thread touches the pages. Neither waits for
 * the other. Prefetching is only a hint: a cursor that reads anyway merely risks a page fault.
 *
 * <p>Unmapped pages are never touched, because only the allocator thread unmaps segments, and it checks that a segment is not retired before touching
 * it.
 */
final class ReadAhead {
    static final int WINDOW_LENGTH = 4 << 20;
    private static final int SLICE_LENGTH = 1 << 20;
    private static final int CHUNK_LENGTH = 128 << 10;
    private static final int NEAR_MAX_LENGTH = 16 << 20;
    private static final int NEAR_SHARE = 4;
    private static final int OFFSET_BITS = 31;
    private static final long OFFSET_MASK = (1L << OFFSET_BITS) - 1;

    private final InlinePreparation inline;
    private final int nearLength;
    private final AppendAlarm allocatorAlarm;
    /** The segment id and offset that the cursor will read next, or 0 before its first request. Written by the cursor's thread. */
    private volatile long requestedPosition;
    /** The segment id and offset up to which pages have been prefetched. Written by the allocator thread. */
    private volatile long prefetchedPosition;
    /** The offset at which the current prefetched range starts. Allocator thread only. */
    private int touchedFrom;
    /** Reads pages with {@code pread} before they are touched through the mapping, to detect unreadable sectors. Allocator thread only. */
    private final ChunkedFileReader bytes = ChunkedFileReader.withoutRetries(CHUNK_LENGTH);
    /** The id of the segment that {@link #bytes} has open. Allocator thread only. */
    private long openSegmentId;
    /** The sum of the touched bytes, stored so that the JIT compiler cannot eliminate the reads. */
    private long touchedSum;

    ReadAhead(final WalContext context, final InlinePreparation inline, final AppendAlarm allocatorAlarm) {
        this.allocatorAlarm = allocatorAlarm;
        this.inline = inline;
        nearLength = Math.min(NEAR_MAX_LENGTH, context.segmentBytes() / NEAR_SHARE);
    }

    /**
     * Returns true if no prefetch is needed because the offset was written recently and is still in memory. A cursor that keeps up with the log
     * therefore never waits for the allocator. Also returns true with inline preparation, where there is no allocator thread to prefetch.
     *
     * @param segment the segment to be read, which must have a successor.
     */
    boolean isNearEnd(final Segment segment, final int from) {
        final Segment following = segment.next();
        return inline.isOn() || following.next() == null &&
            segment.limit() - from + following.publishedEnd() - SegmentDescriptor.RECORDS_OFFSET < nearLength;
    }

    private static long encodePosition(final Segment segment, final int offset) {
        return segment.id() << OFFSET_BITS | offset;
    }

    /**
     * Requests a prefetch of a range, and returns true if it has completed. Called by the cursor's thread, with that segment or its predecessor
     * pinned.
     */
    boolean requestRange(final Segment segment, final int from, final int until) {
        requestedPosition = encodePosition(segment, from);
        final long mark = prefetchedPosition;
        final boolean isCovered = mark >>> OFFSET_BITS == segment.id() && (mark & OFFSET_MASK) >= until;
        if (!isCovered) {
            allocatorAlarm.wakeWaiter();
        }
        return isCovered;
    }

    /**
     * Prefetches the next slice of the requested range. Runs on the allocator thread.
     *
     * @param pinned the segment that the cursor has pinned, or null.
     */
    int prefetchSlice(final Segment pinned) {
        final long place = requestedPosition;
        if (place == 0 || pinned == null) {
            return 0;
        }
        final Segment segment = pinned.id() == place >>> OFFSET_BITS ? pinned : pinned.next();
        if (segment == null || segment.id() != place >>> OFFSET_BITS) {
            return 0;
        }
        final int from = (int)(place & OFFSET_MASK);
        int at = (int)(prefetchedPosition & OFFSET_MASK);
        if (prefetchedPosition >>> OFFSET_BITS != segment.id() || at < from || from < touchedFrom) {
            touchedFrom = from;
            at = from;
        }
        // Report a retired segment as fully prefetched, so that the cursor stops waiting and discovers the retirement itself.
        final int until = segment.isRetired() ? segment.limit() : Math.min(Math.min(segment.limit(), from + WINDOW_LENGTH), at + SLICE_LENGTH);
        if (at >= until) {
            return 0;
        }
        if (!segment.isRetired()) {
            touchPages(segment, at, until);
        }
        prefetchedPosition = encodePosition(segment, until);
        return 1;
    }

    private void touchPages(final Segment segment, final int from, final int until) {
        if (openSegmentId != segment.id()) {
            openSegmentId = segment.id();
            bytes.open(segment.file(), segment.length());
        }
        if (!isReadable(from, until)) {
            return;
        }
        final long address = segment.address();
        long read = touchedSum;
        for (int at = from & -SegmentDescriptor.PAGE_LENGTH; at < until; at += SegmentDescriptor.PAGE_LENGTH) {
            read += UnsafeApi.getByte(address + at);
        }
        touchedSum = read;
    }

    /** Returns false on a read error without reporting it. The cursor reports the error when it reaches those pages. */
    private boolean isReadable(final int from, final int until) {
        try {
            return bytes.isReadable(from, until - from);
        } catch (final StorageException failure) {
            return false;
        } finally {
            bytes.freeBuffer();
        }
    }
}
