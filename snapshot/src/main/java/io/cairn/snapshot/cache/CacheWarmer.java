package io.cairn.snapshot.cache;

import io.cairn.fsm.page.DamagedPageException;
import io.cairn.snapshot.format.PageRecord;

import java.util.ArrayDeque;

/**
 * Loads the pages of a restored arena in id order, which is also their order in each file, until all are in memory or the cache is full. Records that
 * lie close together are read with one system call. Any number of threads may warm the cache at once; each claims the next range of page ids.
 */
final class CacheWarmer {
    private static final int RANGE_PAGES = 128;
    /** The most ranges that one call examines if they hold nothing to load. */
    private static final int RANGES_PER_CALL_MAX = 128;
    private static final int BUFFER_LENGTH = 512 << 10;
    /** Reading past this many unwanted bytes takes about as long as a separate read. */
    private static final int GAP_LENGTH_MAX = 32 << 10;

    private final CachedPages pages;
    private final PageLocations locations;
    private final FramePool pool;
    /** This field and the two below are guarded by this object's monitor. */
    private final ArrayDeque<Run> spareRuns = new ArrayDeque<>();
    private int nextPageId;
    private int endPageId;
    private volatile boolean isPending;

    /** A buffered part of a page file, and the range of page ids that its thread has claimed. */
    private static final class Run {
        private final PageRun buffer = new PageRun(BUFFER_LENGTH);
        private int fromPageId;
        private int toPageId;
    }

    CacheWarmer(final CachedPages pages, final PageLocations locations, final FramePool pool) {
        this.pages = pages;
        this.locations = locations;
        this.pool = pool;
    }

    synchronized void begin(final int pageCount) {
        nextPageId = 0;
        endPageId = pageCount;
        isPending = true;
    }

    /** Returns true from a restore until warming has ended. */
    boolean isPending() {
        return isPending;
    }

    /**
     * Loads the next few pages.
     *
     * @return the amount of work done, or 0 once warming is complete.
     * @throws DamagedPageException if a page is damaged.
     */
    int doWork() {
        int loaded = 0;
        for (int ranges = 0; ranges < RANGES_PER_CALL_MAX && loaded == 0; ranges++) {
            final Run run = isPending ? claimRun(pool.availableBytes() / pool.pageSize) : null;
            if (run == null) {
                return ranges;
            }
            try {
                loaded = loadRange(run);
            } finally {
                recycle(run);
            }
        }
        pool.prefaultHugePage();
        return loaded + 1;
    }

    private synchronized Run claimRun(final long freePages) {
        if (nextPageId >= endPageId || freePages == 0 || !isPending) {
            end();
            return null;
        }
        final Run run = spareRuns.isEmpty() ? new Run() : spareRuns.pop();
        run.fromPageId = nextPageId;
        nextPageId += (int)Math.min(endPageId - nextPageId, Math.min(RANGE_PAGES, freePages));
        run.toPageId = nextPageId;
        return run;
    }

    private synchronized void recycle(final Run run) {
        run.buffer.clear();
        if (isPending) {
            spareRuns.push(run);
        } else {
            run.buffer.release();
        }
    }

    /** Ends warming and frees the buffers. */
    synchronized void end() {
        isPending = false;
        while (!spareRuns.isEmpty()) {
            spareRuns.pop().buffer.release();
        }
    }

    private int loadRange(final Run run) {
        int loaded = 0;
        for (int first = run.fromPageId; first < run.toPageId; first++) {
            if (pages.isOnDisk(first)) {
                loaded += loadRun(run, first, fill(run, first));
            }
        }
        return loaded;
    }

    private int loadRun(final Run run, final int first, final int last) {
        int loaded = 0;
        for (int pageId = first; pageId <= last; pageId++) {
            if (pageId == first || locations.fileOf(pageId) == run.buffer.file()) {
                loaded += pages.loadFrom(pageId, run.buffer) ? 1 : 0;
            }
        }
        return loaded;
    }

    /**
     * Buffers the record of a page and those that follow it closely in the same file. Returns the id of the last such page. Locations may change
     * meanwhile, so they only choose what to read; each page is looked up again and verified before it is installed.
     */
    private int fill(final Run run, final int first) {
        final OpenFile file = locations.fileOf(first);
        final long start = PageRecord.position(locations.locationOf(first));
        long end = start;
        int last = first;
        for (int pageId = first; pageId < run.toPageId; pageId++) {
            if (locations.fileOf(pageId) == file && pages.isOnDisk(pageId)) {
                final long place = locations.locationOf(pageId);
                final long gap = PageRecord.position(place) - end;
                if (gap < 0 || gap > GAP_LENGTH_MAX || end + gap + PageRecord.length(place) - start > BUFFER_LENGTH) {
                    break;
                }
                end += gap + PageRecord.length(place);
                last = pageId;
            }
        }
        run.buffer.read(file, start, end);
        return last;
    }
}
