package io.cairn.snapshot.format;

/**
 * Packs the encoding, length and position of a record, which is the stored form of a page. An <i>entry</i> is the int stored in the page index:
 * {@code encoding << 16 | length}. A <i>place</i> is a long used in memory: {@code position << 20 | entry}. Before format 3, every record is
 * {@link #RAW}.
 */
public final class PageRecord {
    /** The page is stored unmodified. */
    public static final int RAW = 0;
    /** The page is stored without its runs of zeros; see {@link ZeroRuns}. */
    public static final int PACKED = 1;
    /** The page is compressed as one LZ4 block. */
    public static final int LZ4 = 2;

    private static final int LENGTH_BITS = 16;
    private static final int ENTRY_BITS = 20;

    private PageRecord() {
    }

    public static int entry(final int encoding, final int length) {
        return encoding << LENGTH_BITS | length;
    }

    /** Combines a file position and an index entry. If the entry has reserved bits set, the result fails {@link #isValid}. */
    public static long location(final long position, final int entry) {
        return position << ENTRY_BITS | (entry >>> ENTRY_BITS == 0 ? entry : 0);
    }

    public static int entry(final long place) {
        return (int)place & (1 << ENTRY_BITS) - 1;
    }

    public static long position(final long place) {
        return place >>> ENTRY_BITS;
    }

    /** Extracts the record length from an entry or a place. */
    public static int length(final long place) {
        return (int)place & (1 << LENGTH_BITS) - 1;
    }

    /** Extracts the encoding from an entry or a place. */
    public static int encoding(final long place) {
        return entry(place) >>> LENGTH_BITS;
    }

    /** Returns true if the encoding is known and the record's length is possible for this page size. */
    public static boolean isValid(final long place, final int pageSize) {
        final int length = length(place);
        return encoding(place) == RAW ? length == pageSize : encoding(place) <= LZ4 && length > 0 && length < pageSize;
    }
}
