package io.cairn.engine.raft;

/**
 * The state that all parts of the Raft core share: the hard state, the position of the log, and the membership. The fields are plain because one
 * thread drives the whole core.
 */
final class RaftState {
    static final int NONE = -1;

    final int selfId;
    final RaftSettings settings;
    final RaftLog log;
    final Quorum quorum = new Quorum();

    /** The monotonic time of the latest {@link RaftCore#onTime} call. */
    long nowNs;

    /**
     * The current term, which never decreases. With {@link #vote} it is the hard state, which is persisted before any message that depends on it is
     * sent.
     */
    long term;
    /** The member voted for in {@link #term}, or {@link #NONE}. Once cast, it does not change within the term. */
    int vote = NONE;
    /** True from a change of {@link #term} or {@link #vote} until the owner reports that both are persisted. */
    boolean isHardStatePending;
    /** With {@link #persistedVote}, the hard state that the owner last reported as persisted. Only {@link Invariants} reads the two. */
    long persistedTerm;
    int persistedVote = NONE;
    /** Set by {@link RaftCore#beginShutdown}, and never cleared. */
    boolean isShuttingDown;

    Role role = Role.FOLLOWER;
    /**
     * The leader of {@link #term}, or {@link #NONE} if it is unknown, as it always is to a candidate. Equals {@link #selfId} exactly if {@link #role}
     * is leader.
     */
    int leaderId = NONE;
    /**
     * False while this member may have lost hard state or acknowledged entries. It then does not vote, and campaigns only if no other log can win
     * ({@link Elections}).
     */
    boolean mayVote = true;
    /**
     * True if acknowledged entries may have vanished from the end of the log. The member has no vote until it has caught up with the leader of a
     * later term.
     */
    boolean isEndLost;
    /** The latest term in which this member may have acknowledged an entry that it has since lost. */
    long endLostTerm;
    /** True if the log may lack entries that were acknowledged before an unclean stop; see {@link LogVerification}. */
    boolean isLogUnverified;
    /** True if this candidate had a majority in its previous round, and failed only because not every voter took part. */
    boolean needsAllVoters;
    /** True if this member is sick or has recovered only recently; see {@link SickMember}. */
    boolean isRecentlySick;
    /** True while this member has no space for commands that may grow the state. Only its acknowledgements use it. */
    boolean isVolumeFull;
    /** The entries up to this index have not changed that, and will not. It is {@link Long#MAX_VALUE} if no entry can. */
    long fullAsOfIndex = Long.MAX_VALUE;
    /** True if a subscriber waits for this member to apply entries. */
    boolean hasSubscribers;

    /** The last index of the log, or of the snapshot if the log is empty. Only a truncation or a snapshot installation lowers it. */
    long lastIndex;
    /** The term of the entry at {@link #lastIndex}, or {@link RaftLog#UNKNOWN} if damage has erased it. */
    long lastTerm;
    /**
     * The entries from this index to {@link #lastIndex} have {@link #lastTerm}. If the log is damaged or compacted, the term may have started
     * earlier.
     */
    long lastTermStart;
    /**
     * The durable index: the log is intact and durable up to it, by this member's durability level. Never above {@link #lastIndex}. A truncation, a
     * snapshot installation or newly found damage can lower it.
     */
    long durableIndex;
    /**
     * The highest index known to be committed. Never above {@link #lastIndex}, but it may be above {@link #durableIndex}. It decreases only if a
     * snapshot that repairs the log leaves the log shorter.
     */
    long commitIndex;

    /** The latest configuration in the log, committed or not. {@link #configurationIndex} is the index of its entry. */
    Membership membership;
    long configurationIndex;
    /**
     * The index of the configuration entry that last removed this member from the voters; after a restart, of the latest configuration entry. The
     * member may still campaign until that entry is committed.
     */
    long voterRemovedIndex;

    RaftState(final int selfId, final RaftSettings settings, final RaftLog log) {
        this.selfId = selfId;
        membership = log.configuration();
        this.settings = settings;
        this.log = log;
    }

    boolean isLeader() {
        return role == Role.LEADER;
    }

    /** Returns true if this member is shutting down and there is another voter that could lead; see {@link GracefulShutdown}. */
    boolean isRetiring() {
        return isShuttingDown && (membership.voters() & ~(1L << selfId)) != 0;
    }

    /** Returns true if this member should leave leadership to another one, because it is sick, recently recovered or shutting down. */
    boolean isUnfitToLead() {
        return isRecentlySick || isShuttingDown;
    }

    long termAt(final long index) {
        if (index > lastIndex) {
            return RaftLog.UNKNOWN;
        }
        return index >= lastTermStart && log.fault(index) == RaftLog.INTACT ? lastTerm : log.termAt(index);
    }

    /** Returns true if the log has no damaged entries. */
    boolean isLogIntact() {
        return log.faultyFrom(0) == RaftLog.NO_FAULT;
    }

    /** Returns true if this member is not known to have lost hard state or acknowledged entries, and may therefore vote. */
    boolean hasHardState() {
        return mayVote && !isEndLost;
    }

    long termStart(final long index) {
        return index >= lastTermStart ? lastTermStart : log.termStart(index);
    }

    /** Sets the end of the log after recovery, a truncation or a snapshot installation. */
    void setLogEnd(final long index, final long entryTerm) {
        lastIndex = index;
        lastTerm = entryTerm;
        lastTermStart = index <= 0 || log.firstIndex() > index || log.fault(index) != RaftLog.INTACT ? index : log.termStart(index);
        durableIndex = Math.min(durableIndex, index);
    }

    void onAppended(final long index, final long entryTerm) {
        Invariants.checkDurableIndex(this);
        if (entryTerm != lastTerm) {
            check(entryTerm > lastTerm, "a term went back in the log");
            lastTerm = entryTerm;
            lastTermStart = lastIndex + 1;
        }
        lastIndex = index;
    }

    /**
     * Returns the highest index up to {@code hintIndex} whose term does not exceed {@code hintTerm}, but at least {@code indexMin}. Later entries
     * cannot match the other log. The search skips a term at a time (Raft paper §5.3).
     */
    long lastIndexWithTermAtMost(final long hintIndex, final long hintTerm, final long indexMin) {
        long index = Math.min(hintIndex, lastIndex);
        while (index > indexMin) {
            final long entryTerm = termAt(index);
            if (entryTerm == RaftLog.UNKNOWN || entryTerm <= hintTerm) {
                return index;
            }
            index = Math.min(index, termStart(index)) - 1;
        }
        return Math.max(index, indexMin);
    }

    /** The election restriction (§3.6.1): returns true if a log with the given last entry is at least as up to date as this member's. */
    boolean isUpToDate(final long otherIndex, final long otherTerm) {
        return otherTerm > lastTerm || otherTerm == lastTerm && otherIndex >= lastIndex;
    }

    /** Enters a higher term with no vote cast, and marks the hard state as needing to be persisted. */
    void enterTerm(final long newTerm) {
        check(newTerm > term, "a term is entered only once");
        term = newTerm;
        vote = NONE;
        isHardStatePending = true;
    }

    /** Casts this term's vote, and marks the hard state as needing to be persisted. */
    void castVote(final int candidate) {
        Invariants.checkVoteUnused(this);
        vote = candidate;
        isHardStatePending = true;
    }

    /** Switches to the latest configuration in the log, after an append, truncation, repair or snapshot installation. */
    void adoptConfiguration() {
        final Membership newest = log.configuration();
        configurationIndex = log.configurationIndex();
        if (membership.isVoter(selfId) && !newest.isVoter(selfId)) {
            voterRemovedIndex = configurationIndex;
        }
        membership = newest;
    }

    /**
     * Returns true if this member is a voter, or was removed by an entry that is not known to be committed (§4.2.2). A removed member may be the only
     * one with that entry, in which case no other member can win. Its own vote counts only if it is a voter.
     */
    boolean isElectable() {
        return membership.isVoter(selfId) || voterRemovedIndex > commitIndex;
    }

    /** Returns true if a committed configuration leaves this member out. A quorum of its voters has that entry, so no election needs this log. */
    boolean isRemovalCommitted() {
        return !membership.isMember(selfId) && configurationIndex <= commitIndex;
    }

    void becomeFollower(final int leader) {
        role = membership.isVoter(selfId) ? Role.FOLLOWER : Role.LEARNER;
        leaderId = leader;
    }

    static void check(final boolean condition, final String what) {
        if (!condition) {
            throw new IllegalStateException("raft invariant broken: " + what);
        }
    }
}
