package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageDescriptor.HEADER_LENGTH;
import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;

/**
 * Searches a page that the writer may be modifying concurrently. Every count, offset and length is loaded once and clamped, so the search terminates
 * and stays inside the page regardless of its content. The result is meaningful only if {@link PageVersions} validates the page afterwards.
 */
final class BoundedSearch {
    private static long prefetchSink;

    private BoundedSearch() {
    }

    /**
     * Consumes the result of prefetch loads, so that the JIT compiler cannot eliminate them. The store almost never executes, so readers do not
     * contend on a shared cache line.
     */
    static void consume(final long loaded) {
        if (loaded == 0x1E3779B9) {
            prefetchSink = loaded;
        }
    }

    static int count(final long page, final int pageSize) {
        return Math.min(SlottedPage.count(page), (pageSize - HEADER_LENGTH) / SLOT_LENGTH);
    }

    /**
     * Returns the slot index of the key at the start of an array. If the key is absent, returns the bitwise complement of its insertion point, which
     * is at least {@code first}.
     */
    static int search(final long page, final int pageSize, final int first, final byte[] key, final int keyLength) {
        final int count = count(page, pageSize);
        if (count <= first) {
            return ~first;
        }
        final int prefix = Math.min(SlottedPage.prefixLength(page), pageSize - HEADER_LENGTH);
        if (prefix != 0) {
            final int order = Bytes.compare(page + pageSize - prefix, prefix, key, 0, Math.min(prefix, keyLength));
            if (order != 0) {
                return order > 0 ? ~first : ~count;
            }
        }
        final long head = head(key, keyLength, prefix);
        int low = SlottedPage.lowerBound(page + HEADER_LENGTH, first, count, head >>> 1);
        if (first == 0 && low < count) {
            consume(SlottedPage.prefetchEntry(page, SlottedPage.slot(page, low), pageSize));
        }
        final int firstProbe = low;
        int high = count - 1;
        // Binary search that starts at the lower bound. The first comparison is enough unless several keys share their first eight bytes after the
        // prefix.
        for (int probe = low; low <= high; probe = low + high >>> 1) {
            final long slot = SlottedPage.slot(page, probe);
            final long slotHead = SlottedPage.head(slot);
            final int order = slotHead == head ? compareTail(page, pageSize, slot, key, keyLength, prefix) : Long.compareUnsigned(slotHead, head);
            if (order == 0) {
                return probe;
            }
            if (order < 0) {
                low = probe + 1;
                high = probe == firstProbe ? SlottedPage.upperBound(page + HEADER_LENGTH, low, count, head) - 1 : high;
            } else {
                high = probe - 1;
            }
        }
        return ~low;
    }

    private static int compareTail(final long page, final int pageSize, final long slot, final byte[] key, final int keyLength, final int prefix) {
        final int slotTail = SlottedPage.suffixLength(slot) - Long.BYTES;
        final int keyTail = keyLength - prefix - Long.BYTES;
        if (slotTail <= 0 || keyTail <= 0) {
            return slotTail - keyTail;
        }
        final int offset = Math.max(HEADER_LENGTH, Math.min(SlottedPage.heapOffset(slot), pageSize));
        return Bytes.compare(page + offset, Math.min(slotTail, pageSize - offset), key, prefix + Long.BYTES, keyTail);
    }

    /** Returns the key's head: the eight bytes after the page prefix as a big-endian number, padded with zeros. */
    private static long head(final byte[] key, final int keyLength, final int prefix) {
        if (prefix + Long.BYTES <= keyLength) {
            return Long.reverseBytes(UnsafeApi.getLong(key, Bytes.ARRAY_BASE + prefix));
        }
        long head = 0;
        for (int i = prefix; i < keyLength; i++) {
            head |= (key[i] & 0xFFL) << (Long.BYTES - 1 - i + prefix) * Byte.SIZE;
        }
        return head;
    }
}
