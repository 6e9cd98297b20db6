package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;

/**
 * Decodes the three storage forms of a value in a leaf. The value field of the slot identifies the form:
 *
 * <pre>
 *   form     field                                       inline bytes
 *   inline   length                                      the value
 *   chained  ~length                                     first page i32
 *   split    bit 31 | flags | number of inline bytes     first page i32 | bytes in pages i32 | the rest of the value
 * </pre>
 *
 * <p>The leading bytes of a split value are stored either in a chain of full overflow pages or in one half of a shared page (see
 * {@link SharedPages}).
 */
final class LeafValues {
    static final int SPLIT = Integer.MIN_VALUE;
    static final int SHARED = 1 << 16;
    static final int SECOND_HALF = 1 << 17;
    static final int SPLIT_HEADER_LENGTH = 2 * Integer.BYTES;

    private static final int INLINE_MASK = 0xFFFF;
    private static final int SPLIT_MAX = SPLIT | SECOND_HALF | SHARED | INLINE_MASK;

    private LeafValues() {
    }

    static boolean isSplit(final int field) {
        return field <= SPLIT_MAX;
    }

    static boolean isShared(final int field) {
        return isSplit(field) && (field & SHARED) != 0;
    }

    /** Returns the number of bytes that a value occupies in the leaf's heap. */
    static int inlineLength(final int field) {
        return field >= 0 ? field : isSplit(field) ? field & INLINE_MASK : Integer.BYTES;
    }

    /** Returns the total length of a value, given its slot's value field and the address of its inline bytes. */
    static int length(final int field, final long address) {
        return field >= 0 ? field : pagedLength(field, address) + tailLength(field);
    }

    /** Returns the id of the first overflow page of a chained or split value. */
    static int firstPage(final long address) {
        return UnsafeApi.getInt(address);
    }

    /** Returns the number of bytes that a chained or split value stores in overflow pages. */
    static int pagedLength(final int field, final long address) {
        return isSplit(field) ? UnsafeApi.getInt(address + Integer.BYTES) : ~field;
    }

    /** Returns the offset of a value within the payload of its first overflow page. It is nonzero only for the second half of a shared page. */
    static int pagedOffset(final int field, final int pageSize) {
        return isSplit(field) && (field & SECOND_HALF) != 0 ? SharedPages.halfLength(pageSize) : 0;
    }

    /** Returns the number of trailing bytes that a split value stores in the leaf, or 0 for the other forms. */
    static int tailLength(final int field) {
        return isSplit(field) ? (field & INLINE_MASK) - SPLIT_HEADER_LENGTH : 0;
    }

    /**
     * Returns the first overflow page of a slot's value. Returns {@link PageArena#NULL_PAGE} if the value is inline or an earlier slot shares the
     * page, so that traversals visit each page only once.
     */
    static int ownedPage(final long leaf, final int index) {
        final long slot = SlottedPage.slot(leaf, index);
        final int field = SlottedPage.value(slot);
        if (field >= 0) {
            return NULL_PAGE;
        }
        final int pageId = firstPage(SlottedPage.valueAddress(leaf, slot));
        return isShared(field) && SharedPages.find(leaf, 0, index, pageId) >= 0 ? NULL_PAGE : pageId;
    }

    /**
     * Retires the overflow pages of the values in a range of slots that is about to be removed. Returns true if any of those values used a shared
     * page.
     */
    static boolean retire(final PageArena arena, final long leaf, final int from, final int to) {
        boolean hasShared = false;
        for (int i = from; i < to; i++) {
            final int field = SlottedPage.value(SlottedPage.slot(leaf, i));
            if (field < 0) {
                final int pageId = ownedPage(leaf, i);
                if (!isShared(field)) {
                    final int paged = pagedLength(field, SlottedPage.valueAddress(leaf, SlottedPage.slot(leaf, i)));
                    OverflowPages.retireValue(arena, pageId, (int)OverflowPages.pages(arena.pageSize(), paged), true);
                } else if (pageId != NULL_PAGE && SharedPages.find(leaf, to, SlottedPage.count(leaf), pageId) < 0) {
                    arena.retire(pageId);
                }
                hasShared |= isShared(field);
            }
        }
        return hasShared;
    }

    /**
     * Copies {@code length} bytes of a chained or split value, starting at offset {@code from}.
     *
     * @return the number of bytes copied, which is less than requested only if the reader's pin was released concurrently.
     */
    static int read(final PageArena arena, final int field, final long address, final int from, final Object base, final long to, final int length) {
        final int fromRest = readTail(field, address, from, base, to, length);
        return fromRest + OverflowPages.read(arena, firstPage(address), pagedOffset(field, arena.pageSize()) + from, base, to, length - fromRest);
    }

    /** Copies only those bytes of a {@link #read} that are in the leaf, and returns their number. */
    static int readTail(final int field, final long address, final int from, final Object base, final long to, final int length) {
        final int paged = pagedLength(field, address);
        final int fromPages = Math.max(0, Math.min(length, paged - from));
        final int fromRest = length - fromPages;
        if (fromRest > 0) {
            Bytes.copy(null, address + SPLIT_HEADER_LENGTH + from + fromPages - paged, base, to + fromPages, fromRest);
        }
        return fromRest;
    }
}
