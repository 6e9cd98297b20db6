package io.cairn.wal;

/**
 * A range of consecutive entries in one segment that may have been acknowledged and whose records are damaged. The entries remain part of the log:
 * they are counted and compared, and no other entry overwrites them. They cannot be read until {@link WriteAheadLog#repair} has restored their
 * records. Immutable.
 *
 * <p>Two values may still identify the entries. The chain checksum of the last entry comes from the next record, the next segment's header or a mark.
 * The term is known if both neighbouring entries have the same term, or if a record header has survived.
 *
 * <p>The records are contiguous from {@code offset} on. The position of the first record is therefore known, and that of each later record is known
 * once the ones before it are repaired.
 */
public final class FaultyRange {
    /** Stands for a term or chain checksum that cannot be determined. */
    public static final long UNKNOWN = -1;

    private final Segment segment;
    private final long first;
    private final long last;
    private final int offset;
    private final int endOffset;
    private final boolean isEndExact;
    private final long prevTerm;
    private final long prevChain;
    private final long term;
    private final long lastChain;
    private final boolean undecided;
    private final String reason;

    FaultyRange(
        final Segment segment,
        final long first,
        final long last,
        final int offset,
        final int endOffset,
        final boolean isEndExact,
        final long prevTerm,
        final long prevChain,
        final long term,
        final long lastChain,
        final boolean undecided,
        final String reason) {
        this.segment = segment;
        this.first = first;
        this.last = last;
        this.offset = offset;
        this.endOffset = endOffset;
        this.isEndExact = isEndExact;
        this.prevTerm = prevTerm;
        this.prevChain = prevChain;
        this.term = term;
        this.lastChain = lastChain;
        this.undecided = undecided;
        this.reason = reason;
    }

    /** Returns the range that remains after its first entry has been repaired. */
    FaultyRange withoutFirst(final Segment within, final int newOffset, final long termOfFirst, final long chainOfFirst) {
        return new FaultyRange(
            within, first + 1, last, newOffset, within == segment ? endOffset : within.limit(), within == segment && isEndExact, termOfFirst,
            chainOfFirst, term, lastChain, undecided, reason);
    }

    FaultyRange withTerm(final long knownTerm) {
        return new FaultyRange(
            segment, first, last, offset, endOffset, isEndExact, prevTerm, prevChain, knownTerm, lastChain, undecided, reason);
    }

    FaultyRange withUndecided(final boolean isUndecided) {
        return new FaultyRange(
            segment, first, last, offset, endOffset, isEndExact, prevTerm, prevChain, term, lastChain, isUndecided, reason);
    }

    /** Returns a copy of this range with the given term and chain checksum for the entry that precedes it. */
    FaultyRange withPredecessor(final long termBefore, final long chainBefore) {
        return new FaultyRange(
            segment, first, last, offset, endOffset, isEndExact, termBefore, chainBefore, term, lastChain, undecided, reason);
    }

    Segment segment() {
        return segment;
    }

    int offset() {
        return offset;
    }

    int endOffset() {
        return endOffset;
    }

    boolean isEndExact() {
        return isEndExact;
    }

    String reason() {
        return reason;
    }

    long prevTerm() {
        return prevTerm;
    }

    long prevChain() {
        return prevChain;
    }

    /** Returns the index of the first damaged entry. */
    public long first() {
        return first;
    }

    /** Returns the index of the last damaged entry. */
    public long last() {
        return last;
    }

    /** Returns the term that all entries of the range share, or {@link #UNKNOWN} if it cannot be determined. */
    public long term() {
        return term;
    }

    /**
     * Returns the chain checksum of the last damaged entry. A log with the same checksum at that index has the same entries.
     *
     * @return the checksum as an unsigned 32-bit value, or {@link #UNKNOWN} if this log alone cannot determine it.
     */
    public long lastChain() {
        return lastChain;
    }

    /** Returns the file and offset of the first damaged record, for use in messages. */
    public String location() {
        return segment.path() + ": offset " + offset;
    }

    /**
     * Returns true if an fsync of the entries had started but may not have finished, so this log cannot tell whether they were durable. Otherwise the
     * entries were durable, and are corrupt.
     */
    public boolean isUndecided() {
        return undecided;
    }

    @Override
    public String toString() {
        return "entries " + first + " to " + last + (undecided ? " undecided" : " corrupt") +
            (term == UNKNOWN ? "" : " of term " + term) + " at " + location() + ": " + reason;
    }
}
