package io.cairn.engine.raft;

/**
 * Whether a member is ready for requests and counts towards the quorum, and if not, why. The ordinal is published as a counter, so add new constants
 * only at the end.
 */
public enum MemberCondition {
    READY(""),
    NO_LEADER("this member knows no leader"),
    JOINING("this member is joining the cluster, and does not count towards its quorum yet"),
    CATCHING_UP("this member has not caught up with the leader yet"),
    APPLYING_SLOWLY("committed entries wait for seconds to be applied: unless a replay is under way, check the state machine and the disk of the " +
        "snapshots; this member leads only if no other can"),
    LOG_STALLED("the disk of the log has stalled, an fsync or write has been pending for seconds: check the device; this member leads only if no " +
        "other can"),
    LOG_FULL("the disk of the log is full: free some space; this member leads only if no other can (if the disk has room, see the error log)"),
    SNAPSHOTS_FAILING("snapshots cannot be written: free some space on their disk, or see the error log; this member leads only if no other can"),
    UNRESPONSIVE("the thread that runs Raft has been blocked for seconds: check the disks and the state machine"),
    CHANGE_BLOCKED("nothing commits, because a membership change has no working majority: repair its voters, or run 'cairn cluster abandon'"),
    NOT_HEARD_BY_LEADER("the leader reaches this member, but receives nothing from it: check the network, and how the leader's name resolves here");

    private final String text;

    MemberCondition(final String text) {
        this.text = text;
    }

    /** Returns a one-line explanation for operators, or an empty string for {@link #READY}. */
    public String text() {
        return text;
    }

    public boolean isDiskFault() {
        return this == LOG_STALLED || this == LOG_FULL || this == SNAPSHOTS_FAILING;
    }
}
