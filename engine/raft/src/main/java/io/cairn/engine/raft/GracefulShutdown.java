package io.cairn.engine.raft;

/**
 * Keeps leadership away from a member that is shutting down. Such a member takes no requests, but its last snapshot may take seconds, and as leader
 * its heartbeats would prevent an election. It therefore stops campaigning, and as leader transfers leadership, or steps down if that fails. It still
 * votes and stores entries. A sole voter stays leader.
 *
 * <p>A leader first spends up to one minimum election timeout finishing a joint configuration. The old voters may have no majority without this
 * member, in which case a successor could not finish the change.
 *
 * <p>Safety does not depend on this class: a member may step down, or not campaign, at any time.
 */
final class GracefulShutdown {
    private final RaftState state;
    private final Leader leader;
    private final Roles roles;
    /** When the shutdown began. Valid while {@link RaftState#isShuttingDown}. */
    private long beginNs;
    /** True once the only attempt to transfer leadership has been made. Never cleared. */
    private boolean hasTriedTransfer;

    GracefulShutdown(final RaftState state, final Leader leader, final Roles roles) {
        this.state = state;
        this.leader = leader;
        this.roles = roles;
    }

    void begin() {
        state.isShuttingDown = true;
        beginNs = state.nowNs;
    }

    boolean isComplete() {
        return state.isShuttingDown && !(state.isLeader() && state.isRetiring());
    }

    /** Tries one leadership transfer, then steps down. Must be called after {@link Leader#onTime}, which ends a transfer that has timed out. */
    void onTime() {
        if (!state.isRetiring() || leader.isTransferring() || isFinishingChange()) {
            return;
        }
        final int successor = hasTriedTransfer ? RaftState.NONE : leader.successor();
        hasTriedTransfer = true;
        if (successor == RaftState.NONE || leader.transfer(successor) != Proposal.ACCEPTED) {
            roles.stepDown();
            leader.sendTimeoutNowToSuccessor();
        }
    }

    private boolean isFinishingChange() {
        return !hasTriedTransfer && state.membership.isJoint() && state.nowNs - beginNs < state.settings.electionTimeoutMinNs;
    }
}
