package io.cairn.engine.raft;

/**
 * Takes entries from a leader: the consistency check (dissertation §3.5), what to cut, what to append, what may be acknowledged and committed.
 *
 * <p>Acknowledged is the smaller of what is held by the durability level and what was checked against this leader's log in this term: a tail that
 * an earlier leader left may be durable and still be cut.
 */
final class Follower {
    private final RaftState state;
    private final Outbox outbox;
    /** Highest index checked against the log of the present leader. What is committed is in every leader's log (§3.6.3). */
    private long matchedIndex;
    private long leaderCommit;
    /** The highest commit index that the present leader has announced, whether or not this log matches. */
    private long announcedCommit;
    /** Up to here the entries of the message under way match, once they are appended. */
    private long offeredIndex;
    private long appendFrom;
    private long truncateFrom;
    private boolean truncating;
    private long heardRound;
    private long toldIndex;
    private long toldRound;
    /** The message under way reaches a damaged entry of which nothing is known, and when a leader was last told where that begins. */
    private boolean blocked;
    private long blockedToldNs;
    /** What tells the message that waits for room in the log from others; below zero where none does. */
    private long waitingIndex = RaftState.NONE;
    private long waitingRound;
    private long acknowledgedIndexMax = Long.MAX_VALUE;

    Follower(final RaftState state, final Outbox outbox) {
        this.state = state;
        this.outbox = outbox;
    }

    void onNewTerm() {
        matchedIndex = state.commitIndex;
        leaderCommit = 0;
        announcedCommit = 0;
        offeredIndex = 0;
        heardRound = 0;
        toldIndex = 0;
        toldRound = 0;
        waitingIndex = RaftState.NONE;
        blockedToldNs = state.nowNs - state.settings.heartbeatNs();
    }

    /** @return the outcome, as {@link RaftCore#onMessage} gives it. */
    int onAppend(final Message message, final EntryTerms entries) {
        heardRound = Math.max(heardRound, message.readRound);
        announcedCommit = Math.max(announcedCommit, message.commitIndex);
        final long previous = message.logIndex;
        if (!matches(previous, message.logTerm)) {
            final long hintIndex = state.lastIndexNotAbove(Math.min(previous, state.lastIndex), message.logTerm, state.commitIndex);
            outbox.reject(message.from, previous, hintIndex, Math.max(0, state.termAt(hintIndex)));
            return Outcome.DONE;
        }
        leaderCommit = Math.max(leaderCommit, message.commitIndex);
        offeredIndex = previous + entries.count();
        final long first = firstNew(previous, entries);
        if (first < 0) {
            truncateFrom = -first;
            RaftState.check(truncateFrom > state.commitIndex, "a leader contradicts a committed entry");
            truncating = true;
            return Outcome.TRUNCATE;
        }
        if (first > offeredIndex) {
            matchedUpTo(offeredIndex);
            if (!blocked) {
                outbox.acknowledge(message.from);
            } else if (isTimeToTellAgain()) {
                blockedToldNs = state.nowNs;
                outbox.acknowledge(message.from);
            }
            return Outcome.DONE;
        }
        matchedUpTo(first - 1);
        appendFrom = first;
        acknowledgeNews();
        return Outcome.APPEND;
    }

    /** The log has no room for all that a message brings: it is offered again and again until there is. */
    void onNoRoom(final Message message) {
        waitingIndex = message.logIndex;
        waitingRound = message.readRound;
    }

    /** @return true when a message is the one that waited for room. What it says about the leader that sent it is old, and grows older. */
    boolean isOfferedAgain(final Message message) {
        return message.logIndex == waitingIndex && message.readRound == waitingRound;
    }

    void clearWaiting() {
        waitingIndex = RaftState.NONE;
    }

    /** The prefix that is committed matches that of every later leader. */
    private boolean matches(final long index, final long term) {
        return index <= state.commitIndex || index <= state.lastIndex && state.termAt(index) == term;
    }

    /** The first entry that is not in the log; below zero, negated: the first one that contradicts it. */
    private long firstNew(final long previous, final EntryTerms entries) {
        final int count = entries.count();
        blocked = false;
        for (int i = (int)Math.min(count, Math.max(0, state.commitIndex - previous)); i < count; i++) {
            final long index = previous + 1 + i;
            if (index > state.lastIndex) {
                // Damage has left no trace of the entry that this one would continue. The snapshot that the member has asked for restarts the log.
                blocked = state.lastTerm == RaftLog.UNKNOWN;
                offeredIndex = blocked ? index - 1 : offeredIndex;
                return index;
            }
            final long own = state.termAt(index);
            if (own == entries.term(i)) {
                continue;
            }
            if (own == RaftLog.UNKNOWN || state.log.fault(index - 1) != RaftLog.INTACT) {
                // Whether it contradicts, or what stands before it, is not known before the damaged entries are repaired: it counts for nothing yet.
                offeredIndex = index - 1;
                blocked = true;
                return index;
            }
            return -index;
        }
        return offeredIndex + 1;
    }

    /**
     * Told at once each time, a leader would begin to send at once each time, and what lies behind the damage would be refused, without end: news are
     * told at once, and the rest as often as the leader must hear of this member.
     */
    private boolean isTimeToTellAgain() {
        return acknowledgedIndex() > toldIndex || heardRound > toldRound || state.nowNs - blockedToldNs >= state.settings.heartbeatNs() / 2;
    }

    private void matchedUpTo(final long index) {
        matchedIndex = Math.max(matchedIndex, index);
        advanceCommit();
    }

    /** The owner appended entries of the message under way. */
    void onAppended(final long index) {
        RaftState.check(index <= offeredIndex, "a follower appended what it was not given");
        matchedUpTo(index);
        acknowledgeNews();
    }

    /** Entries that are not held yet are no news: their acknowledgement follows the force. */
    private void acknowledgeNews() {
        if (state.leaderId != RaftState.NONE && (acknowledgedIndex() > toldIndex || heardRound > toldRound)) {
            outbox.acknowledge(state.leaderId);
        }
    }

    /** A damaged entry is given up, and all behind it: the one before it is whole. */
    void cut(final long index) {
        RaftState.check(index > state.commitIndex, "a committed entry is given up");
        truncateFrom = index;
        truncating = true;
    }

    /** Everything up to an entry of the present leader's own term is held: whatever was promised before is among it, or was never committed. */
    boolean isCaughtUpWithTerm() {
        final long held = acknowledgedIndex();
        return state.leaderId != RaftState.NONE && !state.isLeader() && held > 0 && state.termAt(held) == state.term;
    }

    /** An acknowledgement is on its way. */
    void onTold(final Message message) {
        toldRound = message.readRound;
        if (message.type == Message.APPEND_RESPONSE) {
            toldIndex = message.logIndex;
        }
    }

    void onTruncated() {
        truncating = false;
        matchedIndex = Math.min(matchedIndex, state.lastIndex);
    }

    /** Everything up to a snapshot's last entry is committed, so it matches. */
    void onSnapshotInstalled() {
        truncating = false;
        matchedIndex = Math.min(matchedIndex, state.lastIndex);
        matchedUpTo(state.commitIndex);
        if (state.leaderId != RaftState.NONE) {
            outbox.acknowledge(state.leaderId);
        }
    }

    void onHeld() {
        acknowledgeNews();
    }

    /** Acknowledging less than is held is always safe: it looks like a delayed message. */
    void limitAcknowledgements(final long indexMax) {
        final boolean isRaised = indexMax > acknowledgedIndexMax;
        acknowledgedIndexMax = indexMax;
        if (isRaised && !state.isLeader() && indexMax > toldIndex) {
            acknowledgeNews();
        }
    }

    /** @return the index that the next acknowledgement names. */
    long indexToTell() {
        return Math.min(acknowledgedIndex(), acknowledgedIndexMax);
    }

    private void advanceCommit() {
        final long committed = Math.min(leaderCommit, matchedIndex);
        if (committed > state.commitIndex) {
            state.commitIndex = committed;
        }
    }

    long acknowledgedIndex() {
        return Math.min(state.heldIndex, matchedIndex);
    }

    long announcedCommit() {
        return announcedCommit;
    }

    long heardRound() {
        return heardRound;
    }

    long appendFrom() {
        return appendFrom;
    }

    long offeredIndex() {
        return offeredIndex;
    }

    long truncateFrom() {
        return truncateFrom;
    }

    boolean isTruncating() {
        return truncating;
    }

    /** Term and vote are being stored, or the log is being truncated: no message is taken meanwhile. */
    boolean isBusy() {
        return state.promisePending || truncating;
    }
}
