package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * A read-only {@link BTree} of a pinned root. Only one thread may use it at a time. After the pin is released, its methods throw
 * {@link IllegalStateException}.
 */
public final class ReadTree {
    private final PageArena arena;
    private final TreeRoot root = new TreeRoot();
    private final TreeReader reader;

    ReadTree(final PageArena arena) {
        this.arena = arena;
        reader = new TreeReader(arena, root);
    }

    /** Returns the number of entries in the tree. */
    public long size() {
        root.checkReadable();
        return TreeReader.size(arena, root.pageId);
    }

    /**
     * Copies up to {@code dstCapacity} bytes of a key's value to {@code dst}.
     *
     * @return the full length of the value, or -1 if the key does not exist.
     */
    public int get(
        final DirectBuffer keyBuffer,
        final int keyOffset,
        final int keyLength,
        final MutableDirectBuffer dst,
        final int dstOffset,
        final int dstCapacity) {
        return reader.get(keyBuffer, keyOffset, keyLength, dst, dstOffset, dstCapacity);
    }

    /** Points {@code view} at a key's value in the tree. If the key does not exist, returns false and leaves the view unchanged. */
    public boolean find(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength, final ValueView view) {
        return reader.find(keyBuffer, keyOffset, keyLength, view);
    }

    /** Creates a cursor for the thread that uses this tree. The cursor must seek again if this tree is pointed at another table. */
    public BTreeCursor cursor() {
        return new BTreeCursor(arena, root);
    }

    TreeRoot root() {
        root.checkReadable();
        return root;
    }

    void set(final int rootPageId, final Pin pin) {
        root.set(rootPageId, pin);
    }
}
