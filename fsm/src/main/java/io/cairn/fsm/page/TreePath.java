package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;

/**
 * The pages from a root to a leaf, and the slot taken in each. Depth 0 is the root. Owner: the tree or cursor it belongs to.
 */
final class TreePath {
    /** Far more levels than 2^31 pages can make, even of the smallest size. */
    static final int DEPTH_MAX = 40;

    private static final Outlined<TreePath> COPY = (path, unused) -> path.copyOldPages();

    final int[] pageIds = new int[DEPTH_MAX];
    final long[] pages = new long[DEPTH_MAX];
    final int[] indexes = new int[DEPTH_MAX];
    int leafDepth = -1;

    private final PageArena arena;
    private final boolean touching;
    private long touched;

    TreePath(final PageArena arena) {
        this.arena = arena;
        touching = SlottedPage.hasTouchedLength(arena.pageSize());
    }

    /** Go down to the leaf that covers a key. @return address of the leaf. */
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
            touched += isLeafNext ? SlottedPage.prefetch(page, arena.pageSize()) : SlottedPage.prefetchBranch(page, arena.pageSize());
        }
        enter(depth, pageId, page, 0);
        leafDepth = depth;
        return page;
    }

    /** Go down by the slots of a {@link LookupBatch} route, wherever they lead now. @return address of the leaf; 0 if a slot does not exist. */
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

    /** Go down along the first or the last children. @return address of the leaf. */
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

    /** Looks the addresses up again: those of an earlier guard are no longer valid. */
    void refresh() {
        for (int depth = 0; depth <= leafDepth; depth++) {
            pages[depth] = arena.address(pageIds[depth]);
        }
    }

    /** Go to the first slot of the next leaf. @return false when this is the last one; the path is unchanged then. */
    boolean nextLeaf() {
        int depth = leafDepth - 1;
        while (depth >= 0 && indexes[depth] + 1 >= SlottedPage.count(pages[depth])) {
            depth--;
        }
        if (depth < 0) {
            return false;
        }
        indexes[depth]++;
        descendEdge(depth + 1, SlottedPage.child(pages[depth], indexes[depth]), false);
        touchAround(1);
        return true;
    }

    /** Go to the last slot of the leaf before. @return false when this is the first one; the path is unchanged then. */
    boolean previousLeaf() {
        int depth = leafDepth - 1;
        while (depth >= 0 && indexes[depth] == 0) {
            depth--;
        }
        if (depth < 0) {
            return false;
        }
        indexes[depth]--;
        descendEdge(depth + 1, SlottedPage.child(pages[depth], indexes[depth]), true);
        touchAround(-1);
        return true;
    }

    /** Counts entries that come or go in the sizes of the branches above the path's last page, which are of the current epoch. */
    void addEntries(final long entries) {
        for (int depth = 0; depth < leafDepth; depth++) {
            SubtreeSizes.add(pages[depth], entries);
        }
    }

    /** True when the path takes the last slot of every branch above a depth. */
    boolean isRightmost(final int depth) {
        for (int above = 0; above < depth; above++) {
            if (indexes[above] + 1 != SlottedPage.count(pages[above])) {
                return false;
            }
        }
        return true;
    }

    /**
     * Make the pages of the path ones of the current epoch. A child is never newer than its parent, so a leaf of the current epoch means
     * that all above it are too, and the pages to copy are the lower end of the path.
     *
     * @return the root's page id, which may be a new one.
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
     * Whoever goes from leaf to leaf will look at the entries of this one, and then at the next one: load both at once, so that a leaf
     * costs one round of cache misses and not one for each of its entries.
     */
    private void touchAround(final int step) {
        if (!touching) {
            return;
        }
        long sum = SlottedPage.touchEntries(pages[leafDepth], arena.pageSize());
        if (leafDepth > 0) {
            final long parent = pages[leafDepth - 1];
            final int neighbour = indexes[leafDepth - 1] + step;
            if (neighbour >= 0 && neighbour < SlottedPage.count(parent)) {
                final int pageId = SlottedPage.child(parent, neighbour);
                final long page = arena.addressIfCached(pageId);
                if (page == 0) {
                    arena.memory().prefetch(pageId);
                } else {
                    sum ^= SlottedPage.touchSlots(page);
                }
            }
        }
        touched = sum;
    }

    private void enter(final int depth, final int pageId, final long page, final int index) {
        pageIds[depth] = pageId;
        pages[depth] = page;
        indexes[depth] = index;
    }
}
