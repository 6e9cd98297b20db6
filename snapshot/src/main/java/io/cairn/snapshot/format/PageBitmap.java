package io.cairn.snapshot.format;

import java.util.Arrays;

/**
 * A set of page ids below a bound, one bit each. Reused from snapshot to snapshot; grows, never shrinks.
 *
 * <p>Owner: one thread.
 */
public final class PageBitmap {
    private long[] words = new long[0];
    private int pageCount;
    private int cardinality;

    /** Words of 64 bits that hold {@code pageCount} bits. */
    public static int wordCount(final int pageCount) {
        return (int)((pageCount + 63L) >>> 6);
    }

    /** Empties the set and bounds it anew. */
    public void reset(final int bound) {
        final int count = wordCount(bound);
        if (words.length < count) {
            words = new long[count];
        } else {
            Arrays.fill(words, 0, count, 0L);
        }
        pageCount = bound;
        cardinality = 0;
    }

    /** Adds a page; false if it was there already or is out of bounds. */
    public boolean add(final int pageId) {
        if (pageId < 0 || pageId >= pageCount) {
            return false;
        }
        final long bit = 1L << pageId;
        final boolean added = (words[pageId >>> 6] & bit) == 0;
        if (added) {
            words[pageId >>> 6] |= bit;
            cardinality++;
        }
        return added;
    }

    public void remove(final int pageId) {
        if (contains(pageId)) {
            words[pageId >>> 6] &= ~(1L << pageId);
            cardinality--;
        }
    }

    public boolean contains(final int pageId) {
        return pageId >= 0 && pageId < pageCount && (words[pageId >>> 6] & (1L << pageId)) != 0;
    }

    public int pageCount() {
        return pageCount;
    }

    public int cardinality() {
        return cardinality;
    }

    /** Bit {@code n} stands for the page {@code 64 * i + n}. */
    public long word(final int i) {
        return words[i];
    }

    void word(final int i, final long value) {
        cardinality += Long.bitCount(value) - Long.bitCount(words[i]);
        words[i] = value;
    }

    /** The first member at or above {@code from}, or the bound. */
    public int next(final int from) {
        if (from >= pageCount) {
            return pageCount;
        }
        int i = from >>> 6;
        final int count = wordCount(pageCount);
        long word = words[i] & (-1L << from);
        while (word == 0) {
            if (++i == count) {
                return pageCount;
            }
            word = words[i];
        }
        return (i << 6) + Long.numberOfTrailingZeros(word);
    }

    /** Members below {@code pageId}. */
    public int rank(final int pageId) {
        int rank = 0;
        final int whole = pageId >>> 6;
        for (int i = 0; i < whole; i++) {
            rank += Long.bitCount(words[i]);
        }
        return (pageId & 63) == 0 ? rank : rank + Long.bitCount(words[whole] & ((1L << pageId) - 1));
    }

    /** True if no bit at or above the bound is set in the last word. */
    boolean isTailClear() {
        return (pageCount & 63) == 0 || (words[wordCount(pageCount) - 1] >>> pageCount) == 0;
    }

    /** Does every member of this belong to the other too? */
    boolean isSubsetOf(final PageBitmap other) {
        for (int i = 0; i < wordCount(pageCount); i++) {
            final long theirs = i < wordCount(other.pageCount) ? other.words[i] : 0;
            if ((words[i] & ~theirs) != 0) {
                return false;
            }
        }
        return true;
    }

    /** Moves those members of {@code source} to this set that are also in {@code filter}, which has the same bound as this set. */
    public void takeFrom(final PageBitmap source, final PageBitmap filter) {
        for (int i = 0, count = wordCount(Math.min(pageCount, source.pageCount)); i < count; i++) {
            final long taken = source.words[i] & filter.words[i];
            source.word(i, source.words[i] & ~taken);
            word(i, words[i] | taken);
        }
    }

    /** A set of the same pages. */
    public PageBitmap copy() {
        final PageBitmap copy = new PageBitmap();
        copy.copyFrom(this);
        return copy;
    }

    /** Becomes a copy of the other. */
    public void copyFrom(final PageBitmap other) {
        reset(other.pageCount);
        System.arraycopy(other.words, 0, words, 0, wordCount(pageCount));
        cardinality = other.cardinality;
    }
}
