package io.cairn.fsm.page;

import static io.cairn.fsm.page.OptimisticTree.SEARCH_CONFLICT;

/**
 * Estimates from the branches of a tree how many leaves a range of keys spans. It loads no leaf but a root.
 *
 * @hidden
 */
public final class LeafSpan {
    private LeafSpan() {
    }

    /**
     * Returns false if the range ends more than the given number of leaves after its first. It follows only the low key, so it also returns true if
     * that is near the end of its branches, and after a conflict. The caller must hold a guard.
     *
     * @param low empty for the start of the tree.
     * @param high empty for its end.
     */
    public static boolean mayBeWithin(final OptimisticTree tree, final long version, final byte[] low, final byte[] high, final int leaves) {
        boolean mayHoldHigh = high.length > 0;
        int pageId = tree.root(version);
        while (pageId >= 0) {
            final long page = tree.memory.address(pageId);
            if (SlottedPage.isLeaf(page)) {
                return true;
            }
            final int first = low.length == 0 ? 0 : tree.search(version, pageId, page, 1, low);
            final int last = mayHoldHigh ? tree.search(version, pageId, page, 1, high) : BoundedSearch.count(page, tree.pageSize) - 1;
            if (first == SEARCH_CONFLICT || last == SEARCH_CONFLICT) {
                return true;
            }
            final int span = childIndex(last) - childIndex(first);
            if (span > leaves || PageDescriptor.level(page) == 1) {
                return span <= leaves || !tree.isUnchanged(pageId, version);
            }
            mayHoldHigh &= span == 0;
            pageId = tree.child(version, pageId, childIndex(first));
        }
        return true;
    }

    private static int childIndex(final int found) {
        return found >= 0 ? found : ~found - 1;
    }
}
