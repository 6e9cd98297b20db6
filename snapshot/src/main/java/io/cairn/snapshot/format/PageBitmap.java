package io.cairn.snapshot.format;

import java.util.Arrays;

/** A set of page ids below a bound, with one bit per id. It is reused between snapshots, and its array never shrinks. Not thread-safe. */
public final class PageBitmap {
    private long[] words = new long[0];
    private int pageCount;
    private int cardinality;

    /** Returns the number of 64-bit words needed for {@code pageCount} bits. */
    public static int wordCount(final int pageCount) {
        return (int)((pageCount + 63L) >>> 6);
    }

    /** Empties the set and sets its exclusive upper bound. */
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

    /** Adds a page. Returns false if it was already present or is out of bounds. */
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

    /** Returns word {@code i} of the bitmap, whose bit {@code n} represents page {@code 64 * i + n}. */
    public long word(final int i) {
        return words[i];
    }

    void word(final int i, final long value) {
        cardinality += Long.bitCount(value) - Long.bitCount(words[i]);
        words[i] = value;
    }

    /** Returns the lowest page id in the set that is at least {@code from}, or the bound if there is none. */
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

    /** Returns how many pages in the set have an id below {@code pageId}. */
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

    boolean isSubsetOf(final PageBitmap other) {
        for (int i = 0; i < wordCount(pageCount); i++) {
            final long theirs = i < wordCount(other.pageCount) ? other.words[i] : 0;
            if ((words[i] & ~theirs) != 0) {
                return false;
            }
        }
        return true;
    }

    /**
     * Moves the pages that are in both {@code source} and {@code filter} from {@code source} to this set. The filter must have the same bound as this
     * set.
     */
    public void moveFrom(final PageBitmap source, final PageBitmap filter) {
        for (int i = 0, count = wordCount(Math.min(pageCount, source.pageCount)); i < count; i++) {
            final long taken = source.words[i] & filter.words[i];
            source.word(i, source.words[i] & ~taken);
            word(i, words[i] | taken);
        }
    }

    public PageBitmap copy() {
        final PageBitmap copy = new PageBitmap();
        copy.copyFrom(this);
        return copy;
    }

    /** Replaces this set's bound and contents with those of {@code other}. */
    public void copyFrom(final PageBitmap other) {
        reset(other.pageCount);
        System.arraycopy(other.words, 0, words, 0, wordCount(pageCount));
        cardinality = other.cardinality;
    }
}
