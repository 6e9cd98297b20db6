package io.cairn.engine.raft;

/** The results of asking a leader for a membership change or a leadership transfer. */
public final class Proposal {
    /** The leader has started the change or transfer. */
    public static final int ACCEPTED = 0;
    /** This member is not the leader. */
    public static final int NOT_LEADER = 1;
    /** The leader has not committed an entry of its term yet. The caller should retry. */
    public static final int TERM_NOT_COMMITTED = 2;
    /** Another membership change is in progress. The caller should retry when it has finished. */
    public static final int CHANGE_PENDING = 3;
    /** The target of the leadership transfer is not a voter, or is already the leader. */
    public static final int NOT_A_VOTER = 4;
    /** The target of the leadership transfer has not responded within the maximum election timeout. */
    public static final int NOT_HEARD = 5;

    private Proposal() {
    }
}
