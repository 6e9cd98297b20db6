package io.cairn.engine.node.changes;

/**
 * The terms of a run of applied entries, by which a subscriber checks that the log still has the last entry that it read. 0 is an unknown term.
 *
 * <p>Crash argument: without group durability, a power loss can undo committed entries, and their indices are then used again. But a term is fsynced
 * before it has entries, and no leader continues its term after a restart. So an index and a term still identify an entry and all before it.
 *
 * @param earlierTerm the term of all entries of the run but the last.
 */
public record LogTerms(long earlierTerm, long lastIndex, long lastTerm) {
    public static final LogTerms UNKNOWN = new LogTerms(0, 0, 0);

    /** Returns the term of an entry of the run. */
    public long termOf(final long index) {
        return index == lastIndex ? lastTerm : earlierTerm;
    }

    /** Returns true if the log cannot have this entry, which is in the run or after it. Terms never decrease along a log. */
    public boolean excludes(final long index, final long term) {
        if (term == 0) {
            return false;
        }
        return index > lastIndex ? lastTerm > term : termOf(index) != 0 && termOf(index) != term;
    }
}
