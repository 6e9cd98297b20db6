package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;

/** A path from a tree's root, at depth 0, to a leaf: the page and the slot index taken at each level. Owned by one tree or cursor. */
final class TreePath {
    /** An upper bound on a tree's height, well above what 2^31 pages of the smallest size can produce. */
    static final int DEPTH_MAX = 40;

    private static final Outlined<TreePath> COPY = (path, unused) -> path.copyOldPages();

    final int[] pageIds = new int[DEPTH_MAX];
    final long[] pages = new long[DEPTH_MAX];
    final int[] indexes = new int[DEPTH_MAX];
    int leafDepth = -1;

    private final PageArena arena;
    private final boolean mayPrefetch;
    private long prefetchSink;

    TreePath(final PageArena arena) {
        this.arena = arena;
        mayPrefetch = SlottedPage.mayPrefetchSlots(arena.pageSize());
    }

    /** Descends to the leaf whose range contains the key, and returns the leaf's address. */
    long descend(final int rootPageId, final KeyBuffer key) {
        int depth = 0;
        int pageId = rootPageId;
        long page = arena.address(pageId);
        while (!SlottedPage.isLeaf(page)) {
            final int index = SlottedPage.childIndex(page, key);
            enter(depth, pageId, page, index);
            depth++;
            final boolean isLeafNext = PageDescriptor.level(page) == 1;
            pageId = SlottedPage.child(page, index);
            page = arena.address(pageId);
            prefetchSink += isLeafNext ? SlottedPage.prefetch(page, arena.pageSize()) : SlottedPage.prefetchBranch(page, arena.pageSize());
        }
        enter(depth, pageId, page, 0);
        leafDepth = depth;
        return page;
    }

    /**
     * Descends along the slot indexes of a {@link LookupBatch} route, which may be stale. Returns the address of the leaf reached, or 0 if a slot no
     * longer exists.
     */
    long follow(final int rootPageId, final long route) {
        int depth = 0;
        int pageId = rootPageId;
        long page = arena.address(pageId);
        while (!SlottedPage.isLeaf(page)) {
            final int index = LookupBatch.slotAt(route, PageDescriptor.level(page));
            if (index >= SlottedPage.count(page)) {
                return 0;
            }
            enter(depth, pageId, page, index);
            depth++;
            pageId = SlottedPage.child(page, index);
            page = arena.address(pageId);
        }
        enter(depth, pageId, page, 0);
        leafDepth = depth;
        return page;
    }

    /** Descends to the first leaf of the tree, or to the last leaf if {@code last} is true, and returns its address. */
    long descendEdge(final int rootPageId, final boolean last) {
        return descendEdge(0, rootPageId, last);
    }

    private long descendEdge(final int fromDepth, final int fromPageId, final boolean last) {
        int depth = fromDepth;
        int pageId = fromPageId;
        long page = arena.address(pageId);
        while (!SlottedPage.isLeaf(page)) {
            final int index = last ? SlottedPage.count(page) - 1 : 0;
            enter(depth, pageId, page, index);
            depth++;
            pageId = SlottedPage.child(page, index);
            page = arena.address(pageId);
        }
        enter(depth, pageId, page, last ? SlottedPage.count(page) - 1 : 0);
        leafDepth = depth;
        return page;
    }

    /** Reloads the addresses of the path's pages, because addresses obtained under an earlier guard may be invalid. */
    void refresh() {
        for (int depth = 0; depth <= leafDepth; depth++) {
            pages[depth] = arena.address(pageIds[depth]);
        }
    }

    /** Moves to the first slot of the next leaf or the last of the previous one. If there is none, returns false and leaves the path unchanged. */
    boolean moveToLeaf(final boolean isNext) {
        final int step = isNext ? 1 : -1;
        int depth = leafDepth - 1;
        while (depth >= 0 && (isNext ? indexes[depth] + 1 >= SlottedPage.count(pages[depth]) : indexes[depth] == 0)) {
            depth--;
        }
        if (depth < 0) {
            return false;
        }
        indexes[depth] += step;
        descendEdge(depth + 1, SlottedPage.child(pages[depth], indexes[depth]), !isNext);
        prefetchForScan(step);
        return true;
    }

    /**
     * Adds {@code entries}, which may be negative, to the entry count of every branch above the path's last page. Those branches must be in the
     * current epoch.
     */
    void addEntries(final long entries) {
        for (int depth = 0; depth < leafDepth; depth++) {
            SubtreeSizes.add(pages[depth], entries);
        }
    }

    /** Returns true if a key that is not long is new, and belongs directly after the entry at {@code index} in the path's leaf. */
    boolean belongsAfter(final int index, final KeyBuffer key) {
        if (SlottedPage.compareAt(pages[leafDepth], index, key) >= 0) {
            return false;
        }
        for (int depth = leafDepth; depth >= 0; depth--) {
            final int next = (depth == leafDepth ? index : indexes[depth]) + 1;
            if (next < SlottedPage.count(pages[depth])) {
                return SlottedPage.compareAt(pages[depth], next, key) > 0;
            }
        }
        return true;
    }

    /** Returns true if the path's page at {@code depth} is the rightmost page of its level. */
    boolean isRightmost(final int depth) {
        for (int above = 0; above < depth; above++) {
            if (indexes[above] + 1 != SlottedPage.count(pages[above])) {
                return false;
            }
        }
        return true;
    }

    /**
     * Makes every page on the path writable by copying those from older epochs. A child is never newer than its parent, so only a suffix of the path
     * needs copying, and nothing does if the leaf is already in the current epoch.
     *
     * @return the root's page id, which may have changed.
     */
    int makeCurrent() {
        if (!arena.isCurrent(pages[leafDepth])) {
            Outlined.call(COPY, this, 0);
        }
        arena.beforeChange(pageIds[leafDepth]);
        return pageIds[0];
    }

    private long copyOldPages() {
        for (int depth = 0; depth <= leafDepth; depth++) {
            if (!arena.isCurrent(pages[depth])) {
                final int copyId = arena.copy(pageIds[depth]);
                pageIds[depth] = copyId;
                pages[depth] = arena.address(copyId);
                if (depth > 0 && SlottedPage.child(pages[depth - 1], indexes[depth - 1]) != copyId) {
                    arena.beforeChange(pageIds[depth - 1]);
                    SlottedPage.value(SlottedPage.slot(pages[depth - 1], indexes[depth - 1]), copyId);
                }
            }
        }
        return 0;
    }

    /**
     * Prefetches the entries of the current leaf and the slots of the next leaf in the scan direction. A scan then incurs one round of cache misses
     * per leaf instead of one per entry.
     */
    private void prefetchForScan(final int step) {
        if (!mayPrefetch) {
            return;
        }
        long sum = SlottedPage.prefetchEntries(pages[leafDepth], arena.pageSize());
        if (leafDepth > 0) {
            final long parent = pages[leafDepth - 1];
            final int neighbour = indexes[leafDepth - 1] + step;
            if (neighbour >= 0 && neighbour < SlottedPage.count(parent)) {
                final int pageId = SlottedPage.child(parent, neighbour);
                final long page = arena.addressIfCached(pageId);
                if (page == 0) {
                    arena.memory().prefetch(pageId);
                } else {
                    sum ^= SlottedPage.prefetchSlots(page);
                }
            }
        }
        prefetchSink = sum;
    }

    private void enter(final int depth, final int pageId, final long page, final int index) {
        pageIds[depth] = pageId;
        pages[depth] = page;
        indexes[depth] = index;
    }
}
