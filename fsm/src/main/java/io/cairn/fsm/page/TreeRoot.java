package io.cairn.fsm.page;

/**
 * The root page id and version of a tree, shared by the tree and its cursors. Every modification increments the version, so that a cursor can detect
 * that its position is invalid. Owned by the thread that owns the tree.
 */
final class TreeRoot {
    int pageId = PageArena.NULL_PAGE;
    long version;
    /** The batch that last prefetched keys of this tree, or null if none has. Always null for a frozen tree. */
    LookupBatch lookups;
    private Pin pin;
    private FrozenRoot pinned;

    void set(final int rootPageId, final Pin holder) {
        pageId = rootPageId;
        version++;
        pin = holder;
        pinned = holder.root();
    }

    /** Throws if the pin has been released or now holds another root, because this tree's pages may have been reused. */
    void checkReadable() {
        if (pin != null && pin.root() != pinned) {
            throw new IllegalStateException("the pin of this view was released or moved on: wrap the view again");
        }
    }
}
