package io.cairn.fsm.page;

import io.cairn.fsm.jit.Outlined;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_BRANCH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_LEAF;

/**
 * Grows and shrinks a tree along a path of current pages: shifts and splits on the way up after an insert, merges after a removal. Owner: the tree
 * it belongs to.
 */
final class TreeShape {
    /** A sibling is read from the disk for a shift only where entries are so large that splits alone would waste too much. */
    private static final int SHIFT_READ_ENTRIES_MAX = 3;
    private static final Outlined<TreeShape> MAKE_ROOM = (shape, index) -> shape.makeRoomAndInsert(index) ? 1 : 0;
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
    private KeyBuffer risingKey;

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
        risingKey = new KeyBuffer(keyLengthMax);
    }

    /** Start a tree with one empty leaf, and put the path there. */
    void plant() {
        root.pageId = arena.allocate(TYPE_LEAF, 0);
        path.descendEdge(root.pageId, false);
        path.indexes[0] = 0;
    }

    /**
     * Insert an entry in the path's leaf, making room where it is full.
     *
     * @param key in its stored form.
     * @return true when no other page of the path was changed, so that the path still leads to the entry.
     */
    boolean insert(final int index, final KeyBuffer key, final PendingValue value) {
        final long leaf = path.pages[path.leafDepth];
        if (editor.prepare(leaf, key, value.inlineLength)) {
            value.fill(editor.place(leaf, index, key, value.field, value.inlineLength));
            return true;
        }
        insertedKey = key;
        insertedValue = value;
        return Outlined.call(MAKE_ROOM, this, index) != 0;
    }

    private boolean makeRoomAndInsert(final int index) {
        final long leaf = path.pages[path.leafDepth];
        final KeyBuffer key = insertedKey;
        final PendingValue value = insertedValue;
        if (editor.adoptPrefix(leaf, key) && editor.prepare(leaf, key, value.inlineLength)) {
            value.fill(editor.place(leaf, index, key, value.field, value.inlineLength));
            return true;
        }
        final boolean isAppended = index == SlottedPage.count(leaf) && path.isRightmost(path.leafDepth);
        if (isAppended || path.leafDepth == 0 || !shiftToSibling(true, index, key, value) && !shiftToSibling(false, index, key, value)) {
            splitLeaf(leaf, index, key, value);
        }
        return false;
    }

    /** After the path's last page has lost slots or bytes: retire empty pages, merge sparse ones, shorten the tree. */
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
        shorten();
        return 0;
    }

    /** Take a run of children, with their separators, out of a branch of the path. The caller gives up their pages. */
    void removeChildren(final int depth, final int from, final int to) {
        final long parent = path.pages[depth];
        final int count = SlottedPage.count(parent);
        if (to - from < count) {
            renewHeir(parent, from > 0 ? from - 1 : to, from > 0);
        }
        // Where the first child goes, the one that becomes the first loses its key.
        LongKeys.retire(arena, parent, from, from == 0 ? Math.min(to + 1, count) : to);
        arena.beforeChange(path.pageIds[depth]);
        editor.remove(parent, from, to - from);
    }

    boolean isSparse(final long page) {
        return SlottedPage.usedLength(page, arena.pageSize()) < sparseLength || !SlottedPage.isLeaf(page) && SlottedPage.count(page) == 1;
    }

    /** Values grow again as often as they shrink. Where siblings have to be read from the disk, the path's leaf must be twice as sparse. */
    boolean isWorthMergingAfterOverwrite(final long leaf) {
        final int usedLength = SlottedPage.usedLength(leaf, arena.pageSize());
        return usedLength < sparseLength && (usedLength < sparseLength / 2 || !arena.memory().exceedsCache() && isCached(-1) && isCached(1));
    }

    /** Whether the path's leaf has no sibling on that side that is on disk. */
    private boolean isCached(final int side) {
        final long parent = path.pages[path.leafDepth - 1];
        final int index = path.indexes[path.leafDepth - 1] + side;
        return index < 0 || index == SlottedPage.count(parent) || arena.addressIfCached(SlottedPage.child(parent, index)) != 0;
    }

    /**
     * Before a slot of a branch is removed: make the leaf that takes over its range of keys one of the current epoch.
     * <p>
     * What was changed since epoch B must be found in the leaves that are newer than B ({@link ChangedRanges}): for every key that was put or
     * removed after B, the leaf whose range covers it now has an epoch above B. A change makes its leaf current. A range that moves keeps the
     * property because whoever gets it is current: both leaves of a split or shift are; the left page of a merge is; a leaf below a root
     * that is dropped keeps its range. What remains is a page that has become empty and goes: nothing is moved, but the separator beside it goes
     * too, and the last leaf before it (where it was the first child, the first leaf behind it) covers its keys from then on. Were that leaf
     * left old, the keys removed would lie in a range that looks unchanged. Merges of branches move separators between levels and change no
     * range of a leaf. Where the branch has no other child it becomes empty itself, and its parent does this.
     */
    private void renewHeir(final long parent, final int heirIndex, final boolean isBefore) {
        long page = currentChild(parent, heirIndex);
        while (!SlottedPage.isLeaf(page)) {
            page = currentChild(page, isBefore ? SlottedPage.count(page) - 1 : 0);
        }
    }

    /** Make a child of a current branch one of the current epoch. @return its address. */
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

    private boolean shiftToSibling(final boolean isLeftward, final int index, final KeyBuffer key, final PendingValue value) {
        final int depth = path.leafDepth - 1;
        final long parent = path.pages[depth];
        final long leaf = path.pages[path.leafDepth];
        final int siblingIndex = path.indexes[depth] + (isLeftward ? -1 : 1);
        if (siblingIndex < 0 || siblingIndex == SlottedPage.count(parent) ||
            SlottedPage.count(leaf) > SHIFT_READ_ENTRIES_MAX && arena.addressIfCached(SlottedPage.child(parent, siblingIndex)) == 0) {
            return false;
        }
        final int moves = shift.plan(leaf, arena.address(SlottedPage.child(parent, siblingIndex)), isLeftward, index, key, value.inlineLength);
        if (moves == 0) {
            return false;
        }
        final long sibling = currentChild(parent, siblingIndex);
        arena.beforeChange(PageDescriptor.pageId(sibling));
        shift.move(leaf, sibling, isLeftward, moves, index, key, value);
        final int rightIndex = Math.max(siblingIndex, path.indexes[depth]);
        final int rightId = SlottedPage.child(parent, rightIndex);
        separate(isLeftward ? sibling : leaf, isLeftward ? leaf : sibling);
        LongKeys.retire(arena, parent, rightIndex, rightIndex + 1);
        arena.beforeChange(path.pageIds[depth]);
        if (!editor.replaceKey(parent, rightIndex, separator)) {
            editor.remove(parent, rightIndex, 1);
            path.indexes[depth] = rightIndex - 1;
            raise(depth, rightId);
        }
        return true;
    }

    private void splitLeaf(final long left, final int index, final KeyBuffer key, final PendingValue value) {
        final int count = SlottedPage.count(left);
        final int point = splitPoint.choose(left, path.isRightmost(path.leafDepth), index, key, value.inlineLength);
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
        value.fill(editor.place(target, inLeft ? index : index - point, key, value.field, value.inlineLength));
        PageDescriptor.treeSize(left, 0);
        separate(left, right);
        raise(path.leafDepth - 1, rightId);
    }

    /** After entries have moved between two leaves: part their shared pages, and make the separator between them the pending one. */
    private void separate(final long left, final long right) {
        SharedPages.separate(arena, left, right);
        LongKeys.copyKey(arena, left, SlottedPage.count(left) - 1, leftKey);
        LongKeys.copyKey(arena, right, 0, rightKey);
        separator.separate(leftKey, rightKey);
        LongKeys.store(arena, separator);
    }

    /** Insert the separator and the page to the right of it in the branches above. */
    private void raise(final int fromDepth, final int rightPageId) {
        int childId = rightPageId;
        for (int depth = fromDepth; depth >= 0; depth--) {
            final long page = path.pages[depth];
            final int index = path.indexes[depth] + 1;
            arena.beforeChange(path.pageIds[depth]);
            if (editor.prepare(page, separator, 0) || editor.adoptPrefix(page, separator) && editor.prepare(page, separator, 0)) {
                editor.place(page, index, separator, childId, 0);
                return;
            }
            childId = splitBranch(page, depth, index, childId);
            SubtreeSizes.afterSplit(arena, page, arena.address(childId));
            // Each half may have a longer common prefix than the whole, without which its heads would all be equal.
            editor.adoptPrefix(page, separator);
            editor.adoptPrefix(arena.address(childId), separator);
        }
        final long oldRoot = path.pages[0];
        final int newRootId = arena.allocate(TYPE_BRANCH, PageDescriptor.level(oldRoot) + 1);
        final long newRoot = arena.address(newRootId);
        editor.placeFirstChild(newRoot, path.pageIds[0]);
        PageStateException.check(editor.prepare(newRoot, separator, 0), "an empty root has no room for a separator");
        editor.place(newRoot, 1, separator, childId, 0);
        root.pageId = newRootId;
    }

    /**
     * Split a branch with the pending separator and child at an index. Of the entries, the pending one included, the one at the split point
     * moves up: its key becomes the pending separator, its child the first of the right page.
     *
     * @return the right page.
     */
    private int splitBranch(final long left, final int depth, final int index, final int childId) {
        final int count = SlottedPage.count(left);
        final int point = splitPoint.choose(left, path.isRightmost(depth), index, separator, 0);
        final int rightId = arena.allocate(TYPE_BRANCH, PageDescriptor.level(left));
        final long right = arena.address(rightId);
        editor.inheritPrefix(right, left);
        if (point == index) {
            editor.placeFirstChild(right, childId);
            editor.append(left, point, count, right);
            editor.truncate(left, point);
            return rightId;
        }
        final int rising = point < index ? point : point - 1;
        SlottedPage.copyKey(left, rising, risingKey);
        editor.placeFirstChild(right, SlottedPage.child(left, rising));
        editor.append(left, rising + 1, count, right);
        editor.truncate(left, rising);
        final long target = index < point ? left : right;
        PageStateException.check(editor.prepare(target, separator, 0), "half a branch has no room for a separator");
        editor.place(target, index < point ? index : index - point, separator, childId, 0);
        final KeyBuffer placed = separator;
        separator = risingKey;
        risingKey = placed;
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
        // Most attempts end here, having read nothing but the sibling's header.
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

    /** Drop an empty root, and roots with a single child. */
    private void shorten() {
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
