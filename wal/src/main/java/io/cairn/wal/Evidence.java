package io.cairn.wal;

/**
 * Collects, during recovery, the evidence of which entries were fsynced. The sources are the metadata and its intents, segment names, footers,
 * records and marks. {@link Verdict} uses the evidence to classify an entry that is not intact.
 */
final class Evidence {
    private final long cutLimit;
    private final long covered;
    /** The highest index known to have been fsynced. It never decreases. */
    private long floor;
    /** The highest index for which an fsync had started, or -1. Never above {@link #cutLimit}. */
    private long marked = -1;

    /**
     * Starts with the evidence that is stored outside the segments.
     *
     * @param metadata supplies the stored durable index and any truncation in progress. Such a truncation voids the evidence for the entries that it
     *     removes.
     * @param coveredIndex the last index that a valid snapshot covers.
     */
    Evidence(final LogMetadata metadata, final long coveredIndex) {
        cutLimit = metadata.cutIndex() == LogMetadata.NONE ? Long.MAX_VALUE : metadata.cutIndex() - 1;
        floor = metadata.floor();
        covered = coveredIndex;
    }

    /** Records the base index of a named segment. A segment is named only after all entries before its base have been fsynced. */
    void named(final long baseIndex) {
        floor = Math.max(floor, baseIndex - 1);
    }

    /** Records that a valid footer or record proves that the entries up to {@code index} were fsynced. */
    void forced(final long index) {
        floor = Math.max(floor, Math.min(index, cutLimit));
    }

    /** Records that a mark in the last segment shows that an fsync up to {@code index} had started. The index is -1 if there is no mark. */
    void marked(final long index) {
        marked = Math.min(index, cutLimit);
    }

    /** Returns the index up to which all entries are covered by a valid snapshot or have been compacted. */
    long covered() {
        return covered;
    }

    /** Returns the last index that a truncation in progress keeps, or {@code Long.MAX_VALUE} if there is no such truncation. */
    long cutLimit() {
        return cutLimit;
    }

    /** Returns the durable index: the highest index known to have been fsynced. */
    long floor() {
        return floor;
    }

    /** Returns the highest index for which an fsync had started, according to the marks of the last segment, or -1 without a mark. */
    long marked() {
        return marked;
    }

    /** Classifies the damaged entries from {@code index} to {@code last} by the evidence collected so far. */
    Verdict verdict(final long index, final long last) {
        return Verdict.of(index <= floor, index <= marked, last <= covered);
    }
}
