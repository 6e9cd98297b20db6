package io.cairn.fsm.page;

import org.agrona.DirectBuffer;

/**
 * Counts the entries of one range by following its two bounds from the root. A subtree between the bounds adds its {@linkplain SubtreeSizes entry
 * count}, which is in its own header. So each branch on the way reads the headers of the children inside the range, or of those outside if they are
 * fewer. A branch whose count is unknown is the sum of its children.
 *
 * <p>No guard is held across more than a few pages, so a count never keeps the cache from reusing its frames. Owned by the tree's thread.
 */
final class RangeCounter {
    private static final int PAGES_PER_GUARD_MAX = 16;

    private final PageArena arena;
    private final PageRuns runs;
    private final KeyBuffer fromKey;
    private final KeyBuffer toKey;
    /** How many more pages may be read because a count is unknown. Once it is negative, all results are meaningless. */
    private long extraPagesLeft;
    private Runnable onProgress;

    RangeCounter(final PageArena arena) {
        this.arena = arena;
        runs = new PageRuns(arena.memory());
        fromKey = new KeyBuffer(arena);
        toKey = new KeyBuffer(arena);
    }

    /**
     * Returns the number of entries, or -1 if that takes too many extra pages. An empty bound leaves that end open.
     *
     * @param progress runs once for each page that was read, outside the guard.
     */
    long count(final int rootPageId, final DirectBuffer from, final DirectBuffer to, final long extraPagesMax, final Runnable progress) {
        extraPagesLeft = extraPagesMax;
        onProgress = progress;
        final long count = rootPageId == PageArena.NULL_PAGE ? 0 : countBelow(rootPageId, load(fromKey, from), load(toKey, to));
        return extraPagesLeft < 0 ? -1 : count;
    }

    private static KeyBuffer load(final KeyBuffer key, final DirectBuffer bound) {
        if (bound.capacity() == 0) {
            return null;
        }
        key.load(bound, 0, bound.capacity());
        return key;
    }

    /** A null bound leaves that end open. */
    private long countBelow(final int pageId, final KeyBuffer from, final KeyBuffer to) {
        final long total;
        final int children;
        final int first;
        final int last;
        final int firstId;
        final int lastId;
        onProgress.run();
        final int guard = arena.enter();
        try {
            final long page = arena.address(pageId);
            children = SlottedPage.count(page);
            if (SlottedPage.isLeaf(page)) {
                return Math.max(0, (to == null ? children : entriesBefore(page, to)) - (from == null ? 0 : entriesBefore(page, from)));
            }
            total = SubtreeSizes.entryCount(page);
            if (from == null && to == null && total != 0) {
                return total;
            }
            first = from == null ? 0 : SlottedPage.childIndex(page, from);
            last = to == null ? children - 1 : SlottedPage.childIndex(page, to);
            firstId = SlottedPage.child(page, first);
            lastId = SlottedPage.child(page, last);
        } finally {
            arena.exit(guard);
        }
        if (first >= last) {
            return first == last ? countBelow(firstId, from, to) : 0;
        }
        extraPagesLeft -= from == null && to == null ? children : 0;
        final int begin = from == null ? first : first + 1;
        final int end = to == null ? last + 1 : last;
        final boolean subtracts = total != 0 && 2 * (end - begin) > children;
        final long inner = subtracts ? total - sum(pageId, 0, begin) - sum(pageId, end, children) : sum(pageId, begin, end);
        return inner + (from == null ? 0 : countBelow(firstId, from, null)) + (to == null ? 0 : countBelow(lastId, null, to));
    }

    private static int entriesBefore(final long leaf, final KeyBuffer key) {
        final int found = SlottedPage.search(leaf, 0, key);
        return found >= 0 ? found : ~found;
    }

    /** Returns the number of entries below the children of a branch in a range of slots. */
    private long sum(final int branchId, final int begin, final int end) {
        long sum = 0;
        for (int slot = begin; slot < end && extraPagesLeft >= 0;) {
            int unknownId = PageArena.NULL_PAGE;
            final int firstSlot = slot;
            final int guard = arena.enter();
            try {
                final long branch = arena.address(branchId);
                final int stop = Math.min(end, slot + PAGES_PER_GUARD_MAX);
                for (; slot < stop && unknownId == PageArena.NULL_PAGE; slot++) {
                    final long entries = SubtreeSizes.entryCount(runs.child(branch, slot, stop));
                    unknownId = entries == 0 ? SlottedPage.child(branch, slot) : unknownId;
                    sum += entries;
                }
            } finally {
                arena.exit(guard);
            }
            for (int i = firstSlot; i < slot; i++) {
                onProgress.run();
            }
            sum += unknownId == PageArena.NULL_PAGE ? 0 : countBelow(unknownId, null, null);
        }
        return sum;
    }
}
