package io.cairn.fsm.page;

import io.cairn.fsm.census.RangeSize;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.ToIntFunction;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Iterates over a tree's entries in key order, in either direction: {@code for (boolean on = cursor.seek(…); on; on = cursor.next())}. Moving and
 * reading do not allocate.
 *
 * <p>After a live tree has been modified, the cursor throws {@link IllegalStateException} until the next seek. A cursor over a pinned tree is valid
 * while the pin is held. Owned by the thread that owns the tree.
 */
public final class BTreeCursor {
    private final PageArena arena;
    private final TreeRoot root;
    private final TreePath path;
    private final KeyBuffer key;
    private final UnsafeBuffer keyView = new UnsafeBuffer(0, 0);
    /** Null until it is needed. */
    private RangeCounter counter;
    private long version = -1;
    private int index;
    private int count;
    private boolean isKeyLoaded;

    BTreeCursor(final PageArena arena, final TreeRoot root) {
        this.arena = arena;
        this.root = root;
        path = new TreePath(arena);
        key = new KeyBuffer(arena);
    }

    /** Moves to the first entry whose key is greater than or equal to the given key. Returns false if there is none. */
    public boolean seek(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        if (!seekSlot(keyBuffer, keyOffset, keyLength)) {
            return false;
        }
        return index < count || moveToLeaf(true);
    }

    /** Moves to the last entry whose key is less than the given key. Returns false if there is none. */
    public boolean seekBefore(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        if (!seekSlot(keyBuffer, keyOffset, keyLength)) {
            return false;
        }
        index--;
        return index >= 0 || moveToLeaf(false);
    }

    /**
     * Estimates the size of a range from fewer than 100 pages. The cursor does not move. An empty bound leaves that end open.
     *
     * @param headerLength gives the number of a value's leading bytes that do not count.
     * @hidden
     */
    public RangeSize estimateSize(final DirectBuffer from, final DirectBuffer to, final ToIntFunction<DirectBuffer> headerLength) {
        root.checkReadable();
        return new SizeEstimator(arena, from, to, headerLength).estimate(root.pageId);
    }

    /**
     * Counts the entries from an inclusive to an exclusive bound. The cursor does not move. An empty bound leaves that end open.
     *
     * @param onProgress runs for each page that is read.
     * @return -1 if more than {@code extraPagesMax} pages would be read below branches that have no entry count, as in page format 1.
     * @hidden
     */
    public long count(final DirectBuffer from, final DirectBuffer to, final long extraPagesMax, final Runnable onProgress) {
        root.checkReadable();
        if (counter == null) {
            counter = new RangeCounter(arena);
        }
        return counter.count(root.pageId, from, to, extraPagesMax, onProgress);
    }

    /** Moves to the first entry. Returns false if the tree is empty. */
    public boolean seekFirst() {
        return seekEdge(false);
    }

    /** Moves to the last entry. Returns false if the tree is empty. */
    public boolean seekLast() {
        return seekEdge(true);
    }

    /** Moves to the next entry. Returns false if there is none, after which the cursor must seek again. */
    public boolean next() {
        checkPositioned();
        isKeyLoaded = false;
        return ++index < count || moveToLeaf(true);
    }

    /** Moves to the previous entry. Returns false if there is none, after which the cursor must seek again. */
    public boolean previous() {
        checkPositioned();
        isKeyLoaded = false;
        return --index >= 0 || moveToLeaf(false);
    }

    /** Returns the length of the current key in bytes. */
    public int keyLength() {
        checkPositioned();
        final int guard = arena.enter();
        try {
            return LongKeys.keyLength(leaf(), index, key.shortLengthMax);
        } finally {
            arena.exit(guard);
        }
    }

    /** Returns a buffer that contains exactly the current key. The cursor owns the buffer, which is valid until the cursor moves. */
    public DirectBuffer key() {
        loadKey();
        keyView.wrap(key.bytes, 0, key.length);
        return keyView;
    }

    /** Copies the current key to {@code dst} and returns its length. */
    public int copyKey(final MutableDirectBuffer dst, final int dstOffset) {
        loadKey();
        dst.putBytes(dstOffset, key.bytes, 0, key.length);
        return key.length;
    }

    /** Returns the length of the current value in bytes. */
    public int valueLength() {
        checkPositioned();
        final int guard = arena.enter();
        try {
            final long leaf = leaf();
            final long slot = SlottedPage.slot(leaf, index);
            return LeafValues.length(SlottedPage.value(slot), SlottedPage.valueAddress(leaf, slot));
        } finally {
            arena.exit(guard);
        }
    }

    /** Points {@code view} at the current entry's value. */
    public void value(final ValueView view) {
        checkPositioned();
        final int guard = arena.enter();
        try {
            final long leaf = leaf();
            view.wrap(arena, leaf, SlottedPage.slot(leaf, index));
        } finally {
            arena.exit(guard);
        }
    }

    /** Copies up to {@code dstCapacity} bytes of the current value to {@code dst}, and returns the value's full length. */
    public int copyValue(final MutableDirectBuffer dst, final int dstOffset, final int dstCapacity) {
        checkPositioned();
        final int guard = arena.enter();
        try {
            final long leaf = leaf();
            return TreeReader.copyValue(arena, leaf, SlottedPage.slot(leaf, index), dst, dstOffset, dstCapacity);
        } finally {
            arena.exit(guard);
        }
    }

    private boolean seekSlot(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        if (!begin()) {
            return false;
        }
        key.load(keyBuffer, keyOffset, keyLength);
        final int guard = arena.enter();
        try {
            final long leaf = path.descend(root.pageId, key);
            count = SlottedPage.count(leaf);
            final int found = SlottedPage.search(leaf, 0, key);
            index = found >= 0 ? found : ~found;
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    private boolean seekEdge(final boolean last) {
        if (!begin()) {
            return false;
        }
        final int guard = arena.enter();
        try {
            path.descendEdge(root.pageId, last);
            enterLeaf();
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    private boolean begin() {
        root.checkReadable();
        isKeyLoaded = false;
        version = root.pageId == NULL_PAGE ? -1 : root.version;
        return version != -1;
    }

    private boolean moveToLeaf(final boolean isNext) {
        final int guard = arena.enter();
        try {
            path.refresh();
            if (!path.moveToLeaf(isNext)) {
                version = -1;
                return false;
            }
            enterLeaf();
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    private void enterLeaf() {
        count = SlottedPage.count(path.pages[path.leafDepth]);
        index = path.indexes[path.leafDepth];
    }

    /** Returns the address of the current leaf. The caller must hold a guard from {@link PageArena#enter()}. */
    private long leaf() {
        return arena.address(path.pageIds[path.leafDepth]);
    }

    private void loadKey() {
        checkPositioned();
        if (isKeyLoaded) {
            return;
        }
        final int guard = arena.enter();
        try {
            LongKeys.copyKey(arena, leaf(), index, key);
            isKeyLoaded = true;
        } finally {
            arena.exit(guard);
        }
    }

    private void checkPositioned() {
        root.checkReadable();
        if (version != root.version) {
            throw new IllegalStateException("the cursor is not positioned on an entry, or the tree has changed since: seek again");
        }
    }
}
