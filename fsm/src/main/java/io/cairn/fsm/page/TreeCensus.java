package io.cairn.fsm.page;

/**
 * Upper bounds on the shape of a state's trees, which limit how many existing pages a command can change.
 *
 * @param height the levels of the tallest tree, including its leaves.
 * @param branchPages the branch pages of all trees, and all pages of the catalog.
 * @param leafPages the leaves of all tables.
 * @param overflowPages the other pages, which hold long keys and large values.
 * @hidden
 */
public record TreeCensus(int height, long branchPages, long leafPages, long overflowPages) {
    /** Holds without reading a page, for any tree with more than a few keys in each branch. */
    public static final TreeCensus UNKNOWN = uncounted(8);

    /** Limits the time that a count takes. A state with more branches is on a volume whose margin covers the looser bounds. */
    private static final int VISITED_BRANCHES_MAX = 4_096;

    private static TreeCensus uncounted(final int height) {
        return new TreeCensus(height, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }

    /**
     * Counts the pages by reading the roots and the branches. Call it on the writer's thread, between changes.
     *
     * @throws DamagedPageException if one of those pages cannot be read.
     */
    public static TreeCensus of(final Tables tables) {
        final Counter counter = new Counter(tables.arena());
        counter.addTree(tables.catalogRootPageId());
        final long catalogLeaves = counter.leaves;
        tables.forEach((tableId, name, size) -> counter.addTree(tables.table(tableId).rootPageId()));
        if (counter.branches > VISITED_BRANCHES_MAX) {
            return uncounted(counter.height);
        }
        final long otherPages = Math.max(0, tables.arena().livePages() - counter.branches - counter.leaves);
        return new TreeCensus(counter.height, counter.branches + catalogLeaves, counter.leaves - catalogLeaves, otherPages);
    }

    private static final class Counter {
        private final PageArena arena;
        private int height;
        private long branches;
        private long leaves;

        Counter(final PageArena arena) {
            this.arena = arena;
        }

        void addTree(final int rootPageId) {
            if (rootPageId != PageArena.NULL_PAGE) {
                final int guard = arena.enter();
                try {
                    add(arena.address(rootPageId));
                } finally {
                    arena.exit(guard);
                }
            }
        }

        private void add(final long page) {
            final int level = PageDescriptor.level(page);
            height = Math.max(height, level + 1);
            if (level == 0) {
                leaves++;
                return;
            }
            branches++;
            if (level == 1) {
                leaves += SlottedPage.count(page);
                return;
            }
            for (int i = 0; i < SlottedPage.count(page) && branches <= VISITED_BRANCHES_MAX; i++) {
                add(arena.address(SlottedPage.child(page, i)));
            }
        }
    }
}
