package io.cairn.fsm.page;

import org.agrona.DirectBuffer;

/**
 * Measures key ranges in leaves, from cached branches alone. Owned by the arena's writer thread.
 */
final class RangeWidth {
    private final PageArena arena;
    private final KeyBuffer key;
    private final KeyBuffer endKey;

    RangeWidth(final PageArena arena) {
        this.arena = arena;
        key = new KeyBuffer(arena);
        endKey = new KeyBuffer(arena);
    }

    /**
     * Returns how many leaves lie after the one in which a range begins, up to the one in which it ends. An empty end is open. Returns
     * {@link Integer#MAX_VALUE} if the two have different parents, or the answer might need the disk.
     */
    int of(final BTree tree, final DirectBuffer bounds, final int from, final int fromLength, final int to, final int toLength) {
        if (Math.max(fromLength, toLength) > PageDescriptor.keyLengthMax(arena.pageSize())) {
            return Integer.MAX_VALUE;
        }
        if (tree.rootPageId() == PageArena.NULL_PAGE) {
            return 0;
        }
        key.load(bounds, from, fromLength);
        endKey.load(bounds, to, toLength);
        final int guard = arena.enter();
        try {
            long page = arena.addressIfCached(tree.rootPageId());
            while (page != 0 && !SlottedPage.isLeaf(page)) {
                final int first = SlottedPage.childIndex(page, key);
                final int last = toLength == 0 ? SlottedPage.count(page) - 1 : SlottedPage.childIndex(page, endKey);
                if (PageDescriptor.level(page) == 1) {
                    return Math.max(0, last - first);
                }
                page = first == last ? arena.addressIfCached(SlottedPage.child(page, first)) : 0;
            }
            return page == 0 ? Integer.MAX_VALUE : 0;
        } finally {
            arena.exit(guard);
        }
    }
}
