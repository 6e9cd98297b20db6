package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageArena.NULL_PAGE;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;

/**
 * Handles keys and separators that are longer than {@link PageDescriptor#keyLengthMax(int)}. A page holds such a key in its <i>stored form</i>, which
 * refers to an overflow chain with the remaining bytes:
 *
 * <pre>
 *   | the first keyLengthMax bytes | first page of a chain i32 | bytes in the chain i32 |
 * </pre>
 *
 * <p>A stored form is recognized by its length, which exceeds that of any short key. It compares with every short key exactly as the full key does,
 * so searching for short keys and moving entries need no special handling. Each chain is owned by one slot.
 */
final class LongKeys {
    static final int REFERENCE_LENGTH = 2 * Integer.BYTES;

    private LongKeys() {
    }

    /** Converts a long key to its stored form in place, writing its excess bytes to a new overflow chain. A short key is left unchanged. */
    static void store(final PageArena arena, final KeyBuffer key) {
        if (key.isLong()) {
            PageFormat.upgrade(arena);
            final long excessAddress = Bytes.ARRAY_BASE + key.shortLengthMax;
            final int excess = key.length - key.shortLengthMax;
            final int chain = OverflowPages.write(arena, key.bytes, excessAddress, excess);
            UnsafeApi.putLong(key.bytes, excessAddress, (long)excess << Integer.SIZE | chain);
            key.setLength(key.shortLengthMax + REFERENCE_LENGTH);
        }
    }

    /** Copies a slot's full key, including any bytes in an overflow chain. */
    static void copyKey(final PageArena arena, final long page, final int index, final KeyBuffer key) {
        SlottedPage.copyKey(page, index, key);
        if (key.isLong()) {
            final long excessAddress = Bytes.ARRAY_BASE + key.shortLengthMax;
            final long reference = UnsafeApi.getLong(key.bytes, excessAddress);
            key.reserve(key.shortLengthMax + excessLength(reference));
            key.setLength(key.shortLengthMax + OverflowPages.read(arena, (int)reference, 0, key.bytes, excessAddress, excessLength(reference)));
        }
    }

    /** Returns the length of a slot's full key, including any bytes in an overflow chain. */
    static int keyLength(final long page, final int index, final int shortLengthMax) {
        final int length = SlottedPage.keyLength(page, index);
        return length <= shortLengthMax ? length : shortLengthMax + excessLength(reference(page, index));
    }

    /** Returns the first page of the overflow chain of a slot's key, or {@link PageArena#NULL_PAGE} for a short key. */
    static int firstOverflowPage(final long page, final int index, final int pageSize) {
        return SlottedPage.keyLength(page, index) > PageDescriptor.keyLengthMax(pageSize) ? (int)reference(page, index) : NULL_PAGE;
    }

    /** Retires the overflow chains of any long keys in a range of slots. */
    static void retire(final PageArena arena, final long page, final int from, final int to) {
        for (int i = from; i < to; i++) {
            OverflowPages.retire(arena, firstOverflowPage(page, i, arena.pageSize()));
        }
    }

    /**
     * Returns a long key's overflow reference: the last eight bytes of its stored form. If the page prefix is long, some of those bytes are in the
     * slot's head.
     */
    static long reference(final long page, final int index) {
        final long slot = SlottedPage.slot(page, index);
        final int tail = SlottedPage.tailLength(SlottedPage.suffixLength(slot));
        final long entry = page + SlottedPage.heapOffset(slot);
        if (tail >= REFERENCE_LENGTH) {
            return UnsafeApi.getLong(entry + tail - REFERENCE_LENGTH);
        }
        long reference = Long.reverseBytes(SlottedPage.head(slot));
        for (int i = 0; i < tail; i++) {
            reference = reference >>> Byte.SIZE | (long)UnsafeApi.getByte(entry + i) << Long.SIZE - Byte.SIZE;
        }
        return reference;
    }

    static int excessLength(final long reference) {
        return (int)(reference >>> Integer.SIZE);
    }

    /** Binary-searches a page for a long key that starts with the page's prefix. Returns the same result as {@link SlottedPage#search}. */
    static int search(final long page, final int first, final KeyBuffer key) {
        int low = first;
        int high = SlottedPage.count(page) - 1;
        while (low <= high) {
            final int middle = low + high >>> 1;
            final int order = compare(page, middle, key);
            if (order < 0) {
                low = middle + 1;
            } else if (order > 0) {
                high = middle - 1;
            } else {
                return middle;
            }
        }
        return ~low;
    }

    /** Compares a slot's key with a long key. Reads the slot's overflow chain only if the bytes stored in the page are equal. */
    private static int compare(final long page, final int index, final KeyBuffer key) {
        final long slot = SlottedPage.slot(page, index);
        final int prefix = SlottedPage.prefixLength(page);
        final int suffix = SlottedPage.suffixLength(slot);
        final int length = Math.min(suffix, key.shortLengthMax - prefix);
        final long mask = length >= Long.BYTES ? -1L : ~(-1L >>> length * Byte.SIZE);
        int order = Long.compareUnsigned(SlottedPage.head(slot) & mask, key.head(prefix) & mask);
        if (order == 0 && length > Long.BYTES) {
            order = Bytes.compare(page + SlottedPage.heapOffset(slot), length - Long.BYTES, key.bytes, prefix + Long.BYTES, length - Long.BYTES);
        }
        if (order != 0) {
            return order;
        }
        return suffix == length ? -1 : compareChain((int)reference(page, index), key);
    }

    private static int compareChain(final int firstPageId, final KeyBuffer key) {
        int position = key.shortLengthMax;
        int pageId = firstPageId;
        while (pageId != NULL_PAGE) {
            final long page = key.arena.address(pageId);
            final int piece = PageDescriptor.overflowLength(page);
            final int order = Bytes.compare(page + HEADER_LENGTH, piece, key.bytes, position, Math.min(piece, key.length - position));
            // A valid overflow page is never empty. An empty one means that the reader's pin was released and the memory was freed, so stop.
            if (order != 0 || piece <= 0) {
                return order;
            }
            position += piece;
            pageId = PageDescriptor.overflowNext(page);
        }
        return position - key.length;
    }
}
