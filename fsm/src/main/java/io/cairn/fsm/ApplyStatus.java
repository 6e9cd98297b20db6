package io.cairn.fsm;

/**
 * The status codes of replies. A code of zero or above is the outcome of a command or query that was executed. A negative code is an error and means
 * that the state did not change, except for {@link #RESULT_TOO_LONG}.
 *
 * <p>The codes are part of the wire protocol and of the replicated state (cached session replies), so they are never renumbered. Custom state
 * machines use codes from {@link #USER_FIRST} upwards and from {@link #USER_ERROR_FIRST} downwards.
 */
public final class ApplyStatus {
    /** The command or query succeeded. */
    public static final int OK = 0;
    /** The condition of a compare-and-set, put-if-absent or batch was not met, so nothing changed. */
    public static final int NOT_MATCHED = 1;
    /** The key or the named object does not exist. */
    public static final int NOT_FOUND = 2;
    /** The table already exists. The reply contains its id. */
    public static final int TABLE_EXISTS = 3;
    /** A session with this name already existed and has been resumed. */
    public static final int SESSION_RESUMED = 4;

    /** The command was logged, but the state machine could not decode it. */
    public static final int BAD_COMMAND = -1;
    /** The command or query is malformed and was rejected without being logged. */
    public static final int MALFORMED = -2;
    /** The key exceeds the maximum key length. */
    public static final int KEY_TOO_LONG = -3;
    /** The key is empty. */
    public static final int KEY_EMPTY = -4;
    /** The value exceeds the maximum value length. */
    public static final int VALUE_TOO_LONG = -5;
    /** No table has the given id or name. */
    public static final int UNKNOWN_TABLE = -6;
    /** The table name is empty, too long, reserved, or not printable ASCII. */
    public static final int TABLE_NAME_INVALID = -7;
    /** The maximum number of tables has been reached. */
    public static final int TABLES_FULL = -8;
    /** The value to be incremented is not a decimal 64-bit integer. */
    public static final int NOT_A_NUMBER = -9;
    /** The result of an increment does not fit in a signed 64-bit integer. */
    public static final int OVERFLOW = -10;
    /** The batch has too many conditions or operations. */
    public static final int BATCH_TOO_LARGE = -11;
    /** The state has reached its size limit, so the command was rejected without being logged. */
    public static final int STATE_FULL = -12;
    /** The result does not fit in the reply buffer. */
    public static final int REPLY_TOO_LONG = -13;
    /** The command took effect, despite the negative code, but its result did not fit in the reply buffer and was discarded. */
    public static final int RESULT_TOO_LONG = -14;
    /** The command sets a key of a table with a unique index, and does not come from a typed table that was opened with that index. */
    public static final int UNIQUE_INDEX = -15;
    /** The command changes or drops the table of the secondary indexes, and does not come from the code that maintains them. */
    public static final int RESERVED_TABLE = -16;

    /** The session was never opened, or it has been closed, expired or evicted. The command was not executed. */
    public static final int SESSION_EXPIRED = -32;
    /** The command's sequence number skips an earlier one in its session. The command was not executed. */
    public static final int SESSION_GAP = -33;
    /** The session has too many unacknowledged replies, by count or by size. The command was not executed. */
    public static final int SESSION_WINDOW_EXCEEDED = -34;
    /** A command with this sequence number took effect earlier. Its reply was acknowledged, or was discarded when its named session ended. */
    public static final int SESSION_REPLY_FORGOTTEN = -35;
    /** The session could not be opened because its name is too long, or its timeout or window is out of range. */
    public static final int SESSION_INVALID = -36;
    /** A named session has already used the command's sequence number for a different command. This one was not executed. */
    public static final int SESSION_MISMATCH = -37;

    /** The first success code for custom state machines. Further codes count upwards. */
    public static final int USER_FIRST = 1_000;
    /** The first error code for custom state machines. Further codes count downwards. */
    public static final int USER_ERROR_FIRST = -1_000;

    private ApplyStatus() {
    }

    /** Returns the name of a status constant as the tools print it, or {@code STATUS_n} for an unknown code. */
    public static String name(final int status) {
        return switch (status) {
            case OK -> "OK";
            case NOT_MATCHED -> "NOT_MATCHED";
            case NOT_FOUND -> "NOT_FOUND";
            case TABLE_EXISTS -> "TABLE_EXISTS";
            case SESSION_RESUMED -> "SESSION_RESUMED";
            case BAD_COMMAND -> "BAD_COMMAND";
            case MALFORMED -> "MALFORMED";
            case KEY_TOO_LONG -> "KEY_TOO_LONG";
            case KEY_EMPTY -> "KEY_EMPTY";
            case VALUE_TOO_LONG -> "VALUE_TOO_LONG";
            case UNKNOWN_TABLE -> "UNKNOWN_TABLE";
            case TABLE_NAME_INVALID -> "TABLE_NAME_INVALID";
            case TABLES_FULL -> "TABLES_FULL";
            case NOT_A_NUMBER -> "NOT_A_NUMBER";
            case OVERFLOW -> "OVERFLOW";
            case BATCH_TOO_LARGE -> "BATCH_TOO_LARGE";
            case STATE_FULL -> "STATE_FULL";
            case REPLY_TOO_LONG -> "REPLY_TOO_LONG";
            case RESULT_TOO_LONG -> "RESULT_TOO_LONG";
            case UNIQUE_INDEX -> "UNIQUE_INDEX";
            case RESERVED_TABLE -> "RESERVED_TABLE";
            case SESSION_EXPIRED -> "SESSION_EXPIRED";
            case SESSION_GAP -> "SESSION_GAP";
            case SESSION_WINDOW_EXCEEDED -> "SESSION_WINDOW_EXCEEDED";
            case SESSION_REPLY_FORGOTTEN -> "SESSION_REPLY_FORGOTTEN";
            case SESSION_INVALID -> "SESSION_INVALID";
            case SESSION_MISMATCH -> "SESSION_MISMATCH";
            default -> "STATUS_" + status;
        };
    }

    /** Returns a human-readable explanation of a status, with a remedy if there is one. The text has no final full stop. */
    public static String explain(final int status) {
        return switch (status) {
            case OK -> "done";
            case NOT_MATCHED -> "a condition did not hold, nothing changed";
            case NOT_FOUND -> "not found";
            case TABLE_EXISTS -> "the table exists already";
            case SESSION_RESUMED -> "the session of that name was resumed";
            case BAD_COMMAND -> "the command could not be decoded when it was applied; use a client of the node's version";
            case MALFORMED -> "the command is not well-formed; use a client of the node's version";
            case KEY_TOO_LONG -> "the key is longer than " + Limits.KEY_BYTES_MAX + " bytes; use a shorter key";
            case KEY_EMPTY -> "the key is empty; use a key of 1 to " + Limits.KEY_BYTES_MAX + " bytes";
            case VALUE_TOO_LONG -> "the value is longer than the configured limit; split it or raise wal.record.max" +
                " (a cluster takes 1.5 MiB by default and at most 8 MiB, a single node nearly 64 MiB)";
            case UNKNOWN_TABLE -> "there is no such table; create it, or open it again if it was dropped or its store was restored or rebuilt";
            case TABLE_NAME_INVALID -> "a table name has 1 to " + Limits.TABLE_NAME_BYTES_MAX
                + " printable ASCII characters, no space, and does not begin with $; the default table stays";
            case TABLES_FULL -> "there are " + Limits.TABLES_MAX + " tables already; drop one first";
            case NOT_A_NUMBER -> "the value is not a decimal 64-bit integer";
            case OVERFLOW -> "the sum does not fit into 64 bits";
            case BATCH_TOO_LARGE -> "a batch has at most wal.record.max bytes; a cluster allows " + Limits.CLUSTER_BATCH_ROWS_MAX +
                " operations and conditions together (until all members are upgraded, " + Limits.BATCH_OPERATIONS_MAX + " of each, and " +
                Limits.BATCH_COUNTED_KEYS_MAX + " counted keys); a cluster or an increment allows " + Limits.BATCH_RANGES_MAX + " range deletes; " +
                "its checked reads may cover " + (Limits.BATCH_DIGESTED_BYTES_MAX >> 20) + " MiB, or " +
                (Limits.CLUSTER_BATCH_DIGESTED_BYTES_MAX >> 20) + " MiB in a cluster; the pages that it changes must fit the node's memory; split it";
            case STATE_FULL -> "the state has no room; delete keys, or raise state.memory.max and open again " +
                "(each GiB of state also needs 16 MiB of -Xmx)";
            case REPLY_TOO_LONG -> "the answer does not fit into the reply; ask for less";
            case RESULT_TOO_LONG -> "the command took effect, but its result overflowed the reply; return less, or raise reply.ring.size";
            case UNIQUE_INDEX -> "the table has a unique index that this write cannot be checked against; open the table with the index and use " +
                "its put or putAll, or call dropIndex, import the rows, and then open the table with the index";
            case RESERVED_TABLE -> "the table cairn.indexes holds the indexes of other tables, and only Cairn changes it; leave it out, " +
                "or call dropIndex, invalidateIndexes or rebuild";
            case SESSION_EXPIRED -> "the session is unknown or has expired, the command was not executed; open a new one";
            case SESSION_GAP -> "an earlier serial of the session is missing, the command was not executed; send the missing one first, " +
                "unless the session's name was forgotten after session.name.retention";
            case SESSION_WINDOW_EXCEEDED -> "too many replies wait for acknowledgement, the command was not executed; acknowledge and retry";
            case SESSION_REPLY_FORGOTTEN -> "a command with this serial took effect earlier, and its reply is no longer stored; do not repeat it";
            case SESSION_MISMATCH -> "this serial was used for another command, this one was not executed; use the session's next serial";
            case SESSION_INVALID -> "a session name has at most " + Limits.SESSION_NAME_BYTES_MAX + " bytes; timeout and window must be positive";
            default -> "status " + status;
        };
    }
}
