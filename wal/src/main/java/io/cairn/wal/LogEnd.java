package io.cairn.wal;

/**
 * Where a run of records ends.
 *
 * @param term   of that entry, or {@link FaultyRange#UNKNOWN}.
 * @param chain  of that entry as an unsigned number, or {@link FaultyRange#UNKNOWN}.
 * @param offset in its segment at which the next record would begin.
 */
record LogEnd(long index, long term, long chain, int offset) {
    /** The end of what precedes a faulty range. */
    static LogEnd before(final FaultyRange range) {
        return new LogEnd(range.first() - 1, range.prevTerm(), range.prevChain(), range.offset());
    }

    LogEnd withIndex(final long lastIndex) {
        return new LogEnd(lastIndex, term, chain, offset);
    }
}
