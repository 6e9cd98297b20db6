package io.cairn.engine.raft;

/**
 * A member that acknowledges entries before their fsync cannot tell after an unclean stop whether it still has them. Its log is <i>unverified</i>:
 * it follows, votes and campaigns, but its vote counts only if every voter takes part ({@link Quorum#isElected}). The log is verified when
 *
 * <ul>
 *   <li>the member leads and has committed an entry, because it was elected with all committed entries;</li>
 *   <li>it holds an entry of the leader of a later term, which follows everything that was committed before; or</li>
 *   <li>it holds the log of the leader of its old term up to where that log ended after the restart. It cannot have acknowledged more.</li>
 * </ul>
 *
 * <p>The last case spares the cluster an election whenever a follower is killed. The nonce keeps an answer from before the restart from counting. The
 * request is repeated until the log is verified, because a delayed acknowledgement from before the restart can raise the leader's match index again.
 */
final class LogVerification {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final RaftState state;
    private final Outbox outbox;
    private final Follower follower;
    private final Leader leader;
    private long startTerm;
    private long nonce;
    private long neededIndex = UNKNOWN;
    private long askAtNs;

    LogVerification(final RaftState state, final Outbox outbox, final Follower follower, final Leader leader) {
        this.state = state;
        this.outbox = outbox;
        this.follower = follower;
        this.leader = leader;
    }

    void begin() {
        state.isUnverified = true;
        startTerm = state.term;
        nonce = (state.settings.seed() ^ state.nowNs) & Long.MAX_VALUE;
        askAtNs = state.nowNs;
    }

    void onTime() {
        if (!state.isUnverified || state.leaderId == RaftState.NONE) {
            return;
        }
        if (isComplete()) {
            state.isUnverified = false;
        } else if (state.term == startTerm && !state.isLeader() && state.nowNs - askAtNs >= 0) {
            askAtNs = state.nowNs + state.settings.heartbeatNs();
            outbox.verify(state.leaderId, nonce);
        }
    }

    private boolean isComplete() {
        if (state.isLeader()) {
            return leader.isTermCommitted();
        }
        return state.term == startTerm ? follower.acknowledgedIndex() >= neededIndex : follower.isCaughtUpWithTerm();
    }

    /** The log of a leader only grows once the first entry of its term is in it. */
    int onRequest(final Message message) {
        if (!state.isLeader() || leader.isNoOpDue() || !state.membership.isMember(message.from)) {
            return Outcome.IGNORED;
        }
        leader.onLogEndsAt(message.from, message.logIndex);
        outbox.verifyResponse(message.from, message.nonce);
        return Outcome.DONE;
    }

    int onResponse(final Message message) {
        if (!state.isUnverified || message.nonce != nonce || message.term != startTerm) {
            return Outcome.IGNORED;
        }
        neededIndex = Math.min(neededIndex, message.logIndex);
        return Outcome.DONE;
    }
}
