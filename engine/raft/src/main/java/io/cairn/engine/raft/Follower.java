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
    private long appendToIndex;
    /** The first entry to append. Valid after {@link Outcome#APPEND}, and then equal to the last index + 1. */
    private long appendFromIndex;
    /** The first entry to remove, which is above the commit index. Valid while {@link #truncating}. */
    private long truncateFromIndex;
    /** True from {@link Outcome#TRUNCATE} until the owner reports the truncation. No message is accepted meanwhile. */
    private boolean truncating;
    /** The highest ReadIndex round received from the leader of this term. */
    private long receivedReadRound;
    /**
     * The index in the last acknowledgement sent in this term. {@link #lastAckRound} is the round in the last response, and never above
     * {@link #receivedReadRound}.
     */
    private long lastAckIndex;
    private long lastAckRound;
    /** When that acknowledgement was sent. Valid if {@link #lastAckIndex} is not 0. */
    private long lastAckNs;
    /**
     * True if the current AppendEntries message cannot be matched past a damaged entry. {@link #blockedAckNs} is the last time that such a message
     * was acknowledged.
     */
    private boolean isBlockedByDamage;
    private long blockedAckNs;
    /** With {@link #waitingRound}, identifies the AppendEntries message that is waiting for space in the log. Negative if no message is waiting. */
    private long waitingIndex = RaftState.NONE;
    private long waitingRound;
    /** The entry that last failed the consistency check in this term, or 0 if damage may have caused that. */
    private long missingIndex;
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
        appendToIndex = 0;
        receivedReadRound = 0;
        missingIndex = 0;
        lastAckIndex = 0;
        lastAckRound = 0;
        waitingIndex = RaftState.NONE;
        blockedAckNs = state.nowNs - state.settings.heartbeatNs;
    }

    /** Handles an AppendEntries message from the current leader and returns an {@link Outcome}. */
    int onAppend(final Message message, final EntryTerms entries) {
        receivedReadRound = Math.max(receivedReadRound, message.readRound);
        announcedCommit = Math.max(announcedCommit, message.commitIndex);
        final long previous = message.logIndex;
        if (!passesConsistencyCheck(previous, message.logTerm)) {
            final long hintIndex = state.lastIndexWithTermAtMost(Math.min(previous, state.lastIndex), message.logTerm, state.commitIndex);
            missingIndex = state.isLogIntact() ? previous : 0;
            outbox.reject(message.from, previous, hintIndex, Math.max(0, state.termAt(hintIndex)));
            return Outcome.DONE;
        }
        leaderCommit = Math.max(leaderCommit, message.commitIndex);
        appendToIndex = previous + entries.count();
        final long first = firstNewIndex(previous, entries);
        if (first < 0) {
            truncateFromIndex = -first;
            RaftState.check(truncateFromIndex > state.commitIndex, "a leader contradicts a committed entry");
            truncating = true;
            return Outcome.TRUNCATE;
        }
        if (first > appendToIndex) {
            final long commitBefore = state.commitIndex;
            advanceMatched(appendToIndex);
            if (entries.count() == 0 && state.commitIndex > commitBefore && isJustAcknowledged(previous)) {
                return Outcome.DONE;
            }
            if (!isBlockedByDamage) {
                outbox.acknowledge(message.from);
            } else if (isBlockedAckDue()) {
                blockedAckNs = state.nowNs;
                outbox.acknowledge(message.from);
            }
            return Outcome.DONE;
        }
        advanceMatched(first - 1);
        appendFromIndex = first;
        acknowledgeProgress();
        return Outcome.APPEND;
    }

    /**
     * Returns true if the answer to a commit index update would only repeat the last acknowledgement. To the leader, an omitted answer is a lost
     * message. If that acknowledgement was lost too, the answer to a heartbeat replaces it, at most one heartbeat later than otherwise.
     */
    private boolean isJustAcknowledged(final long index) {
        final boolean isRepetition = index == lastAckIndex && receivedReadRound == lastAckRound;
        return state.settings.isGatherCommits && isRepetition && state.nowNs - lastAckNs < state.settings.heartbeatNs / 2;
    }

    /** Remembers an AppendEntries message whose entries did not all fit in the log. The owner delivers it again until there is space. */
    void onNoSpace(final Message message) {
        waitingIndex = message.logIndex;
        waitingRound = message.readRound;
    }

    /**
     * Returns true if this is a redelivery of the message that was waiting for space in the log. A redelivery does not show that the leader is still
     * alive.
     */
    boolean isRedelivery(final Message message) {
        return message.logIndex == waitingIndex && message.readRound == waitingRound;
    }

    boolean isWaitingForSpace() {
        return waitingIndex != RaftState.NONE;
    }

    void clearWaiting() {
        waitingIndex = RaftState.NONE;
    }

    /** Returns true if the leader's entry at {@code index} has failed the consistency check and has not arrived since, and the log has no damage. */
    boolean lacksEntry(final long index) {
        return index == missingIndex && index > matchedIndex && state.isLogIntact() && !state.isEndLost;
    }

    /** The AppendEntries consistency check. Committed entries always pass, because they match the log of every later leader. */
    private boolean passesConsistencyCheck(final long index, final long term) {
        return index <= state.commitIndex || index <= state.lastIndex && state.termAt(index) == term;
    }

    /**
     * Returns the index of the message's first entry that is not in the log yet. If an entry conflicts with the log, returns the negated index of
     * that entry instead.
     */
    private long firstNewIndex(final long previous, final EntryTerms entries) {
        final int count = entries.count();
        isBlockedByDamage = false;
        for (int i = (int)Math.min(count, Math.max(0, state.commitIndex - previous)); i < count; i++) {
            final long index = previous + 1 + i;
            if (index > state.lastIndex) {
                // If damage has erased the term of the last entry, nothing can be appended after it. The snapshot that this member has requested will
                // reset the log.
                isBlockedByDamage = state.lastTerm == RaftLog.UNKNOWN;
                appendToIndex = isBlockedByDamage ? index - 1 : appendToIndex;
                return index;
            }
            final long own = state.termAt(index);
            if (own == entries.term(i)) {
                continue;
            }
            if (own == RaftLog.UNKNOWN || state.log.fault(index - 1) != RaftLog.INTACT) {
                // This entry or its predecessor is damaged, so a conflict cannot be resolved before the repair. The entry does not count as matched
                // yet.
                appendToIndex = index - 1;
                isBlockedByDamage = true;
                return index;
            }
            return -index;
        }
        return appendToIndex + 1;
    }

    /**
     * Rate-limits acknowledgements while a damaged entry blocks replication. Otherwise each acknowledgement would make the leader resend the entries
     * after the damage, which would be rejected again, in a busy loop. Progress is acknowledged at once, anything else twice per heartbeat interval.
     */
    private boolean isBlockedAckDue() {
        return durableMatchedIndex() > lastAckIndex || receivedReadRound > lastAckRound ||
            state.nowNs - blockedAckNs >= state.settings.heartbeatNs / 2;
    }

    private void advanceMatched(final long index) {
        matchedIndex = Math.max(matchedIndex, index);
        advanceCommit();
    }

    /** Called after the owner has appended the current message's entries up to {@code index}. */
    void onAppended(final long index) {
        RaftState.check(index <= appendToIndex, "a follower appended what it was not given");
        advanceMatched(index);
        acknowledgeProgress();
    }

    /**
     * Acknowledges only if the acknowledged index or the ReadIndex round has advanced. Entries that are not durable yet are acknowledged after their
     * fsync.
     */
    private void acknowledgeProgress() {
        if (state.leaderId != RaftState.NONE && (durableMatchedIndex() > lastAckIndex || receivedReadRound > lastAckRound)) {
            outbox.acknowledge(state.leaderId);
        }
    }

    /** Starts truncating the log from a damaged, uncommitted entry on. The preceding entry must be intact. */
    void beginTruncation(final long index) {
        RaftState.check(index > state.commitIndex, "a committed entry is given up");
        truncateFromIndex = index;
        truncating = true;
    }

    /**
     * Returns true if the log durably matches the leader's up to an entry of the leader's own term. Any entry that this member acknowledged in an
     * earlier term is then either in the log or was never committed.
     */
    boolean isCaughtUpWithTerm() {
        final long durable = durableMatchedIndex();
        return state.leaderId != RaftState.NONE && !state.isLeader() && durable > 0 && state.termAt(durable) == state.term;
    }

    /** Records the index and ReadIndex round of an AppendEntries response that has been sent. */
    void onResponseSent(final Message message) {
        lastAckRound = message.readRound;
        if (message.type == Message.APPEND_RESPONSE) {
            lastAckIndex = message.logIndex;
            lastAckNs = state.nowNs;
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
        advanceMatched(state.commitIndex);
        if (state.leaderId != RaftState.NONE) {
            outbox.acknowledge(state.leaderId);
        }
    }

    void onDurable() {
        acknowledgeProgress();
    }

    /** Caps the index that this follower acknowledges. This is always safe, because to the leader it looks like a delayed message. */
    void limitAcknowledgements(final long indexMax) {
        final boolean isRaised = indexMax > acknowledgedIndexMax;
        acknowledgedIndexMax = indexMax;
        if (isRaised && !state.isLeader() && indexMax > lastAckIndex) {
            acknowledgeProgress();
        }
    }

    /** Sets what acknowledgements say about the volume. A command may be waiting for that, so the last one is repeated if it has become outdated. */
    void onVolumeStatus(final boolean isFull, final long asOfIndex) {
        final boolean isSettled = asOfIndex >= lastAckIndex;
        final long fullIndex = isSettled && isWaitingForSpace() ? Long.MAX_VALUE : asOfIndex;
        final boolean hasSettled = isSettled && state.fullAsOfIndex < lastAckIndex;
        final boolean isOutdated = state.isVolumeFull && (!isFull || hasSettled);
        state.isVolumeFull = isFull;
        state.fullAsOfIndex = fullIndex;
        final boolean hasAcknowledged = !state.isLeader() && state.leaderId != RaftState.NONE && lastAckIndex > 0;
        if (isOutdated && hasAcknowledged && !isBlockedByDamage) {
            outbox.acknowledge(state.leaderId);
        }
    }

    /** Returns the index to send in the next acknowledgement. */
    long indexToAcknowledge() {
        return Math.min(durableMatchedIndex(), acknowledgedIndexMax);
    }

    private void advanceCommit() {
        final long committed = Math.min(leaderCommit, matchedIndex);
        if (committed > state.commitIndex) {
            RaftState.check(committed <= state.lastIndex, "a follower commits an entry that is not in its log");
            state.commitIndex = committed;
        }
    }

    long durableMatchedIndex() {
        return Math.min(state.durableIndex, matchedIndex);
    }

    long matchedIndex() {
        return matchedIndex;
    }

    long announcedCommit() {
        return announcedCommit;
    }

    long receivedReadRound() {
        return receivedReadRound;
    }

    long appendFromIndex() {
        return appendFromIndex;
    }

    long appendToIndex() {
        return appendToIndex;
    }

    long truncateFromIndex() {
        return truncateFromIndex;
    }

    boolean isTruncating() {
        return truncating;
    }

    /** Returns true while the hard state is being persisted or the log is being truncated. The core accepts no messages during that time. */
    boolean isBusy() {
        return state.isHardStatePending || truncating;
    }
}
