package io.cairn.fsm.page;

import org.agrona.BitUtil;

import java.util.Arrays;

/**
 * Where the entries of leaves were found before, beside the pages: {@value #BUCKETS} hints for each page, chosen by a hash of the key. A hint
 * names the slot that the key had and about where its entry lies. It may be out of date, or of another key or page: who follows it compares
 * the key. So nothing depends on hints but time; they are neither stored nor part of a state.
 * <pre>
 *   hint, 16 bits: part of the hash 5 | slot 5 | offset of the entry in 64ths of the page 6
 * </pre>
 * Owner: the writer thread, which alone writes. Others may read: a hint is one short, and each is as good as another.
 */
final class LeafHints {
    /** Hints of a page. */
    static final int BUCKETS = 32;
    /** Slots from this one on have no hints. */
    static final int SLOTS_MAX = 32;

    private static final int BUCKETS_SHIFT = 5;
    /** More pages than this share hints, so that the heap has a bound: 32 MiB. */
    private static final int PAGES_MAX = 1 << 19;
    private static final int OFFSET_BITS = 6;
    private static final int HASH_MASK = 0xF800;
    private static final long MULTIPLIER = 0x9E3779B97F4A7C15L;

    private final int extentShift;
    private final int extentMask;
    private final int offsetShift;
    private final short[][] hints;

    LeafHints(final int residentPagesMax, final int extentShift, final int pageShift) {
        this.extentShift = extentShift;
        extentMask = (1 << extentShift) - 1;
        offsetShift = pageShift - OFFSET_BITS;
        final int extents = Math.max(1, Math.min(residentPagesMax, PAGES_MAX) + extentMask >>> extentShift);
        hints = new short[BitUtil.findNextPositivePowerOfTwo(extents)][];
    }

    /** @param isLazy true to share the hints of the first extent until one is set, which keeps the restore of a large state short. */
    void addExtent(final int extent, final boolean isLazy) {
        if (extent == 0 || extent < hints.length && !isLazy) {
            hints[extent] = new short[extentMask + 1 << BUCKETS_SHIFT];
        }
        if (extent == 0) {
            // A reader that lost its pin may ask for any page.
            Arrays.fill(hints, hints[0]);
        }
    }

    /** @return hash of a key, whose highest bits choose the hint. */
    static long hash(final KeyBuffer key) {
        return (key.firstHead ^ Long.rotateLeft(key.lastBytes(), 29)) * MULTIPLIER;
    }

    int get(final int pageId, final long hash) {
        return extent(pageId)[index(pageId, hash)];
    }

    void set(final int pageId, final long hash, final int hint) {
        ownExtent(pageId)[index(pageId, hash)] = (short)hint;
    }

    /** @return what to remember of a key that was found. */
    int hint(final long hash, final int slot, final int heapOffset) {
        // An entry without bytes may be said to begin where the page ends.
        final int offset = Math.min(heapOffset >>> offsetShift, (1 << OFFSET_BITS) - 1);
        return (short)(hashPart(hash) | slot << OFFSET_BITS | offset);
    }

    static boolean matches(final int hint, final long hash) {
        return (hint & HASH_MASK) == hashPart(hash);
    }

    static int slot(final int hint) {
        return hint >>> OFFSET_BITS & SLOTS_MAX - 1;
    }

    /** @return offset in the page, a little before that of the entry. */
    int offset(final int hint) {
        return (hint & (1 << OFFSET_BITS) - 1) << offsetShift;
    }

    private static int hashPart(final long hash) {
        return (int)(hash >>> 43) & HASH_MASK;
    }

    private short[] extent(final int pageId) {
        return hints[pageId >>> extentShift & hints.length - 1];
    }

    private short[] ownExtent(final int pageId) {
        final int extent = pageId >>> extentShift & hints.length - 1;
        if (hints[extent] == hints[0] && extent != 0) {
            hints[extent] = new short[hints[0].length];
        }
        return hints[extent];
    }

    private int index(final int pageId, final long hash) {
        return (pageId & extentMask) << BUCKETS_SHIFT | (int)(hash >>> Long.SIZE - BUCKETS_SHIFT);
    }
}
