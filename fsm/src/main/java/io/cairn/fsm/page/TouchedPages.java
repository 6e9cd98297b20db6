package io.cairn.fsm.page;

import io.cairn.fsm.census.BatchFootprint;
import io.cairn.fsm.census.PageLocator;
import org.agrona.DirectBuffer;

import java.util.BitSet;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/** Locates writes by descending to their leaves. Pages that are dirty already count too, because a freeze may come first. */
final class TouchedPages implements PageLocator {
    /** A full leaf shifts rows to a neighbour, which can then overflow into the next one. To get further, new rows must fill the pages between. */
    private static final int SHIFT_DISTANCE = 2;

    private final Tables tables;
    private final PageArena arena;
    private final int pageSize;
    private final TreePath path;
    private final KeyBuffer key;
    private final KeyBuffer endKey;
    private final LeafEstimate estimate;
    /** The ids of the branches and near leaves that are counted. */
    private final BitSet counted = new BitSet();
    private long nearLeaves;
    private long branches;
    /** The leaves at which the last range of several leaves began and ended. It has made them neighbours. */
    private int rangeFirstId = NULL_PAGE;
    private int rangeLastId = NULL_PAGE;

    TouchedPages(final Tables tables) {
        this.tables = tables;
        arena = tables.arena();
        pageSize = arena.pageSize();
        path = new TreePath(arena);
        key = new KeyBuffer(arena);
        endKey = new KeyBuffer(arena);
        estimate = new LeafEstimate(pageSize);
    }

    @Override
    public void put(final int treeId, final DirectBuffer buffer, final int offset, final int length, final int valueLength) {
        final BTree tree = tables.table(treeId);
        key.load(buffer, offset, length);
        final int keyLength = Math.min(length, key.shortLengthMax);
        final int inlineBytes = addOverflowPages(keyLength, valueLength);
        estimate.add(key.isLong() ? OverflowPages.pages(pageSize, length - keyLength) * pageSize : 0);
        if (tree.rootPageId() == NULL_PAGE) {
            final int firstLeafId = Integer.MIN_VALUE + treeId;
            estimate.touch(firstLeafId, 0);
            estimate.resize(firstLeafId, PageEditor.neededBytes(keyLength, 0, inlineBytes), NULL_PAGE, NULL_PAGE, 0);
            return;
        }
        final int guard = arena.enter();
        try {
            final long leaf = path.descend(tree.rootPageId(), key);
            final int index = SlottedPage.search(leaf, 0, key);
            final int bytes = PageEditor.neededBytes(keyLength, PageEditor.prefixLengthWith(leaf, key), inlineBytes);
            final int deltaBytes = index < 0 ? bytes : bytes - rowBytes(leaf, index, index + 1);
            final int leafId = touch();
            if (estimate.overflows(leafId, deltaBytes)) {
                makeRoom(leafId, leaf, index, deltaBytes);
            }
            change(deltaBytes, pageSize / 4);
        } finally {
            arena.exit(guard);
        }
    }

    /** Follows {@link TreeShape}: a full leaf shifts rows to the left or to the right, or else splits. */
    private void makeRoom(final int leafId, final long leaf, final int found, final int deltaBytes) {
        final int count = SlottedPage.count(leaf);
        final int index = found < 0 ? ~found : found;
        final boolean isLast = index == (found < 0 ? count : count - 1);
        final int leftFreeMin = Math.max(LeafShift.freeBytesMin(pageSize, count, isLast), rowBytes(leaf, 0, 1));
        final int rightFreeMin = Math.max(LeafShift.freeBytesMin(pageSize, count, index == 0), rowBytes(leaf, count - 1, count));
        if (estimate.tryShift(leafId, deltaBytes, sibling(-1), true, leftFreeMin) ||
            estimate.tryShift(leafId, deltaBytes, sibling(1), false, rightFreeMin)) {
            return;
        }
        final int totalBytes = rowBytes(leaf, 0, count) + deltaBytes;
        int leftBytes = 0;
        for (int i = 0; i < count; i++) {
            final int oldIndex = found < 0 && i > index ? i - 1 : i;
            final int bytes = (i == index ? deltaBytes : 0) + (i == ~found ? 0 : rowBytes(leaf, oldIndex, oldIndex + 1));
            if (2 * leftBytes + bytes >= totalBytes) {
                break;
            }
            leftBytes += bytes;
        }
        estimate.split(leafId, deltaBytes, (double)leftBytes / totalBytes);
    }

    /** Follows {@link PendingValue}, and returns the bytes of a value that stay in the leaf. */
    private int addOverflowPages(final int keyLength, final int length) {
        final int pieceLength = OverflowPages.pieceLengthMax(pageSize);
        final int inlineMax = pieceLength / 2 - PageDescriptor.SLOT_LENGTH - keyLength;
        if (length <= inlineMax) {
            return length;
        }
        if (length <= pieceLength * 7 / 10) {
            // It takes half a page, and may change the page of another value.
            estimate.add(pageSize * 3 / 4);
            return LeafValues.SPLIT_HEADER_LENGTH + Math.max(pieceLength * 3 / 32, length - pieceLength / 2);
        }
        final int rest = length % pieceLength < inlineMax ? length % pieceLength : 0;
        estimate.add(OverflowPages.pages(pageSize, length - rest) * pageSize);
        return LeafValues.SPLIT_HEADER_LENGTH + rest;
    }

    @Override
    public void remove(final int treeId, final DirectBuffer buffer, final int offset, final int length) {
        final BTree tree = tables.table(treeId);
        if (tree.rootPageId() == NULL_PAGE) {
            return;
        }
        key.load(buffer, offset, length);
        final int guard = arena.enter();
        try {
            final long leaf = path.descend(tree.rootPageId(), key);
            final int index = SlottedPage.search(leaf, 0, key);
            if (index >= 0) {
                change(-rowBytes(leaf, index, index + 1), pageSize / 2);
            }
        } finally {
            arena.exit(guard);
        }
    }

    /** Adds the leaves at both ends of a range, since those between are dropped unchanged. */
    @Override
    public void removeRange(final int treeId, final DirectBuffer buffer, final int from, final int fromLength, final int to, final int toLength) {
        final BTree tree = tables.table(treeId);
        if (tree.rootPageId() == NULL_PAGE) {
            return;
        }
        key.load(buffer, from, fromLength);
        endKey.load(buffer, to, toLength);
        final int guard = arena.enter();
        try {
            removeRows(path.descend(tree.rootPageId(), key));
            final int firstId = path.pageIds[path.leafDepth];
            final long last = toLength == 0 ? path.descendEdge(tree.rootPageId(), true) : path.descend(tree.rootPageId(), endKey);
            if (path.pageIds[path.leafDepth] != firstId) {
                rangeFirstId = firstId;
                rangeLastId = path.pageIds[path.leafDepth];
                removeRows(last);
            }
        } finally {
            arena.exit(guard);
        }
    }

    private void removeRows(final long leaf) {
        final int bytes = rowBytes(leaf, position(leaf, key), endKey.length == 0 ? SlottedPage.count(leaf) : position(leaf, endKey));
        if (bytes > 0) {
            change(-bytes, pageSize / 2);
        }
    }

    private static int position(final long leaf, final KeyBuffer bound) {
        final int index = SlottedPage.search(leaf, 0, bound);
        return index >= 0 ? index : ~index;
    }

    private static int rowBytes(final long leaf, final int from, final int to) {
        int bytes = 0;
        for (int i = from; i < to; i++) {
            bytes += PageDescriptor.SLOT_LENGTH + SlottedPage.entryLength(SlottedPage.slot(leaf, i), true);
        }
        return bytes;
    }

    private void change(final int deltaBytes, final int sparseBytes) {
        final int leafId = touch();
        estimate.resize(leafId, deltaBytes, leafId == rangeLastId ? rangeFirstId : sibling(-1), sibling(1), deltaBytes < 0 ? sparseBytes : 0);
    }

    /** Counts the pages around the path's leaf, and returns its id. */
    private int touch() {
        final int leafId = path.pageIds[path.leafDepth];
        final long leaf = path.pages[path.leafDepth];
        if (estimate.touch(leafId, SlottedPage.usedLength(leaf, pageSize) - PageDescriptor.HEADER_LENGTH - SlottedPage.prefixLength(leaf))) {
            for (int depth = 0; depth < path.leafDepth; depth++) {
                branches += countOnce(path.pageIds[depth]);
            }
            for (int distance = -SHIFT_DISTANCE; distance <= SHIFT_DISTANCE; distance++) {
                // A neighbour under another branch counts too, because the branches may merge.
                nearLeaves += sibling(distance) == NULL_PAGE ? 1 : countOnce(sibling(distance));
            }
        }
        return leafId;
    }

    private int sibling(final int distance) {
        if (path.leafDepth == 0) {
            return NULL_PAGE;
        }
        final long parent = path.pages[path.leafDepth - 1];
        final int index = path.indexes[path.leafDepth - 1] + distance;
        return index < 0 || index >= SlottedPage.count(parent) ? NULL_PAGE : SlottedPage.child(parent, index);
    }

    private int countOnce(final int pageId) {
        final int count = counted.get(pageId) ? 0 : 1;
        counted.set(pageId);
        return count;
    }

    @Override
    public BatchFootprint footprint(final long expiryRuns) {
        return new BatchFootprint(estimate.leaves(), nearLeaves, branches, expiryRuns, estimate.peakBytes() + branches * pageSize);
    }
}
