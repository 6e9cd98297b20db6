package io.cairn.wal;

/**
 * The end of a sequence of records, described by its last entry.
 *
 * @param term the term of the last entry, or {@link FaultyRange#UNKNOWN}.
 * @param chain the unsigned chain checksum of the last entry, or {@link FaultyRange#UNKNOWN}.
 * @param offset the offset in the segment at which the next record would start.
 */
record LogEnd(long index, long term, long chain, int offset) {
    /** Returns the end of the records that precede a faulty range. */
    static LogEnd before(final FaultyRange range) {
        return new LogEnd(range.first() - 1, range.prevTerm(), range.prevChain(), range.offset());
    }

    LogEnd withIndex(final long lastIndex) {
        return new LogEnd(lastIndex, term, chain, offset);
    }
}
