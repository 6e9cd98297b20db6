package io.cairn.snapshot.cache;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.format.PageRecord;
import io.cairn.telemetry.Span;
import io.cairn.threads.VirtualThreads;

import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongToIntFunction;

/**
 * Loads several pages of an overflow chain with one read: it buffers the records around the first, and follows the chain for as long as it stays
 * among them. Thread-safe.
 *
 * <p>The locations and links may change meanwhile, so they only choose what to load. Each page is verified and installed as after any miss, against
 * the table entry and the checksum that it has then. A wrong guess thus at most caches a page that nobody needs.
 */
final class ChainLoader {
    private static final int BUFFER_LENGTH = 256 << 10;
    /** Further threads read page by page. */
    private static final int BUFFERS_MAX = 64;
    /** One read takes at most this share of the cache, so that its pages do not evict each other. */
    private static final int CACHE_SHARE_DIVISOR = 16;

    private final CachedPages pages;
    private final PageLocations locations;
    private final FramePool pool;
    /** A buffer is created on first use, and belongs to the thread that has set its bit in {@link #inUse}. */
    private final PageRun[] buffers = new PageRun[BUFFERS_MAX];
    private final AtomicLong inUse = new AtomicLong();

    ChainLoader(final CachedPages pages, final PageLocations locations, final FramePool pool) {
        this.pages = pages;
        this.locations = locations;
        this.pool = pool;
    }

    /** Implements {@link CachedPages#loadChain}. The caller has probed the stack. */
    int load(final int pageId, final int below, final int above, final LongToIntFunction successor) {
        if (!VirtualThreads.isCurrent()) {
            return loadPinned(pageId, below, above, successor);
        }
        final int[] loaded = new int[1];
        VirtualThreads.runPinned(() -> loaded[0] = loadPinned(pageId, below, above, successor));
        return loaded[0];
    }

    private int loadPinned(final int pageId, final int below, final int above, final LongToIntFunction successor) {
        final int slot = claimBuffer();
        if (slot == BUFFERS_MAX) {
            return 0;
        }
        try {
            final Span span = pool.readSpans.begin();
            final long startNs = System.nanoTime();
            final int reach = (int)Math.min(Math.max(below, above), Math.max(1, pool.capacityFrames() / CACHE_SHARE_DIVISOR));
            final boolean isFilled = hasBuffer(slot) && fill(buffers[slot], pageId, Math.min(below, reach), Math.min(above, reach));
            final int loaded = isFilled ? follow(buffers[slot], pageId, reach + 1, successor) : 0;
            pool.onMissed(pageId, loaded, startNs, span);
            return loaded;
        } finally {
            inUse.getAndAdd(-(1L << slot));
        }
    }

    private int claimBuffer() {
        while (true) {
            final long seen = inUse.get();
            final int slot = Long.numberOfTrailingZeros(~seen);
            if (slot == BUFFERS_MAX || inUse.compareAndSet(seen, seen | 1L << slot)) {
                return slot;
            }
        }
    }

    /** Returns false if there is no memory for the buffer. This may be the engine's thread, which must survive that. */
    private boolean hasBuffer(final int slot) {
        try {
            if (buffers[slot] == null) {
                buffers[slot] = new PageRun(BUFFER_LENGTH);
            }
            return true;
        } catch (final OutOfMemoryError ex) {
            return false;
        }
    }

    /** Reads the span of the file that holds a page and its uncached neighbours, nearest first. Returns false if the page has no valid location. */
    private boolean fill(final PageRun run, final int pageId, final int below, final int above) {
        final OpenFile file = locations.fileOf(pageId);
        final long own = locations.locationOf(pageId);
        if (file == null || !PageRecord.isValid(own, pool.pageSize)) {
            return false;
        }
        final long lengthMax = Math.min(BUFFER_LENGTH, 2L * (below + 1 + above) * pool.pageSize);
        long start = PageRecord.position(own);
        long end = start + PageRecord.length(own);
        for (int step = 2; step / 2 <= Math.max(below, above); step++) {
            final int offset = step % 2 == 0 ? -step / 2 : step / 2;
            final boolean isExpected = offset >= -below && offset <= above;
            if (isExpected && pages.isOnDisk(pageId + offset) && locations.fileOf(pageId + offset) == file) {
                final long place = locations.locationOf(pageId + offset);
                final long widerStart = Math.min(start, PageRecord.position(place));
                final long widerEnd = Math.max(end, PageRecord.position(place) + PageRecord.length(place));
                if (widerEnd - widerStart <= lengthMax) {
                    start = widerStart;
                    end = widerEnd;
                }
            }
        }
        run.read(file, start, end);
        return true;
    }

    private int follow(final PageRun run, final int firstPageId, final int pagesMax, final LongToIntFunction successor) {
        int loaded = 0;
        int pageId = firstPageId;
        for (int i = 0; i < pagesMax && pageId >= 0; i++) {
            if (run.holds(locations, pageId) && pages.tryLoad(pageId, run)) {
                loaded++;
            }
            final long page = pages.addressIfCached(pageId);
            pageId = page == 0 ? PageArena.NULL_PAGE : successor.applyAsInt(page);
        }
        run.clear();
        return loaded;
    }

    /** Frees the buffers that are not in use. The garbage collector frees the others. */
    void close() {
        for (int slot = claimBuffer(); slot < BUFFERS_MAX; slot = claimBuffer()) {
            if (buffers[slot] != null) {
                buffers[slot].release();
            }
        }
    }
}
