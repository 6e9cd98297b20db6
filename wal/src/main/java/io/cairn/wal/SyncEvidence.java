package io.cairn.wal;

/**
 * Collects, during recovery, the evidence of which entries were fsynced. The sources are the metadata and its intents, segment names, footers,
 * records and marks. {@link Verdict} uses the evidence to classify an entry that is not intact.
 */
final class SyncEvidence {
    private final long truncationLimit;
    private final long lastCoveredIndex;
    /** True if a clean close or a truncation in progress has recorded where the log ends, so that no mark is needed. */
    private final boolean isEndRecorded;
    /** The highest index known to have been fsynced. It never decreases. */
    private long durableIndex;
    /** The highest index for which an fsync had started, or -1. Never above {@link #truncationLimit}. */
    private long markedIndex = -1;

    /**
     * Starts with the evidence that is stored outside the segments.
     *
     * @param metadata supplies the stored durable index and any truncation in progress. Such a truncation voids the evidence for the entries that it
     *     removes.
     * @param coveredIndex the last index that a valid snapshot covers.
     */
    SyncEvidence(final LogMetadata metadata, final long coveredIndex) {
        truncationLimit = metadata.truncateFromIndex() == LogMetadata.NONE ? Long.MAX_VALUE : metadata.truncateFromIndex() - 1;
        durableIndex = metadata.durableIndex();
        lastCoveredIndex = coveredIndex;
        isEndRecorded = metadata.isClean() || truncationLimit != Long.MAX_VALUE;
    }

    /** Records the base index of a named segment. A segment is named only after all entries before its base have been fsynced. */
    void onNamedSegment(final long baseIndex) {
        durableIndex = Math.max(durableIndex, baseIndex - 1);
    }

    /** Records that a valid footer or record proves that the entries up to {@code index} were fsynced. */
    void onSynced(final long index) {
        durableIndex = Math.max(durableIndex, Math.min(index, truncationLimit));
    }

    /** Records that a mark in the last segment shows that an fsync up to {@code index} had started. The index is -1 if there is no mark. */
    void markedIndex(final long index) {
        markedIndex = Math.min(index, truncationLimit);
    }

    /** Returns the index up to which all entries are covered by a valid snapshot or have been compacted. */
    long lastCoveredIndex() {
        return lastCoveredIndex;
    }

    /** Returns the last index that a truncation in progress keeps, or {@code Long.MAX_VALUE} if there is no such truncation. */
    long truncationLimit() {
        return truncationLimit;
    }

    /** Returns the durable index: the highest index known to have been fsynced. */
    long durableIndex() {
        return durableIndex;
    }

    /** Returns the highest index for which an fsync had started, according to the marks of the last segment, or -1 without a mark. */
    long markedIndex() {
        return markedIndex;
    }

    /** Returns true if an fsync of a scanned segment's entries had started. */
    boolean showsSyncOf(final SegmentScan scan) {
        return scan.marks().sequence() > 0 || durableIndex >= scan.segment().baseIndex();
    }

    /**
     * Returns true if damage has overwritten marks of the last segment, so that acknowledged entries may be missing without a trace.
     *
     * <p>Crash argument. A crash can leave only this in the page:
     * <ol>
     * <li>Parts of marks, if it interrupts their writing or erasing. These count as neither foreign nor garbage.</li>
     * <li>Anything that a recycled file had there, in a spare that was never fsynced.</li>
     * <li>The marks of a recycled file in a named segment without end marks, because earlier versions named a segment before they fsynced its
     * zeros. The first fsync of its entries adds a mark of its own.</li>
     * </ol>
     */
    boolean hasLostMarks(final SegmentScan last) {
        final SegmentMarks marks = last.marks();
        final boolean isUnsyncedSpare = !last.segment().isActivated() && !showsSyncOf(last);
        if (isEndRecorded || isUnsyncedSpare) {
            return false;
        }
        final boolean mayBeRecycled = !last.segment().allowsEndMarks() && (marks.sequence() > 0 || !showsSyncOf(last));
        return marks.hasGarbage() || marks.hasForeign() && !mayBeRecycled;
    }

    /** Classifies the damaged entries from {@code index} to {@code last} by the evidence collected so far. */
    Verdict verdict(final long index, final long last) {
        return Verdict.of(index <= durableIndex, index <= markedIndex, last <= lastCoveredIndex);
    }
}
