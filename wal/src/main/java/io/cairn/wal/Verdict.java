package io.cairn.wal;

/**
 * Classifies an entry that recovery finds not to be intact. Each constant is one row of the recovery table in docs/formats/wal.md, and every
 * combination of evidence matches exactly one row.
 */
enum Verdict {
    /** The entry was fsynced, but a valid snapshot covers all of the damage. */
    COVERED(Condition.YES, Condition.ANY, Condition.YES, RecoveryAction.PASSED, RecoveryAction.PASSED),

    /** The entry was fsynced, so it may have been acknowledged, and no snapshot covers the damage. */
    CORRUPT(Condition.YES, Condition.ANY, Condition.NO, RecoveryAction.REFUSED, RecoveryAction.FAULTY),

    /** An fsync of the entry had started, and it is unknown whether it finished. */
    UNDECIDED(Condition.NO, Condition.YES, Condition.NO, RecoveryAction.KEPT_ASIDE, RecoveryAction.FAULTY),

    /** An fsync of the entry had started, but a valid snapshot covers the damage, so a cluster member no longer needs the entry. */
    REPLACED(Condition.NO, Condition.YES, Condition.YES, RecoveryAction.KEPT_ASIDE, RecoveryAction.PASSED),

    /** No fsync of the entry had started, so it was never acknowledged as durable. */
    TORN(Condition.NO, Condition.NO, Condition.ANY, RecoveryAction.CUT, RecoveryAction.CUT);

    /** The value that a row of the table requires of one kind of evidence. */
    private enum Condition {
        YES, NO, ANY;

        boolean matches(final boolean fact) {
            return this == ANY || (this == YES) == fact;
        }
    }

    /** The action that recovery takes for a verdict. */
    enum RecoveryAction {
        /** The damage is reported, and the log starts after it. */
        PASSED,

        /** The log is not opened, and no file is changed. */
        REFUSED,

        /** The entry's bytes are copied to a file for inspection, and the log is then truncated before the entry. */
        KEPT_ASIDE,

        /** The entry stays in the log as part of a faulty range, to be repaired from a peer. */
        FAULTY,

        /** The entry and everything after it are zeroed. */
        CUT
    }

    private final Condition synced;
    private final Condition marked;
    private final Condition covered;
    private final RecoveryAction singleNodeAction;
    private final RecoveryAction memberAction;

    Verdict(final Condition synced, final Condition marked, final Condition covered, final RecoveryAction singleNodeAction,
        final RecoveryAction memberAction) {
        this.synced = synced;
        this.marked = marked;
        this.covered = covered;
        this.singleNodeAction = singleNodeAction;
        this.memberAction = memberAction;
    }

    boolean matches(final boolean isSynced, final boolean isMarked, final boolean isCovered) {
        return synced.matches(isSynced) && marked.matches(isMarked) && covered.matches(isCovered);
    }

    /**
     * Returns the one verdict that matches the evidence.
     *
     * @param isSynced true if a completed fsync covered the entry.
     * @param isMarked true if a mark shows that an fsync of the entry had started.
     * @param isCovered true if a valid snapshot covers the entry and the rest of its damaged range.
     */
    static Verdict of(final boolean isSynced, final boolean isMarked, final boolean isCovered) {
        for (final Verdict verdict : values()) {
            if (verdict.matches(isSynced, isMarked, isCovered)) {
                return verdict;
            }
        }
        throw new IllegalStateException("no row for forced=" + isSynced + " marked=" + isMarked + " covered=" + isCovered);
    }

    RecoveryAction action(final boolean isSingle) {
        return isSingle ? singleNodeAction : memberAction;
    }
}
