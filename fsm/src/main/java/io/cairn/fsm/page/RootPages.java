package io.cairn.fsm.page;

import org.agrona.collections.IntArrayList;

import java.util.function.IntConsumer;

/**
 * Determines which pages belong to a pinned root from the page lifetimes that the arena records, without reading the pages. The exception is subtrees
 * that had been dropped but not yet freed at the freeze. Their pages still appear live, so they must be traversed. Owned by the thread that holds the
 * pin.
 *
 * @hidden
 */
public final class RootPages {
    private final PageArena arena;
    private final PageRuns runs;
    private final long epoch;
    private final IntArrayList dropped = new IntArrayList();
    private final IntConsumer push = dropped::addInt;

    /** Creates an instance for the root that a pin holds. The pin must stay held while the instance is in use. */
    public RootPages(final Pin pin) {
        arena = pin.arena();
        runs = new PageRuns(arena.memory());
        epoch = pin.root().epoch();
        for (final int pageId : pin.droppedPages()) {
            dropped.addInt(pageId);
        }
    }

    /**
     * Returns true if a page was live when the root was frozen. Such a page belongs to the root unless {@link #nextDropped()} also returns it. The id
     * must be less than the root's page count.
     */
    public boolean isAlive(final int pageId) {
        return arena.lists().isAlive(pageId, epoch);
    }

    /** Returns true if a live page was written after {@code baseEpoch}, which must be the epoch of an earlier root of the same state. */
    public boolean isNewer(final int pageId, final long baseEpoch) {
        return arena.birthEpoch(pageId) > baseEpoch;
    }

    /** Returns the next page that appears live but belongs to a dropped subtree, or {@link PageArena#NULL_PAGE} if there are no more. */
    public int nextDropped() {
        if (dropped.isEmpty()) {
            return PageArena.NULL_PAGE;
        }
        final int guard = arena.enter();
        try {
            final long page = runs.top(dropped);
            final int pageId = dropped.removeAt(dropped.size() - 1);
            PageLinks.forEach(page, arena.pageSize(), push);
            return pageId;
        } finally {
            arena.exit(guard);
        }
    }
}
