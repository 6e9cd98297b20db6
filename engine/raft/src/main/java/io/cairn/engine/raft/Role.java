package io.cairn.engine.raft;

/** The Raft role of a member (dissertation §3.3). The ordinal is published in the role counter. */
public enum Role {
    /** Replicates entries from the leader and votes in elections. */
    FOLLOWER,
    /** Campaigns for leadership, in either a PreVote round or an election. */
    CANDIDATE,
    /** Appends new entries and replicates them. There is at most one leader per term. */
    LEADER,
    /** Receives the log but does not count towards any quorum. */
    LEARNER
}
