package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * An ordered map from byte strings to byte strings (unsigned lexicographic order) over the pages of an arena.
 * <p>
 * Keys are 0 to {@link #KEY_LENGTH_MAX} bytes long, values 0 to {@link #VALUE_LENGTH_MAX}. No method allocates on the heap but {@link #cursor()},
 * and the first one that sees a longer key than any before.
 * Owner: the writer thread. Buffers given are only read (written) during the call, and must not lie in the
 * tree's own pages (a {@link ValueView} of it, for one). Errors: {@link IllegalArgumentException} for a key or value out of bounds,
 * before anything is changed; {@link PageStateException} when the arena is exhausted, which is fatal.
 */
public final class BTree {
    /** Longest key in bytes. What a key has beyond {@link PageDescriptor#keyLengthMax(int)} takes pages of its own. */
    public static final int KEY_LENGTH_MAX = 60 * 1024;
    /** Longest value in bytes. */
    public static final int VALUE_LENGTH_MAX = 1 << 30;

    /** Pages that are freed at once after subtrees were detached: all of them, for a small range. */
    private static final int DROP_STEPS = 64;
    private static final Outlined<BTree> PUT = (tree, unused) -> tree.putLoaded() ? 1 : 0;
    private static final Outlined<BTree> DESCEND = (tree, routed) -> tree.descend(routed != 0);
    private static final Outlined<BTree> REINSERT = BTree::reinsert;

    /** Null unless other threads read this tree. */
    OptimisticTree optimistic;
    private final PageArena arena;
    private final PageEditor editor;
    private final Catalog catalog;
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
    /** The version after the last overwrite in place, and its slot. While the version stands, the path leads to a live leaf. */
    private long overwriteVersion = -1;
    private int overwriteIndex;

    BTree(final PageArena arena, final Catalog catalog, final int tableId, final int rootPageId) {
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

    /** @return id of the table. */
    public int tableId() {
        return tableId;
    }

    /** @return number of entries. */
    public long size() {
        return size;
    }

    /**
     * Insert or replace.
     *
     * @param keyBuffer   that holds the key.
     * @param keyOffset   of the key.
     * @param keyLength   of the key.
     * @param valueBuffer that holds the value.
     * @param valueOffset of the value.
     * @param valueLength of the value.
     * @return true when the key was new.
     */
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
        pending.wrap(valueBuffer, valueOffset, valueLength);
        final int guard = arena.enter();
        try {
            return Outlined.call(PUT, this, 0) != 0;
        } finally {
            pending.release();
            arena.exit(guard);
        }
    }

    private boolean putLoaded() {
        final int index;
        if (root.pageId == NULL_PAGE) {
            shape.plant();
            index = ~0;
        } else {
            index = find();
            root.pageId = path.makeCurrent();
        }
        if (index < 0 || !overwrite(index)) {
            Outlined.call(REINSERT, this, index);
        }
        changed(index < 0 ? size + 1 : size);
        return index < 0;
    }

    /**
     * Insert behind the last entry: the way to load entries that are already in order, which leaves full pages.
     *
     * @param keyBuffer   that holds the key.
     * @param keyOffset   of the key.
     * @param keyLength   of the key.
     * @param valueBuffer that holds the value.
     * @param valueOffset of the value.
     * @param valueLength of the value.
     * @throws IllegalArgumentException when the key is not greater than the last one.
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
        final int guard = arena.enter();
        try {
            if (root.pageId == NULL_PAGE) {
                shape.plant();
            } else {
                final long leaf = path.descendEdge(root.pageId, true);
                if (SlottedPage.search(leaf, 0, key) != ~SlottedPage.count(leaf)) {
                    throw new IllegalArgumentException("a key to append is not greater than the last one: use put");
                }
                root.pageId = path.makeCurrent();
            }
            final int index = SlottedPage.count(path.pages[path.leafDepth]);
            pending.wrap(valueBuffer, valueOffset, valueLength);
            Outlined.call(REINSERT, this, ~index);
            changed(size + 1);
            if (isObserved()) {
                catalog.listener.onPut(catalog.name(tableId), keyBuffer, keyOffset, keyLength, valueBuffer, valueOffset, valueLength);
            }
        } finally {
            pending.release();
            arena.exit(guard);
        }
    }

    /**
     * Copy a value out.
     *
     * @param keyBuffer   that holds the key.
     * @param keyOffset   of the key.
     * @param keyLength   of the key.
     * @param dst         to copy to.
     * @param dstOffset   of the first byte.
     * @param dstCapacity bytes to copy at most.
     * @return the full length of the value, of which at most dstCapacity bytes were copied; -1 when the key is missing.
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

    /**
     * Look at a value where it lies.
     *
     * @param keyBuffer that holds the key.
     * @param keyOffset of the key.
     * @param keyLength of the key.
     * @param view      to point at the value.
     * @return false when the key is missing; the view is unchanged then.
     */
    public boolean find(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength, final ValueView view) {
        return reader.find(keyBuffer, keyOffset, keyLength, view);
    }

    /**
     * Remove an entry.
     *
     * @param keyBuffer that holds the key.
     * @param keyOffset of the key.
     * @param keyLength of the key.
     * @return false when the key was missing.
     */
    public boolean remove(final DirectBuffer keyBuffer, final int keyOffset, final int keyLength) {
        key.load(keyBuffer, keyOffset, keyLength);
        if (root.pageId == NULL_PAGE) {
            return false;
        }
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
     * Remove the first entries whose keys are at least one key and less than another. Subtrees that lie inside the range are detached
     * without reading them, and their pages are given back as after {@link #clear()}.
     *
     * @param from       buffer that holds the inclusive beginning.
     * @param fromOffset of the beginning.
     * @param fromLength of the beginning; 0 for the beginning of the tree.
     * @param to         buffer that holds the exclusive end, or null for the end of the tree.
     * @param toOffset   of the end.
     * @param toLength   of the end.
     * @param limit      most entries to remove.
     * @return number of entries removed; less than the limit when the range is empty now.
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
        int guard = arena.enter();
        try {
            long removed = 0;
            while (removed < limit && root.pageId != NULL_PAGE) {
                guard = arena.renew(guard);
                final long count = removeSome(to != null, limit - removed);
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

    /** Removes subtrees or a part of a leaf at the beginning of the range. */
    private long removeSome(final boolean hasEnd, final long limit) {
        long leaf = path.descend(root.pageId, key);
        final int found = SlottedPage.search(leaf, 0, key);
        int begin = found >= 0 ? found : ~found;
        if (begin == SlottedPage.count(leaf)) {
            if (!path.nextLeaf()) {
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

    /** Remove every entry. The pages are given back little by little as others are allocated. */
    public void clear() {
        if (root.pageId != NULL_PAGE) {
            onRemoved(null, 0, 0, size);
            arena.drop(root.pageId);
            root.pageId = NULL_PAGE;
            changed(0);
        }
    }

    private boolean isObserved() {
        return catalog != null && catalog.listener != null;
    }

    private void onRemoved(final DirectBuffer from, final int offset, final int length, final long rows) {
        if (rows > 0 && isObserved()) {
            catalog.listener.onRemove(catalog.name(tableId), from, offset, length, rows);
        }
    }

    /** @return a new cursor over this tree. */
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

    /** @return false if the pending value does not fit where the old one is. */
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
        overwriteVersion = root.version + 1;
        overwriteIndex = index;
        return true;
    }

    /** Inserts the key and the pending value, in place of the key's entry if it was found. @param found as {@link SlottedPage#search}. */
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
                // The stored form keeps its chain.
                SlottedPage.copyKey(leaf, index, key);
            }
            wasShared = old < 0 && LeafValues.retire(arena, leaf, index, index + 1);
            editor.remove(leaf, index, 1);
        }
        pending.prepare(key.length);
        if (shape.insert(index, key, pending)) {
            if (wasShared || LeafValues.isShared(pending.field)) {
                SharedPages.pack(arena, leaf);
            }
            if (pending.inlineLength < LeafValues.inlineLength(old)) {
                mergeIfSparse(leaf);
            }
        }
        return 0;
    }

    /** @return true when the path may no longer lead to the leaf. */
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
        changed(size - count);
    }

    /**
     * The path leads to a leaf whose first key is the first of the range. Detaches the highest run of siblings that begins with this key and lies
     * inside the range. A branch whose size is not known is entered instead.
     *
     * @return entries removed; 0 when the range or the limit ends inside the leaf, or may end there.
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
        int to = from;
        long entries = 0;
        SubtreeSizes.prefetch(arena, path.pages[depth], from, from + (int)Math.min(end - from, limit));
        while (to < end) {
            final long more = SubtreeSizes.of(arena.address(SlottedPage.child(path.pages[depth], to)));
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
            changed(size - entries);
            for (int step = 0; step < DROP_STEPS && arena.dropStep(); step++) {
                continue;
            }
        }
        return entries;
    }

    /** Go down to the leaf that covers the key. @return as {@link SlottedPage#search}. */
    private int find() {
        final long route = root.lookups == null ? LookupBatch.NO_ROUTE : root.lookups.takeRoute(key);
        long leaf = 0;
        int slot = 0;
        final boolean isRouted = route != LookupBatch.NO_ROUTE;
        if (isRouted) {
            leaf = path.follow(root.pageId, route);
            slot = LookupBatch.slotAt(route, 0);
        } else if (overwriteVersion == root.version && cataloguedEpoch == arena.epoch()) {
            // Keys that are overwritten in order, as the replies of a session are, need no descent. Only pages of this epoch keep their addresses.
            leaf = path.pages[path.leafDepth];
            slot = overwriteIndex + 1;
        }
        return leaf != 0 && SlottedPage.holds(leaf, slot, key) ? slot : (int)Outlined.call(DESCEND, this, leaf != 0 && isRouted ? 1 : 0);
    }

    /** @param isRouted true if the path leads to a leaf that may cover the key. It does if it has keys on both sides. */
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

    /** The size lies in the root page, which every change has made current; a root that moved is catalogued at once. */
    private void changed(final long newSize) {
        root.version++;
        final int rootPageId = root.pageId;
        if (rootPageId != NULL_PAGE && (newSize != size || rootPageId != cataloguedRoot || cataloguedEpoch != arena.epoch())) {
            final long page = arena.address(rootPageId);
            PageStateException.check(arena.isCurrent(page), "a root was changed in an old epoch");
            PageDescriptor.treeSize(page, newSize);
        }
        PageStateException.check(newSize >= 0 && (newSize == 0) == (rootPageId == NULL_PAGE), "the size of a tree does not match its root");
        size = newSize;
        // A root may enter a new epoch under its old id. The catalog must follow, or an incremental snapshot would skip the tree.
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
