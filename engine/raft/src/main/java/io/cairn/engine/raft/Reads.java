package io.cairn.engine.raft;

/**
 * Linearizable reads by ReadIndex (dissertation §6.4). Each read takes a ticket. Once the ticket is confirmed, the read may be answered from a state
 * that has applied {@link #confirmedIndex()}. Tickets are confirmed in order.
 *
 * <p>On the leader, a heartbeat round confirms only the tickets taken before it started: the members that answered had not voted for another leader
 * at that time. One round runs at a time, and reads that arrive meanwhile share the next. On a follower, the leader's response confirms all tickets
 * up to the requested one.
 */
final class Reads {
    private static final long GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15L;

    private final RaftState state;
    private final Outbox outbox;
    /** The highest round that each member has echoed to this leader, by member id. Never above {@link #round}. */
    private final long[] echoedRounds = new long[Membership.MEMBERS_MAX];
    /** The highest unanswered ticket of each follower, or 0. */
    private final long[] followerTickets = new long[Membership.MEMBERS_MAX];
    /** The ticket of each follower that the open round will confirm, or 0. */
    private final long[] followerTicketsInRound = new long[Membership.MEMBERS_MAX];

    /** A per-start offset added to tickets in messages, so that a response to a request from before a restart confirms no read. */
    private long ticketBase;
    /** The last ticket issued. Neither {@link #confirmedTicket} nor {@link #abortedTicket} exceeds it, and none of the three ever decreases. */
    private long issuedTicket;
    private long confirmedTicket;
    /** The read index for the tickets up to {@link #confirmedTicket}. It never decreases. */
    private long confirmedIndex;
    private long abortedTicket;

    /** The number of the latest ReadIndex round. It never decreases, even across terms. */
    private long round;
    /** True while {@link #round} waits for a quorum. */
    private boolean isRoundOpen;
    /** The commit index when {@link #round} started. {@link #roundTicket} is the value of {@link #issuedTicket} at that time. */
    private long roundIndex;
    private long roundTicket;
    /** True if a read has arrived at the leader since the last round started, so that another round is needed. */
    private boolean isRoundNeeded;

    Reads(final RaftState state, final Outbox outbox) {
        this.state = state;
        this.outbox = outbox;
    }

    void start() {
        ticketBase = (state.settings.seed ^ state.nowNs) * GOLDEN_GAMMA >>> 2;
    }

    /** Aborts all pending reads. Called when this member gains or loses leadership, or its leader changes. */
    void abort() {
        abortedTicket = issuedTicket;
        isRoundOpen = false;
        isRoundNeeded = false;
        for (int i = 0; i < echoedRounds.length; i++) {
            echoedRounds[i] = 0;
            followerTickets[i] = 0;
            followerTicketsInRound[i] = 0;
        }
    }

    long issueTicket() {
        issuedTicket++;
        if (state.isLeader()) {
            isRoundNeeded = true;
        } else {
            outbox.read(state.leaderId, ticketBase + issuedTicket);
        }
        return issuedTicket;
    }

    private long confirmedOrAborted() {
        return Math.max(confirmedTicket, abortedTicket);
    }

    /** Resends a follower's ReadIndex request if it has not been answered. */
    void retry() {
        if (confirmedOrAborted() < issuedTicket && state.leaderId != RaftState.NONE) {
            outbox.read(state.leaderId, ticketBase + issuedTicket);
        }
    }

    void onRead(final Message message) {
        followerTickets[message.from] = Math.max(followerTickets[message.from], message.readTicket);
        isRoundNeeded = true;
    }

    void onReadResponse(final Message message) {
        final long ticket = message.readTicket - ticketBase;
        if (ticket > confirmedOrAborted() && ticket <= issuedTicket) {
            confirm(ticket, message.commitIndex);
        }
    }

    private void confirm(final long ticket, final long readIndex) {
        confirmedTicket = ticket;
        confirmedIndex = Math.max(confirmedIndex, readIndex);
    }

    /** Makes the leader start another round, unless it has already started the given one. */
    void requestRound(final long wanted) {
        isRoundNeeded |= round < wanted;
    }

    /** Starts a ReadIndex round on the leader if reads are waiting and no round is in progress. Returns true if heartbeats must be sent for it. */
    boolean beginRound() {
        if (!isRoundNeeded || isRoundOpen) {
            return false;
        }
        isRoundNeeded = false;
        isRoundOpen = true;
        round++;
        roundIndex = state.commitIndex;
        roundTicket = issuedTicket;
        System.arraycopy(followerTickets, 0, followerTicketsInRound, 0, followerTickets.length);
        echoedRounds[state.selfId] = round;
        return !confirmRound();
    }

    /** Records the ReadIndex round that a peer echoed in the current term, and confirms the open round once a quorum has echoed it. */
    void onRoundEchoed(final int peer, final long echoedRound) {
        if (echoedRound > echoedRounds[peer] && echoedRound <= round) {
            echoedRounds[peer] = echoedRound;
            if (isRoundOpen) {
                confirmRound();
            }
        }
    }

    /**
     * Rechecks the open ReadIndex round after a membership change. The members that had not answered may have been removed, so the remaining answers
     * may already be a quorum.
     *
     * @param changed bit mask of the members that joined or have a new incarnation; earlier answers under their ids are discarded.
     */
    void onConfiguration(final long changed) {
        for (long rest = changed; rest != 0; rest &= rest - 1) {
            echoedRounds[Long.numberOfTrailingZeros(rest)] = 0;
        }
        echoedRounds[state.selfId] = round;
        if (isRoundOpen) {
            confirmRound();
        }
    }

    private boolean confirmRound() {
        if (state.quorum.quorumValue(state.membership, echoedRounds) < round) {
            return false;
        }
        isRoundOpen = false;
        if (roundTicket > confirmedOrAborted()) {
            confirm(roundTicket, roundIndex);
        }
        for (int peer = 0; peer < followerTicketsInRound.length; peer++) {
            if (followerTicketsInRound[peer] != 0) {
                outbox.readResponse(peer, followerTicketsInRound[peer], roundIndex);
                if (followerTickets[peer] == followerTicketsInRound[peer]) {
                    followerTickets[peer] = 0;
                }
                followerTicketsInRound[peer] = 0;
            }
        }
        return true;
    }

    long round() {
        return round;
    }

    long confirmedTicket() {
        return confirmedTicket;
    }

    long confirmedIndex() {
        return confirmedIndex;
    }

    long abortedTicket() {
        return abortedTicket;
    }
}
