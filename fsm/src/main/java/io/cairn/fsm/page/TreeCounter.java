package io.cairn.fsm.page;

import io.cairn.fsm.census.TreeCensus;

/** Counts the pages of all trees by reading their roots and branches. Runs on the writer's thread, between changes. */
final class TreeCounter {
    /** Limits the time that a count takes. A state with more branches is on a volume whose margin covers the looser bounds. */
    private static final int VISITED_BRANCHES_MAX = 4_096;

    private final PageArena arena;
    private int height;
    private long branches;
    private long leaves;
    private long rows;

    private TreeCounter(final PageArena arena) {
        this.arena = arena;
    }

    static TreeCensus count(final Tables tables) {
        final TreeCounter counter = new TreeCounter(tables.arena());
        counter.addTree(tables.catalogRootPageId());
        final long catalogLeaves = counter.leaves;
        tables.forEach((tableId, name, size) -> {
            counter.addTree(tables.table(tableId).rootPageId());
            counter.rows += size;
        });
        if (counter.branches > VISITED_BRANCHES_MAX) {
            return TreeCensus.uncounted(counter.height);
        }
        final long otherPages = Math.max(0, tables.arena().livePages() - counter.branches - counter.leaves);
        // A row has at most one shared page. Its other overflow pages are freed, but never changed.
        final long sharedPages = Math.min(otherPages, counter.rows);
        return new TreeCensus(counter.height, counter.branches + catalogLeaves, counter.leaves - catalogLeaves, sharedPages);
    }

    private void addTree(final int rootPageId) {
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
