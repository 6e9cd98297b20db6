package io.cairn.engine.pipeline.replication;

import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Proposal;

/** The parts of {@link MemberControl} that involve other members, with the same contracts. The defaults serve a single node. */
public interface ClusterControl {
    default String notice() {
        return "";
    }

    default MemberCondition condition() {
        return MemberCondition.READY;
    }

    default boolean isChangeBlocked() {
        return false;
    }

    default void changeMembership(final PendingChange change) {
        change.answer(Proposal.NOT_LEADER, "a single node has no members: start it with 'cairn node'");
    }
}
