package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/** Performs point lookups in a live or pinned tree. Owned by the tree that creates it. */
final class TreeReader {
    static final int MISSING = -1;

    private final PageArena arena;
    private final TreeRoot root;
    private final KeyBuffer key;
    private long leaf;
    /** Copies long values outside the guard of their lookup. Null until the first. */
    private ValueView longView;

    TreeReader(final PageArena arena, final TreeRoot root) {
        this.arena = arena;
        this.root = root;
        key = new KeyBuffer(arena);
    }

    int get(
        final DirectBuffer source,
        final int keyOffset,
        final int keyLength,
        final MutableDirectBuffer dst,
        final int dstOffset,
        final int dstCapacity) {
        final int guard = arena.enter();
        try {
            final long slot = findSlot(source, keyOffset, keyLength);
            if (slot == 0) {
                return MISSING;
            }
            if (dstCapacity < LongValue.LENGTH_MIN ||
                LeafValues.length(SlottedPage.value(slot), SlottedPage.valueAddress(leaf, slot)) < LongValue.LENGTH_MIN) {
                return copyValue(arena, leaf, slot, dst, dstOffset, dstCapacity);
            }
            longView = longView == null ? new ValueView() : longView;
            longView.wrap(arena, leaf, slot);
        } finally {
            arena.exit(guard);
        }
        final int copied = longView.copyTo(0, dst, dstOffset, dstCapacity);
        PageStateException.check(copied == Math.min(longView.length(), dstCapacity), "an overflow chain is shorter than its value");
        return longView.length();
    }

    boolean find(final DirectBuffer source, final int keyOffset, final int keyLength, final ValueView view) {
        final int guard = arena.enter();
        try {
            final long slot = findSlot(source, keyOffset, keyLength);
            if (slot == 0) {
                return false;
            }
            view.wrap(arena, leaf, slot);
            return true;
        } finally {
            arena.exit(guard);
        }
    }

    static long size(final PageArena arena, final int rootPageId) {
        final int guard = arena.enter();
        try {
            return rootPageId == NULL_PAGE ? 0 : PageDescriptor.treeSize(arena.address(rootPageId));
        } finally {
            arena.exit(guard);
        }
    }

    static int copyValue(
        final PageArena arena,
        final long leaf,
        final long slot,
        final MutableDirectBuffer dst,
        final int dstOffset,
        final int dstCapacity) {
        final int value = SlottedPage.value(slot);
        final long address = SlottedPage.valueAddress(leaf, slot);
        final int length = LeafValues.length(value, address);
        final int copied = Math.min(length, dstCapacity);
        if (copied > 0) {
            dst.boundsCheck(dstOffset, copied);
            final long dstAddress = dst.addressOffset() + dstOffset;
            if (value >= 0) {
                Bytes.copy(null, address, dst.byteArray(), dstAddress, copied);
            } else {
                final int read = LeafValues.read(arena, value, address, 0, dst.byteArray(), dstAddress, copied);
                PageStateException.check(read == copied, "an overflow chain is shorter than its value");
            }
        }
        return length;
    }

    private long findSlot(final DirectBuffer source, final int keyOffset, final int keyLength) {
        root.checkReadable();
        key.load(source, keyOffset, keyLength);
        final int rootPageId = root.pageId;
        if (rootPageId == NULL_PAGE) {
            return 0;
        }
        final long route = root.lookups == null ? LookupBatch.NO_ROUTE : root.lookups.peekRoute(key);
        if (route != LookupBatch.NO_ROUTE && follow(rootPageId, route)) {
            return SlottedPage.slot(leaf, LookupBatch.slotAt(route, 0));
        }
        long page = arena.address(rootPageId);
        while (!SlottedPage.isLeaf(page)) {
            page = arena.address(SlottedPage.child(page, SlottedPage.childIndex(page, key)));
        }
        final int index = SlottedPage.search(page, 0, key);
        leaf = page;
        return index >= 0 ? SlottedPage.slot(page, index) : 0;
    }

    /** Follows a prefetched route, which may be stale. Returns true if it leads to the slot that contains the key. */
    private boolean follow(final int rootPageId, final long route) {
        long page = arena.address(rootPageId);
        while (!SlottedPage.isLeaf(page)) {
            final int index = LookupBatch.slotAt(route, PageDescriptor.level(page));
            if (index >= SlottedPage.count(page)) {
                return false;
            }
            page = arena.address(SlottedPage.child(page, index));
        }
        leaf = page;
        return SlottedPage.hasKeyAt(page, LookupBatch.slotAt(route, 0), key);
    }
}
