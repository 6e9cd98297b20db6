package io.cairn.snapshot.format;

/**
 * How a page is stored, and where. An <i>entry</i> is an int in the index: {@code encoding << 16 | length}. A <i>place</i> is a long in memory:
 * {@code position << 20 | entry}. Before format 3 every record is {@link #RAW}.
 */
public final class PageRecord {
    /** The whole page. */
    public static final int RAW = 0;
    /** The page without its runs of zeros, see {@link ZeroRuns}. */
    public static final int PACKED = 1;
    /** The whole page as one LZ4 block. */
    public static final int LZ4 = 2;

    private static final int LENGTH_BITS = 16;
    private static final int ENTRY_BITS = 20;

    private PageRecord() {
    }

    public static int entry(final int encoding, final int length) {
        return encoding << LENGTH_BITS | length;
    }

    /** An entry with reserved bits gives a place that is not {@link #isValid valid}. */
    public static long place(final long position, final int entry) {
        return position << ENTRY_BITS | (entry >>> ENTRY_BITS == 0 ? entry : 0);
    }

    public static int entry(final long place) {
        return (int)place & (1 << ENTRY_BITS) - 1;
    }

    public static long position(final long place) {
        return place >>> ENTRY_BITS;
    }

    /** Of an entry or a place. */
    public static int length(final long place) {
        return (int)place & (1 << LENGTH_BITS) - 1;
    }

    /** Of an entry or a place. */
    public static int encoding(final long place) {
        return entry(place) >>> LENGTH_BITS;
    }

    /** Whether the encoding is known, and the record fits into the memory of its page. */
    public static boolean isValid(final long place, final int pageSize) {
        final int length = length(place);
        return encoding(place) == RAW ? length == pageSize : encoding(place) <= LZ4 && length > 0 && length < pageSize;
    }
}
