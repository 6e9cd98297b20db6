package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;

/**
 * Binary searches in several branches, which take each step together. The steps of different searches are independent and have no conditional jumps,
 * so their cache misses overlap, and each search loads only the lines that it needs.
 * <p>
 * A narrow search compares the heads of the keys. Where most keys of a branch are longer, many heads are equal, and a wide search compares eight more
 * bytes. A tie that remains is left to {@link SlottedPage#childIndex}.
 * <p>
 * Owner: one {@link LookupBatch}, inside a guard.
 */
final class BranchSearches {
    private final int pageSize;
    /** Wide searches fill these arrays from the start, narrow ones from the end. */
    private final long[] pages;
    private final long[] heads;
    private final long[] tails;
    /** The answer is among so many slots from this address. */
    private final long[] slots;
    private final int[] counts;

    private int wideEnd;
    private int narrowStart;
    private int countMax;
    private long touched;

    BranchSearches(final int capacity, final int pageSize) {
        this.pageSize = pageSize;
        pages = new long[capacity];
        heads = new long[capacity];
        tails = new long[capacity];
        slots = new long[capacity];
        counts = new int[capacity];
        clear();
    }

    void clear() {
        wideEnd = 0;
        narrowStart = pages.length;
        countMax = 0;
    }

    /**
     * @param key not a long one.
     * @return the number of the search.
     */
    int add(final long branch, final KeyBuffer key) {
        final int count = SlottedPage.count(branch);
        final int prefix = SlottedPage.prefixLength(branch);
        final int common = Math.min(prefix, key.length);
        final int order = Bytes.compare(SlottedPage.prefixAddress(branch), prefix, key.bytes, 0, common);
        final int tailBytes = SlottedPage.heapEnd(branch, pageSize) - SlottedPage.heapTop(branch) - SlottedPage.deadBytes(branch);
        final int search = tailBytes > count ? wideEnd++ : --narrowStart;
        pages[search] = branch;
        heads[search] = key.head(common);
        tails[search] = key.head(Math.min(common + Long.BYTES, key.length));
        slots[search] = SlottedPage.slot(branch, order < 0 ? count - 1 : 0);
        counts[search] = order == 0 ? count : 1;
        countMax = Math.max(countMax, count);
        return search;
    }

    void run() {
        for (int left = countMax; left > 1; left -= left >>> 1) {
            // The loop of a wide step is too long for the processor to run ahead through it.
            long sum = 0;
            for (int i = 0; i < wideEnd; i++) {
                final long probe = slots[i] + (counts[i] >>> 1) * SLOT_LENGTH;
                sum += UnsafeApi.getByte(pages[i] + SlottedPage.heapOffset(probe) - 1);
            }
            touched = sum;
            stepNarrow();
            stepWide();
        }
    }

    /** Ignores the last bit of the heads, so that their difference cannot overflow. */
    private void stepNarrow() {
        for (int i = narrowStart; i < slots.length; i++) {
            final int half = counts[i] >>> 1;
            final long probe = slots[i] + half * SLOT_LENGTH;
            slots[i] = probe - (half * SLOT_LENGTH & (heads[i] >>> 1) - (SlottedPage.head(probe) >>> 1) >> 63);
            counts[i] -= half;
        }
    }

    private void stepWide() {
        for (int i = 0; i < wideEnd; i++) {
            final int half = counts[i] >>> 1;
            final long probe = slots[i] + half * SLOT_LENGTH;
            final long head = SlottedPage.head(probe);
            final long isBelow = below(heads[i], head) | ~below(head, heads[i]) & below(tails[i], tail(pages[i], probe));
            slots[i] = probe - (half * SLOT_LENGTH & isBelow);
            counts[i] -= half;
        }
    }

    /** After {@link #run}. @return as {@link SlottedPage#childIndex}. */
    int childIndex(final int search, final KeyBuffer key) {
        final long page = pages[search];
        final long slot = slots[search];
        final boolean isTie = (SlottedPage.head(slot) ^ heads[search]) >>> 1 == 0 && (search >= narrowStart || tail(page, slot) == tails[search]);
        return isTie ? SlottedPage.childIndex(page, key) : (int)(slot - SlottedPage.slot(page, 0)) / SLOT_LENGTH;
    }

    /** @return the eight bytes after a slot's head, zero-padded. Loads bytes before a shorter tail, which belong to the page. */
    private static long tail(final long page, final long slot) {
        final int length = Math.min(Long.BYTES, SlottedPage.tailLength(SlottedPage.suffixLength(slot)));
        final int halfShift = (Long.BYTES - length) * (Byte.SIZE / 2);
        return Long.reverseBytes(UnsafeApi.getLong(page + SlottedPage.heapOffset(slot) + length - Long.BYTES)) << halfShift << halfShift;
    }

    /** @return all ones if the first number is less as an unsigned one, else 0. */
    private static long below(final long a, final long b) {
        return (~a & b | ~(a ^ b) & a - b) >> 63;
    }
}
