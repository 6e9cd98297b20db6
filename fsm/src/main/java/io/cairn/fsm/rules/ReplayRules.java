package io.cairn.fsm.rules;

/**
 * Decides what a log entry does, wherever that depends on when it was written. An entry keeps its effect for good: backups hold old entries, and
 * replicas must agree on every row, also those of system tables. So <b>no rule may be changed or removed</b>, however old its level is.
 *
 * <p>A change to the effect of an entry needs a new {@link FeatureLevel}, a rule here, and a log in {@code ReplayRulesTest} that the release before
 * the change has written. Unless a rule says otherwise, {@code level} is the one that the state has recorded, which is 0 below
 * {@link FeatureLevel#RULES}.
 */
public final class ReplayRules {
    /** The most rows of the expiry index that one range delete removes, which bounds the pages that it copies. The sweep removes the rest. */
    public static final int EXPIRIES_PER_RANGE_MAX = 128;
    /** A range delete looks for those rows among this many leading keys, unless it {@link #searchesWholeRangeForExpiries}. */
    public static final int KEYS_SEARCHED_FOR_EXPIRIES = 4_096;

    private ReplayRules() {
    }

    /**
     * If false, a session's id is the index of the entry that opened it. Later entries name the session by that id, and have no effect under another.
     *
     * @param configurationLevel the level in a configuration entry.
     */
    public static boolean tiesSessionIdsToHistory(final int configurationLevel) {
        return configurationLevel >= FeatureLevel.EXTENDED_COMMANDS;
    }

    /**
     * If true, the sessions that are open when ids become tied to a history keep their ids, by which later entries name them.
     *
     * @param earlierHistoryId the history that ids were tied to before, or 0.
     */
    public static boolean keepsPlainSessionIds(final boolean isNewHistory, final long earlierHistoryId) {
        return !isNewHistory && earlierHistoryId == 0;
    }

    /**
     * If false, a member keeps page format 1, on which {@link #searchesWholeRangeForExpiries} depends.
     *
     * @param configurationLevel the level in a configuration entry.
     */
    public static boolean upgradesPageFormat(final int configurationLevel) {
        return configurationLevel >= FeatureLevel.EXTENDED_COMMANDS;
    }

    /**
     * If true, a range delete examines all of its keys for rows of the expiry index. The page format stands for the level, because the state does not
     * tell level 0 from level 1.
     */
    public static boolean searchesWholeRangeForExpiries(final int pageFormatVersion) {
        return pageFormatVersion == 1;
    }

    /** If false, the expiry index has no row for the progress of the sweep, and a stale row stays until it is due. */
    public static boolean sweepsExpiries(final int level) {
        return level >= FeatureLevel.RULES;
    }

    /** If false, a write that bypasses a secondary index leaves no note, and a client's request for notes is stored unconfirmed. */
    public static boolean notesUnindexedWrites(final int level) {
        return level >= FeatureLevel.INDEX_NOTES;
    }

    /** If false, a large batch is a bad command. A log holds one if a custom machine passed it to the key-value machine without validating it. */
    public static boolean appliesLargeBatches(final int level) {
        return level >= FeatureLevel.LARGE_BATCHES;
    }

    /**
     * If false, the id of an expiry row is never raised above the others of its time. Two commands that a custom machine applies in one entry can
     * then get the same id, and the second row replaces the first.
     */
    public static boolean raisesExpiryIds(final int level) {
        return level >= FeatureLevel.LARGE_BATCHES;
    }

    /** If true, timers fire in every entry that ticks the machine, such as a no-op or the opening of a session, and not only in plain ticks. */
    public static boolean firesTimersInEveryEntry(final int level) {
        return level < FeatureLevel.ADMITTED_TIMERS;
    }

    /**
     * If true, a machine may set timers while it is opened, because the entries of an existing log may rely on them. The level of those entries is
     * not known yet, so this holds for every log that is replayed from its start.
     *
     * @param snapshotIndex the index of the state that the machine is opened on, or 0 for the empty state.
     */
    public static boolean allowsTimersInOpen(final boolean isNewLog, final long snapshotIndex) {
        return !isNewLog && snapshotIndex == 0;
    }

    /** If false, tables get consecutive ids. Later entries name a table by that id. */
    public static boolean derivesTableIdsFromNames(final int level) {
        return level >= FeatureLevel.CHECKED_WRITES;
    }

    /** If false, a put that bypasses a unique index takes effect. */
    public static boolean refusesUncheckedPuts(final int level) {
        return level >= FeatureLevel.CHECKED_WRITES;
    }

    /** If false, the certificate of a table's indexes is an ordinary row: it gets no stamp, and no write to the table deletes it. */
    public static boolean guardsIndexCertificates(final int level) {
        return level >= FeatureLevel.CHECKED_WRITES;
    }

    /**
     * If false, a count condition reads its keys, and a batch that counts more than {@code Limits.BATCH_COUNTED_KEYS_MAX} is a bad command. The two
     * ways of counting differ for an expired key that has lost its row of the expiry index (see {@link #raisesExpiryIds}).
     */
    public static boolean countsAlongEdges(final int level) {
        return level >= FeatureLevel.GUARDED_STATE;
    }

    /** If false, a name starts again at sequence number 1 after its session has ended, and a retry is not compared with the original command. */
    public static boolean checksNamedSessions(final int level) {
        return level >= FeatureLevel.CHECKED_WRITES;
    }

    /** If false, the row of a session's name has no time, and nothing records that the name has ended. */
    public static boolean forgetsSessionNames(final int level) {
        return level >= FeatureLevel.GUARDED_STATE;
    }

    /**
     * If false, a command with a value of over {@code Limits.CLUSTER_VALUE_BYTES_CAP} is a bad command. A log holds one if a custom machine passed it
     * to the key-value machine without validating it.
     */
    public static boolean appliesLongValues(final int level) {
        return level >= FeatureLevel.GUARDED_STATE;
    }

    /** If false, any command may change or drop the table of the indexes. */
    public static boolean guardsIndexTable(final int level) {
        return level >= FeatureLevel.GUARDED_STATE;
    }
}
