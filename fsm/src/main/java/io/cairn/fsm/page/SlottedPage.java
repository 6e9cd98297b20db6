package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageDescriptor.COUNT_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.DEAD_BYTES_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.HEAP_TOP_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.PREFIX_LENGTH_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.PREFIX_OFFSET_OFFSET;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_BRANCH;
import static io.cairn.fsm.page.PageDescriptor.TYPE_OFFSET;

/**
 * Reads and searches the slots of a leaf or branch at a raw memory address. {@link PageDescriptor} describes the layout, and defines a key's head and
 * tail.
 */
final class SlottedPage {
    /** The number of bytes prefetched from the start of a leaf: the header and 26 slots, which covers a leaf of typical entries. */
    private static final int PREFETCH_LENGTH = 448;
    /** Bounds what a lookup that does not copy the value loads in vain from a large page. */
    private static final int ENTRY_PREFETCH_MAX = 2560;
    private static final int LINEAR_COUNT_MAX = 48;
    private static final int BLOCK = 16;

    private SlottedPage() {
    }

    /**
     * Returns true for any page that is not a branch. A reader whose pin was released may see zeroed memory, which must look like an empty leaf so
     * that its descent ends.
     */
    static boolean isLeaf(final long page) {
        return UnsafeApi.getByte(page + TYPE_OFFSET) != TYPE_BRANCH;
    }

    /** Returns the index of the first slot that has a key: 0 in a leaf, and 1 in a branch, whose slot 0 has no key. */
    static int firstKey(final long page) {
        return isLeaf(page) ? 0 : 1;
    }

    static int count(final long page) {
        return UnsafeApi.getShort(page + COUNT_OFFSET) & 0xFFFF;
    }

    static int prefixLength(final long page) {
        return UnsafeApi.getShort(page + PREFIX_LENGTH_OFFSET) & 0xFFFF;
    }

    static int heapTop(final long page) {
        return UnsafeApi.getShort(page + HEAP_TOP_OFFSET) & 0xFFFF;
    }

    static int deadBytes(final long page) {
        return UnsafeApi.getShort(page + DEAD_BYTES_OFFSET) & 0xFFFF;
    }

    /** Returns the offset at which the heap ends. The page's key prefix, if any, occupies the bytes from there to the end of the page. */
    static int heapEnd(final long page, final int pageSize) {
        return pageSize - prefixLength(page);
    }

    static long prefixAddress(final long page) {
        return page + (UnsafeApi.getShort(page + PREFIX_OFFSET_OFFSET) & 0xFFFF);
    }

    static long slot(final long page, final int index) {
        return page + HEADER_LENGTH + ((long)index << 4);
    }

    static long head(final long slot) {
        return UnsafeApi.getLong(slot);
    }

    static int heapOffset(final long slot) {
        return UnsafeApi.getShort(slot + PageDescriptor.SLOT_HEAP_OFFSET) & 0xFFFF;
    }

    static int suffixLength(final long slot) {
        return UnsafeApi.getShort(slot + PageDescriptor.SLOT_SUFFIX_LENGTH_OFFSET) & 0xFFFF;
    }

    /** Returns a slot's value field: the value's storage form in a leaf (see {@link LeafValues}), or the child's page id in a branch. */
    static int value(final long slot) {
        return UnsafeApi.getInt(slot + PageDescriptor.SLOT_VALUE_OFFSET);
    }

    static int child(final long page, final int index) {
        return value(slot(page, index));
    }

    static void value(final long slot, final int value) {
        UnsafeApi.putInt(slot + PageDescriptor.SLOT_VALUE_OFFSET, value);
    }

    static int tailLength(final int suffixLength) {
        return Math.max(0, suffixLength - 8);
    }

    static int entryLength(final long slot, final boolean leaf) {
        return tailLength(suffixLength(slot)) + (leaf ? LeafValues.inlineLength(value(slot)) : 0);
    }

    static long valueAddress(final long page, final long slot) {
        return page + heapOffset(slot) + tailLength(suffixLength(slot));
    }

    /** Returns the number of bytes that the page's header, slots, live heap entries and prefix occupy. */
    static int usedLength(final long page, final int pageSize) {
        return HEADER_LENGTH + count(page) * SLOT_LENGTH + pageSize - heapTop(page) - deadBytes(page);
    }

    /**
     * Searches for a key in the slots from {@code first} on.
     *
     * @return the key's slot index if it is found, and otherwise the bitwise complement of its insertion point.
     */
    static int search(final long page, final int first, final KeyBuffer key) {
        final int count = count(page);
        final int prefix = prefixLength(page);
        if (count <= first) {
            return ~count;
        }
        // The slots are at a fixed offset, and the key's head for an empty prefix is precomputed. Loading the slots thus does not depend on the
        // header, so a cold page costs one round of cache misses instead of two.
        long head = key.firstHead;
        if (prefix != 0) {
            final int order = Bytes.compare(prefixAddress(page), prefix, key.bytes, 0, Math.min(prefix, key.length));
            if (order != 0) {
                return order > 0 ? ~first : ~count;
            }
            head = key.head(prefix);
        }
        if (key.isLong()) {
            return LongKeys.search(page, first, key);
        }
        final long slots = page + HEADER_LENGTH;
        final int index = lowerBound(slots, first, count, head >>> 1);
        if (index == count) {
            return ~count;
        }
        final int order = compare(page, slots + ((long)index << 4), prefix, head, key);
        if (order >= 0) {
            return order == 0 ? index : ~index;
        }
        return searchByFullKey(page, slots, prefix, index + 1, upperBound(slots, index + 1, count, head), head, key);
    }

    /** Returns true if the slot at {@code index} exists and contains the key. Always returns false for a long key. */
    static boolean hasKeyAt(final long page, final int index, final KeyBuffer key) {
        if (index >= count(page) || key.isLong()) {
            return false;
        }
        final int prefix = prefixLength(page);
        if (prefix == 0) {
            return compare(page, slot(page, index), 0, key.firstHead, key) == 0;
        }
        return key.startsWith(prefixAddress(page), prefix) && compare(page, slot(page, index), prefix, key.head(prefix), key) == 0;
    }

    /** Compares a slot's key with a key that is not long. Returns a negative number if the slot's key sorts first. */
    static int compareAt(final long page, final int index, final KeyBuffer key) {
        final int prefix = prefixLength(page);
        final int order = Bytes.compare(prefixAddress(page), prefix, key.bytes, 0, Math.min(prefix, key.length));
        return order != 0 ? order : compare(page, slot(page, index), prefix, key.head(prefix), key);
    }

    /** Returns the index of the child whose range contains the key, in a branch page. */
    static int childIndex(final long page, final KeyBuffer key) {
        final int index = search(page, 1, key);
        return index >= 0 ? index : ~index - 1;
    }

    /** Prefetches a page's header, first slots and key prefix, so that their cache misses overlap. */
    static long prefetch(final long page, final int pageSize) {
        return UnsafeApi.getLong(page) + UnsafeApi.getLong(page + 64) + UnsafeApi.getLong(page + 128) + UnsafeApi.getLong(page + 192) +
            UnsafeApi.getLong(page + pageSize - Long.BYTES);
    }

    /**
     * Prefetches the additional slots of a leaf with many small entries, up to the same offset as {@link #prefetchSlots(long)}. Call
     * {@link #prefetch} first.
     */
    static long prefetchMoreSlots(final long page) {
        final int last = HEADER_LENGTH + count(page) * SLOT_LENGTH - Long.BYTES;
        return UnsafeApi.getLong(page + Math.min(256, last)) + UnsafeApi.getLong(page + Math.min(320, last)) +
            UnsafeApi.getLong(page + Math.min(384, last));
    }

    /**
     * Prefetches a page's header and key prefix, and all its slots unless they exceed those of a page of the default size. A search then waits once
     * instead of for each of its steps. Stays inside the page even if the header is inconsistent.
     */
    static long prefetchAllSlots(final long page, final int pageSize) {
        final int mask = pageSize - 1;
        long loaded = prefetch(page, pageSize) + UnsafeApi.getLong(page + (256 & mask)) + UnsafeApi.getLong(page + (320 & mask));
        final int slotsEnd = HEADER_LENGTH + count(page) * SLOT_LENGTH;
        final long end = slotsEnd > PageDescriptor.PAGE_SIZE_DEFAULT ? page : page + Math.min(slotsEnd, pageSize - 192);
        for (long at = page + 384; at < end; at += 256) {
            loaded += UnsafeApi.getLong(at) + UnsafeApi.getLong(at + 64) + UnsafeApi.getLong(at + 128) + UnsafeApi.getLong(at + 192);
        }
        return loaded;
    }

    /** Prefetches a branch's header and key prefix, and the slots that {@link #lowerBound} probes first. */
    static long prefetchBranch(final long page, final int pageSize) {
        final int mask = pageSize - 1;
        long loaded = UnsafeApi.getLong(page) + UnsafeApi.getLong(page + pageSize - Long.BYTES);
        for (int block = 1; block <= 8; block++) {
            loaded += UnsafeApi.getLong(page + (block * BLOCK * SLOT_LENGTH & mask));
        }
        return loaded;
    }

    /** Prefetches a slot's heap entry, so that the misses for the key and the value overlap. Stays inside the page whatever the slot contains. */
    static long prefetchEntry(final long page, final long slot, final int pageSize) {
        final int offset = heapOffset(slot);
        final int last = Math.min(pageSize - Integer.BYTES, offset + Math.min(entryLength(slot, true) & 0xFFFF, ENTRY_PREFETCH_MAX));
        long loaded = 0;
        int at = offset;
        do {
            loaded += UnsafeApi.getInt(page + Math.min(at + 64, last)) + UnsafeApi.getInt(page + Math.min(at + 128, last)) +
                UnsafeApi.getInt(page + Math.min(at + 192, last)) + UnsafeApi.getInt(page + Math.min(at + 256, last));
            at += 256;
        } while (at < last);
        return loaded;
    }

    /** Returns true if pages of this size are large enough for {@link #prefetchSlots(long)} to stay in bounds. */
    static boolean mayPrefetchSlots(final int pageSize) {
        return pageSize >= PREFETCH_LENGTH;
    }

    /**
     * Prefetches a leaf's header and slots. The loads are independent, so a cold page costs only one round of cache misses.
     *
     * @return a value derived from all loads, which the caller must store so that the JIT compiler cannot eliminate them.
     */
    static long prefetchSlots(final long page) {
        return UnsafeApi.getLong(page) ^ UnsafeApi.getLong(page + 64) ^ UnsafeApi.getLong(page + 128) ^ UnsafeApi.getLong(page + 192) ^
            UnsafeApi.getLong(page + 256) ^ UnsafeApi.getLong(page + 320) ^ UnsafeApi.getLong(page + 384);
    }

    /**
     * Estimates a key's slot from the page's header and slots alone, assuming that the key exists and starts with the page prefix.
     *
     * @return an index inside the page, which is meaningless if the page is not a leaf.
     */
    static int probableIndex(final long page, final KeyBuffer key, final int pageSize) {
        final int count = Math.min(count(page), (pageSize - HEADER_LENGTH) / SLOT_LENGTH);
        final int index = lowerBound(page + HEADER_LENGTH, 0, count, key.head(Math.min(prefixLength(page), key.length)) >>> 1);
        return Math.max(0, Math.min(index, count - 1));
    }

    /**
     * Prefetches the start of every heap entry in a leaf, before a scan. The entries are in arbitrary order in the heap, so a scan would otherwise
     * incur their cache misses one after another.
     *
     * @return a value derived from all loads, which the caller must store so that the JIT compiler cannot eliminate them.
     */
    static long prefetchEntries(final long page, final int pageSize) {
        long touched = 0;
        for (int i = 0, count = count(page); i < count; i++) {
            // Clamp the offset, because an entry with no heap bytes may point to the end of the page.
            touched += UnsafeApi.getByte(page + Math.min(heapOffset(slot(page, i)), pageSize - 1));
        }
        return touched;
    }

    /**
     * Returns the index of the first slot whose head is not less than {@code head}. Heads are compared without their lowest bit, so that the
     * subtraction cannot overflow; the caller passes {@code head} shifted right by one. The loads are independent and the code does not branch on
     * them, so a cold page does not cost one cache miss per probe.
     */
    static int lowerBound(final long slots, final int first, final int count, final long head) {
        int from = first;
        int to = count;
        if (count > LINEAR_COUNT_MAX) {
            from = first + blocksBelow(slots, first, count, head) * BLOCK;
            to = Math.min(count, from + BLOCK);
        }
        int index = from;
        for (int i = from; i < to; i++) {
            index += (int)(((UnsafeApi.getLong(slots + ((long)i << 4)) >>> 1) - head) >>> 63);
        }
        return index;
    }

    private static int blocksBelow(final long slots, final int first, final int count, final long head) {
        int blocks = 0;
        for (int i = first + BLOCK - 1; i < count; i += BLOCK) {
            blocks += (int)(((UnsafeApi.getLong(slots + ((long)i << 4)) >>> 1) - head) >>> 63);
        }
        return blocks;
    }

    /**
     * Returns an index from which all slots have a greater head than {@code head}, though not necessarily the lowest such index. It probes a nearby
     * slot first, which is usually enough and is already cached.
     */
    static int upperBound(final long slots, final int from, final int count, final long head) {
        int index = from + 3;
        while (index < count && Long.compareUnsigned(UnsafeApi.getLong(slots + ((long)index << 4)), head) <= 0) {
            index = index + BLOCK & -BLOCK;
        }
        return Math.min(index, count);
    }

    /** Binary-searches a range of slots by comparing full keys. Needed only in the rare case that several keys have the same head. */
    private static int searchByFullKey(
        final long page,
        final long slots,
        final int prefix,
        final int from,
        final int to,
        final long head,
        final KeyBuffer key) {
        int low = from;
        int high = to - 1;
        while (low <= high) {
            final int middle = (low + high) >>> 1;
            final int order = compare(page, slots + ((long)middle << 4), prefix, head, key);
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

    /** Compares a slot's key with a key that starts with the page prefix. Returns a negative number if the slot's key sorts first. */
    private static int compare(final long page, final long slot, final int prefix, final long head, final KeyBuffer key) {
        final long slotHead = UnsafeApi.getLong(slot);
        if (slotHead != head) {
            return Long.compareUnsigned(slotHead, head);
        }
        final int slotLength = suffixLength(slot);
        final int keyLength = key.length - prefix;
        if (slotLength <= 8 || keyLength <= 8) {
            return slotLength - keyLength;
        }
        return Bytes.compare(page + heapOffset(slot), slotLength - 8, key.bytes, prefix + 8, keyLength - 8);
    }

    /** Reassembles a slot's key from the page prefix, head and tail. A long key is copied in its stored form (see {@link LongKeys}). */
    static void copyKey(final long page, final int index, final KeyBuffer key) {
        final int prefix = prefixLength(page);
        final long slot = slot(page, index);
        final int suffix = suffixLength(slot);
        Bytes.copy(null, prefixAddress(page), key.bytes, Bytes.ARRAY_BASE, prefix);
        // Writing all eight head bytes is safe for a shorter key: the array is padded, and limit() zeroes the excess.
        UnsafeApi.putLong(key.bytes, Bytes.ARRAY_BASE + prefix, Long.reverseBytes(UnsafeApi.getLong(slot)));
        if (suffix > 8) {
            Bytes.copy(null, page + heapOffset(slot), key.bytes, Bytes.ARRAY_BASE + prefix + 8, suffix - 8);
        }
        key.setLength(prefix + suffix);
    }

    static int keyLength(final long page, final int index) {
        return prefixLength(page) + suffixLength(slot(page, index));
    }
}
