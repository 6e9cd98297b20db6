package io.cairn.engine.raft;

/**
 * Leader election: randomised timeouts, PreVote (dissertation §9.6), voting, and the refusal to vote while in contact with a leader (§4.2.3).
 *
 * <p>A vote is part of the hard state in {@link RaftState}. It is counted or sent only after the owner of the core has persisted it. To save one
 * write latency, a candidate sends RequestVote while its own vote is still being persisted (§9.3). A crash can therefore lose the term and vote of a
 * candidate whose requests were already sent. Campaigning in that term again would be unsafe:
 * <ol>
 * <li>The candidate requests votes with a log that ends at entry 9. Entries 8 and 9 are not durable yet.</li>
 * <li>It crashes and restarts with a log that ends at entry 7.</li>
 * <li>Votes granted to the longer log arrive and elect it without entries 8 and 9.</li>
 * </ol>
 *
 * <p>No member campaigns while its hard state is being persisted, so the lost term can only be the stored term + 1. A member that is still in the
 * term it restarted with therefore skips one term when it campaigns, and sends RequestVote only after its own vote is persisted.
 *
 * <p>A member that is known to have lost entries (it has a new incarnation, or its log has lost its end) cannot vote. If an election needs every
 * voter ({@link Quorum#isElected}), that member abstains in favour of a log that is at least as up to date as its own. If its own log is the most up
 * to date, it is <i>drafted</i>: it campaigns, replicates its log, and transfers leadership ({@link SickMember}). This is safe because, as with a
 * removed member, its own vote is not counted in the quorum that elects it. A drafted member always starts with PreVote, which a majority grants only
 * for a term that its former incarnation cannot have won.
 *
 * <p>A member that is not a voter in its own configuration is drafted too, if it must refuse a candidate that counts it as one. Otherwise a majority
 * could be up and elect nobody:
 * <ol>
 * <li>Leader A of voters A, B and C appends the entry that makes learner D a voter. The entry reaches nobody.</li>
 * <li>B elects C, whose first entry reaches only D. C fails.</li>
 * <li>A needs D's vote, but D's log is newer. B needs A's vote, but A's log is newer. Only D can win.</li>
 * </ol>
 *
 * <p>Drafting changes who may ask for votes, not whose votes count. The winner's log is as up to date as those of a quorum of its configuration, so
 * it has every committed entry. A leader that is not a voter hands over once an entry of its term is committed ({@link Leader#isRemoved}).
 */
final class Elections {
    private static final int CAMPAIGN_DELAY_TIMEOUTS = 4;
    private static final long GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15L;

    private final RaftState state;
    private final Outbox outbox;
    /** The state of the generator of election timeouts. It depends only on the seed and the number of timeouts drawn. */
    private long randomState;
    /** When the election timer expires. Not used while this member leads. */
    private long deadlineNs;
    /** When this member last cast a vote, for itself or another. */
    private long votedNs;
    /** The term with which this process started. Constant after {@link #start}. */
    private long startTerm;
    /** True if the current election sends RequestVote only after this member's own vote is persisted. */
    private boolean isVoteRequestDeferred;
    /** True if a leadership transfer started the current election. */
    private boolean isTransferElection;
    /** When the last AppendEntries message from a leader arrived, not counting redeliveries. */
    private long leaderContactNs;
    /**
     * Bit mask of the members that granted the current PreVote round or election. It includes this member's own vote in an election only once that is
     * persisted. Each round starts with this mask and the next two empty.
     */
    private long grantedVoters;
    /** The subset of {@link #grantedVoters} whose logs are unverified. */
    private long unverifiedVoters;
    /** Bit mask of the members that cannot vote, and whose logs are no more up to date than this one. */
    private long abstainingVoters;
    /** True if the current round is a PreVote round. Meaningful only for a candidate. */
    private boolean isPreVoting;
    /**
     * True if a candidate with an older log has needed this member, which must then campaign even if it has no vote. Cleared when it starts an
     * election or hears from a leader.
     */
    private boolean isDrafted;

    Elections(final RaftState state, final Outbox outbox) {
        this.state = state;
        this.outbox = outbox;
        randomState = state.settings.seed;
    }

    /** Records the term at process start, which {@link #mayHaveLostTerm} needs, and starts the election timer. */
    void start() {
        startTerm = state.term;
        restartTimer();
    }

    void restartTimer() {
        final long rangeNs = state.settings.electionTimeoutMaxNs - state.settings.electionTimeoutMinNs + 1;
        deadlineNs = state.nowNs + state.settings.electionTimeoutMinNs + Long.remainderUnsigned(nextRandom(), rangeNs);
    }

    /** Delays this member's next campaign by several election timeouts, so that the other members can campaign first. */
    void delayCampaign() {
        restartTimer();
        deadlineNs += CAMPAIGN_DELAY_TIMEOUTS * state.settings.electionTimeoutMaxNs;
    }

    /** SplitMix64. The same seed gives the same sequence of election timeouts. */
    private long nextRandom() {
        randomState += GOLDEN_GAMMA;
        long mixed = randomState;
        mixed = (mixed ^ mixed >>> 30) * 0xBF58_476D_1CE4_E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D0_49BB_1331_11EBL;
        return mixed ^ mixed >>> 31;
    }

    /** Returns the bit mask of the members that have granted the current PreVote round or election. */
    long grantedVotes() {
        return grantedVoters;
    }

    long deadlineNs() {
        return deadlineNs;
    }

    boolean isTimerExpired() {
        return state.nowNs - deadlineNs >= 0;
    }

    /**
     * Returns true if this member may campaign. It must know the latest configuration, or the votes of removed members could elect a second leader.
     */
    boolean mayCampaign() {
        if (state.isHardStatePending || state.isLeader()) {
            return false;
        }
        final boolean isEligible = state.hasHardState() && state.isElectable() || isDrafted && !state.isRemovalCommitted();
        return isEligible && state.log.isConfigurationKnown() && !state.isRetiring();
    }

    void onLeaderContact() {
        isDrafted = false;
        state.needsAllVoters = false;
        leaderContactNs = state.nowNs;
        restartTimer();
    }

    /**
     * Returns true if this member leads, or heard from the leader within the minimum election timeout. PreVote and RequestVote for a higher term are
     * then ignored (§4.2.3).
     */
    private boolean hasLeaderContact() {
        if (state.isLeader()) {
            return true;
        }
        return state.leaderId != RaftState.NONE && state.nowNs - leaderContactNs < state.settings.electionTimeoutMinNs;
    }

    private boolean isQuorumAlone() {
        return Quorum.isQuorum(state.membership, 1L << state.selfId);
    }

    /**
     * Starts a PreVote round after an election timeout. A member with a vote starts the election directly if it is a quorum by itself or PreVote is
     * disabled.
     */
    void campaign() {
        restartTimer();
        state.needsAllVoters = state.role == Role.CANDIDATE && Quorum.isQuorum(state.membership, grantedVoters);
        final boolean hasVote = state.hasHardState() && state.membership.isVoter(state.selfId);
        if (hasVote && (isQuorumAlone() || !state.settings.isPreVote)) {
            startElection(false);
            return;
        }
        outbox.clear();
        state.role = Role.CANDIDATE;
        state.leaderId = RaftState.NONE;
        isPreVoting = true;
        clearVotes();
        countOwnVote();
        for (long rest = otherVoters(); rest != 0; rest &= rest - 1) {
            outbox.preVote(Long.numberOfTrailingZeros(rest), nextTerm());
        }
    }

    /** Starts an election: enters the next term, votes for this member and requests the votes of the others. */
    void startElection(final boolean isTransfer) {
        restartTimer();
        outbox.clear();
        state.role = Role.CANDIDATE;
        state.leaderId = RaftState.NONE;
        isVoteRequestDeferred = mayHaveLostTerm();
        state.enterTerm(nextTerm());
        state.castVote(state.selfId);
        votedNs = state.nowNs;
        isPreVoting = false;
        isTransferElection = isTransfer;
        isDrafted = false;
        clearVotes();
        if (!isVoteRequestDeferred) {
            requestVotes();
        }
    }

    /**
     * Returns true if this member may have requested votes for the next term before it restarted, and lost that term in the crash. That is impossible
     * for a sole voter, which sends no requests, and harmless for a member that never stored a term, which had no entries to lose.
     */
    private boolean mayHaveLostTerm() {
        return state.term == startTerm && startTerm != 0 && !isQuorumAlone();
    }

    private long nextTerm() {
        return state.term + (mayHaveLostTerm() ? 2 : 1);
    }

    private void requestVotes() {
        for (long rest = otherVoters(); rest != 0; rest &= rest - 1) {
            outbox.vote(Long.numberOfTrailingZeros(rest), isTransferElection);
        }
    }

    private void clearVotes() {
        grantedVoters = 0;
        unverifiedVoters = 0;
        abstainingVoters = 0;
    }

    private boolean countOwnVote() {
        if (state.hasHardState()) {
            return countVote(state.selfId, state.isLogUnverified);
        }
        abstainingVoters |= 1L << state.selfId;
        return false;
    }

    /**
     * Returns the term of a vote request if this member abstains from it, or else 0. A member without a vote abstains if the candidate's log is up to
     * date.
     */
    private long abstentionTerm(final Message request) {
        return !mayVoteFor(request) && state.isUpToDate(request.logIndex, request.logTerm) ? request.term : 0;
    }

    /** Drafts this member if its log is newer than that of a candidate which would count its vote or needs its abstention. */
    private void draftIfNewer(final Message request) {
        final boolean isNeeded = mayVoteFor(request) || request.needsAllVoters;
        isDrafted |= isNeeded && !state.isUpToDate(request.logIndex, request.logTerm);
    }

    /** Records a granted vote and returns true if the election is won. */
    private boolean countVote(final int voter, final boolean isUnverified) {
        grantedVoters |= 1L << voter;
        unverifiedVoters = isUnverified ? unverifiedVoters | 1L << voter : unverifiedVoters & ~(1L << voter);
        return Quorum.isElected(state.membership, grantedVoters, unverifiedVoters, abstainingVoters);
    }

    /** Records an abstention and returns true if the current PreVote round or election is now won. */
    boolean onAbstention(final Message message) {
        final boolean isPreVote = message.type == Message.PRE_VOTE_RESPONSE;
        final long askedTerm = message.isGranted ? message.term : message.logTerm;
        if (state.role != Role.CANDIDATE || isPreVote != isPreVoting || askedTerm != (isPreVoting ? nextTerm() : state.term)) {
            return false;
        }
        abstainingVoters |= 1L << message.from;
        return Quorum.isElected(state.membership, grantedVoters, unverifiedVoters, abstainingVoters);
    }

    private long otherVoters() {
        return (state.membership.voters() | state.membership.outgoing()) & ~(1L << state.selfId);
    }

    /**
     * Extends the election timer by the time that persisting the vote took. The vote is sent only now, so on a slow disk the timer would otherwise
     * expire before the candidate could win.
     */
    void onHardStatePersisted() {
        if (state.vote != RaftState.NONE) {
            deadlineNs += state.nowNs - votedNs;
        }
    }

    /** Counts this candidate's own vote after it is persisted. Returns true if the election is won. */
    boolean onOwnVotePersisted() {
        if (countOwnVote()) {
            return true;
        }
        if (isVoteRequestDeferred) {
            requestVotes();
        }
        return false;
    }

    /**
     * Returns true if this member has lost no hard state or acknowledged entries, so that the candidate may count its vote. A member that has not
     * received the configuration yet can still vote if the candidate's configuration lists its incarnation.
     */
    private boolean mayVoteFor(final Message message) {
        if (state.hasHardState()) {
            return true;
        }
        final boolean isListedByCandidate = state.settings.incarnation != 0 && state.settings.incarnation == message.voterIncarnation;
        return !state.isEndLost && isListedByCandidate;
    }

    void onPreVoteRequest(final Message message) {
        if (message.term > state.term && hasLeaderContact()) {
            return;
        }
        final boolean grants =
            message.term > state.term && mayVoteFor(message) && state.isUpToDate(message.logIndex, message.logTerm);
        draftIfNewer(message);
        outbox.preVoteResponse(message.from, grants ? message.term : state.term, grants, abstentionTerm(message));
    }

    /** Counts a granted PreVote. Returns true if the PreVote round is won and the real election should start. */
    boolean onPreVoteGranted(final Message message) {
        if (!isPreVoting || state.role != Role.CANDIDATE || message.term != nextTerm()) {
            return false;
        }
        return countVote(message.from, message.mayHaveLostEntries);
    }

    /**
     * Returns true if a RequestVote has a higher term that this member must enter. While a leader is in contact, only a leadership transfer
     * qualifies.
     */
    boolean isVoteOfNewTerm(final Message message) {
        return message.term > state.term && (message.isTransfer || !hasLeaderContact());
    }

    /** Answers a RequestVote for the current term or an older one. */
    void onVoteRequest(final Message message) {
        final boolean isVoterInTerm = message.term == state.term && mayVoteFor(message);
        final boolean grants = isVoterInTerm &&
            (state.vote == RaftState.NONE || state.vote == message.from) &&
            state.isUpToDate(message.logIndex, message.logTerm);
        if (grants && state.vote == RaftState.NONE) {
            state.castVote(message.from);
            votedNs = state.nowNs;
            restartTimer();
        }
        draftIfNewer(message);
        outbox.voteResponse(message.from, grants, abstentionTerm(message));
    }

    /** Counts a RequestVote response and returns true if the election is won. */
    boolean onVoteResponse(final Message message) {
        if (isPreVoting || state.role != Role.CANDIDATE || !message.isGranted) {
            return false;
        }
        return countVote(message.from, message.mayHaveLostEntries);
    }
}
