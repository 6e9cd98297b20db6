package io.cairn.engine.raft;

/** Performs role transitions, and resets the affected parts of the core when a member becomes leader, steps down or enters a new term. */
record Roles(RaftState state, Outbox outbox, Elections elections, Follower follower, Reads reads, Leader leader) {
    void becomeLeader() {
        Invariants.checkElected(state, elections.grantedVotes());
        outbox.clear();
        reads.abort();
        state.role = Role.LEADER;
        state.leaderId = state.selfId;
        leader.beginTerm();
    }

    /** Becomes a follower in a higher term that a message has revealed, with no vote cast. */
    void enterTerm(final long term) {
        stepDown();
        state.enterTerm(term);
        follower.onNewTerm();
    }

    /**
     * Becomes a follower without a known leader. With PreVote the election timer restarts, because a higher term comes from a candidate that is
     * likely to win and needs time to do so. Without PreVote it may come from a candidate that cannot win and must not delay the others, so only a
     * former leader restarts its timer.
     */
    void stepDown() {
        final boolean isTimerOld = state.isLeader();
        outbox.clear();
        reads.abort();
        leader.onStepDown();
        state.becomeFollower(RaftState.NONE);
        follower.onNewTerm();
        if (isTimerOld || state.settings.isPreVote) {
            elections.restartTimer();
        }
    }

    /**
     * Called when the leader's commit index advances. The leader steps down if its own removal is now committed; otherwise waiting reads can start a
     * ReadIndex round.
     */
    void onCommitted() {
        if (leader.isRemoved()) {
            stepDown();
            leader.sendTimeoutNowToSuccessor();
        } else {
            leader.beginReadRound();
        }
    }
}
