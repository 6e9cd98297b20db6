package io.cairn.engine.raft;

/**
 * A member that shuts down takes no requests, but its last snapshot may take seconds. It must not lead meanwhile, or its heartbeats would keep the
 * others from electing a leader that does. So it no longer campaigns, and as leader it transfers leadership, or steps down if that fails. It still
 * votes and stores entries. The only voter leads on.
 *
 * <p>A leader first finishes a joint configuration, for one minimum election timeout at most. The old voters may have no majority without it, so a
 * successor could not finish the change.
 *
 * <p>Safety does not depend on this: a member may step down, or not campaign, at any time.
 */
final class Retirement {
    private final RaftState state;
    private final Leader leader;
    private final Roles roles;
    private long beginNs;
    private boolean hasTriedTransfer;

    Retirement(final RaftState state, final Leader leader, final Roles roles) {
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

    /** After {@link Leader#onTime}, which ends a transfer that has timed out. */
    void onTime() {
        if (!state.isRetiring() || leader.isTransferring() || isFinishingChange()) {
            return;
        }
        final int successor = hasTriedTransfer ? RaftState.NONE : leader.successor();
        hasTriedTransfer = true;
        if (successor == RaftState.NONE || leader.transfer(successor) != Proposal.ACCEPTED) {
            roles.stepDown();
            leader.nameSuccessor();
        }
    }

    private boolean isFinishingChange() {
        return !hasTriedTransfer && state.membership.isJoint() && state.nowNs - beginNs < state.settings.electionTimeoutMinNs();
    }
}
