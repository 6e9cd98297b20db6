package io.cairn.fsm;

/**
 * The hard limits of the key-value machine and the session table. They are constants because they affect replicated behaviour and must be equal on
 * all replicas. The value length limit is the exception: it is checked before a command is logged, and can be configured up to
 * {@link #VALUE_BYTES_CAP}.
 */
public final class Limits {
    /** The maximum key length in bytes. */
    public static final int KEY_BYTES_MAX = 32 * 1_024;
    /** The maximum key length in bytes at feature level 0, with pages of 4 KiB or more. */
    public static final int BASE_KEY_BYTES_MAX = 1_024;
    /** The default maximum value length in bytes. */
    public static final int VALUE_BYTES_DEFAULT = 1 << 20;
    /** The most bytes of a command on a single node. */
    public static final int COMMIT_BYTES_MAX = 64 << 20;
    /** The highest value length limit. A value also has to fit in its command. */
    public static final int VALUE_BYTES_CAP = COMMIT_BYTES_MAX;
    /** The highest value length limit in a cluster, in a custom state machine, and below feature level 9. */
    public static final int CLUSTER_VALUE_BYTES_CAP = 8 << 20;
    /** The maximum length of a table name in bytes. */
    public static final int TABLE_NAME_BYTES_MAX = 64;
    /** The maximum number of named user tables. */
    public static final int TABLES_MAX = 1_024;
    /**
     * The number of operations, and of conditions, that a batch may have at every feature level. From level 6 on, a single node limits only its
     * bytes, and a cluster allows {@link #CLUSTER_BATCH_ROWS_MAX}.
     */
    public static final int BATCH_OPERATIONS_MAX = 4_096;
    /**
     * The maximum number of range deletes in a batch that has increments or is sent to a cluster. Below feature level 6 it applies to every batch,
     * and separately to its count conditions.
     */
    public static final int BATCH_RANGES_MAX = 256;
    /**
     * The maximum total of the key counts in a batch's count conditions below feature level 9, where the Applier visits each counted key. From
     * level 6 on, each condition on a single key allows one more. Level 9 has no such limit.
     */
    public static final int BATCH_COUNTED_KEYS_MAX = 1 << 20;
    /** The maximum number of operations and conditions together in a cluster, which bounds the time that a batch occupies a member. */
    public static final int CLUSTER_BATCH_ROWS_MAX = 16_384;
    /**
     * The most bytes of keys and values that the conditions of a batch may check by their digests. The Applier has to read them. Each row of a range
     * counts with {@link #DIGESTED_ROW_OVERHEAD_BYTES} more.
     */
    public static final int BATCH_DIGESTED_BYTES_MAX = 1 << 30;
    /** The same limit for a cluster, and for a query. */
    public static final int CLUSTER_BATCH_DIGESTED_BYTES_MAX = 256 << 20;
    /** What a row of a range takes of {@link #BATCH_DIGESTED_BYTES_MAX} beyond its key and value. */
    public static final int DIGESTED_ROW_OVERHEAD_BYTES = 64;
    /** The maximum number of expired keys that one log entry evicts. */
    public static final int EXPIRIES_PER_ENTRY_MAX = 64;
    /** A log entry stops evicting expired keys once their total length reaches this many bytes. */
    public static final int EXPIRED_KEY_BYTES_PER_ENTRY = EXPIRIES_PER_ENTRY_MAX * BASE_KEY_BYTES_MAX;
    /** The most bytes of events that one log entry can emit. Each event counts with its key, its value and {@link #EVENT_OVERHEAD_BYTES}. */
    public static final int EVENT_BYTES_PER_ENTRY = 60 * 1_024;
    /** What an event takes of {@link #EVENT_BYTES_PER_ENTRY} beyond its key and value. */
    public static final int EVENT_OVERHEAD_BYTES = 7;
    /** The maximum length of a session name in bytes. */
    public static final int SESSION_NAME_BYTES_MAX = 64;
    /** The maximum number of open sessions. Opening another one evicts the least recently active session. */
    public static final int SESSIONS_MAX = 4_096;
    /** The maximum number of unacknowledged replies per session. */
    public static final int SESSION_WINDOW_MAX = 4_096;
    /** A session's commands are rejected while its unacknowledged replies total at least this many bytes. */
    public static final int SESSION_REPLY_BYTES_MAX = 4 << 20;
    /** The maximum number of session deadlines that one log entry checks for expiry. */
    public static final int SESSION_EXPIRIES_PER_ENTRY_MAX = 8;

    private Limits() {
    }
}
