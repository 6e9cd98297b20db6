package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_BRANCH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_LEAF;

/**
 * Rebalances a tree along a path of pages in the current epoch. After an insert it shifts entries to siblings or splits pages; after a removal it
 * merges pages. Owned by one tree.
 */
final class TreeShape {
    /**
     * An uncached sibling is read from disk for a shift only if the full leaf has at most this many entries. With such large entries, splits alone
     * would waste too much space.
     */
    private static final int SHIFT_READ_ENTRIES_MAX = 3;
    /** After a leaf's worth of inserts in key order and this many more, leaves are left full. Shorter sequences would leave sparse ones behind. */
    private static final int ASCENDING_INSERTS_MIN = 64;
    private static final Outlined<TreeShape> REBALANCE_AND_INSERT = (shape, index) -> shape.rebalanceAndInsert(index) ? 1 : 0;
    private static final Outlined<TreeShape> SHIFT = (shape, at) -> shape.shiftToSibling(true, at) || shape.shiftToSibling(false, at) ? 1 : 0;
    private static final Outlined<TreeShape> ADD_LEAF = (shape, pageId) -> shape.insertSeparator(shape.path.leafDepth - 1, pageId);
    private static final Outlined<TreeShape> SHRINK = (shape, unused) -> shape.shrinkPath();

    private final PageArena arena;
    private final PageEditor editor;
    private final TreePath path;
    private final TreeRoot root;
    private final LeafShift shift;
    private final SplitPoint splitPoint;
    private final int sparseLength;
    private final int mergedLengthMax;
    private final KeyBuffer leftKey;
    private final KeyBuffer rightKey;
    private KeyBuffer insertedKey;
    private PendingValue insertedValue;
    private KeyBuffer separator;
    private KeyBuffer promotedKey;
    /** Where the last insert put its entry. The leaf is {@link PageArena#NULL_PAGE} after a shift, which does not tell. */
    private int lastLeafId = NULL_PAGE;
    private int lastIndex;
    /** Whether the key of the last insert is known to follow that of the one before directly, and how many in a row did, ignoring shifts. */
    private boolean isLastNext;
    private long ascendingInserts;

    TreeShape(final PageArena arena, final TreePath path, final TreeRoot root) {
        this.arena = arena;
        this.path = path;
        this.root = root;
        editor = arena.editor();
        shift = new LeafShift(editor, arena.pageSize());
        splitPoint = new SplitPoint(arena.pageSize());
        sparseLength = arena.pageSize() / 2;
        mergedLengthMax = arena.pageSize() * 7 / 8;
        final int keyLengthMax = PageDescriptor.keyLengthMax(arena.pageSize());
        leftKey = new KeyBuffer(keyLengthMax);
        rightKey = new KeyBuffer(keyLengthMax);
        separator = new KeyBuffer(keyLengthMax);
        promotedKey = new KeyBuffer(keyLengthMax);
    }

    /** Creates an empty leaf as the root of an empty tree, and points the path at it. */
    void createRoot() {
        root.pageId = arena.allocate(TYPE_LEAF, 0);
        path.descendEdge(root.pageId, false);
        path.indexes[0] = 0;
    }

    /**
     * Inserts an entry into the path's leaf, shifting entries or splitting the leaf if it is full.
     *
     * @param key the key in its stored form (see {@link LongKeys}).
     * @param isNew false if the entry replaces one with the same key.
     * @return true if the entry fit in the leaf, so that the path still leads to it.
     */
    boolean insert(final int index, final KeyBuffer key, final PendingValue value, final boolean isNew) {
        final long leaf = path.pages[path.leafDepth];
        isLastNext = isNew && path.pageIds[path.leafDepth] == lastLeafId && index == lastIndex + 1;
        ascendingInserts = isLastNext || lastLeafId == NULL_PAGE ? ascendingInserts + 1 : 0;
        lastLeafId = path.pageIds[path.leafDepth];
        lastIndex = index;
        if (editor.prepare(leaf, key, value.inlineLength)) {
            value.fill(editor.insertAt(leaf, index, key, value.field, value.inlineLength));
            return true;
        }
        insertedKey = key;
        insertedValue = value;
        return Outlined.call(REBALANCE_AND_INSERT, this, index) != 0;
    }

    /** Returns true if the key of the last insert directly followed that of the one before. */
    boolean wasLastInsertNext() {
        return isLastNext;
    }

    private boolean rebalanceAndInsert(final int index) {
        final long leaf = path.pages[path.leafDepth];
        final KeyBuffer key = insertedKey;
        final PendingValue value = insertedValue;
        if (editor.adoptPrefix(leaf, key) && editor.prepare(leaf, key, value.inlineLength)) {
            value.fill(editor.insertAt(leaf, index, key, value.field, value.inlineLength));
            return true;
        }
        final int count = SlottedPage.count(leaf);
        final boolean isAppended =
            isLastNext && ascendingInserts >= count + ASCENDING_INSERTS_MIN || index == count && path.isRightmost(path.leafDepth);
        final boolean mayShift = !isAppended && path.leafDepth != 0;
        if (!mayShift || Outlined.call(SHIFT, this, index) == 0) {
            splitLeaf(leaf, index, key, value, isAppended);
        }
        return false;
    }

    /** Rebalances the tree after the path's last page has shrunk: retires empty pages, merges sparse ones, and reduces the tree's height. */
    void shrink() {
        Outlined.call(SHRINK, this, 0);
    }

    private long shrinkPath() {
        int depth = path.leafDepth;
        while (depth > 0) {
            final long page = path.pages[depth];
            final long parent = path.pages[depth - 1];
            final int index = path.indexes[depth - 1];
            if (SlottedPage.count(page) == 0) {
                removeChildren(depth - 1, index, index + 1);
                arena.retire(path.pageIds[depth]);
            } else if (!isSparse(page) || !mergeWithSibling(parent, index) && SlottedPage.count(parent) > 1) {
                break;
            }
            depth--;
        }
        collapseRoot();
        return 0;
    }

    /** Removes a range of children and their separators from a branch on the path. The caller must retire the children's pages. */
    void removeChildren(final int depth, final int from, final int to) {
        final long parent = path.pages[depth];
        final int count = SlottedPage.count(parent);
        if (to - from < count) {
            copyInheritingLeaf(parent, from > 0 ? from - 1 : to, from > 0);
        }
        // If the first child is removed, the new first child loses its separator key, so retire that key's overflow chain too.
        LongKeys.retire(arena, parent, from, from == 0 ? Math.min(to + 1, count) : to);
        arena.beforeChange(path.pageIds[depth]);
        editor.remove(parent, from, to - from);
    }

    boolean isSparse(final long page) {
        return SlottedPage.usedLength(page, arena.pageSize()) < sparseLength || !SlottedPage.isLeaf(page) && SlottedPage.count(page) == 1;
    }

    /**
     * Returns true if a leaf that an overwrite has shrunk should be merged. Overwritten values often grow again. If merging may require disk reads,
     * the leaf must therefore be under a quarter full rather than under half full.
     */
    boolean isWorthMergingAfterOverwrite(final long leaf) {
        final int usedLength = SlottedPage.usedLength(leaf, arena.pageSize());
        if (usedLength >= sparseLength) {
            return false;
        }
        if (usedLength < sparseLength / 2) {
            return true;
        }
        return !arena.memory().exceedsCache() && isCached(-1) && isCached(1);
    }

    /** Returns true if the leaf's sibling on the given side (-1 for left, 1 for right) is in memory or does not exist. */
    private boolean isCached(final int side) {
        final long parent = path.pages[path.leafDepth - 1];
        final int index = path.indexes[path.leafDepth - 1] + side;
        return index < 0 || index == SlottedPage.count(parent) || arena.addressIfCached(SlottedPage.child(parent, index)) != 0;
    }

    /**
     * Brings the leaf that will inherit a removed child's key range into the current epoch. Call this before removing the child.
     *
     * <p>{@link ChangedRanges} relies on this invariant: if a key was put or removed after epoch B, the leaf that now covers it has an epoch greater
     * than B. A write brings its own leaf into the current epoch. When a key range moves, the receiving leaf must be in the current epoch too. This
     * holds for both leaves of a split or shift, and for the left leaf of a merge. Dropping a root or merging branches does not change any leaf's
     * range.
     *
     * <p>The remaining case is the removal of a child. No entries move, but its separator is removed too. Its range passes to the preceding leaf or,
     * if it was the first child, to the following leaf. If that leaf kept its old epoch, the deleted keys would lie in a range that appears
     * unchanged. If the branch has no other child, it becomes empty and is removed from its own parent in the same way.
     */
    private void copyInheritingLeaf(final long parent, final int inheritorIndex, final boolean isBefore) {
        long page = currentChild(parent, inheritorIndex);
        while (!SlottedPage.isLeaf(page)) {
            page = currentChild(page, isBefore ? SlottedPage.count(page) - 1 : 0);
        }
    }

    /** Makes a child writable, copying it if it is from an older epoch, and returns its address. The parent must already be in the current epoch. */
    private long currentChild(final long parent, final int index) {
        final int pageId = SlottedPage.child(parent, index);
        final long page = arena.address(pageId);
        if (arena.isCurrent(page)) {
            return page;
        }
        final int copyId = arena.copy(pageId);
        arena.beforeChange(PageDescriptor.pageId(parent));
        SlottedPage.value(SlottedPage.slot(parent, index), copyId);
        return arena.address(copyId);
    }

    private boolean shiftToSibling(final boolean isLeftward, final int index) {
        final int depth = path.leafDepth - 1;
        final long parent = path.pages[depth];
        final long leaf = path.pages[path.leafDepth];
        final int siblingIndex = path.indexes[depth] + (isLeftward ? -1 : 1);
        if (siblingIndex < 0 || siblingIndex == SlottedPage.count(parent)) {
            return false;
        }
        final boolean isWorthDiskRead = SlottedPage.count(leaf) <= SHIFT_READ_ENTRIES_MAX;
        if (!isWorthDiskRead && arena.addressIfCached(SlottedPage.child(parent, siblingIndex)) == 0) {
            return false;
        }
        final int moves =
            shift.plan(leaf, arena.address(SlottedPage.child(parent, siblingIndex)), isLeftward, index, insertedKey, insertedValue.inlineLength);
        if (moves == 0) {
            return false;
        }
        final long sibling = currentChild(parent, siblingIndex);
        arena.beforeChange(PageDescriptor.pageId(sibling));
        shift.move(leaf, sibling, isLeftward, moves, index, insertedKey, insertedValue);
        lastLeafId = NULL_PAGE;
        final int rightIndex = Math.max(siblingIndex, path.indexes[depth]);
        final int rightId = SlottedPage.child(parent, rightIndex);
        computeSeparator(isLeftward ? sibling : leaf, isLeftward ? leaf : sibling);
        LongKeys.retire(arena, parent, rightIndex, rightIndex + 1);
        arena.beforeChange(path.pageIds[depth]);
        if (!editor.replaceKey(parent, rightIndex, separator)) {
            editor.remove(parent, rightIndex, 1);
            path.indexes[depth] = rightIndex - 1;
            insertSeparator(depth, rightId);
        }
        return true;
    }

    private void splitLeaf(final long left, final int index, final KeyBuffer key, final PendingValue value, final boolean isAppended) {
        final int count = SlottedPage.count(left);
        final int point = splitPoint.choose(left, isAppended, index, key, value.inlineLength);
        final boolean inLeft = index < point;
        final int kept = inLeft ? point - 1 : point;
        final int rightId = arena.allocate(TYPE_LEAF, 0);
        final long right = arena.address(rightId);
        editor.inheritPrefix(right, left);
        if (kept < count) {
            editor.append(left, kept, count, right);
            editor.truncate(left, kept);
        }
        final long target = inLeft ? left : right;
        PageStateException.check(editor.prepare(target, key, value.inlineLength), "half a leaf has no room for an entry");
        if (!inLeft) {
            lastLeafId = rightId;
            lastIndex = index - point;
        }
        value.fill(editor.insertAt(target, lastIndex, key, value.field, value.inlineLength));
        PageDescriptor.treeSize(left, 0);
        computeSeparator(left, right);
        Outlined.call(ADD_LEAF, this, rightId);
    }

    /**
     * Computes a new {@code separator} for two leaves after entries have moved between them. Also ensures that the leaves have no shared overflow
     * page in common.
     */
    private void computeSeparator(final long left, final long right) {
        SharedPages.unshare(arena, left, right);
        LongKeys.copyKey(arena, left, SlottedPage.count(left) - 1, leftKey);
        LongKeys.copyKey(arena, right, 0, rightKey);
        separator.setToSeparator(leftKey, rightKey);
        LongKeys.store(arena, separator);
    }

    /**
     * Inserts {@code separator} and the page to its right into the branch at {@code fromDepth}. Splits propagate upwards, and may create a new root.
     */
    private long insertSeparator(final int fromDepth, final int rightPageId) {
        int childId = rightPageId;
        for (int depth = fromDepth; depth >= 0; depth--) {
            final long page = path.pages[depth];
            final int index = path.indexes[depth] + 1;
            arena.beforeChange(path.pageIds[depth]);
            if (editor.prepare(page, separator, 0) || editor.adoptPrefix(page, separator) && editor.prepare(page, separator, 0)) {
                editor.insertAt(page, index, separator, childId, 0);
                return 0;
            }
            childId = splitBranch(page, depth, index, childId);
            SubtreeSizes.afterSplit(arena, page, arena.address(childId));
            // Each half may have a longer common prefix than the original branch. Adopt it, or all key heads in that half could be equal.
            editor.adoptPrefix(page, separator);
            editor.adoptPrefix(arena.address(childId), separator);
        }
        final long oldRoot = path.pages[0];
        final int newRootId = arena.allocate(TYPE_BRANCH, PageDescriptor.level(oldRoot) + 1);
        final long newRoot = arena.address(newRootId);
        editor.insertFirstChild(newRoot, path.pageIds[0]);
        PageStateException.check(editor.prepare(newRoot, separator, 0), "an empty root has no room for a separator");
        editor.insertAt(newRoot, 1, separator, childId, 0);
        root.pageId = newRootId;
        return 0;
    }

    /**
     * Splits a full branch while inserting {@code separator} and its child at {@code index}. The key at the split point, which may be the inserted
     * one, becomes the new {@code separator} for the parent. Its child becomes the first child of the right page.
     *
     * @return the id of the new right page.
     */
    private int splitBranch(final long left, final int depth, final int index, final int childId) {
        final int count = SlottedPage.count(left);
        final int point = splitPoint.choose(left, index == count && path.isRightmost(depth), index, separator, 0);
        final int rightId = arena.allocate(TYPE_BRANCH, PageDescriptor.level(left));
        final long right = arena.address(rightId);
        editor.inheritPrefix(right, left);
        if (point == index) {
            editor.insertFirstChild(right, childId);
            editor.append(left, point, count, right);
            editor.truncate(left, point);
            return rightId;
        }
        final int promoted = point < index ? point : point - 1;
        SlottedPage.copyKey(left, promoted, promotedKey);
        editor.insertFirstChild(right, SlottedPage.child(left, promoted));
        editor.append(left, promoted + 1, count, right);
        editor.truncate(left, promoted);
        final long target = index < point ? left : right;
        PageStateException.check(editor.prepare(target, separator, 0), "half a branch has no room for a separator");
        editor.insertAt(target, index < point ? index : index - point, separator, childId, 0);
        final KeyBuffer placed = separator;
        separator = promotedKey;
        promotedKey = placed;
        return rightId;
    }

    private boolean mergeWithSibling(final long parent, final int index) {
        for (int left = Math.max(0, index - 1); left <= index && left + 1 < SlottedPage.count(parent); left++) {
            if (tryMerge(parent, left)) {
                return true;
            }
        }
        return false;
    }

    private boolean tryMerge(final long parent, final int leftIndex) {
        final int rightId = SlottedPage.child(parent, leftIndex + 1);
        final long oldLeft = arena.address(SlottedPage.child(parent, leftIndex));
        final long right = arena.address(rightId);
        final int pageSize = arena.pageSize();
        final boolean isLeaf = SlottedPage.isLeaf(right);
        final boolean lonely = !isLeaf && (SlottedPage.count(oldLeft) == 1 || SlottedPage.count(right) == 1);
        final int lengthMax = lonely ? pageSize : mergedLengthMax;
        // A quick size check that rejects most merges by reading only the page headers.
        final int shared = HEADER_LENGTH + SlottedPage.prefixLength(right);
        if (!lonely && SlottedPage.usedLength(oldLeft, pageSize) + SlottedPage.usedLength(right, pageSize) - shared > lengthMax) {
            return false;
        }
        SlottedPage.copyKey(parent, leftIndex + 1, separator);
        if (editor.mergedLength(oldLeft, right, separator) > lengthMax) {
            return false;
        }
        final long left = currentChild(parent, leftIndex);
        arena.beforeChange(PageDescriptor.pageId(parent));
        arena.beforeChange(PageDescriptor.pageId(left));
        editor.merge(left, right, separator);
        if (isLeaf) {
            LongKeys.retire(arena, parent, leftIndex + 1, leftIndex + 2);
            SharedPages.pack(arena, left);
        } else {
            SubtreeSizes.afterMerge(left, right);
        }
        editor.remove(parent, leftIndex + 1, 1);
        arena.retire(rightId);
        return true;
    }

    /** Reduces the tree's height by removing roots that have a single child, and removes the root if it is empty. */
    private void collapseRoot() {
        int rootId = path.pageIds[0];
        long page = path.pages[0];
        while (!SlottedPage.isLeaf(page) && SlottedPage.count(page) == 1) {
            int childId = SlottedPage.child(page, 0);
            if (!arena.isCurrent(arena.address(childId))) {
                childId = arena.copy(childId);
            }
            arena.retire(rootId);
            rootId = childId;
            page = arena.address(childId);
        }
        if (SlottedPage.count(page) == 0) {
            arena.retire(rootId);
            rootId = NULL_PAGE;
        }
        root.pageId = rootId;
    }
}
