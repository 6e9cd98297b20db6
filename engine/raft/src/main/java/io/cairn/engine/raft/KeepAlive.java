package io.cairn.engine.raft;

/**
 * Decides when the leader sends one peer a keep-alive: a heartbeat that overtakes the entries in flight. Ordinary heartbeats stay in order with the
 * entries, so that they detect lost ones, and on a slow path a large entry delays them beyond the election timeout.
 *
 * <p>A keep-alive is AppendEntries for index 0, which passes every consistency check and matches nothing. So it is safe in any order, and every
 * release acknowledges it. It does not show that entries get through. Keep-alives therefore end once replication to the peer makes no progress, and
 * the election timer and CheckQuorum then replace a leader that cannot replicate. In a new term they begin only after the peer has answered.
 *
 * <p>Owned by the thread that drives the core.
 */
final class KeepAlive {
    /** How long keep-alives continue while nothing arrives at the peer, in maximum election timeouts. */
    static final int STALL_TIMEOUTS = 5;
    /** How long one message may take, likewise. Its parts cannot be authenticated before it is complete, so they must not count forever. */
    static final int MESSAGE_TIMEOUTS = 200;

    private final RaftState state;
    /** No keep-alive is sent from the earlier of these two times on. */
    private long stallDeadlineNs;
    private long messageDeadlineNs;
    /** The {@link Message#partialBytes()} of the peer's latest acknowledgement. */
    private long partialBytes;
    /** The leader's last index at the previous heartbeat. */
    private long expectedIndex;
    /** The entry that was last sent to repair the peer's log, or 0. */
    private long repairIndex;
    /** True if the last heartbeat found the peer late, but not stalled. */
    private boolean isActive;
    private boolean isDue;

    KeepAlive(final RaftState state) {
        this.state = state;
    }

    void reset() {
        stallDeadlineNs = state.nowNs;
        messageDeadlineNs = state.nowNs;
        partialBytes = 0;
        expectedIndex = 0;
        repairIndex = 0;
        isActive = false;
        isDue = false;
    }

    /** Starts the wait for the next message, because the peer has received one or had none outstanding. */
    void renew() {
        stallDeadlineNs = state.nowNs + STALL_TIMEOUTS * state.settings.electionTimeoutMaxNs;
        messageDeadlineNs = state.nowNs + MESSAGE_TIMEOUTS * state.settings.electionTimeoutMaxNs;
    }

    /** Entries for a repair delay heartbeats too. A repeated request is no progress. */
    void onRepairSent(final long index) {
        if (index != repairIndex) {
            repairIndex = index;
            renew();
        }
    }

    /** Records how much of an incomplete message the peer has. Returns true if more has arrived. */
    boolean onPartialBytes(final long bytes) {
        final boolean isReceiving = bytes != 0 && bytes != partialBytes;
        partialBytes = bytes;
        if (isReceiving) {
            stallDeadlineNs = state.nowNs + STALL_TIMEOUTS * state.settings.electionTimeoutMaxNs;
        }
        return isReceiving;
    }

    /** Called once per heartbeat interval. A peer that answers within that interval gets no keep-alives. */
    void onHeartbeat(final long matchIndex, final long lastContactNs) {
        final boolean isSilent = state.nowNs - lastContactNs >= 2 * state.settings.heartbeatNs;
        final boolean isLate = matchIndex < expectedIndex || partialBytes != 0 || isSilent;
        expectedIndex = state.lastIndex;
        isActive = isLate && state.nowNs - stallDeadlineNs < 0 && state.nowNs - messageDeadlineNs < 0;
        request();
    }

    /** Makes a keep-alive due if an ordinary heartbeat would be late. */
    void request() {
        isDue = isActive;
    }

    boolean isDue() {
        return isDue;
    }

    void onSent() {
        isDue = false;
    }
}
