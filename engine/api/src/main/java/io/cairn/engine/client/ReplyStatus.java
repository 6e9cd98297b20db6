package io.cairn.engine.client;

import io.cairn.fsm.ApplyStatus;

/**
 * The status codes of replies, which extend those of {@link ApplyStatus}. Zero and positive codes are results of the state machine. Codes −1 to −63
 * give the reason why a request changed nothing. The codes in this class come from the engine. Except for {@link #RESULT_DROPPED} and
 * {@link #UNKNOWN}, its errors mean that the request had no effect.
 */
public final class ReplyStatus {
    /** The request succeeded. */
    public static final int OK = ApplyStatus.OK;
    /** The ring buffer or the client's window is full. The request had no effect; retry it. */
    public static final int BACK_PRESSURED = -64;
    /** The engine or the client is closed or closing. */
    public static final int CLOSED = -65;
    /** This member is not the leader, or is not ready yet. Retry, possibly on another member. */
    public static final int NOT_LEADER = -66;
    /** The command exceeds the maximum size of a log record. */
    public static final int TOO_LARGE = -67;
    /** The disk is full, or no file descriptor is left for the next log segment. Commands are rejected until that ends; reads continue. */
    public static final int NO_SPACE = -68;
    /** The command took effect, but its result did not fit in the client's reply ring. A retry within the session returns the result. */
    public static final int RESULT_DROPPED = -69;
    /** The request may or may not have taken effect, for example because the engine stopped. A retry within the session reveals the outcome. */
    public static final int UNKNOWN = -70;
    /** No leader could be reached in time. The request had no effect. */
    public static final int UNAVAILABLE = -71;
    /** The client is read-only. The command had no effect. */
    public static final int READ_ONLY = -72;

    /** The state machine threw an exception, which is in the node's error log. The request had no effect. */
    public static final int MACHINE_FAILED = -73;
    /** The command needs a feature level that the cluster has not reached. It had no effect. */
    public static final int UNSUPPORTED = -74;
    /** The client's certificate lacks the role for this operation. The request had no effect. */
    public static final int PERMISSION_DENIED = -75;
    /** The store has lost pages on disk. It refuses commands, and reads that need those pages. The request had no effect. */
    public static final int DAMAGED = -76;
    /** The table exists, but this client has used its id for another table, in a cluster that was restored or rebuilt since. */
    public static final int TABLE_ID_CONFLICT = -77;

    private ReplyStatus() {
    }

    /** Returns the name of a status, as tools print it. */
    public static String name(final int status) {
        return switch (status) {
            case BACK_PRESSURED -> "BACK_PRESSURED";
            case CLOSED -> "CLOSED";
            case NOT_LEADER -> "NOT_LEADER";
            case TOO_LARGE -> "TOO_LARGE";
            case NO_SPACE -> "NO_SPACE";
            case RESULT_DROPPED -> "RESULT_DROPPED";
            case UNKNOWN -> "UNKNOWN";
            case UNAVAILABLE -> "UNAVAILABLE";
            case READ_ONLY -> "READ_ONLY";
            case MACHINE_FAILED -> "MACHINE_FAILED";
            case UNSUPPORTED -> "UNSUPPORTED";
            case PERMISSION_DENIED -> "PERMISSION_DENIED";
            case DAMAGED -> "DAMAGED";
            case TABLE_ID_CONFLICT -> "TABLE_ID_CONFLICT";
            default -> ApplyStatus.name(status);
        };
    }

    /** Returns a human-readable explanation of a status, without a trailing full stop. */
    public static String explain(final int status) {
        return switch (status) {
            case BACK_PRESSURED -> "the engine is busy, nothing was done; try again";
            case CLOSED -> "the engine is closed";
            case NOT_LEADER -> "this member does not lead; ask another, or again";
            case TOO_LARGE -> "the command is larger than a log record may be, or than the free memory; split it or raise wal.record.max" +
                " (a cluster takes 1,570 KiB by default, a single node up to 64 MiB; remote clients: also bufferLength, or kv --large-values)";
            case NO_SPACE -> "the disk is full; delete data or free space; reads continue (if it has room, the node's log names the cause)";
            case RESULT_DROPPED -> "the command took effect, its result did not fit the reply ring; raise reply.ring.size";
            case UNKNOWN -> "the outcome is unknown; retry with the same session and serial to find out";
            case UNAVAILABLE -> "no member that leads could be reached in time, nothing was done; look at the members, then try again";
            case ApplyStatus.REPLY_TOO_LONG -> "the answer is longer than this client can be given, or than the free memory; ask for less, or " +
                "raise reply.ring.size and cluster.log.term of the members and bufferLength of a CairnClient";
            case READ_ONLY -> "this client only reads; send commands through one that reads from the leader";
            case MACHINE_FAILED -> "the state machine threw an exception at this request, nothing was done; the error log of the node has it";
            case UNSUPPORTED -> "not every member is known to understand this command, nothing was done; upgrade and start all members";
            case PERMISSION_DENIED -> "the client's certificate lacks the role for this, nothing was done; commands need OU=write or OU=admin";
            case DAMAGED -> "the store has lost pages, so it refuses writes and some reads until it can read them again; " +
                "check the disk; if the damage lasts, restore a backup, or use 'cairn export --salvage'";
            case TABLE_ID_CONFLICT -> "the table has an id that this client used for another one before the cluster was restored or rebuilt; " +
                "connect a new client";
            default -> status <= ApplyStatus.USER_ERROR_FIRST ? "the state machine refused it, with a status of its own" :
                ApplyStatus.explain(status);
        };
    }
}
