package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_BRANCH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_LEAF;
import static io.cairn.fsm.page.PageDescriptor.TYPE_OVERFLOW;

/**
 * Verifies that a set of pages forms a valid state. Every reachable page must have an id in range, be reached only once and be no newer than its
 * parent. Slots must stay inside their page, keys must be in order, and entry counts must be correct.
 *
 * <p>The verifier accepts arbitrary bytes and never reads outside the arena's pages, so it is safe to run on corrupt data from disk. Any thread may
 * run it on a root that is pinned or not yet in use.
 *
 * @hidden
 */
public final class TreeVerifier {
    private final PageArena arena;
    private final int pageSize;
    private final int pageCount;
    private final int keyLengthMax;
    private final boolean isVersion1;
    private final LivePages live;
    private final KeyBuffer lastKey;
    private final KeyBuffer key;
    private boolean isLastKeySeparator;
    private boolean hasLastKey;
    private long entries;
    private int guard;

    private TreeVerifier(final PageArena arena, final FrozenRoot root) {
        this.arena = arena;
        pageSize = arena.pageSize();
        pageCount = root.pageCount();
        keyLengthMax = PageDescriptor.keyLengthMax(pageSize);
        isVersion1 = PageFormat.version(arena) == 1;
        live = new LivePages(pageCount);
        lastKey = new KeyBuffer(keyLengthMax);
        key = new KeyBuffer(keyLengthMax);
    }

    /**
     * Verifies the state under {@code root} and returns the set of reachable pages.
     *
     * @throws PageStateException at the first violation, naming the page and the reason.
     */
    public static LivePages verify(final PageArena arena, final FrozenRoot root) {
        if (root.pageCount() < 0 || root.pageCount() > arena.pageCount()) {
            throw new PageStateException("the root claims " + root.pageCount() + " pages, the arena holds " + arena.pageCount());
        }
        final TreeVerifier verifier = new TreeVerifier(arena, root);
        if (root.catalogRoot() != NULL_PAGE) {
            verifier.guard = arena.enter();
            try {
                verifier.checkTree(root.catalogRoot(), root.epoch());
                verifier.checkTables(root.catalogRoot());
            } finally {
                arena.exit(verifier.guard);
            }
        }
        return verifier.live;
    }

    /** Verifies each catalog entry and its table's tree. The catalog's own tree structure must already have been verified. */
    private void checkTables(final int catalogRoot) {
        final TreePath path = new TreePath(arena);
        path.descendEdge(catalogRoot, false);
        int nextTableId = -1;
        do {
            for (int i = 0, count = SlottedPage.count(path.pages[path.leafDepth]); i < count; i++) {
                final long leaf = path.pages[path.leafDepth];
                final long slot = SlottedPage.slot(leaf, i);
                final int pageId = PageDescriptor.pageId(leaf);
                require(SlottedPage.keyLength(leaf, i) == TableCatalog.KEY_LENGTH && SlottedPage.value(slot) >= TableCatalog.NAME_OFFSET, pageId,
                    "an entry of the catalog has the wrong length");
                SlottedPage.copyKey(leaf, i, key);
                final int tableId = Integer.reverseBytes(UnsafeApi.getInt(key.bytes, Bytes.ARRAY_BASE));
                final long value = SlottedPage.valueAddress(leaf, slot);
                final int rootId = UnsafeApi.getInt(value + TableCatalog.ROOT_OFFSET);
                if (nextTableId < 0) {
                    require(tableId == 0 && rootId == NULL_PAGE, pageId, "the catalog does not begin with its entry of id 0");
                    nextTableId = UnsafeApi.getInt(value + TableCatalog.NEXT_ID_OFFSET);
                    require(nextTableId > 0, pageId, "the catalog's next table id is " + nextTableId);
                } else {
                    require(tableId > 0 && tableId < nextTableId, pageId, "table id " + tableId + " is not below " + nextTableId);
                    if (rootId != NULL_PAGE) {
                        checkTree(rootId, PageDescriptor.epoch(leaf));
                        path.refresh();
                    }
                }
            }
        } while (path.moveToLeaf(true));
    }

    private void checkTree(final int rootId, final long epochMax) {
        final int[] pageIds = new int[TreePath.DEPTH_MAX];
        final int[] indexes = new int[TreePath.DEPTH_MAX];
        final long[] entriesBefore = new long[TreePath.DEPTH_MAX];
        entries = 0;
        hasLastKey = false;
        int depth = 0;
        pageIds[0] = rootId;
        final long root = page(rootId, epochMax);
        final long size = PageDescriptor.treeSize(root);
        require(PageDescriptor.level(root) < TreePath.DEPTH_MAX && PageDescriptor.level(root) >= 0, rootId, "level out of range");
        while (depth >= 0) {
            guard = arena.renewGuard(guard);
            final long page = arena.address(pageIds[depth]);
            if (SlottedPage.isLeaf(page)) {
                checkLeaf(page);
                depth--;
                continue;
            }
            final int index = indexes[depth]++;
            if (index == SlottedPage.count(page)) {
                final long recorded = PageDescriptor.treeSize(page);
                require(depth == 0 || recorded == 0 || recorded == entries - entriesBefore[depth], PageDescriptor.pageId(page),
                    "the size of its subtree is wrong");
                depth--;
                continue;
            }
            if (index > 0) {
                loadKey(page, index);
                checkOrder(page, true);
            }
            final int childId = SlottedPage.child(page, index);
            final long child = page(childId, PageDescriptor.epoch(page));
            require(PageDescriptor.level(child) == PageDescriptor.level(page) - 1, childId, "level is not one less than its parent's");
            require(PageDescriptor.treeSize(child) == 0 || !isVersion1 && !SlottedPage.isLeaf(child), childId, "has a tree size but is not a root");
            depth++;
            pageIds[depth] = childId;
            indexes[depth] = 0;
            entriesBefore[depth] = entries;
        }
        require(entries == size, rootId, "the tree's size is " + size + " but it has " + entries + " entries");
    }

    private void checkLeaf(final long page) {
        final int count = SlottedPage.count(page);
        for (int i = 0; i < count; i++) {
            loadKey(page, i);
            checkOrder(page, false);
            checkValue(page, i);
        }
        entries += count;
    }

    private void loadKey(final long page, final int index) {
        if (SlottedPage.keyLength(page, index) > keyLengthMax) {
            final long reference = LongKeys.reference(page, index);
            final int excess = LongKeys.excessLength(reference);
            require(excess > 0 && excess <= BTree.KEY_LENGTH_MAX - keyLengthMax, PageDescriptor.pageId(page), "a long key has the wrong length");
            checkChain(page, (int)reference, excess);
        }
        LongKeys.copyKey(arena, page, index, key);
    }

    private void checkValue(final long leaf, final int index) {
        final int pageId = PageDescriptor.pageId(leaf);
        final long slot = SlottedPage.slot(leaf, index);
        final int field = SlottedPage.value(slot);
        if (field >= 0) {
            final int lengthMax = isVersion1 ? PageDescriptor.inlineLengthMax(pageSize) : SharedPages.halfLength(pageSize) - SLOT_LENGTH;
            require(field == 0 || SlottedPage.keyLength(leaf, index) + field <= lengthMax, pageId, "an inline value is too long");
            return;
        }
        require(!LeafValues.isSplit(field) || !isVersion1 && LeafValues.tailLength(field) > 0, pageId, "a split value is malformed");
        final long address = SlottedPage.valueAddress(leaf, slot);
        final int firstPageId = LeafValues.firstPage(address);
        final int paged = LeafValues.pagedLength(field, address);
        require(paged > 0 && paged <= BTree.VALUE_LENGTH_MAX, pageId, "a value has the wrong length");
        if (!LeafValues.isShared(field)) {
            require(LeafValues.pagedOffset(field, pageSize) == 0, pageId, "a value begins in the second half of a page that is not shared");
            checkChain(leaf, firstPageId, paged);
            return;
        }
        require(firstPageId != NULL_PAGE && paged <= SharedPages.halfLength(pageSize), pageId, "a value does not fit into its half of a page");
        final int partner = SharedPages.find(leaf, 0, index, firstPageId);
        if (partner < 0) {
            checkChain(leaf, firstPageId, OverflowPages.pieceLengthMax(pageSize));
            require(PageDescriptor.overflowNext(arena.address(firstPageId)) == NULL_PAGE, firstPageId, "is shared but has a next page");
        } else {
            final boolean isOtherHalf = ((SlottedPage.value(SlottedPage.slot(leaf, partner)) ^ field) & LeafValues.SECOND_HALF) != 0;
            require(isOtherHalf && SharedPages.find(leaf, partner + 1, index, firstPageId) < 0, firstPageId, "two values have the same half");
        }
    }

    /**
     * Checks that {@code key} is greater than the previously visited key or separator. The only exception is that a leaf's first key may equal the
     * separator before it.
     */
    private void checkOrder(final long page, final boolean separator) {
        if (hasLastKey) {
            final int order = java.util.Arrays.compareUnsigned(key.bytes, 0, key.length, lastKey.bytes, 0, lastKey.length);
            final boolean mayBeEqual = isLastKeySeparator && !separator;
            require(mayBeEqual ? order >= 0 : order > 0, PageDescriptor.pageId(page), "keys are not in order");
        }
        lastKey.set(key, key.length);
        hasLastKey = true;
        isLastKeySeparator = separator;
    }

    private void checkChain(final long leaf, final int firstPageId, final int length) {
        final long epoch = PageDescriptor.epoch(leaf);
        long remaining = length;
        int pageId = firstPageId;
        while (pageId != NULL_PAGE) {
            final long page = checkHeader(pageId, epoch);
            require(PageDescriptor.type(page) == TYPE_OVERFLOW, pageId, "is not an overflow page, but a key or value overflows to it");
            require(PageDescriptor.level(page) == 0 && PageDescriptor.treeSize(page) == 0 &&
                UnsafeApi.getShort(page + PageDescriptor.PREFIX_OFFSET_OFFSET) == 0, pageId, "header bytes are not zero");
            final int pieceLength = PageDescriptor.overflowLength(page);
            require(pieceLength > 0 && pieceLength <= pageSize - HEADER_LENGTH, pageId, "overflow length " + pieceLength);
            remaining -= pieceLength;
            pageId = PageDescriptor.overflowNext(page);
        }
        require(remaining == 0, firstPageId, "an overflow chain differs by " + remaining + " bytes from its value");
    }

    private long checkHeader(final int pageId, final long epochMax) {
        require(pageId >= 0 && pageId < pageCount, pageId, "page id is not below " + pageCount);
        require(live.add(pageId), pageId, "is reached twice");
        final long page = arena.address(pageId);
        final long epoch = PageDescriptor.epoch(page);
        require(PageDescriptor.pageId(page) == pageId, pageId, "says it is page " + PageDescriptor.pageId(page));
        require(epoch > 0 && epoch <= epochMax, pageId, "epoch " + epoch + " is newer than its parent's " + epochMax);
        return page;
    }

    private long page(final int pageId, final long epochMax) {
        final long page = checkHeader(pageId, epochMax);
        final int type = PageDescriptor.type(page);
        require(type == TYPE_LEAF || type == TYPE_BRANCH, pageId, "type " + type + " is neither leaf nor branch");
        final boolean leaf = type == TYPE_LEAF;
        require(leaf == (PageDescriptor.level(page) == 0), pageId, "level " + PageDescriptor.level(page) + " does not fit its type");
        final int count = SlottedPage.count(page);
        final int prefix = SlottedPage.prefixLength(page);
        final int top = SlottedPage.heapTop(page);
        require(count > 0, pageId, "has no slots");
        require(prefix <= keyLengthMax, pageId, "prefix length " + prefix);
        final int end = pageSize - prefix;
        final int prefixOffset = UnsafeApi.getShort(page + PageDescriptor.PREFIX_OFFSET_OFFSET) & 0xFFFF;
        require(prefixOffset == (prefix == 0 ? 0 : end), pageId, "prefix at " + prefixOffset);
        require(HEADER_LENGTH + count * SLOT_LENGTH <= top && top <= end, pageId, "slots and heap overlap");
        int used = SlottedPage.deadBytes(page);
        for (int i = 0; i < count; i++) {
            final long slot = SlottedPage.slot(page, i);
            final boolean keyed = leaf || i > 0;
            final int suffix = SlottedPage.suffixLength(slot);
            final boolean isLong = !isVersion1 && prefix + suffix == keyLengthMax + LongKeys.REFERENCE_LENGTH;
            require(keyed ? prefix + suffix <= keyLengthMax || isLong : suffix == 0, pageId, "slot " + i + " has a key of the wrong length");
            require(suffix >= 8 || SlottedPage.head(slot) << (suffix << 3) == 0, pageId, "slot " + i + " has a head that is not padded");
            final long length = (long)SlottedPage.tailLength(suffix) + (leaf ? LeafValues.inlineLength(SlottedPage.value(slot)) : 0);
            require(!leaf || LeafValues.tailLength(SlottedPage.value(slot)) >= 0, pageId, "a split value is shorter than its header");
            final int offset = SlottedPage.heapOffset(slot);
            require(offset >= top && offset + length <= end || length == 0, pageId, "slot " + i + " points outside the heap");
            used += (int)Math.min(length, pageSize);
            require(used <= pageSize, pageId, "the heap's bytes do not add up");
        }
        require(used == end - top, pageId, "the heap's bytes do not add up");
        return page;
    }

    private static void require(final boolean holds, final int pageId, final String reason) {
        if (!holds) {
            throw new PageStateException("page " + pageId + ": " + reason);
        }
    }
}
