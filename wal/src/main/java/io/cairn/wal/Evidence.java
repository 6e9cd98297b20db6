package io.cairn.wal;

/**
 * What is known of which entries were forced, collected wherever it stands while a log is opened: in the metadata with its intents, in the names of
 * segments, in footers, in records and in marks. {@link Verdict} says what follows for an entry that is not whole.
 */
final class Evidence {
    private final long cutLimit;
    private final long covered;
    private long floor;
    private long marked = -1;

    /**
     * Begins with what is written beside the segments.
     *
     * @param metadata     of the log: its floor, and an intent to cut, which voids all that speaks for later entries.
     * @param coveredIndex a valid snapshot holds all entries up to it.
     */
    Evidence(final LogMetadata metadata, final long coveredIndex) {
        cutLimit = metadata.cutIndex() == LogMetadata.NONE ? Long.MAX_VALUE : metadata.cutIndex() - 1;
        floor = metadata.floor();
        covered = coveredIndex;
    }

    /** A segment with a name begins there: everything before was forced before it got the name. */
    void named(final long baseIndex) {
        floor = Math.max(floor, baseIndex - 1);
    }

    /** A footer or a record that verifies says that entries up to an index were forced. */
    void forced(final long index) {
        floor = Math.max(floor, Math.min(index, cutLimit));
    }

    /** A mark of the last segment says that a force had begun to cover entries up to an index; -1 for none. */
    void marked(final long index) {
        marked = Math.min(index, cutLimit);
    }

    /** A valid snapshot holds all entries up to this one, or they were released. */
    long covered() {
        return covered;
    }

    /** The last entry that an intent to cut leaves. */
    long cutLimit() {
        return cutLimit;
    }

    /** The highest index known to have been forced. */
    long floor() {
        return floor;
    }

    /** The highest index that a force had begun to cover, by the last segment's marks. */
    long marked() {
        return marked;
    }

    /**
     * What is made of an entry that is not whole?
     *
     * @param last of what is damaged with it.
     */
    Verdict verdict(final long index, final long last) {
        return Verdict.of(index <= floor, index <= marked, last <= covered);
    }
}
