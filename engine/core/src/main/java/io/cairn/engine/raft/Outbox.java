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
        int due;
        long preVoteTerm;
        /** True if a leadership transfer started the election. */
        boolean voteForced;
        long preVoteResponseTerm;
        boolean preVoteGranted;
        boolean voteGranted;
        /** The term of the peer's last PreVote request if this member abstains from it, or else 0. */
        long preVoteAbstainedTerm;
        /** The same for the peer's last RequestVote. */
        long voteAbstainedTerm;
        /** With {@link #isVoteUnsure}, the value of {@link Message#isUnsure} in the response, fixed when the request was answered. */
        boolean isPreVoteUnsure;
        boolean isVoteUnsure;
        long verifyNonce;
        long verifyResponseNonce;
        /** With {@link #hintTerm}, the entry to probe next after the rejection of the message that follows {@link #refusedIndex}. */
        long hintIndex;
        long hintTerm;
        long refusedIndex;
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
            slot.due = NOTHING;
        }
    }

    void preVote(final int peer, final long term) {
        slots[peer].preVoteTerm = term;
        slots[peer].due |= bit(Message.PRE_VOTE);
    }

    void preVoteResponse(final int peer, final long term, final boolean granted, final long abstainedTerm) {
        slots[peer].preVoteAbstainedTerm = abstainedTerm;
        slots[peer].isPreVoteUnsure = granted ? state.isUnverified : abstainedTerm != 0;
        slots[peer].preVoteResponseTerm = term;
        slots[peer].preVoteGranted = granted;
        slots[peer].due |= bit(Message.PRE_VOTE_RESPONSE);
    }

    void vote(final int peer, final boolean forced) {
        slots[peer].voteForced = forced;
        slots[peer].due |= bit(Message.VOTE);
    }

    void voteResponse(final int peer, final boolean granted, final long abstainedTerm) {
        slots[peer].voteAbstainedTerm = abstainedTerm;
        slots[peer].isVoteUnsure = granted ? state.isUnverified : abstainedTerm != 0;
        slots[peer].voteGranted = granted;
        slots[peer].due |= bit(Message.VOTE_RESPONSE);
    }

    void acknowledge(final int peer) {
        slots[peer].due |= bit(Message.APPEND_RESPONSE);
    }

    void reject(final int peer, final long refusedIndex, final long hintIndex, final long hintTerm) {
        final Slot slot = slots[peer];
        slot.refusedIndex = refusedIndex;
        slot.hintIndex = hintIndex;
        slot.hintTerm = hintTerm;
        slot.due |= bit(Message.APPEND_REJECTED);
    }

    void read(final int peer, final long ticket) {
        slots[peer].readTicket = ticket;
        slots[peer].due |= bit(Message.READ);
    }

    void readResponse(final int peer, final long ticket, final long readIndex) {
        slots[peer].readResponseTicket = ticket;
        slots[peer].readResponseIndex = readIndex;
        slots[peer].due |= bit(Message.READ_RESPONSE);
    }

    void verify(final int peer, final long nonce) {
        slots[peer].verifyNonce = nonce;
        slots[peer].due |= bit(Message.VERIFY);
    }

    void verifyResponse(final int peer, final long nonce) {
        slots[peer].verifyResponseNonce = nonce;
        slots[peer].due |= bit(Message.VERIFY_RESPONSE);
    }

    void timeoutNow(final int peer) {
        slots[peer].due |= bit(Message.TIMEOUT_NOW);
    }

    /**
     * Fills in the next pending message for a peer. Returns false if there is none.
     *
     * @param acknowledge the index to send in an {@link Message#APPEND_RESPONSE}.
     * @param heardRound the ReadIndex round to echo in AppendEntries responses.
     */
    boolean fill(final int peer, final long acknowledge, final long heardRound, final Message out) {
        final Slot slot = slots[peer];
        // Only RequestVote may be sent before the hard state is persisted; Elections explains why that is safe.
        final int due = state.promisePending ? slot.due & bit(Message.VOTE) : slot.due;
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
                stand(out);
            }
            case Message.VOTE -> {
                out.isTransfer = slot.voteForced;
                stand(out);
            }
            case Message.PRE_VOTE_RESPONSE -> {
                out.term = slot.preVoteResponseTerm;
                out.isGranted = slot.preVoteGranted;
                out.isUnsure = slot.isPreVoteUnsure;
                out.logTerm = slot.preVoteAbstainedTerm;
            }
            case Message.VOTE_RESPONSE -> {
                out.isGranted = slot.voteGranted;
                out.isUnsure = slot.isVoteUnsure;
                out.logTerm = slot.voteAbstainedTerm;
            }
            case Message.APPEND_RESPONSE -> {
                out.logIndex = acknowledge;
                out.isUnfit = state.isUnfit();
                out.isVolumeFull = state.isVolumeFull;
                out.readRound = heardRound;
            }
            case Message.APPEND_REJECTED -> {
                out.logIndex = slot.hintIndex;
                out.logTerm = slot.hintTerm;
                out.refusedIndex = slot.refusedIndex;
                out.readRound = heardRound;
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

    private void stand(final Message out) {
        out.voterIncarnation = state.membership.incarnation(out.to);
        out.needsAllVoters = state.needsAllVoters;
        out.logIndex = state.lastIndex;
        out.logTerm = state.lastTerm;
    }

    /** Marks a message as sent, so that it is no longer pending. */
    void sent(final Message message) {
        slots[message.to].due &= ~bit(message.type);
    }
}
