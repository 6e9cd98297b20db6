package io.cairn.snapshot;

import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.page.PageDescriptor;
import io.cairn.memory.AnonymousExtentSource;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.FramePool;

/**
 * One bound on the memory of any number of arenas whose pages live in snapshot files.
 * <p>
 * A {@link SnapshotStore} recognizes an arena of a cache: restoring reads only the index, and the pages of a published snapshot can be evicted. Dirty
 * pages, which no snapshot holds yet, cannot. The cache exceeds its bound rather than refuse or block, so whoever writes must take snapshots when
 * {@link #needsSnapshot()} and slow down when {@link #isDirtyFull()}. {@link SnapshotStore#doWork} warms the cache and returns unused memory.
 * <p>
 * Any thread. The memory goes back to the system when the last arena is closed.
 */
public final class PageCache {
    private static final int EXTENT_BYTES_DEFAULT = 4 << 20;

    private final FramePool pool;
    private final int pageSize;

    /**
     * An empty cache.
     *
     * @param capacityBytes bound on the memory for pages.
     * @param pageSize      of all its arenas.
     */
    public PageCache(final long capacityBytes, final int pageSize) {
        this(capacityBytes, pageSize, EXTENT_BYTES_DEFAULT, false);
    }

    /**
     * An empty cache.
     *
     * @param capacityBytes bound on the memory for pages.
     * @param pageSize      of all its arenas.
     * @param extentBytes   address space that is taken at a time, a power of two.
     * @param hugePages     whether to ask the system for huge pages.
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
     * A blank arena, for new tables or as the result of an {@link ArenaFactory}.
     *
     * @param pagesMax bound on its pages, in memory and on disk together.
     * @return the arena; the caller closes it.
     */
    public PageArena newArena(final int pagesMax) {
        if (pagesMax <= 0) {
            throw new IllegalArgumentException("pages max " + pagesMax + " is not positive");
        }
        return PageArena.over(new CachedPages(pool), pageSize, CachedPages.EXTENT_PAGES, pagesMax);
    }

    /** @return bytes of a page. */
    public int pageSize() {
        return pageSize;
    }

    /** @return the bound. */
    public long capacityBytes() {
        return pool.capacityBytes();
    }

    /**
     * Changes the bound. A smaller one is reached gradually.
     *
     * @param value in bytes.
     */
    public void capacityBytes(final long value) {
        pool.capacityBytes(value);
    }

    /**
     * Does nothing.
     *
     * @param value ignored.
     * @return this.
     * @deprecated a thread that misses a page always sleeps until it is read.
     */
    @Deprecated
    public PageCache pollReads(final boolean value) {
        return this;
    }

    /**
     * Does nothing.
     *
     * @param bytes ignored.
     * @deprecated the cache decides how much memory it keeps ready.
     */
    @Deprecated
    public void keepSpare(final long bytes) {
    }

    /** @return the memory that the cache has taken from the system. */
    public long usedBytes() {
        return pool.residentBytes();
    }

    /** @return bytes of live pages that no snapshot holds, in all arenas. */
    public long dirtyBytes() {
        return pool.dirtyBytes();
    }

    /**
     * The share of one arena.
     *
     * @param arena of this cache.
     * @return bytes of its live pages that no snapshot holds.
     */
    public long dirtyBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.dirtyBytes() : 0;
    }

    /**
     * A counter whose growth bounds the pages that became dirty meanwhile, even if a snapshot was writing them.
     *
     * @param arena of this cache.
     * @return bytes of the pages that were allocated or changed, each counted once per epoch.
     */
    public long changedBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.changedBytes() : 0;
    }

    /**
     * The memory that copy-on-write costs one arena.
     *
     * @param arena of this cache.
     * @return bytes of old page versions that are in memory for snapshots and views.
     */
    public long retiredBytes(final PageArena arena) {
        return arena.memory() instanceof CachedPages pages ? pages.retiredPages() * pageSize : 0;
    }

    /** @return true if dirty pages take more than three eighths of the cache. */
    public boolean needsSnapshot() {
        return dirtyBytes() > capacityBytes() / 8 * 3;
    }

    /** @return true if there is no {@link #dirtyRoomBytes() room} for more dirty pages. */
    public boolean isDirtyFull() {
        return dirtyRoomBytes() <= 0;
    }

    /**
     * What is left of the three quarters of the cache that pages may take which cannot be evicted. Old versions that only pins hold count up to a
     * quarter, because no snapshot makes them go away.
     *
     * @return in bytes; negative beyond that share.
     */
    public long dirtyRoomBytes() {
        final long quarter = capacityBytes() / 4;
        return 3 * quarter - dirtyBytes() - Math.min(quarter, pool.retainedBytes());
    }

    /** @return operations on trees and cursors, less {@link #missCount()}: about those that found all their pages in memory. */
    public long hitCount() {
        return Math.max(0, pool.guardCount() - pool.missCount());
    }

    /** @return pages that were read from a file because an operation needed them. */
    public long missCount() {
        return pool.missCount();
    }

    /** @return pages that gave their memory to others. */
    public long evictionCount() {
        return pool.evictionCount();
    }

    /** @return those of the evicted pages that were read only lately, and left through the 2Q queue. */
    public long probationEvictionCount() {
        return pool.probationEvictionCount();
    }
}
