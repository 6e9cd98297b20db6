package io.cairn.fsm.rules;

/**
 * Which commands and apply rules a log may contain. A release that adds one raises {@link #CURRENT}; a leader uses it only after a configuration
 * entry has raised the cluster to that level. A program that does not know the level cannot decode that entry, or a later snapshot, so it stops
 * before it could apply anything differently. {@link ReplayRules} says what an entry of each level does.
 */
public final class FeatureLevel {
    /** The feature level at which every new cluster starts. */
    public static final int BASE = 0;
    /**
     * From this feature level on, keys may be longer than a page holds, batches may count, increment and delete ranges, pages have format 2, and
     * session ids are tied to the history.
     */
    public static final int EXTENDED_COMMANDS = 1;
    /**
     * From this feature level on, the state records the level and the state machine's version, and members check a custom state machine for
     * divergence. Batches may name expiry times, and stale rows of the expiry index are swept.
     */
    public static final int RULES = 2;
    /** From this feature level on, snapshots are written in format 3. */
    public static final int COMPRESSED_SNAPSHOTS = 3;
    /** From this feature level on, the key-value machine accepts the commands and the condition of leases. */
    public static final int LEASES = 4;
    /** From this feature level on, the key-value machine notes the writes that bypass secondary indexes. */
    public static final int INDEX_NOTES = 5;
    /** From this feature level on, a batch may have more than 4,096 operations or conditions. */
    public static final int LARGE_BATCHES = 6;
    /** From this feature level on, {@code Timers} fire only in ticks without flags, which the leader can withhold for lack of room. */
    public static final int ADMITTED_TIMERS = 7;
    /**
     * From this feature level on, a new table's id derives from its name, and a put that a unique index cannot check is refused. A session's name
     * never uses a sequence number for two commands, and a leader that is behind postpones the deadlines of leases and sessions. A batch may
     * check values and ranges by their digests, and a write that may outdate an index entry deletes its table's certificate.
     */
    public static final int CHECKED_WRITES = 8;
    /**
     * From this feature level on, the table of the secondary indexes refuses the writes that do not maintain an index. The name of an ended
     * session is forgotten after its retention. A count condition is checked along the edges of its range, and may count any number of keys.
     * A value may have more than 8 MiB.
     */
    public static final int GUARDED_STATE = 9;

    /** The highest feature level that this program supports. It raises every store to this level. */
    public static final int CURRENT = GUARDED_STATE;

    private FeatureLevel() {
    }

    /** Returns the newest snapshot format that every member of a cluster at the given feature level can read. */
    public static int snapshotFormat(final long level) {
        return level >= COMPRESSED_SNAPSHOTS ? 3 : 2;
    }
}
