package io.cairn.engine.raft;

/**
 * The follower's side of log replication (dissertation §3.5). Runs the consistency check and decides which entries to truncate, append, acknowledge
 * and commit.
 *
 * <p>A follower acknowledges only entries that are both durable, by its durability level, and matched against the current leader's log in this term.
 * Durability alone is not enough: a durable suffix from an earlier leader may still be truncated.
 */
final class Follower {
    private final RaftState state;
    private final Outbox outbox;
    /**
     * The highest index known to match the current leader's log; never above {@link RaftState#lastIndex}. Each term starts it at the commit index,
     * because every leader has all committed entries (§3.6.3).
     */
    private long matchedIndex;
    /** The highest commit index in this term's messages that passed the consistency check. Only entries up to {@link #matchedIndex} commit by it. */
    private long leaderCommit;
    /** The highest commit index that the present leader has announced, whether or not this log matches. */
    private long announcedCommit;
    /** The highest index that matches the leader's log once the entries of the current AppendEntries message are appended. */
    private long offeredIndex;
    /** The first entry to append. Valid after {@link Outcome#APPEND}, and then equal to the last index + 1. */
    private long appendFrom;
    /** The first entry to remove, which is above the commit index. Valid while {@link #truncating}. */
    private long truncateFrom;
    /** True from {@link Outcome#TRUNCATE} until the owner reports the truncation. No message is accepted meanwhile. */
    private boolean truncating;
    /** The highest ReadIndex round received from the leader of this term. */
    private long heardRound;
    /**
     * The index in the last acknowledgement sent in this term. {@link #toldRound} is the round in the last response, and never above
     * {@link #heardRound}.
     */
    private long toldIndex;
    private long toldRound;
    /**
     * True if the current AppendEntries message cannot be matched past a damaged entry. {@link #blockedToldNs} is the last time that such a message
     * was acknowledged.
     */
    private boolean blocked;
    private long blockedToldNs;
    /** With {@link #waitingRound}, identifies the AppendEntries message that is waiting for space in the log. Negative if no message is waiting. */
    private long waitingIndex = RaftState.NONE;
    private long waitingRound;
    /** No acknowledgement names a higher index. The owner sets it to slow the leader down, and a new term does not reset it. */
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

    /** Handles an AppendEntries message from the current leader and returns an {@link Outcome}. */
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

    /** Remembers an AppendEntries message whose entries did not all fit in the log. The owner delivers it again until there is space. */
    void onNoRoom(final Message message) {
        waitingIndex = message.logIndex;
        waitingRound = message.readRound;
    }

    /**
     * Returns true if this is a redelivery of the message that was waiting for space in the log. A redelivery does not show that the leader is still
     * alive.
     */
    boolean isOfferedAgain(final Message message) {
        return message.logIndex == waitingIndex && message.readRound == waitingRound;
    }

    void clearWaiting() {
        waitingIndex = RaftState.NONE;
    }

    /** The AppendEntries consistency check. Committed entries always pass, because they match the log of every later leader. */
    private boolean matches(final long index, final long term) {
        return index <= state.commitIndex || index <= state.lastIndex && state.termAt(index) == term;
    }

    /**
     * Returns the index of the message's first entry that is not in the log yet. If an entry conflicts with the log, returns the negated index of
     * that entry instead.
     */
    private long firstNew(final long previous, final EntryTerms entries) {
        final int count = entries.count();
        blocked = false;
        for (int i = (int)Math.min(count, Math.max(0, state.commitIndex - previous)); i < count; i++) {
            final long index = previous + 1 + i;
            if (index > state.lastIndex) {
                // If damage has erased the term of the last entry, nothing can be appended after it. The snapshot that this member has requested will
                // reset the log.
                blocked = state.lastTerm == RaftLog.UNKNOWN;
                offeredIndex = blocked ? index - 1 : offeredIndex;
                return index;
            }
            final long own = state.termAt(index);
            if (own == entries.term(i)) {
                continue;
            }
            if (own == RaftLog.UNKNOWN || state.log.fault(index - 1) != RaftLog.INTACT) {
                // This entry or its predecessor is damaged, so a conflict cannot be resolved before the repair. The entry does not count as matched
                // yet.
                offeredIndex = index - 1;
                blocked = true;
                return index;
            }
            return -index;
        }
        return offeredIndex + 1;
    }

    /**
     * Rate-limits acknowledgements while a damaged entry blocks replication. Otherwise each acknowledgement would make the leader resend the entries
     * after the damage, which would be rejected again, in a busy loop. Progress is acknowledged at once, anything else twice per heartbeat interval.
     */
    private boolean isTimeToTellAgain() {
        return acknowledgedIndex() > toldIndex || heardRound > toldRound || state.nowNs - blockedToldNs >= state.settings.heartbeatNs() / 2;
    }

    private void matchedUpTo(final long index) {
        matchedIndex = Math.max(matchedIndex, index);
        advanceCommit();
    }

    /** Called after the owner has appended the current message's entries up to {@code index}. */
    void onAppended(final long index) {
        RaftState.check(index <= offeredIndex, "a follower appended what it was not given");
        matchedUpTo(index);
        acknowledgeNews();
    }

    /**
     * Acknowledges only if the acknowledged index or the ReadIndex round has advanced. Entries that are not durable yet are acknowledged after their
     * fsync.
     */
    private void acknowledgeNews() {
        if (state.leaderId != RaftState.NONE && (acknowledgedIndex() > toldIndex || heardRound > toldRound)) {
            outbox.acknowledge(state.leaderId);
        }
    }

    /** Starts truncating the log from a damaged, uncommitted entry on. The preceding entry must be intact. */
    void cut(final long index) {
        RaftState.check(index > state.commitIndex, "a committed entry is given up");
        truncateFrom = index;
        truncating = true;
    }

    /**
     * Returns true if the log durably matches the leader's up to an entry of the leader's own term. Any entry that this member acknowledged in an
     * earlier term is then either in the log or was never committed.
     */
    boolean isCaughtUpWithTerm() {
        final long held = acknowledgedIndex();
        return state.leaderId != RaftState.NONE && !state.isLeader() && held > 0 && state.termAt(held) == state.term;
    }

    /** Records the index and ReadIndex round of an AppendEntries response that has been sent. */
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

    /** Acknowledges an installed snapshot. All entries that it includes are committed, so they match the leader's log. */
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

    /** Caps the index that this follower acknowledges. This is always safe, because to the leader it looks like a delayed message. */
    void limitAcknowledgements(final long indexMax) {
        final boolean isRaised = indexMax > acknowledgedIndexMax;
        acknowledgedIndexMax = indexMax;
        if (isRaised && !state.isLeader() && indexMax > toldIndex) {
            acknowledgeNews();
        }
    }

    /** Returns the index to send in the next acknowledgement. */
    long indexToTell() {
        return Math.min(acknowledgedIndex(), acknowledgedIndexMax);
    }

    private void advanceCommit() {
        final long committed = Math.min(leaderCommit, matchedIndex);
        if (committed > state.commitIndex) {
            RaftState.check(committed <= state.lastIndex, "a follower commits an entry that is not in its log");
            state.commitIndex = committed;
        }
    }

    long acknowledgedIndex() {
        return Math.min(state.heldIndex, matchedIndex);
    }

    long matchedIndex() {
        return matchedIndex;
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

    /** Returns true while the hard state is being persisted or the log is being truncated. The core accepts no messages during that time. */
    boolean isBusy() {
        return state.promisePending || truncating;
    }
}
