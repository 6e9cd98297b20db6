package io.cairn.engine.raft;

/**
 * The Raft core's read-only view of its owner's log: indexes and terms, but no payloads. Every method must be cheap and free of side effects. Called
 * by the thread that drives the core.
 */
public interface RaftLog {
    /** Returned by {@link #termAt} and {@link #chainAt} if the entry is absent, compacted or too damaged to tell. */
    long UNKNOWN = -1;

    /** Returns the lowest index that has not been compacted, or the last index + 1 if the log is empty. */
    long firstIndex();

    /** Returns the term of an entry, 0 for index 0, or {@link #UNKNOWN}. The term of {@link #firstIndex()} − 1 is known from the snapshot. */
    long termAt(long index);

    /**
     * Returns the first index that has the same term as {@code index}, but not less than {@link #firstIndex()} − 1. The term of {@code index} must be
     * known.
     */
    long termStart(long index);

    /** Returns the membership in the newest readable configuration entry, or in the snapshot if the log has none. */
    Membership configuration();

    /** Returns the index of the entry that {@link #configuration()} comes from, or 0 if it does not come from a log entry. */
    long configurationIndex();

    /** Returns false while a newer configuration may have been lost with a damaged snapshot. */
    default boolean isConfigurationKnown() {
        return true;
    }

    /** The entry's record is undamaged. */
    int INTACT = 0;
    /** The entry's record is damaged, and the entry was durable, so it may have been acknowledged. */
    int CORRUPT = 1;
    /** The entry's record is damaged, and the log cannot tell whether it was ever durable and acknowledged. */
    int UNDECIDED = 2;
    /** Returned by {@link #faultyFrom} if no entry is damaged. */
    long NO_FAULT = Long.MAX_VALUE;

    /**
     * Returns the first damaged index at or after {@code index}, or {@link #NO_FAULT}. Damaged entries remain part of the log until they are repaired
     * from other members.
     */
    default long faultyFrom(final long index) {
        return NO_FAULT;
    }

    /** Returns the condition of an entry: {@link #INTACT}, {@link #CORRUPT} or {@link #UNDECIDED}. */
    default int fault(final long index) {
        return INTACT;
    }

    /**
     * Returns the last index of an entry's damaged range if the chain checksum there is known, or else 0. This identifies a damaged entry whose term
     * is lost: another log with the same chain checksum at that index has the same entries up to it.
     */
    default long anchorIndex(final long index) {
        return 0;
    }

    /** Returns the 32-bit chain checksum at {@link #anchorIndex}. */
    default long anchorChain(final long index) {
        return 0;
    }

    /** Returns the 32-bit chain checksum of an entry, or {@link #UNKNOWN} if the entry is absent or damaged. */
    default long chainAt(final long index) {
        return UNKNOWN;
    }
}
