package io.cairn.fsm.census;

/**
 * Upper bounds on the shape of a state's trees, which limit how many existing pages a command can change.
 *
 * @param height the levels of the tallest tree, including its leaves.
 * @param branchPages the branch pages of all trees, and all pages of the catalog.
 * @param leafPages the leaves of all tables.
 * @param overflowPages the overflow pages that two values may share.
 */
public record TreeCensus(int height, long branchPages, long leafPages, long overflowPages) {
    /** Holds without reading a page, for any tree with more than a few keys in each branch. */
    public static final TreeCensus UNKNOWN = uncounted(8);

    /** Returns the bounds that follow from the height alone. */
    public static TreeCensus uncounted(final int height) {
        return new TreeCensus(height, Integer.MAX_VALUE, Integer.MAX_VALUE, Integer.MAX_VALUE);
    }
}
