package io.cairn.snapshot.store;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.memory.SpillSpace;
import io.cairn.snapshot.cache.CacheShare;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.FramePool;

/**
 * A page cache with one memory limit, shared by any number of arenas whose pages are stored in snapshot files.
 *
 * <p>For such an arena a {@link SnapshotStore} restores only the page index, and pages become evictable once a published snapshot holds them. Dirty
 * pages, which are in no snapshot yet, cannot be evicted. The cache exceeds its limit rather than fail or block, so the writer must take a snapshot
 * if {@link #needsSnapshot()} and slow down if {@link #isDirtyFull()}. {@link SnapshotStore#doWork} warms the cache and releases unused memory.
 *
 * <p>Thread-safe. The memory is returned to the operating system when the last arena is closed.
 */
public final class PageCache {
    private static final int EXTENT_BYTES_DEFAULT = 4 << 20;

    private final FramePool pool;
    private final int pageSize;
    /** Null outside a budget. */
    private volatile CacheShare share;

    /** Creates an empty cache of at most {@code capacityBytes}, whose arenas all use the given page size. */
    public PageCache(final long capacityBytes, final int pageSize) {
        this(capacityBytes, pageSize, EXTENT_BYTES_DEFAULT, false);
    }

    /**
     * Creates an empty cache of at most {@code capacityBytes}, whose arenas all use the given page size.
     *
     * @param extentBytes how much address space is allocated at a time; a power of two.
     * @param hugePages true to request huge pages from the operating system.
     */
    public PageCache(final long capacityBytes, final int pageSize, final int extentBytes, final boolean hugePages) {
        if (Integer.bitCount(pageSize) != 1 || pageSize < PageDescriptor.PAGE_SIZE_MIN || pageSize > PageDescriptor.PAGE_SIZE_MAX) {
            throw new IllegalArgumentException("page size " + pageSize + " is not a power of two from " +
                PageDescriptor.PAGE_SIZE_MIN + " to " + PageDescriptor.PAGE_SIZE_MAX);
        }
        if (extentBytes <= 0 || Integer.bitCount(extentBytes) != 1) {
            throw new IllegalArgumentException("an extent of " + extentBytes + " bytes is not a power of two");
        }
        this.pageSize = pageSize;
        pool = new FramePool(new AnonymousExtentSource(hugePages), extentBytes, pageSize, capacityBytes, hugePages);
    }

    /**
     * Lets a budget set the memory limit. The first call must precede the first arena, and later ones must name the same budget.
     *
     * @param ownBytes the limit that this cache keeps whatever the others do, or 0 to share what they leave.
     * @hidden
     */
    public void join(final CacheBudget budget, final long ownBytes) {
        share = pool.shareOf(budget.frames);
        share.ownBytes(ownBytes);
    }

    /**
     * Sets a signal for when other caches have taken so much of the budget that this one {@link #needsSnapshot()}. It must not block.
     *
     * @hidden
     */
    public void onSnapshotNeeded(final Runnable signal) {
        if (share != null) {
            share.onSnapshotNeeded(signal);
        }
    }

    /**
     * Returns the number of other caches in the budget.
     *
     * @hidden
     */
    public int otherCacheCount() {
        return share == null ? 0 : share.otherCount();
    }

    /**
     * Returns how many page ids the arenas of the budget's other caches have.
     *
     * @hidden
     */
    public long otherCachesPages() {
        return share == null ? 0 : share.otherPages();
    }

    /**
     * Returns the size by which to slow or refuse a writer, or to take a reader's version. A cache that is little used has a lower limit, which only
     * makes it evict and snapshot sooner. Judged by that, a store could not do the work that would raise it.
     *
     * @hidden
     */
    public long assuredBytes() {
        return share == null ? capacityBytes() : share.assuredBytes();
    }

    /**
     * Returns true if a writer whose snapshots fail must add no more data. It may fill the whole cache, but leaves a quarter if others share it.
     *
     * @hidden
     */
    public boolean isExhausted() {
        return dirtyBytes() >= (share != null && share.isContested() ? assuredBytes() / 4 * 3 : capacityBytes());
    }

    /**
     * Like {@link #dirtyRoomBytes()}, for the limit that the cache would have alone. It suits a writer that can take no snapshot, and so would
     * fail because another store is busy.
     *
     * @hidden
     */
    public long dirtyRoomAloneBytes() {
        return dirtyRoomBytes(share == null ? capacityBytes() : share.bytesMax() / pageSize * pageSize);
    }

    /**
     * Creates an empty arena, for new tables or for an {@link ArenaFactory}. The caller must close it.
     *
     * @param pagesMax the maximum number of pages, in memory and on disk together.
     */
    public PageArena newArena(final int pagesMax) {
        if (pagesMax <= 0) {
            throw new IllegalArgumentException("pages max " + pagesMax + " is not positive");
        }
        return PageArena.over(new CachedPages(pool), pageSize, CachedPages.EXTENT_PAGES, pagesMax);
    }

    /** Returns the page size in bytes. */
    public int pageSize() {
        return pageSize;
    }

    /** Returns the memory limit of the cache. */
    public long capacityBytes() {
        return pool.capacityBytes();
    }

    /** Changes the memory limit, in bytes. The cache shrinks to a lower limit gradually. */
    public void capacityBytes(final long value) {
        pool.capacityBytes(value);
    }

    /** Returns how much memory the cache has taken from the operating system. */
    public long usedBytes() {
        return pool.residentBytes();
    }

    /** Returns the size of the live pages that are in no snapshot yet, over all arenas. */
    public long dirtyBytes() {
        return pool.dirtyBytes();
    }

    /** Returns the size of the dirty pages, and of the old page versions that no file holds. */
    public long unevictableBytes() {
        return pool.dirtyBytes() + pool.retainedBytes();
    }

    /** Lets a writer that works in batches move those pages to a file, when they exceed both the limit and the process's memory. */
    public void spillTo(final SpillSpace space) {
        pool.spillTo(space);
    }

    /** Returns the part of {@link #unevictableBytes()} that is in such a file. */
    public long spilledBytes() {
        return pool.spilledBytes();
    }

    /** Returns the disk space that one arena's spill file takes. A snapshot can have that space. */
    public long spillFileBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.spillFileBytes() : 0;
    }

    /** Returns at most how much of one arena is not dirty, but only in the file of a snapshot that is running or has failed. */
    public long unpublishedBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.unpublishedBytes() : 0;
    }

    /** Returns the size of one arena's live pages that are in no snapshot yet. */
    public long dirtyBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.dirtyBytes() : 0;
    }

    /**
     * Returns the cumulative size of the arena's allocated or changed pages, counting each once per epoch. Its increase over an interval is an upper
     * bound on the pages dirtied in that interval, even while a snapshot is being written.
     */
    public long changedBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.changedBytes() : 0;
    }

    /** Returns the memory held by the arena's old page versions, which copy-on-write keeps for snapshots and read views. */
    public long retiredBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.retiredPages() * pageSize : 0;
    }

    /** Returns true if dirty pages fill more than three eighths of the cache. */
    public boolean needsSnapshot() {
        return pool.needsSnapshot();
    }

    /** Returns the fraction of the cache that cannot be evicted, as {@link #dirtyRoomBytes()} counts it. */
    public double unevictableFraction() {
        final long capacityBytes = capacityBytes();
        return 0.75 - (double)dirtyRoomBytes(capacityBytes) / capacityBytes;
    }

    /** Returns the capacity from which this many bytes of dirty pages do not {@linkplain #needsSnapshot() need a snapshot}. */
    public static long capacityForDirtyBytes(final long dirtyBytes) {
        return (dirtyBytes / 3 + 1) * 8;
    }

    /** Returns true if there is no {@linkplain #dirtyRoomBytes() room} for more dirty pages. */
    public boolean isDirtyFull() {
        return dirtyRoomBytes() <= 0;
    }

    /**
     * Returns how many more bytes of dirty pages fit; the result is negative if the limit is exceeded. Unevictable pages may fill three quarters of
     * the cache. Pinned old page versions count for at most one quarter, because a snapshot would not free them.
     */
    public long dirtyRoomBytes() {
        return dirtyRoomBytes(assuredBytes());
    }

    private long dirtyRoomBytes(final long capacityBytes) {
        final long quarter = capacityBytes / 4;
        return 3 * quarter - dirtyBytes() - Math.min(quarter, pool.retainedBytes());
    }

    /** Estimates how many tree and cursor operations found all their pages in memory: the number of operations minus {@link #missCount()}. */
    public long hitCount() {
        return Math.max(0, pool.guardCount() - pool.missCount());
    }

    /** Returns how many pages were read from disk because an operation needed them. */
    public long missCount() {
        return pool.missCount();
    }

    /** Returns how many pages were evicted to make room for others. */
    public long evictionCount() {
        return pool.evictionCount();
    }

    /** Returns how many of the evicted pages had been loaded only recently and left through the 2Q probation queue. */
    public long probationEvictionCount() {
        return pool.probationEvictionCount();
    }
}
