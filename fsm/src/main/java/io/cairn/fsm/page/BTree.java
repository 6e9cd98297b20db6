package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * A copy-on-write B+ tree that maps byte strings to byte strings, in unsigned lexicographic key order. Keys have 0 to {@link #KEY_LENGTH_MAX} bytes,
 * and values 0 to {@link #VALUE_LENGTH_MAX}. Owned by the arena's writer thread.
 *
 * <p>Buffer arguments are accessed only during the call. They must not point into this tree's own pages, as a {@link ValueView} of the tree may. Only
 * {@link #cursor()}, and a call with a key that is longer than any before, allocate on the Java heap.
 *
 * <p>A key or value of invalid length causes an {@link IllegalArgumentException} before anything is modified. Running out of pages causes a
 * {@link PageStateException}, which is fatal.
 */
public final class BTree {
    /** The maximum key length in bytes. The part of a key beyond {@link PageDescriptor#keyLengthMax(int)} is stored in overflow pages. */
    public static final int KEY_LENGTH_MAX = 60 * 1024;
    /** The maximum value length in bytes. */
    public static final int VALUE_LENGTH_MAX = 1 << 30;

    /**
     * The most cached pages that a range delete frees at once after detaching subtrees. This is enough for a small range; the rest is freed
     * incrementally.
     */
    private static final int DROP_STEPS = 64;
    private static final Outlined<BTree> PUT = (tree, unused) -> tree.putLoaded() ? 1 : 0;
    private static final Outlined<BTree> DESCEND = (tree, routed) -> tree.descend(routed != 0);
    private static final Outlined<BTree> REINSERT = BTree::reinsert;

    /** The lock-free reader of this tree, or null if no other thread reads it. */
    OptimisticTree optimistic;
    private final PageArena arena;
    private final PageEditor editor;
    private final TableCatalog catalog;
    private final int tableId;
    private final TreeRoot root = new TreeRoot();
    private final TreePath path;
    private final TreeShape shape;
    private final TreeReader reader;
    private final KeyBuffer key;
    private final KeyBuffer endKey;
    private final PendingValue pending;
    private int cataloguedRoot;
    private long cataloguedEpoch;
    private long size;
    /**
     * The tree version after the last put that stayed within its leaf, at the slot {@code lastPutIndex}. While the tree is still at this version,
     * {@code path} leads to that leaf.
     */
    private long lastPutVersion = -1;
    private int lastPutIndex;

    BTree(final PageArena arena, final TableCatalog catalog, final int tableId, final int rootPageId) {
        this.arena = arena;
        this.catalog = catalog;
        this.tableId = tableId;
        editor = arena.editor();
        path = new TreePath(arena);
        shape = new TreeShape(arena, path, root);
        reader = new TreeReader(arena, root);
        key = new KeyBuffer(arena);
        endKey = new KeyBuffer(arena);
        pending = new PendingValue(arena);
        root.pageId = rootPageId;
        cataloguedRoot = rootPageId;
        size = TreeReader.size(arena, rootPageId);
    }

    /** Returns the id of the table that this tree stores. */
    public int tableId() {
        return tableId;
    }

    /** Returns the number of entries in the tree. */
    public long size() {
        return size;
    }

    /** Inserts a key with its value, or replaces the value of an existing key. Returns true if the key is new. */
    public boolean put(
        final DirectBuffer keyBuffer,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer valueBuffer,
        final int valueOffset,
        final int valueLength) {
        key.load(keyBuffer, keyOffset, keyLength);
        checkValue(valueBuffer, valueOffset, valueLength);
        if (isObserved()) {
            catalog.listener.onPut(catalog.name(tableId), keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength);
        }
        beginChange();
        pending.wrap(valueBuffer, valueOffset, valueLength);
        pending.writeAhead();
        final int guard = arena.enter();
        try {
            return Outlined.call(PUT, this, 0) != 0;
        } finally {
            pending.release();
            arena.exit(guard);
        }
    }

    /**
     * Like {@link #put}, for a value in two parts, without joining them first. Does nothing and returns false if the value is short, or if a listener
     * needs it in one piece.
     *
     * @param head the first part, which must fit in an overflow page.
     * @hidden
     */
    public boolean tryPutLong(
        final DirectBuffer keyBuffer, final int keyOffset, final int keyLength,
        final DirectBuffer head, final DirectBuffer rest, final int restOffset, final int restLength) {
        if (restLength < arena.pageSize() || isObserved()) {
            return false;
        }
        key.load(keyBuffer, keyOffset, keyLength);
        checkValue(rest, restOffset, restLength);
        beginChange();
        pending.wrap(head, rest, restOffset, restLength);
        pending.writeAhead();
        final int guard = arena.enter();
        try {
            Outlined.call(PUT, this, 0);
            return true;
        } finally {
            pending.release();
            arena.exit(guard);
        }
    }

    private boolean putLoaded() {
        final int index;
        if (root.pageId == NULL_PAGE) {
            shape.createRoot();
            index = ~0;
        } else {
            index = find();
            root.pageId = path.makeCurrent();
        }
        if (index < 0 || !overwrite(index)) {
            Outlined.call(REINSERT, this, index);
        }
        finishChange(index < 0 ? size + 1 : size);
        return index < 0;
    }

    /**
     * Inserts an entry after the last one. Use this to bulk-load sorted entries; it leaves the pages full.
     *
     * @throws IllegalArgumentException if the key is not greater than the last key in the tree.
     */
    public void append(
        final DirectBuffer keyBuffer,
        final int keyOffset,
        final int keyLength,
        final DirectBuffer valueBuffer,
        final int valueOffset,
        final int valueLength) {
        key.load(keyBuffer, keyOffset, keyLength);
        checkValue(valueBuffer, valueOffset, valueLength);
        beginChange();
        lastPutVersion = -1;
        final int guard = arena.enter();
        try {
            if (root.pageId == NULL_PAGE) {
                shape.createRoot();
            } else {
                final long leaf = path.descendEdge(root.pageId, true);
                if (SlottedPage.search(leaf, 0, key) != ~SlottedPage.count(leaf)) {
                    throw new IllegalArgumentException("a key to append is not greater than the last one: use put");
                }
                root.pageId = path.makeCurrent();
            }
            final int index = SlottedPage.count(path.pages[path.leafDepth]);
            pending.wrap(valueBuffer, valueOffset, valueLength);
            pending.writeAhead();
            Outlined.call(REINSERT, this, ~index);
            finishChange(size + 1);
            if (isObserved()) {
                catalog.listener.onPut(catalog.name(tableId), keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength);
            }
        } finally {
            pending.release();
            arena.exit(guard);
        }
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

    /** Removes a key. Returns false if the key did not exist. */
    public boolean remove(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        key.load(keyBuffer, keyOffset, keyLength);
        if (root.pageId == NULL_PAGE) {
            return false;
        }
        beginChange();
        lastPutVersion = -1;
        final int guard = arena.enter();
        try {
            final int index = SlottedPage.search(path.descend(root.pageId, key), 0, key);
            if (index < 0) {
                return false;
            }
            removeSlots(index, 1);
            onRemoved(keyBuffer, keyOffset, keyLength, 1);
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    /**
     * Removes up to {@code limit} entries, in ascending order, from {@code from} (inclusive) to {@code to} (exclusive). Subtrees that lie entirely
     * inside the range are detached without being scanned, and their pages are freed incrementally, as after {@link #clear()}.
     *
     * @param fromLength the length of the lower bound, or 0 to start at the first key.
     * @param to holds the upper bound, or is null for no upper bound.
     * @return the number of entries removed. If it is less than {@code limit}, the range is now empty.
     */
    public long removeRange(
        final DirectBuffer from,
        final int fromOffset,
        final int fromLength,
        final DirectBuffer to,
        final int toOffset,
        final int toLength,
        final long limit) {
        key.load(from, fromOffset, fromLength);
        if (to != null) {
            endKey.load(to, toOffset, toLength);
        }
        beginChange();
        lastPutVersion = -1;
        int guard = arena.enter();
        try {
            long removed = 0;
            while (removed < limit && root.pageId != NULL_PAGE) {
                guard = arena.renewGuard(guard);
                final long count = removeRangeStep(to != null, limit - removed);
                if (count == 0) {
                    break;
                }
                removed += count;
            }
            onRemoved(from, fromOffset, fromLength, removed);
            return removed;
        } finally {
            arena.exit(guard);
        }
    }

    /** Removes either a run of subtrees or part of one leaf from the start of the range, and returns the number of entries removed. */
    private long removeRangeStep(final boolean hasEnd, final long limit) {
        long leaf = path.descend(root.pageId, key);
        final int found = SlottedPage.search(leaf, 0, key);
        int begin = found >= 0 ? found : ~found;
        if (begin == SlottedPage.count(leaf)) {
            if (!path.moveToLeaf(true)) {
                return 0;
            }
            leaf = path.pages[path.leafDepth];
            begin = 0;
        }
        final long detached = begin == 0 ? detachSubtrees(hasEnd, limit) : 0;
        if (detached > 0) {
            return detached;
        }
        final int bound = hasEnd ? SlottedPage.search(leaf, 0, endKey) : SlottedPage.count(leaf);
        final int end = (int)Math.min(bound >= 0 ? bound : ~bound, begin + Math.min(limit, SlottedPage.count(leaf)));
        if (end <= begin) {
            return 0;
        }
        removeSlots(begin, end - begin);
        return end - begin;
    }

    /** Removes all entries. The tree's pages are freed incrementally during later page allocations. */
    public void clear() {
        if (root.pageId != NULL_PAGE) {
            beginChange();
            onRemoved(null, 0, 0, size);
            arena.drop(root.pageId);
            root.pageId = NULL_PAGE;
            finishChange(0);
        }
    }

    /**
     * Returns true if a listener is told of each change.
     *
     * @hidden
     */
    public boolean isObserved() {
        return catalog != null && catalog.listener != null;
    }

    /** The catalog does this itself for its own tree. */
    private void beginChange() {
        if (catalog != null) {
            catalog.current.beginChange();
        }
    }

    private void onRemoved(final DirectBuffer from, final int offset, final int length, final long rows) {
        if (rows > 0 && isObserved()) {
            catalog.listener.onRemove(catalog.name(tableId), from, offset, length, rows);
        }
    }

    /** Creates a new cursor over this tree. */
    public BTreeCursor cursor() {
        return new BTreeCursor(arena, root);
    }

    PageArena arena() {
        return arena;
    }

    TreeRoot root() {
        return root;
    }

    int rootPageId() {
        return root.pageId;
    }

    /** Overwrites a slot's inline value in place. Returns false if the old value is not inline or is shorter than the new one. */
    private boolean overwrite(final int index) {
        final long leaf = path.pages[path.leafDepth];
        final long slot = SlottedPage.slot(leaf, index);
        final int old = SlottedPage.value(slot);
        if (old < pending.length) {
            return false;
        }
        pending.copyTo(SlottedPage.valueAddress(leaf, slot));
        if (old > pending.length) {
            SlottedPage.value(slot, pending.length);
            editor.addDead(leaf, old - pending.length);
            if (mergeIfSparse(leaf)) {
                return true;
            }
        }
        lastPutVersion = root.version + 1;
        lastPutIndex = index;
        return true;
    }

    /**
     * Inserts the loaded key with the pending value, first removing the key's old entry if there is one.
     *
     * @param found the result of {@link SlottedPage#search} for the key.
     */
    private long reinsert(final int found) {
        final long leaf = path.pages[path.leafDepth];
        final int index = found < 0 ? ~found : found;
        final int old = found < 0 ? 0 : SlottedPage.value(SlottedPage.slot(leaf, index));
        boolean wasShared = false;
        if (found < 0) {
            LongKeys.store(arena, key);
            path.addEntries(1);
        } else {
            if (key.isLong()) {
                // Copy the existing stored form of the long key, so that its overflow chain is reused.
                SlottedPage.copyKey(leaf, index, key);
            }
            wasShared = old < 0 && LeafValues.retire(arena, leaf, index, index + 1);
            editor.remove(leaf, index, 1);
        }
        pending.prepare(key.length);
        if (shape.insert(index, key, pending, found < 0)) {
            if (found < 0) {
                lastPutVersion = root.version + 1;
                lastPutIndex = index;
            }
            if (wasShared || LeafValues.isShared(pending.field)) {
                SharedPages.pack(arena, leaf);
            }
            if (pending.inlineLength < LeafValues.inlineLength(old)) {
                mergeIfSparse(leaf);
            }
        }
        return 0;
    }

    /** Merges the leaf with a sibling if an overwrite has left it sparse. Returns true if {@code path} may no longer lead to the leaf. */
    private boolean mergeIfSparse(final long leaf) {
        final boolean isSparse = path.leafDepth > 0 && shape.isWorthMergingAfterOverwrite(leaf);
        if (isSparse) {
            shape.shrink();
        }
        return isSparse;
    }

    private void removeSlots(final int index, final int count) {
        root.pageId = path.makeCurrent();
        final long leaf = path.pages[path.leafDepth];
        LongKeys.retire(arena, leaf, index, index + count);
        final boolean wasShared = LeafValues.retire(arena, leaf, index, index + count);
        editor.remove(leaf, index, count);
        if (wasShared) {
            SharedPages.pack(arena, leaf);
        }
        path.addEntries(-count);
        shape.shrink();
        finishChange(size - count);
    }

    /**
     * Detaches a run of sibling subtrees that starts at the first key of the range and lies entirely inside it, as high in the tree as possible.
     * {@code path} must lead to a leaf whose first key is the first key of the range. If a branch's entry count is unknown, its children are tried
     * instead.
     *
     * @return the number of entries removed, or 0 if the range or the limit may end inside that leaf.
     */
    private long detachSubtrees(final boolean hasEnd, final long limit) {
        int top = path.leafDepth - 1;
        while (top > 0 && path.indexes[top] == 0) {
            top--;
        }
        boolean isInside = !hasEnd;
        for (int depth = 0; depth < path.leafDepth; depth++) {
            final long branch = path.pages[depth];
            final int end = isInside ? SlottedPage.count(branch) : SlottedPage.childIndex(branch, endKey);
            if (end < path.indexes[depth]) {
                return 0;
            }
            isInside = end > path.indexes[depth];
            final long detached = isInside && depth >= top ? detachChildren(depth, end, limit) : 0;
            if (detached > 0) {
                return detached;
            }
        }
        return 0;
    }

    private long detachChildren(final int depth, final int end, final long limit) {
        final int from = path.indexes[depth];
        final long branch = path.pages[depth];
        long entries = limit < PageDescriptor.treeSize(branch) ? 0 : SubtreeSizes.byRemainder(arena, branch, from, end);
        int to = entries == 0 ? from : end;
        final int readEnd = from + (int)Math.min(end - from, limit);
        SubtreeSizes.prefetch(arena, branch, to, readEnd);
        while (to < readEnd) {
            final long more = SubtreeSizes.entryCount(arena.runs.child(branch, to, readEnd));
            if (more == 0 || more > limit - entries) {
                break;
            }
            entries += more;
            to++;
        }
        if (to > from) {
            path.leafDepth = depth;
            root.pageId = path.makeCurrent();
            path.addEntries(-entries);
            SubtreeSizes.add(path.pages[depth], -entries);
            for (int i = from; i < to; i++) {
                arena.drop(SlottedPage.child(path.pages[depth], i));
            }
            shape.removeChildren(depth, from, to);
            shape.shrink();
            finishChange(size - entries);
            for (int step = 0; step < DROP_STEPS && arena.dropStepIfCached(); step++) {
                continue;
            }
        }
        return entries;
    }

    /** Moves {@code path} to the leaf that covers the loaded key, and returns the result of {@link SlottedPage#search} in that leaf. */
    private int find() {
        final long route = root.lookups == null ? LookupBatch.NO_ROUTE : root.lookups.takeRoute(key);
        // The addresses in the path are valid only within the same epoch, and while changed pages stay in their frames.
        final boolean isAtLastPut = lastPutVersion == root.version && cataloguedEpoch == arena.epoch();
        if (isAtLastPut && arena.memory().hasSpilled()) {
            path.refresh();
        }
        if (isAtLastPut && shape.wasLastInsertNext() && !key.isLong() && path.belongsAfter(lastPutIndex, key)) {
            return ~(lastPutIndex + 1);
        }
        long leaf = 0;
        int slot = 0;
        final boolean isRouted = route != LookupBatch.NO_ROUTE;
        if (isRouted) {
            leaf = path.follow(root.pageId, route);
            slot = LookupBatch.slotAt(route, 0);
        } else if (isAtLastPut) {
            // Try the next slot, so that sequential overwrites, such as session replies, skip the descent.
            leaf = path.pages[path.leafDepth];
            slot = lastPutIndex + 1;
        }
        return leaf != 0 && SlottedPage.hasKeyAt(leaf, slot, key) ? slot : (int)Outlined.call(DESCEND, this, leaf != 0 && isRouted ? 1 : 0);
    }

    /**
     * Finds the leaf for the loaded key, and returns the result of {@link SlottedPage#search} in that leaf.
     *
     * @param isRouted true if {@code path} already leads to a candidate leaf from prefetching. That leaf is used if it contains the key, or keys on
     *     both sides of it.
     */
    private int descend(final boolean isRouted) {
        if (isRouted) {
            final long guessed = path.pages[path.leafDepth];
            final int index = SlottedPage.search(guessed, 0, key);
            if (index != ~0 && index != ~SlottedPage.count(guessed)) {
                return index;
            }
        }

        return SlottedPage.search(path.descend(root.pageId, key), 0, key);
    }

    private void checkValue(final DirectBuffer valueBuffer, final int valueOffset, final int valueLength) {
        if (valueLength < 0 || valueLength > VALUE_LENGTH_MAX) {
            throw new IllegalArgumentException("value length " + valueLength + " is not in 0.." + VALUE_LENGTH_MAX);
        }
        valueBuffer.boundsCheck(valueOffset, valueLength);
    }

    /**
     * Completes a modification. Stores the new size in the root page, which is already in the current epoch, and updates the catalog if the root has
     * moved.
     */
    private void finishChange(final long newSize) {
        root.version++;
        final int rootPageId = root.pageId;
        final boolean isStoredSizeStale = newSize != size || rootPageId != cataloguedRoot || cataloguedEpoch != arena.epoch();
        if (rootPageId != NULL_PAGE && isStoredSizeStale) {
            final long page = arena.address(rootPageId);
            PageStateException.check(arena.isCurrent(page), "a root was changed in an old epoch");
            PageDescriptor.treeSize(page, newSize);
        }
        PageStateException.check(newSize >= 0 && (newSize == 0) == (rootPageId == NULL_PAGE), "the size of a tree does not match its root");
        if (optimistic != null && newSize != size) {
            optimistic.onResized(newSize);
        }
        size = newSize;
        // Update the catalog even if the root kept its page id in a new epoch. Otherwise an incremental snapshot would see an old catalog leaf and
        // skip this tree.
        if (rootPageId != cataloguedRoot || cataloguedEpoch != arena.epoch()) {
            cataloguedEpoch = arena.epoch();
            cataloguedRoot = rootPageId;
            if (optimistic != null) {
                optimistic.onRootMoved(rootPageId);
            }
            if (catalog != null) {
                catalog.rootMoved(tableId, rootPageId);
            }
        }
    }
}
