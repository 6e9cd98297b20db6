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

    /** With {@code vote}, the hard state. It must be persisted before any message that depends on it is sent. */
    long term;
    int vote = NONE;
    boolean promisePending;
    boolean isShuttingDown;

    Role role = Role.FOLLOWER;
    int leaderId = NONE;
    /**
     * False while this member may have lost hard state or acknowledged entries. It then does not vote, and campaigns only if drafted
     * ({@link Elections}).
     */
    boolean mayVote = true;
    /**
     * True if acknowledged entries may have vanished from the end of the log. The member has no vote until it has caught up with the leader of a
     * later term.
     */
    boolean endLost;
    /** The latest term in which this member may have acknowledged an entry that it has since lost. */
    long endLostTerm;
    /** True if the log may lack entries that were acknowledged before an unclean stop; see {@link LogVerification}. */
    boolean isUnverified;
    /** True if this candidate had a majority in its previous round, and failed only because not every voter took part. */
    boolean needsAllVoters;
    /** True if this member is sick or has recovered only recently; see {@link SickMember}. */
    boolean isRecentlySick;
    boolean isVolumeFull;

    /**
     * The end of the log. {@code lastTermStart} is the first index of the last term, and {@code heldIndex} the highest index up to which the log is
     * intact and durable, by this member's durability level.
     */
    long lastIndex;
    long lastTerm;
    long lastTermStart;
    long heldIndex;
    long commitIndex;

    Membership membership;
    long configurationIndex;
    /** The index of the configuration entry that removed this member from the voters. The member may still campaign until that entry is committed. */
    long voteTakenIndex;

    RaftState(final int selfId, final RaftSettings settings, final RaftLog log) {
        this.selfId = selfId;
        membership = log.configuration();
        this.settings = settings;
        this.log = log;
    }

    boolean isLeader() {
        return role == Role.LEADER;
    }

    /** Returns true if this member is shutting down and there is another voter that could lead; see {@link Retirement}. */
    boolean isRetiring() {
        return isShuttingDown && (membership.voters() & ~(1L << selfId)) != 0;
    }

    /** Returns true if this member should leave leadership to another one, because it is sick, recently recovered or shutting down. */
    boolean isUnfit() {
        return isRecentlySick || isShuttingDown;
    }

    long termAt(final long index) {
        if (index > lastIndex) {
            return RaftLog.UNKNOWN;
        }
        return index >= lastTermStart && log.fault(index) == RaftLog.INTACT ? lastTerm : log.termAt(index);
    }

    /** Returns true if the log has no damaged entries. */
    boolean isIntact() {
        return log.faultyFrom(0) == RaftLog.NO_FAULT;
    }

    /** Returns true if this member is not known to have lost hard state or acknowledged entries, and may therefore vote. */
    boolean knowsItsPromises() {
        return mayVote && !endLost;
    }

    long termStart(final long index) {
        return index >= lastTermStart ? lastTermStart : log.termStart(index);
    }

    /** Sets the end of the log after recovery, a truncation or a snapshot installation. */
    void endsAt(final long index, final long termOfIt) {
        lastIndex = index;
        lastTerm = termOfIt;
        lastTermStart = index <= 0 || log.firstIndex() > index || log.fault(index) != RaftLog.INTACT ? index : log.termStart(index);
        heldIndex = Math.min(heldIndex, index);
    }

    void appended(final long index, final long termOfIt) {
        if (termOfIt != lastTerm) {
            check(termOfIt > lastTerm, "a term went back in the log");
            lastTerm = termOfIt;
            lastTermStart = lastIndex + 1;
        }
        lastIndex = index;
    }

    /**
     * Returns the highest index up to {@code hintIndex} whose term does not exceed {@code hintTerm}, but at least {@code floor}. Later entries cannot
     * match the other log. The search skips a term at a time (Raft paper §5.3).
     */
    long lastIndexNotAbove(final long hintIndex, final long hintTerm, final long floor) {
        long index = Math.min(hintIndex, lastIndex);
        while (index > floor) {
            final long termOfIt = termAt(index);
            if (termOfIt == RaftLog.UNKNOWN || termOfIt <= hintTerm) {
                return index;
            }
            index = Math.min(index, termStart(index)) - 1;
        }
        return Math.max(index, floor);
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
        promisePending = true;
    }

    /** Switches to the latest configuration in the log, after an append, truncation, repair or snapshot installation. */
    void adoptConfiguration() {
        final Membership newest = log.configuration();
        configurationIndex = log.configurationIndex();
        if (membership.isVoter(selfId) && !newest.isVoter(selfId)) {
            voteTakenIndex = configurationIndex;
        }
        membership = newest;
    }

    /**
     * Returns true if this member is a voter, or was removed by an entry that is not known to be committed (§4.2.2). A removed member may be the only
     * one with that entry, in which case no other member can win. Its own vote counts only if it is a voter.
     */
    boolean isElectable() {
        return membership.isVoter(selfId) || voteTakenIndex > commitIndex;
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
