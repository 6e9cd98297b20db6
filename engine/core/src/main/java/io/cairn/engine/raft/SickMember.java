package io.cairn.engine.raft;

/**
 * Keeps leadership away from a member whose {@link Health} is bad. As leader it transfers leadership to a healthy voter. As follower it tells the
 * leader that it is unfit, and lets the others campaign first.
 *
 * <p>Leadership does not circle when all members are sick: a leader without a healthy successor leads on, and a member counts as unfit for a while
 * after it has recovered. A sick member still campaigns in the end, because it may be the only one whose log can win.
 *
 * <p>Safety does not depend on this: a member may transfer leadership, or not campaign, at any time.
 */
final class SickMember {
    /** Longest election timeouts for which a member counts as unfit after it has recovered. */
    private static final int PROBATION = 20;
    /** Election timeouts that an unfit member lets pass before it campaigns. */
    private static final int TIMEOUTS_SKIPPED = 2;
    private static final int DOUBLINGS_MAX = 5;

    private final RaftState state;
    private final Leader leader;
    private final Roles roles;
    private Health health = Health.GOOD;
    private long lastSickNs;
    private long transferAtNs;
    /** The term in which a transfer was tried during this sickness; 0 for none. */
    private long triedTerm;
    private int doublings;
    private int skipped;

    SickMember(final RaftState state, final Leader leader, final Roles roles) {
        this.state = state;
        this.leader = leader;
        this.roles = roles;
    }

    void onHealth(final Health observed) {
        // A drafted leader (see Elections) must follow another one to get its vote back.
        final Health now = observed == Health.GOOD && state.isLeader() && !state.knowsItsPromises() ? Health.DEGRADED : observed;
        if (now == Health.GOOD) {
            state.isRecentlySick &= state.nowNs - lastSickNs < PROBATION * state.settings.electionTimeoutMaxNs();
            doublings = state.isRecentlySick ? doublings : 0;
        } else {
            if (health == Health.GOOD) {
                // If all disks have stalled at once, the followers report it within this time.
                transferAtNs = state.nowNs + state.settings.electionTimeoutMinNs();
                triedTerm = 0;
            }
            state.isRecentlySick = true;
            lastSickNs = state.nowNs;
        }
        health = now;
    }

    /**
     * After {@link Leader#onTime}. A transfer blocks commands until it times out, so failed ones are repeated with a backoff. It cannot succeed if
     * the leader's disk no longer delivers the entries that the successor lacks. So a stalled leader steps down after one attempt.
     *
     * @return true if this member has stepped down.
     */
    boolean onLeaderTime() {
        if (health == Health.GOOD || leader.isTransferring() || state.nowNs - transferAtNs < 0) {
            return false;
        }
        final int fit = leader.fitSuccessor();
        final int successor = fit == RaftState.NONE && health != Health.DEGRADED ? leader.fullSuccessor() : fit;
        final long ownVote = health == Health.STALLED || !state.knowsItsPromises() ? 0 : 1L << state.selfId;
        if (successor == RaftState.NONE || !Quorum.isWon(state.membership, leader.heardPeers() | ownVote)) {
            return false;
        }
        if (health == Health.STALLED && triedTerm == state.term) {
            roles.stepDown();
            return true;
        }
        transfer(successor);
        return false;
    }

    /**
     * A command is about to be refused for lack of space. The first transfer of a term does not wait then, so that clients are redirected instead.
     *
     * @return true if another member is to lead.
     */
    boolean onVolumeFull() {
        final int successor = triedTerm == state.term ? RaftState.NONE : leader.fitSuccessor();
        return successor != RaftState.NONE && Quorum.isWon(state.membership, leader.heardPeers() | 1L << state.selfId) && transfer(successor);
    }

    private boolean transfer(final int successor) {
        triedTerm = state.term;
        transferAtNs = state.nowNs + (2 * state.settings.electionTimeoutMaxNs() << doublings);
        doublings = Math.min(DOUBLINGS_MAX, doublings + 1);
        return leader.transfer(successor) == Proposal.ACCEPTED;
    }

    /** The election timer has expired. @return true if this member lets the others go first. */
    boolean skipsElection() {
        if (state.leaderId != RaftState.NONE) {
            skipped = 0;
        }
        if (!state.isRecentlySick || state.membership.voters() == 1L << state.selfId || skipped == TIMEOUTS_SKIPPED) {
            return false;
        }
        skipped++;
        return true;
    }
}
