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
    private final long[] heard = new long[Membership.MEMBERS_MAX];
    /** The highest unanswered ticket of each follower, or 0. */
    private final long[] remoteWanted = new long[Membership.MEMBERS_MAX];
    /** The ticket of each follower that the open round will confirm, or 0. */
    private final long[] remoteInRound = new long[Membership.MEMBERS_MAX];

    /** A per-start offset added to tickets in messages, so that a response to a request from before a restart confirms no read. */
    private long ticketBase;
    /** The last ticket issued. Neither {@link #confirmed} nor {@link #aborted} exceeds it, and none of the three ever decreases. */
    private long issued;
    private long confirmed;
    /** The read index for the tickets up to {@link #confirmed}. It never decreases. */
    private long confirmedIndex;
    private long aborted;

    /** The number of the latest ReadIndex round. It never decreases, even across terms. */
    private long round;
    /** True while {@link #round} waits for a quorum. */
    private boolean roundOpen;
    /** The commit index when {@link #round} started. {@link #roundTicket} is the value of {@link #issued} at that time. */
    private long roundIndex;
    private long roundTicket;
    /** True if a read has arrived at the leader since the last round started, so that another round is needed. */
    private boolean wanted;

    Reads(final RaftState state, final Outbox outbox) {
        this.state = state;
        this.outbox = outbox;
    }

    void start() {
        ticketBase = (state.settings.seed() ^ state.nowNs) * GOLDEN_GAMMA >>> 2;
    }

    /** Aborts all pending reads. Called when this member gains or loses leadership, or its leader changes. */
    void abort() {
        aborted = issued;
        roundOpen = false;
        wanted = false;
        for (int i = 0; i < heard.length; i++) {
            heard[i] = 0;
            remoteWanted[i] = 0;
            remoteInRound[i] = 0;
        }
    }

    long take() {
        issued++;
        if (state.isLeader()) {
            wanted = true;
        } else {
            outbox.read(state.leaderId, ticketBase + issued);
        }
        return issued;
    }

    private long confirmedOrAborted() {
        return Math.max(confirmed, aborted);
    }

    /** Resends a follower's ReadIndex request if it has not been answered. */
    void retry() {
        if (confirmedOrAborted() < issued && state.leaderId != RaftState.NONE) {
            outbox.read(state.leaderId, ticketBase + issued);
        }
    }

    void onRead(final Message message) {
        remoteWanted[message.from] = Math.max(remoteWanted[message.from], message.readTicket);
        wanted = true;
    }

    void onReadResponse(final Message message) {
        final long ticket = message.readTicket - ticketBase;
        if (ticket > confirmedOrAborted() && ticket <= issued) {
            confirm(ticket, message.commitIndex);
        }
    }

    private void confirm(final long ticket, final long readIndex) {
        confirmed = ticket;
        confirmedIndex = Math.max(confirmedIndex, readIndex);
    }

    /** Starts a ReadIndex round on the leader if reads are waiting and no round is in progress. Returns true if heartbeats must be sent for it. */
    boolean beginRound() {
        if (!wanted || roundOpen) {
            return false;
        }
        wanted = false;
        roundOpen = true;
        round++;
        roundIndex = state.commitIndex;
        roundTicket = issued;
        System.arraycopy(remoteWanted, 0, remoteInRound, 0, remoteWanted.length);
        heard[state.selfId] = round;
        return !confirmRound();
    }

    /** Records the ReadIndex round that a peer echoed in the current term, and confirms the open round once a quorum has echoed it. */
    void onHeard(final int peer, final long heardRound) {
        if (heardRound > heard[peer] && heardRound <= round) {
            heard[peer] = heardRound;
            if (roundOpen) {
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
            heard[Long.numberOfTrailingZeros(rest)] = 0;
        }
        heard[state.selfId] = round;
        if (roundOpen) {
            confirmRound();
        }
    }

    private boolean confirmRound() {
        if (state.quorum.reached(state.membership, heard) < round) {
            return false;
        }
        roundOpen = false;
        if (roundTicket > confirmedOrAborted()) {
            confirm(roundTicket, roundIndex);
        }
        for (int peer = 0; peer < remoteInRound.length; peer++) {
            if (remoteInRound[peer] != 0) {
                outbox.readResponse(peer, remoteInRound[peer], roundIndex);
                if (remoteWanted[peer] == remoteInRound[peer]) {
                    remoteWanted[peer] = 0;
                }
                remoteInRound[peer] = 0;
            }
        }
        return true;
    }

    long round() {
        return round;
    }

    long confirmed() {
        return confirmed;
    }

    long confirmedIndex() {
        return confirmedIndex;
    }

    long aborted() {
        return aborted;
    }
}
