package io.cairn.engine.rpc.protocol;

/** The reasons for refusing or closing a connection. These codes are sent on the wire, so never renumber them. */
public final class CloseReason {
    /** The client closed the connection. */
    public static final int GOODBYE = 0;
    /** The member is not the leader. The message names the leader, if it is known. */
    public static final int NOT_LEADER = 1;
    /** The member is shutting down. */
    public static final int STOPPING = 2;
    /** The member has no capacity for another connection. */
    public static final int FULL = 3;
    /** The client sent nothing, or did not read its replies, for too long. */
    public static final int TIMED_OUT = 4;
    /** The client sent an invalid message or exceeded a limit. */
    public static final int VIOLATION = 5;
    /**
     * One end failed to authenticate, or is too old for the other. Retrying does not help. The two share a code because a client retries after any
     * code that it does not know.
     */
    public static final int NOT_AUTHENTICATED = 6;
    /** The client expects a different cluster id. Retrying does not help. */
    public static final int WRONG_CLUSTER = 7;
    /** The client's certificate lacks the role for its last administrative request. */
    public static final int PERMISSION_DENIED = 8;
    /** The prefix of the text that accompanies {@link #PERMISSION_DENIED}. */
    public static final String PERMISSION_DENIED_TEXT = "permission denied: ";

    private CloseReason() {
    }

    /** Returns true if retrying cannot help, because the same client would be refused again. */
    public static boolean isFinal(final int reason) {
        return reason == NOT_AUTHENTICATED || reason == WRONG_CLUSTER;
    }
}
