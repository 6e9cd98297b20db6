package io.cairn.engine.raft;

/**
 * Keeps leadership away from a member whose {@link Health} is bad. A sick leader transfers leadership to a healthy voter. A sick follower reports
 * itself as unfit to the leader, and lets the others campaign first.
 *
 * <p>Leadership does not circulate if all members are sick: a leader without a healthy successor stays leader, and a member remains unfit for a while
 * after it has recovered. A sick member still campaigns eventually, because it may be the only one whose log can win.
 *
 * <p>Safety does not depend on this class: a member may transfer leadership, or not campaign, at any time.
 *
 * <p>A leader whose volume is full transfers leadership at once if it would have to refuse a write. A member with a full volume still takes over from
 * a stalled leader if no healthy voter can.
 */
final class SickMember {
    /** How long a member remains unfit to lead after it has recovered, in maximum election timeouts. */
    private static final int UNFIT_TIMEOUTS = 20;
    /** The number of election timeouts that an unfit member lets pass before it campaigns. */
    private static final int TIMEOUTS_SKIPPED = 2;
    private static final int DOUBLINGS_MAX = 5;

    private final RaftState state;
    private final Leader leader;
    private final Roles roles;
    /** The latest health reported. {@link #lastSickNs} is the last time that it was not good. */
    private Health health = Health.GOOD;
    private long lastSickNs;
    /** A sick leader starts no transfer before this time, except for the first one on a full volume. */
    private long transferAtNs;
    /** The term of the last leadership transfer attempted since this member became sick, or 0 if there was none. */
    private long transferTerm;
    /** How often the wait after the next transfer is doubled, at most {@link #DOUBLINGS_MAX}. Reset once the member is fit to lead again. */
    private int backoffDoublings;
    /** The election timeouts skipped since this member last knew a leader, at most {@link #TIMEOUTS_SKIPPED}. */
    private int skippedTimeouts;

    SickMember(final RaftState state, final Leader leader, final Roles roles) {
        this.state = state;
        this.leader = leader;
        this.roles = roles;
    }

    void onHealth(final Health observed) {
        // A leader that was elected despite having lost entries (see Elections) regains its vote only by following another leader, so it counts as
        // degraded.
        final Health now = observed == Health.GOOD && state.isLeader() && !state.hasHardState() ? Health.DEGRADED : observed;
        if (now == Health.GOOD) {
            state.isRecentlySick &= state.nowNs - lastSickNs < UNFIT_TIMEOUTS * state.settings.electionTimeoutMaxNs;
            backoffDoublings = state.isRecentlySick ? backoffDoublings : 0;
        } else {
            if (health == Health.GOOD) {
                // Delay the transfer, so that if all disks stalled at once, the followers have time to report it.
                transferAtNs = state.nowNs + state.settings.electionTimeoutMinNs;
                transferTerm = 0;
            }
            state.isRecentlySick = true;
            lastSickNs = state.nowNs;
        }
        health = now;
    }

    /**
     * Tries to transfer leadership away from a sick leader. Must be called after {@link Leader#onTime}. A transfer blocks commands until it times
     * out, so failed transfers are retried with a backoff. A stalled leader steps down after one attempt, because its disk may never deliver the
     * entries that the successor lacks.
     *
     * @return true if this member has stepped down.
     */
    boolean onLeaderTime() {
        if (health == Health.GOOD || leader.isTransferring() || state.nowNs - transferAtNs < 0) {
            return false;
        }
        final int fit = leader.healthySuccessor();
        final int successor = fit == RaftState.NONE && health != Health.DEGRADED ? leader.fullVolumeSuccessor() : fit;
        final long ownVote = health == Health.STALLED || !state.hasHardState() ? 0 : 1L << state.selfId;
        if (successor == RaftState.NONE || !Quorum.isQuorum(state.membership, leader.recentlyActivePeers() | ownVote)) {
            return false;
        }
        if (health == Health.STALLED && transferTerm == state.term) {
            roles.stepDown();
            return true;
        }
        transfer(successor);
        return false;
    }

    /**
     * Called when the leader is about to reject a command for lack of space. The first transfer of a term then starts immediately, so that clients
     * are redirected instead.
     *
     * @return true if a leadership transfer has started.
     */
    boolean onVolumeFull() {
        final int successor = transferTerm == state.term ? RaftState.NONE : leader.healthySuccessor();
        return successor != RaftState.NONE && Quorum.isQuorum(state.membership, leader.recentlyActivePeers() | 1L << state.selfId) && transfer(
            successor);
    }

    private boolean transfer(final int successor) {
        transferTerm = state.term;
        transferAtNs = state.nowNs + (2 * state.settings.electionTimeoutMaxNs << backoffDoublings);
        backoffDoublings = Math.min(DOUBLINGS_MAX, backoffDoublings + 1);
        return leader.transfer(successor) == Proposal.ACCEPTED;
    }

    /** Called on an election timeout. Returns true if this member is unfit and skips the campaign so that the others can go first. */
    boolean skipsElection() {
        if (state.leaderId != RaftState.NONE) {
            skippedTimeouts = 0;
        }
        if (!state.isRecentlySick || state.membership.voters() == 1L << state.selfId || skippedTimeouts == TIMEOUTS_SKIPPED) {
            return false;
        }
        skippedTimeouts++;
        return true;
    }
}
