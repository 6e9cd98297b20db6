package io.cairn.engine.raft;

/** What the owner of a {@link RaftCore} observes of its own disks and state machine. */
public enum Health {
    GOOD,
    /** The member would be a poor leader, but it can still store a vote. */
    DEGRADED,
    /** The disk of the log does not complete writes, so the member cannot vote either. */
    STALLED,
    /** As {@link #DEGRADED}, but it answers no command in time, so even a member with a full volume is a better leader. */
    NOT_APPLYING
}
