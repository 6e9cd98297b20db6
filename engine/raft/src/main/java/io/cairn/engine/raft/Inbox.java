package io.cairn.engine.raft;

/**
 * Validates incoming Raft messages, applies the term rules, and dispatches each message to the responsible part of the core. A message with invalid
 * fields can stall only its sender's progress.
 */
final class Inbox {
    private static final int NONE = RaftState.NONE;
    /** Elections cannot advance a term by this much. Accepting such a term would let one message exhaust the range of terms. */
    private static final long TERM_ADVANCE_MAX = 1L << 48;

    private final RaftState state;
    private final Outbox outbox;
    private final Elections elections;
    private final Follower follower;
    private final Reads reads;
    private final Leader leader;
    private final Roles roles;
    private final Repair repair;
    private final LogVerification verification;
    /** The number of messages rejected since the start, because they came from another incarnation or had invalid fields. */
    private long rejectedMessageCount;

    Inbox(
        final RaftState state,
        final Outbox outbox,
        final Elections elections,
        final Follower follower,
        final Reads reads,
        final Leader leader,
        final Roles roles,
        final Repair repair) {
        this.state = state;
        this.outbox = outbox;
        this.elections = elections;
        this.follower = follower;
        this.reads = reads;
        this.leader = leader;
        this.roles = roles;
        this.repair = repair;
        verification = new LogVerification(state, outbox, follower, leader);
    }

    LogVerification verification() {
        return verification;
    }

    /** Handles one message and returns an {@link Outcome}. */
    int onMessage(final Message message, final EntryTerms entries) {
        if (message.to != state.selfId || message.from == state.selfId || message.from < 0 || message.from >= Membership.MEMBERS_MAX) {
            return Outcome.IGNORED;
        }
        if (follower.isBusy()) {
            return Outcome.BUSY;
        }
        if (message.term > state.term && message.term - state.term > TERM_ADVANCE_MAX) {
            return rejectImpossible();
        }
        if (isAbstention(message)) {
            return onAbstention(message);
        }
        if (isOfAnotherIncarnation(message)) {
            rejectedMessageCount++;
            return Outcome.IGNORED;
        }
        if (message.type == Message.FETCH) {
            repair.onFetch(message);
            return Outcome.DONE;
        }
        if (message.type == Message.FETCH_RESPONSE) {
            return onFetchResponse(message);
        }
        if (message.type == Message.PRE_VOTE) {
            elections.onPreVoteRequest(message);
            return Outcome.DONE;
        }
        if (message.type == Message.VOTE) {
            return onVote(message);
        }
        if (message.term > state.term && !(message.type == Message.PRE_VOTE_RESPONSE && message.isGranted)) {
            roles.enterTerm(message.term);
            return message.type == Message.APPEND ? Outcome.BUSY : Outcome.DONE;
        }
        if (message.term < state.term) {
            return onOldTerm(message);
        }
        return onCurrentTerm(message, entries);
    }

    /**
     * Returns true for a vote or acknowledgement from an incarnation other than the one in the configuration. It must not count, because a replaced
     * data directory has lost the hard state and entries of the previous one.
     */
    private boolean isOfAnotherIncarnation(final Message message) {
        final boolean counts = switch (message.type) {
            case Message.PRE_VOTE_RESPONSE, Message.VOTE_RESPONSE, Message.APPEND_RESPONSE, Message.APPEND_REJECTED, Message.VERIFY -> true;
            default -> false;
        };
        return counts && state.membership.incarnation(message.from) != message.fromIncarnation;
    }

    /** Handles a repair response. Damaged entries can be fetched from any member, regardless of role and term. */
    private int onFetchResponse(final Message message) {
        final int outcome = repair.onResponse(message);
        if (outcome == Outcome.DONE && repair.mustStepDown()) {
            roles.stepDown();
            elections.delayCampaign();
        }
        return outcome;
    }

    private int onVote(final Message message) {
        if (message.term > state.term) {
            if (!elections.isVoteOfNewTerm(message)) {
                return Outcome.IGNORED;
            }
            roles.enterTerm(message.term);
        }
        elections.onVoteRequest(message);
        return Outcome.DONE;
    }

    /**
     * Rejects AppendEntries from an older term, so that the stale leader learns the current term. All other messages from older terms are ignored.
     */
    private int onOldTerm(final Message message) {
        if (message.type != Message.APPEND) {
            return Outcome.IGNORED;
        }
        outbox.reject(message.from, message.logIndex, 0, 0);
        return Outcome.DONE;
    }

    private int onCurrentTerm(final Message message, final EntryTerms entries) {
        return switch (message.type) {
            case Message.APPEND -> onAppend(message, entries);
            case Message.APPEND_RESPONSE -> onAcknowledged(message);
            case Message.APPEND_REJECTED -> onRejected(message);
            case Message.PRE_VOTE_RESPONSE, Message.VOTE_RESPONSE -> onVoteResponse(message);
            case Message.READ -> onRead(message);
            case Message.READ_RESPONSE -> onReadResponse(message);
            case Message.TIMEOUT_NOW -> onTimeoutNow(message);
            case Message.VERIFY -> verification.onRequest(message);
            case Message.VERIFY_RESPONSE -> verification.onResponse(message);
            default -> Outcome.IGNORED;
        };
    }

    private int onAppend(final Message message, final EntryTerms entries) {
        if (message.logIndex < 0 || !hasValidTerms(message, entries)) {
            rejectedMessageCount++;
            return Outcome.IGNORED;
        }
        if (state.isEndLost && state.term <= state.endLostTerm) {
            // This member may have lost entries that it acknowledged to this leader, so it forces a new term. Example: it acknowledged up to entry 9
            // in this term and lost 5 to 9. The leader counts them as replicated and would not resend them. Entry 4 is of the current term too, so
            // this member would regain its vote and could elect a candidate without 5 to 9.
            roles.enterTerm(state.term + 1);
            return Outcome.DONE;
        }
        if (message.isRepairingLeader) {
            return onRepairingLeader(message);
        }
        if (repair.isRepairingLeader()) {
            // Another leader in this term means that a damaged entry hid a newer configuration, and the wrong majority elected this member. Stepping
            // down is safe because it has not proposed anything.
            roles.stepDown();
        }
        final boolean hasOtherLeader = state.leaderId != NONE && state.leaderId != message.from;
        if (state.isLeader() || hasOtherLeader || followsCommittedWithOlderTerm(message, entries)) {
            return rejectImpossible();
        }
        if (message.isKeepAlive && follower.isWaitingForSpace()) {
            // This member's log delays the entries, not the path, so the leader must not count on this member.
            return Outcome.DONE;
        }
        final boolean isRedelivery = follower.isRedelivery(message);
        follower.clearWaiting();
        if (isRedelivery && state.leaderId != message.from) {
            // The message waited for space in the log until the election timer expired. Drop it, because newer messages from the leader are queued
            // after it.
            return Outcome.DONE;
        }
        if (state.leaderId != message.from) {
            if (state.role == Role.CANDIDATE) {
                roles.stepDown();
            }
            state.leaderId = message.from;
        }
        if (!isRedelivery) {
            elections.onLeaderContact();
        }
        return follower.onAppend(message, entries);
    }

    /**
     * Handles a heartbeat from an elected member that is still repairing its log. The repair may reveal a configuration under which it would not have
     * won, so it is not recorded as leader yet. The heartbeat still resets the election timer.
     */
    private int onRepairingLeader(final Message message) {
        if (state.isLeader()) {
            return Outcome.IGNORED;
        }
        if (state.role == Role.CANDIDATE) {
            roles.stepDown();
        }
        elections.onLeaderContact();
        outbox.acknowledge(message.from);
        return Outcome.DONE;
    }

    /** Checks that the terms in an AppendEntries message never decrease and do not exceed the leader's term. */
    private static boolean hasValidTerms(final Message message, final EntryTerms entries) {
        long before = message.logTerm;
        for (int i = 0, count = entries.count(); i < count; i++) {
            final long entryTerm = entries.term(i);
            if (entryTerm < before) {
                return false;
            }
            before = entryTerm;
        }
        return before <= message.term;
    }

    /** Returns true if the message would append an entry of an older term to a committed one. Committed entries are not otherwise compared. */
    private boolean followsCommittedWithOlderTerm(final Message message, final EntryTerms entries) {
        final long firstNew = state.lastIndex - message.logIndex;
        final boolean extendsLog = firstNew >= 0 && firstNew < entries.count();
        return extendsLog && state.lastIndex <= state.commitIndex && entries.term((int)firstNew) < state.lastTerm;
    }

    private int rejectImpossible() {
        rejectedMessageCount++;
        return Outcome.IMPOSSIBLE;
    }

    private int onAcknowledged(final Message message) {
        if (!state.isLeader() || !state.membership.isMember(message.from)) {
            return Outcome.IGNORED;
        }
        if (leader.onAcknowledged(message)) {
            roles.onCommitted();
        } else {
            leader.beginReadRound();
        }
        return Outcome.DONE;
    }

    private int onRejected(final Message message) {
        if (!state.isLeader() || !state.membership.isMember(message.from)) {
            return Outcome.IGNORED;
        }
        leader.onRejected(message);
        leader.beginReadRound();
        return Outcome.DONE;
    }

    private int onVoteResponse(final Message message) {
        if (message.type == Message.VOTE_RESPONSE) {
            if (elections.onVoteResponse(message)) {
                roles.becomeLeader();
            }
        } else if (message.isGranted && elections.onPreVoteGranted(message)) {
            elections.startElection(false);
        }
        return Outcome.DONE;
    }

    /**
     * Returns true if a vote response is an abstention: it is not counted as a vote, but shows that the candidate's log is at least as up to date as
     * the sender's. A vote granted by another incarnation is treated as an abstention.
     */
    private boolean isAbstention(final Message message) {
        if (isOfAnotherIncarnation(message)) {
            return message.isGranted || message.mayHaveLostEntries;
        }
        return message.mayHaveLostEntries && !message.isGranted && message.term <= state.term;
    }

    private int onAbstention(final Message message) {
        rejectedMessageCount += message.isGranted ? 1 : 0;
        if (!elections.onAbstention(message)) {
            return Outcome.IGNORED;
        }
        if (message.type == Message.VOTE_RESPONSE) {
            roles.becomeLeader();
        } else {
            elections.startElection(false);
        }
        return Outcome.DONE;
    }

    private int onRead(final Message message) {
        if (!state.isLeader() || !state.membership.isMember(message.from)) {
            return Outcome.IGNORED;
        }
        reads.onRead(message);
        leader.beginReadRound();
        return Outcome.DONE;
    }

    private int onReadResponse(final Message message) {
        if (state.isLeader() || message.from != state.leaderId) {
            return Outcome.IGNORED;
        }
        reads.onReadResponse(message);
        return Outcome.DONE;
    }

    private int onTimeoutNow(final Message message) {
        if (message.from != state.leaderId || !elections.mayCampaign()) {
            return Outcome.IGNORED;
        }
        elections.startElection(true);
        reads.abort();
        return Outcome.DONE;
    }

    /** Returns the number of messages rejected because they came from another incarnation or had invalid fields. */
    long rejectedMessageCount() {
        return rejectedMessageCount;
    }
}
