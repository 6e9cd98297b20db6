package io.cairn.wal;

import io.cairn.wal.layout.SegmentDescriptor;
import org.agrona.UnsafeApi;

/** Faults in log pages before the appender, or a lagging cursor, reaches them. Runs on the thread of the {@link SegmentAllocator}. */
final class PreTouch {
    /** Under memory pressure a segment can be evicted before it is used. Its pages are then read in runs of this length instead of one per fault. */
    private static final int PREFETCH_LENGTH = 1 << 20;
    /** Touched pages are written back, so a log looks ahead only this far, plus so many times what it has appended since it was opened. */
    private static final int AHEAD_BYTES_MIN = 64 << 10;
    private static final int AHEAD_PER_APPENDED_BYTE = 2;
    /** The next commit's fsync writes what was dirtied, so an unwritten segment is dirtied only this far ahead. */
    private static final int UNWRITTEN_AHEAD_BYTES = 512 << 10;

    private final WalContext context;
    private final CursorRegistry cursors;
    private final RecordLengths recordLengths;
    private final boolean isEnabled;
    /** Null until recovery is complete, and constant afterwards. */
    private LogAppender appender;
    private long appendedAtStartBytes;
    /** The segment whose pages were made writable up to {@link #touchedUntil}, and prefetched up to {@link #prefetchedUntil}. */
    private Segment touchedSegment;
    private int touchedUntil;
    private int prefetchedUntil;

    PreTouch(final WalContext context, final CursorRegistry cursors, final RecordLengths recordLengths) {
        this.recordLengths = recordLengths;
        this.context = context;
        this.cursors = cursors;
        isEnabled = isEnabled(context);
    }

    static boolean isEnabled(final WalContext context) {
        return context.preTouchPages() > 0 && context.forceMethod() == ForceMethod.MSYNC_RANGE;
    }

    void attach(final LogAppender logAppender) {
        appender = logAppender;
        appendedAtStartBytes = logAppender.publishedBytes();
        final Segment tail = tail();
        final long count = logAppender.publishedIndex() + 1 - tail.baseIndex();
        tail.unwritten(tail.isUnwritten() || !isEnabled && recordLengths.areLong(tail.recordBytes(), count));
    }

    /** Returns true if pages are pre-touched for the appender. Prefetching for cursors is always enabled. */
    boolean isEnabled() {
        return !context.watchedVolumes().areSeveral() && (isEnabled || appender != null && tail().isUnwritten());
    }

    /** Returns the segment that is being appended to, or null before an appender has been set. */
    Segment tail() {
        return appender == null ? null : appender.sharedTail();
    }

    int doWork() {
        final int touched = !isEnabled() || recordLengths.areLong() ? 0 : isEnabled ? touchTail() : dirtyUnwrittenTail();
        return touched + cursors.prefetch();
    }

    /**
     * Makes up for the zeroing of a segment that was meant for long records and gets short ones. It dirties the pages ahead of the appender without
     * changing a byte, so that one fsync converts their blocks, instead of one fsync each. A failure here raises no signal, and costs only that time.
     */
    private int dirtyUnwrittenTail() {
        final Segment segment = tail();
        final int page = segment.publishedEnd() + SegmentDescriptor.PAGE_LENGTH & -SegmentDescriptor.PAGE_LENGTH;
        final int from = segment == touchedSegment ? Math.max(touchedUntil, page) : page;
        final int until = Math.min(segment.limit(), page + UNWRITTEN_AHEAD_BYTES);
        if (segment.isRetired() || from >= until || from - page > UNWRITTEN_AHEAD_BYTES / 2) {
            return 0;
        }
        segment.region().populate(from, until - from);
        segment.region().dropPageTable(from, until - from);
        touchedSegment = segment;
        touchedUntil = until;
        return 1;
    }

    /** Makes the pages ahead of the appender writable. It atomically adds zero to each page, which cannot corrupt a concurrent append. */
    private int touchTail() {
        final Segment segment = tail();
        if (segment == null || segment.isRetired()) {
            return 0;
        }
        final int page = segment.publishedEnd() & -SegmentDescriptor.PAGE_LENGTH;
        if (segment != touchedSegment) {
            touchedSegment = segment;
            touchedUntil = page;
            prefetchedUntil = page;
        }
        final int from = Math.max(touchedUntil, page);
        final int until = Math.min(segment.limit(), page + aheadBytes());
        if (from >= until) {
            return 0;
        }
        for (; prefetchedUntil < until + PREFETCH_LENGTH; prefetchedUntil += PREFETCH_LENGTH) {
            segment.region().prefetch(prefetchedUntil, PREFETCH_LENGTH);
        }
        touchPages(segment.address(), from, until);
        touchedUntil = until;
        return 1;
    }

    private int aheadBytes() {
        final long appendedBytes = Math.max(0, appender.publishedBytes() - appendedAtStartBytes);
        final long bytes = AHEAD_BYTES_MIN + AHEAD_PER_APPENDED_BYTE * appendedBytes & -SegmentDescriptor.PAGE_LENGTH;
        return (int)Math.min(bytes, (long)context.preTouchPages() * SegmentDescriptor.PAGE_LENGTH);
    }

    static void touchPages(final long address, final int from, final int until) {
        for (int at = from & -SegmentDescriptor.PAGE_LENGTH; at < until; at += SegmentDescriptor.PAGE_LENGTH) {
            UnsafeApi.getAndAddInt(null, address + at, 0);
        }
    }
}
