package io.cairn.engine.raft;

/**
 * Handles a leader whose log has no space. The leader transfers leadership to the recently heard voter with the longest log. If there is none, it
 * steps down and lets the others campaign first.
 *
 * <p>If all disks are full, leadership would circulate forever, and the no-op entry of each term would use up the remaining space. A member therefore
 * backs off exponentially between attempts. During the backoff it stays leader and reports the full disk to clients.
 *
 * <p>A sole voter always stays leader. If its no-op entry does not fit, it serves reads only.
 */
final class FullDisk {
    /** The initial backoff after giving up leadership, in maximum election timeouts. If the member is elected again within it, it stays leader. */
    private static final int BACKOFF_TIMEOUTS = 20;
    private static final int DOUBLINGS_MAX = 8;

    private final RaftState state;
    private final Elections elections;
    private final Leader leader;
    private final Roles roles;
    /** True once a backoff has been started, so that {@link #backoffUntilNs}, its end, is valid. Never cleared. */
    private boolean hasBackedOff;
    private long backoffUntilNs;
    /** How often the next backoff is doubled: the backoffs since the last successful append, at most {@link #DOUBLINGS_MAX}. */
    private int backoffDoublings;

    FullDisk(final RaftState state, final Elections elections, final Leader leader, final Roles roles) {
        this.state = state;
        this.elections = elections;
        this.leader = leader;
        this.roles = roles;
    }

    /**
     * Called when an entry does not fit in the leader's log. Returns true if this member is giving up leadership, so the client should retry
     * elsewhere.
     */
    boolean onLogFull() {
        final long others = (state.membership.voters() | state.membership.outgoing()) & ~(1L << state.selfId);
        if (!state.isLeader()) {
            return false;
        }
        if (others == 0) {
            if (leader.isNoOpDue() && state.isLogIntact() && leader.commitAsSoleVoter()) {
                roles.onCommitted();
            }
            return false;
        }
        if (leader.isTransferring()) {
            return true;
        }
        if (leader.isNoOpDue()) {
            return stepDownAndDelay();
        }
        if (hasBackedOff && state.nowNs - backoffUntilNs < 0) {
            return false;
        }
        hasBackedOff = true;
        backoffUntilNs = state.nowNs + (BACKOFF_TIMEOUTS * state.settings.electionTimeoutMaxNs << backoffDoublings);
        backoffDoublings = Math.min(DOUBLINGS_MAX, backoffDoublings + 1);
        final int successor = leader.successor();
        if (successor != RaftState.NONE && leader.transfer(successor) == Proposal.ACCEPTED) {
            return true;
        }
        return stepDownAndDelay();
    }

    /** Resets the backoff after a successful append. */
    void onAppended() {
        backoffDoublings = 0;
    }

    private boolean stepDownAndDelay() {
        roles.stepDown();
        elections.delayCampaign();
        return true;
    }
}
