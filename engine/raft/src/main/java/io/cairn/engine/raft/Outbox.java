package io.cairn.engine.raft;

/**
 * The pending messages for each peer, other than AppendEntries. Only the latest message of each type is kept: Raft tolerates duplicated and lost
 * messages, so no queue is needed. While the hard state is being persisted, only RequestVote is released, which commits the sender to nothing. This
 * enforces the rule that the hard state is persisted before any message that depends on it.
 */
final class Outbox {
    private static final int NOTHING = 0;

    private final RaftState state;
    private final Slot[] slots = new Slot[Membership.MEMBERS_MAX];

    /** The pending messages for one peer. */
    private static final class Slot {
        /** One bit for each type of message that is pending. The other fields are valid only while the bit of their message is set. */
        int dueTypes;
        long preVoteTerm;
        /** True if a leadership transfer started the election. */
        boolean isTransfer;
        long preVoteResponseTerm;
        boolean isPreVoteGranted;
        boolean isVoteGranted;
        /** The term of the peer's last PreVote request if this member abstains from it, or else 0. */
        long preVoteAbstainedTerm;
        /** The same for the peer's last RequestVote. */
        long voteAbstainedTerm;
        /** With {@link #isVoteUnverified}, the value of {@link Message#mayHaveLostEntries} in the response, fixed when the request was answered. */
        boolean isPreVoteUnverified;
        boolean isVoteUnverified;
        long verifyNonce;
        long verifyResponseNonce;
        /** With {@link #hintTerm}, the entry to probe next after the rejection of the message that follows {@link #rejectedIndex}. */
        long hintIndex;
        long hintTerm;
        long rejectedIndex;
        long readTicket;
        long readResponseTicket;
        long readResponseIndex;
    }

    Outbox(final RaftState state) {
        this.state = state;
        for (int i = 0; i < slots.length; i++) {
            slots[i] = new Slot();
        }
    }

    private static int bit(final int type) {
        return 1 << type;
    }

    /** Drops all pending messages, which become obsolete when the term or role changes. */
    void clear() {
        for (final Slot slot : slots) {
            slot.dueTypes = NOTHING;
        }
    }

    void preVote(final int peer, final long term) {
        slots[peer].preVoteTerm = term;
        slots[peer].dueTypes |= bit(Message.PRE_VOTE);
    }

    void preVoteResponse(final int peer, final long term, final boolean granted, final long abstainedTerm) {
        slots[peer].preVoteAbstainedTerm = abstainedTerm;
        slots[peer].isPreVoteUnverified = granted ? state.isLogUnverified : abstainedTerm != 0;
        slots[peer].preVoteResponseTerm = term;
        slots[peer].isPreVoteGranted = granted;
        slots[peer].dueTypes |= bit(Message.PRE_VOTE_RESPONSE);
    }

    void vote(final int peer, final boolean isTransferElection) {
        slots[peer].isTransfer = isTransferElection;
        slots[peer].dueTypes |= bit(Message.VOTE);
    }

    void voteResponse(final int peer, final boolean granted, final long abstainedTerm) {
        slots[peer].voteAbstainedTerm = abstainedTerm;
        slots[peer].isVoteUnverified = granted ? state.isLogUnverified : abstainedTerm != 0;
        slots[peer].isVoteGranted = granted;
        slots[peer].dueTypes |= bit(Message.VOTE_RESPONSE);
    }

    void acknowledge(final int peer) {
        slots[peer].dueTypes |= bit(Message.APPEND_RESPONSE);
    }

    void reject(final int peer, final long refusedIndex, final long hintIndex, final long hintTerm) {
        final Slot slot = slots[peer];
        slot.rejectedIndex = refusedIndex;
        slot.hintIndex = hintIndex;
        slot.hintTerm = hintTerm;
        slot.dueTypes |= bit(Message.APPEND_REJECTED);
    }

    void read(final int peer, final long ticket) {
        slots[peer].readTicket = ticket;
        slots[peer].dueTypes |= bit(Message.READ);
    }

    void readResponse(final int peer, final long ticket, final long readIndex) {
        slots[peer].readResponseTicket = ticket;
        slots[peer].readResponseIndex = readIndex;
        slots[peer].dueTypes |= bit(Message.READ_RESPONSE);
    }

    void verify(final int peer, final long nonce) {
        slots[peer].verifyNonce = nonce;
        slots[peer].dueTypes |= bit(Message.VERIFY);
    }

    void verifyResponse(final int peer, final long nonce) {
        slots[peer].verifyResponseNonce = nonce;
        slots[peer].dueTypes |= bit(Message.VERIFY_RESPONSE);
    }

    void timeoutNow(final int peer) {
        slots[peer].dueTypes |= bit(Message.TIMEOUT_NOW);
    }

    /**
     * Fills in the next pending message for a peer. Returns false if there is none.
     *
     * @param acknowledge the index to send in an {@link Message#APPEND_RESPONSE}.
     * @param receivedRound the ReadIndex round to echo in AppendEntries responses.
     */
    boolean fill(final int peer, final long acknowledge, final long receivedRound, final Message out) {
        final Slot slot = slots[peer];
        // Only RequestVote may be sent before the hard state is persisted; Elections explains why that is safe.
        final int due = state.isHardStatePending ? slot.dueTypes & bit(Message.VOTE) : slot.dueTypes;
        if (due == NOTHING) {
            return false;
        }
        out.type = Integer.numberOfTrailingZeros(due);
        out.from = state.selfId;
        out.to = peer;
        out.term = state.term;
        switch (out.type) {
            case Message.PRE_VOTE -> {
                out.term = slot.preVoteTerm;
                describeCandidate(out);
            }
            case Message.VOTE -> {
                out.isTransfer = slot.isTransfer;
                describeCandidate(out);
            }
            case Message.PRE_VOTE_RESPONSE -> {
                out.term = slot.preVoteResponseTerm;
                out.isGranted = slot.isPreVoteGranted;
                out.mayHaveLostEntries = slot.isPreVoteUnverified;
                out.logTerm = slot.preVoteAbstainedTerm;
            }
            case Message.VOTE_RESPONSE -> {
                out.isGranted = slot.isVoteGranted;
                out.mayHaveLostEntries = slot.isVoteUnverified;
                out.logTerm = slot.voteAbstainedTerm;
            }
            case Message.APPEND_RESPONSE -> {
                out.logIndex = acknowledge;
                out.isUnfitToLead = state.isUnfitToLead();
                out.isVolumeFull = state.isVolumeFull;
                out.isRoomPending = state.isVolumeFull && state.fullAsOfIndex < acknowledge;
                out.mayGainRoom = state.isVolumeFull && state.fullAsOfIndex != Long.MAX_VALUE;
                out.hasSubscribers = state.hasSubscribers;
                out.readRound = receivedRound;
            }
            case Message.APPEND_REJECTED -> {
                out.logIndex = slot.hintIndex;
                out.logTerm = slot.hintTerm;
                out.rejectedIndex = slot.rejectedIndex;
                out.readRound = receivedRound;
            }
            case Message.READ -> out.readTicket = slot.readTicket;
            case Message.READ_RESPONSE -> {
                out.readTicket = slot.readResponseTicket;
                out.commitIndex = slot.readResponseIndex;
            }
            case Message.VERIFY, Message.VERIFY_RESPONSE -> {
                out.logIndex = state.lastIndex;
                out.nonce = out.type == Message.VERIFY ? slot.verifyNonce : slot.verifyResponseNonce;
            }
            default -> RaftState.check(out.type == Message.TIMEOUT_NOW, "a message of no known type is due");
        }
        return true;
    }

    private void describeCandidate(final Message out) {
        out.voterIncarnation = state.membership.incarnation(out.to);
        out.needsAllVoters = state.needsAllVoters;
        out.logIndex = state.lastIndex;
        out.logTerm = state.lastTerm;
    }

    /** Marks a message as sent, so that it is no longer pending. */
    void onSent(final Message message) {
        slots[message.to].dueTypes &= ~bit(message.type);
    }
}
