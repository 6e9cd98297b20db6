package io.cairn.engine.raft;

/** The health of a member's disks and state machine, as the owner of its {@link RaftCore} observes it. */
public enum Health {
    GOOD,
    /** The member would be a poor leader, but can still persist a vote. */
    DEGRADED,
    /** Writes to the log's disk do not complete, so the member can neither lead nor vote. */
    STALLED,
    /** The member can vote, but applies entries too slowly to answer commands in time. Even a member with a full volume is a better leader. */
    NOT_APPLYING
}
