package io.cairn.fsm.page;

/**
 * A set of page ids, stored as a bitmap of fixed size.
 *
 * @hidden
 */
public final class LivePages {
    private final long[] words;
    private final int pageCount;
    private int count;

    /** Creates an empty set for page ids from 0 (inclusive) to {@code pageCount} (exclusive). */
    public LivePages(final int pageCount) {
        this.pageCount = pageCount;
        words = new long[(pageCount + 63) >>> 6];
    }

    /** Adds a page id, which must be less than {@link #pageCount()}. Returns false if the id was already in the set. */
    public boolean add(final int pageId) {
        final long bit = 1L << pageId;
        if ((words[pageId >>> 6] & bit) != 0) {
            return false;
        }
        words[pageId >>> 6] |= bit;
        count++;
        return true;
    }

    /** Returns true if the set contains a page id, which must be less than {@link #pageCount()}. */
    public boolean contains(final int pageId) {
        return (words[pageId >>> 6] & 1L << pageId) != 0;
    }

    /** Returns the number of page ids in the set. */
    public int count() {
        return count;
    }

    /** Adds up to 64 page ids at once. Bit {@code n} of {@code bits} represents the id {@code 64 * word + n}. */
    public void addWord(final int word, final long bits) {
        count += Long.bitCount(bits & ~words[word]);
        words[word] |= bits;
    }

    long word(final int word) {
        return words[word];
    }

    /** Returns the exclusive upper bound on the page ids in this set. */
    public int pageCount() {
        return pageCount;
    }
}
