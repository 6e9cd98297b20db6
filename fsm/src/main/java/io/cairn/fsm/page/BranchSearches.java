package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import static io.cairn.fsm.page.PageDescriptor.SLOT_LENGTH;

/**
 * Runs binary searches in several branch pages in lockstep. The searches are independent and have no conditional jumps, so their cache misses
 * overlap, and each loads only the cache lines that it needs.
 *
 * <p>A narrow search compares only the key heads, the first eight bytes after the page prefix. If most keys in a branch are longer than that, many
 * heads are equal, so a wide search compares eight more bytes. {@link SlottedPage#childIndex} resolves any remaining tie.
 *
 * <p>Owned by one {@link LookupBatch}, which must hold a guard from {@link PageArena#enter()}.
 */
final class BranchSearches {
    private final int pageSize;
    /**
     * The page that each search examines. In this and the following arrays, wide searches are stored from the start and narrow searches from the end.
     */
    private final long[] pages;
    private final long[] heads;
    private final long[] tails;
    /** The remaining range of each search: {@code counts[i]} slots, starting at address {@code slots[i]}. */
    private final long[] slots;
    private final int[] counts;

    private int wideEnd;
    private int narrowStart;
    private int countMax;
    private long prefetchSink;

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
     * Adds a search for a key in a branch page, and returns the handle to pass to {@link #childIndex}. The key must not be a
     * {@linkplain KeyBuffer#isLong() long key}.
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
            // Prefetch the key tails in a short loop. The loop in stepWide() is too long for the CPU to overlap its cache misses.
            long sum = 0;
            for (int i = 0; i < wideEnd; i++) {
                final long probe = slots[i] + (counts[i] >>> 1) * SLOT_LENGTH;
                sum += UnsafeApi.getByte(pages[i] + SlottedPage.heapOffset(probe) - 1);
            }
            prefetchSink = sum;
            stepNarrow();
            stepWide();
        }
    }

    /** Halves the range of every narrow search. The comparison ignores the lowest bit of the heads, so that their difference cannot overflow. */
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
            final long isBelow = lessThanMask(heads[i], head) | ~lessThanMask(head, heads[i]) & lessThanMask(tails[i], tail(pages[i], probe));
            slots[i] = probe - (half * SLOT_LENGTH & isBelow);
            counts[i] -= half;
        }
    }

    /** Returns the index of the child that covers a search's key, as {@link SlottedPage#childIndex} would. Call {@link #run} first. */
    int childIndex(final int search, final KeyBuffer key) {
        final long page = pages[search];
        final long slot = slots[search];
        final boolean isTie = (SlottedPage.head(slot) ^ heads[search]) >>> 1 == 0 && (search >= narrowStart || tail(page, slot) == tails[search]);
        return isTie ? SlottedPage.childIndex(page, key) : (int)(slot - SlottedPage.slot(page, 0)) / SLOT_LENGTH;
    }

    /**
     * Returns the eight key bytes after a slot's head, padded with zeros. For a shorter tail, the load starts before the tail, which is still inside
     * the page.
     */
    private static long tail(final long page, final long slot) {
        final int length = Math.min(Long.BYTES, SlottedPage.tailLength(SlottedPage.suffixLength(slot)));
        final int halfShift = (Long.BYTES - length) * (Byte.SIZE / 2);
        return Long.reverseBytes(UnsafeApi.getLong(page + SlottedPage.heapOffset(slot) + length - Long.BYTES)) << halfShift << halfShift;
    }

    /** Branch-free unsigned comparison: returns -1 (all bits set) if {@code a} is less than {@code b}, and 0 otherwise. */
    private static long lessThanMask(final long a, final long b) {
        return (~a & b | ~(a ^ b) & a - b) >> 63;
    }
}
