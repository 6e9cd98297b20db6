package io.cairn.engine.raft;

/**
 * Tracks whether a restarted member still has all entries that it acknowledged. A member that acknowledges entries before their fsync cannot know
 * this after an unclean stop, so its log is <i>unverified</i>. It still follows, votes and campaigns, but its vote counts only if every voter takes
 * part ({@link Quorum#isElected}). The log becomes verified in any of these cases:
 * <ul>
 * <li>The member is leader and has committed an entry of its term. It was elected with all committed entries.</li>
 * <li>It has an entry from the leader of a later term. All previously committed entries precede that entry.</li>
 * <li>The term has not changed, and it has the leader's log up to the last index that the leader reported after the restart. It cannot have
 * acknowledged more than that.</li>
 * </ul>
 *
 * <p>The last case avoids an election each time a follower is killed. A nonce prevents a response from before the restart from counting. The request
 * is repeated until the log is verified, because a delayed acknowledgement from before the restart can raise the leader's match index again.
 */
final class LogVerification {
    private static final long UNKNOWN = Long.MAX_VALUE;

    private final RaftState state;
    private final Outbox outbox;
    private final Follower follower;
    private final Leader leader;
    /** The term with which this process started. Like {@link #nonce}, which identifies this start, it is constant after {@link #begin}. */
    private long startTerm;
    private long nonce;
    /** The lowest last index that the leader of {@link #startTerm} has reported since the start, or {@link #UNKNOWN}. */
    private long neededIndex = UNKNOWN;
    /** When the next request is due. */
    private long requestAtNs;

    LogVerification(final RaftState state, final Outbox outbox, final Follower follower, final Leader leader) {
        this.state = state;
        this.outbox = outbox;
        this.follower = follower;
        this.leader = leader;
    }

    void begin() {
        state.isLogUnverified = true;
        startTerm = state.term;
        nonce = (state.settings.seed ^ state.nowNs) & Long.MAX_VALUE;
        requestAtNs = state.nowNs;
    }

    void onTime() {
        if (!state.isLogUnverified || state.leaderId == RaftState.NONE) {
            return;
        }
        if (isComplete()) {
            state.isLogUnverified = false;
        } else if (state.term == startTerm && !state.isLeader() && state.nowNs - requestAtNs >= 0) {
            requestAtNs = state.nowNs + state.settings.heartbeatNs;
            outbox.verify(state.leaderId, nonce);
        }
    }

    /** Returns true if this member may have lost entries that it acknowledged in the current term, before an unclean stop. */
    boolean mayHaveLostEntriesOfTerm() {
        return state.isLogUnverified && state.term == startTerm;
    }

    private boolean isComplete() {
        if (state.isLeader()) {
            return leader.isTermCommitted();
        }
        return state.term == startTerm ? follower.durableMatchedIndex() >= neededIndex : follower.isCaughtUpWithTerm();
    }

    /**
     * Answers a VERIFY request with the leader's last index. The leader waits until its no-op entry is appended, because only then is its log sure
     * not to shrink.
     */
    int onRequest(final Message message) {
        if (!state.isLeader() || leader.isNoOpDue() || !state.membership.isMember(message.from)) {
            return Outcome.IGNORED;
        }
        leader.onPeerLastIndex(message.from, message.logIndex);
        outbox.verifyResponse(message.from, message.nonce);
        return Outcome.DONE;
    }

    int onResponse(final Message message) {
        if (!state.isLogUnverified || message.nonce != nonce || message.term != startTerm) {
            return Outcome.IGNORED;
        }
        neededIndex = Math.min(neededIndex, message.logIndex);
        return Outcome.DONE;
    }
}
