package io.cairn.fsm.page;

/**
 * Where in memory the leaves of large trees were last seen. Looking a leaf up in a large page table is a cache miss of its own, between that for its
 * parent and that for the leaf. The hints of a branch's children lie side by side and are loaded together with the branch, so a reader can wait for
 * the table and for the leaf at once.
 * <p>
 * A hint is found by the leaf's place in its tree: each branch divides its range of cells equally among its children. It may be stale or belong to
 * another leaf. It is only prefetched, and always names a frame, all of which stay mapped. So any thread reads and writes hints without ordering.
 */
final class FrameHints {
    /** The page table of a smaller state stays in the processor's caches. */
    static final int PAGES_MIN = 1 << 14;

    private static final int UNIT_SHIFT = Integer.numberOfTrailingZeros(PageDescriptor.PAGE_SIZE_MIN);
    private static final int LINE_CELLS = 16;
    private static final int PREFETCHED_CELLS = 8 * LINE_CELLS;

    private final long anchor;
    /** Distances from the anchor. */
    private final int[] cells;

    /** @param anchor address of any frame. */
    FrameHints(final long anchor, final int pages) {
        this.anchor = anchor;
        cells = new int[2 * pages + PREFETCHED_CELLS];
    }

    /** @return the cells of a root. */
    int width() {
        return cells.length - PREFETCHED_CELLS;
    }

    boolean suits(final int pages) {
        return width() >= pages + pages / 2 && width() / 8 <= pages;
    }

    /** Loads the hints of a branch's children, which begin at a cell. */
    long prefetchChildren(final int cell) {
        final int first = Math.min(cell, width());
        long loaded = 0;
        for (int i = 0; i < PREFETCHED_CELLS; i += LINE_CELLS) {
            loaded += cells[first + i];
        }
        return loaded;
    }

    /** As {@link PageArena#address}, but begins to load the leaf before its address is known. */
    long address(final PageArena arena, final int leafId, final int cell) {
        final int at = Math.min(cell, cells.length - 1);
        final long hinted = frame(cells[at]);
        final long loaded = SlottedPage.prefetch(hinted, arena.pageSize());
        final long page = arena.address(leafId);
        if (page != hinted) {
            final int hint = (int)(page - anchor >> UNIT_SHIFT);
            cells[at] = frame(hint) == page ? hint : 0;
        }
        BoundedSearch.keep(loaded);
        return page;
    }

    private long frame(final int hint) {
        return anchor + ((long)hint << UNIT_SHIFT);
    }
}
