package io.cairn.engine.raft;

/**
 * Who leads: timers drawn at random, PreVote (dissertation §9.6), votes, and the refusal to vote while a leader is heard (§4.2.3).
 *
 * <p>A vote is a promise: it is recorded in {@link RaftState}, and counts, or is said, only once the owner stored it. A candidate asks the others
 * while its own vote is being stored (§9.3), which saves a write. So it may ask, and lose its vote in a crash. Standing in the same term again would
 * be wrong: it asked with a log up to entry 9, of which 8 and 9 were not held yet, comes back with one up to 7, and the votes given to the longer log
 * would make it leader without 8 and 9. Nobody stands while a promise is on its way to the disk, so that term can only be the one after the stored
 * one. Who stands in the term that it was started with leaves that one out, and asks for votes in the next only once its own is stored.
 *
 * <p>A member that is known to have lost entries (a new incarnation, or a lost end) has no vote. If an election needs every voter
 * ({@link Quorum#isElected}), it abstains in favour of a log that is at least as long as its own. If its own is the longest, it is <i>drafted</i>: it
 * campaigns, replicates its log, and transfers leadership ({@link SickMember}). That is safe, as for a removed member, because the others alone form
 * its quorum. It always begins with PreVote, which a majority grants only for a term that its former incarnation cannot have won.
 */
final class Elections {
    private static final int HELD_BACK = 4;
    private static final long GOLDEN_GAMMA = 0x9E37_79B9_7F4A_7C15L;

    private final RaftState state;
    private final Outbox outbox;
    private long random;
    private long deadlineNs;
    private long votedNs;
    private long startTerm;
    private boolean isAskingLater;
    private boolean forced;
    private long leaderHeardNs;
    private long granted;
    private long unsure;
    private long abstained;
    private boolean preVoting;
    private boolean isDrafted;

    Elections(final RaftState state, final Outbox outbox) {
        this.state = state;
        this.outbox = outbox;
        random = state.settings.seed();
    }

    /** The process is new. */
    void start() {
        startTerm = state.term;
        restartTimer();
    }

    void restartTimer() {
        final long rangeNs = state.settings.electionTimeoutMaxNs() - state.settings.electionTimeoutMinNs() + 1;
        deadlineNs = state.nowNs + state.settings.electionTimeoutMinNs() + Long.remainderUnsigned(nextRandom(), rangeNs);
    }

    /** Others are to have their chance first. */
    void holdBack() {
        restartTimer();
        deadlineNs += HELD_BACK * state.settings.electionTimeoutMaxNs();
    }

    /** SplitMix64: the same seed gives the same elections. */
    private long nextRandom() {
        random += GOLDEN_GAMMA;
        long mixed = random;
        mixed = (mixed ^ mixed >>> 30) * 0xBF58_476D_1CE4_E5B9L;
        mixed = (mixed ^ mixed >>> 27) * 0x94D0_49BB_1331_11EBL;
        return mixed ^ mixed >>> 31;
    }

    long deadlineNs() {
        return deadlineNs;
    }

    boolean isTimerOver() {
        return state.nowNs - deadlineNs >= 0;
    }

    /** With an outdated configuration, the votes of removed members could elect a second leader. */
    boolean mayStand() {
        return !state.promisePending && !state.isLeader() && (state.knowsItsPromises() || isDrafted) && state.isElectable() &&
            state.log.isConfigurationKnown() && !state.isRetiring();
    }

    void onLeaderHeard() {
        isDrafted = false;
        state.needsAllVoters = false;
        leaderHeardNs = state.nowNs;
        restartTimer();
    }

    /** A leader that is heard is not to be disturbed: PreVote and Vote get no answer. */
    private boolean isLeaderHeard() {
        return state.isLeader() ||
            state.leaderId != RaftState.NONE && state.nowNs - leaderHeardNs < state.settings.electionTimeoutMinNs();
    }

    private boolean isAlone() {
        return Quorum.isWon(state.membership, 1L << state.selfId);
    }

    /** The timer is over: ask whether the others would vote. A member that decides alone need not ask, and one without PreVote does not. */
    void standIfWelcome() {
        restartTimer();
        state.needsAllVoters = state.role == Role.CANDIDATE && Quorum.isWon(state.membership, granted);
        if (state.knowsItsPromises() && (isAlone() || !state.settings.isPreVote())) {
            stand(false);
            return;
        }
        outbox.clear();
        state.role = Role.CANDIDATE;
        state.leaderId = RaftState.NONE;
        preVoting = true;
        clearVotes();
        countSelf();
        for (long rest = voters(); rest != 0; rest &= rest - 1) {
            outbox.preVote(Long.numberOfTrailingZeros(rest), nextTerm());
        }
    }

    /** Ask for votes in the next term, with one's own. */
    void stand(final boolean handedOver) {
        restartTimer();
        outbox.clear();
        state.role = Role.CANDIDATE;
        state.leaderId = RaftState.NONE;
        isAskingLater = isPastUnknown();
        state.enterTerm(nextTerm());
        state.vote = state.selfId;
        votedNs = state.nowNs;
        preVoting = false;
        forced = handedOver;
        isDrafted = false;
        clearVotes();
        if (!isAskingLater) {
            ask();
        }
    }

    /**
     * Whether this member may have asked for votes in the next term before it was started. Alone it asked nobody, and who never stored a term had no
     * entry to lose.
     */
    private boolean isPastUnknown() {
        return state.term == startTerm && startTerm != 0 && !isAlone();
    }

    private long nextTerm() {
        return state.term + (isPastUnknown() ? 2 : 1);
    }

    private void ask() {
        for (long rest = voters(); rest != 0; rest &= rest - 1) {
            outbox.vote(Long.numberOfTrailingZeros(rest), forced);
        }
    }

    private void clearVotes() {
        granted = 0;
        unsure = 0;
        abstained = 0;
    }

    private boolean countSelf() {
        if (state.knowsItsPromises()) {
            return count(state.selfId, state.isUnverified);
        }
        abstained |= 1L << state.selfId;
        return false;
    }

    /** @return the term of a request in which this member abstains, else 0. */
    private long abstention(final Message request) {
        if (isCountedOnBy(request)) {
            return 0;
        }
        if (state.isUpToDate(request.logIndex, request.logTerm)) {
            return request.term;
        }
        isDrafted |= request.needsAllVoters;
        return 0;
    }

    /** @return true if the election is won. */
    private boolean count(final int voter, final boolean isUnsure) {
        granted |= 1L << voter;
        unsure = isUnsure ? unsure | 1L << voter : unsure & ~(1L << voter);
        return Quorum.isElected(state.membership, granted, unsure, abstained);
    }

    /** @return true if the abstention completes the current round, of PreVote or of votes. */
    boolean onAbstention(final Message message) {
        final boolean isPreVote = message.type == Message.PRE_VOTE_RESPONSE;
        final long askedTerm = message.isGranted ? message.term : message.logTerm;
        if (state.role != Role.CANDIDATE || isPreVote != preVoting || askedTerm != (preVoting ? nextTerm() : state.term)) {
            return false;
        }
        abstained |= 1L << message.from;
        return Quorum.isElected(state.membership, granted, unsure, abstained);
    }

    private long voters() {
        return (state.membership.voters() | state.membership.outgoing()) & ~(1L << state.selfId);
    }

    /** Whoever was voted for hears of it now: on a slow disk the time that he was given would be over by then. */
    void onStored() {
        if (state.vote != RaftState.NONE) {
            deadlineNs += state.nowNs - votedNs;
        }
    }

    /** One's own vote is stored, and counts. @return true when it decides. */
    boolean onOwnVoteStored() {
        if (countSelf()) {
            return true;
        }
        if (isAskingLater) {
            ask();
        }
        return false;
    }

    /**
     * Whether what this member promised is there, and a candidate would count its vote. One that is not told the configuration yet votes all the
     * same for a candidate whose configuration names this very directory.
     */
    private boolean isCountedOnBy(final Message message) {
        return state.knowsItsPromises() ||
            !state.endLost && state.settings.incarnation() != 0 && state.settings.incarnation() == message.voterIncarnation;
    }

    void onPreVote(final Message message) {
        if (message.term > state.term && isLeaderHeard()) {
            return;
        }
        final boolean grants =
            message.term > state.term && isCountedOnBy(message) && state.isUpToDate(message.logIndex, message.logTerm);
        outbox.preVoteResponse(message.from, grants ? message.term : state.term, grants, abstention(message));
    }

    /** @return true when the election is to be begun in earnest. */
    boolean onPreVoteGranted(final Message message) {
        if (!preVoting || state.role != Role.CANDIDATE || message.term != nextTerm()) {
            return false;
        }
        return count(message.from, message.isUnsure);
    }

    /** @return true when the request is of a term that is to be entered first. */
    boolean isVoteOfNewTerm(final Message message) {
        return message.term > state.term && (message.isTransfer || !isLeaderHeard());
    }

    /** A request for a vote in the current term, or an old one. */
    void onVote(final Message message) {
        final boolean grants = message.term == state.term && isCountedOnBy(message) &&
            (state.vote == RaftState.NONE || state.vote == message.from) &&
            state.isUpToDate(message.logIndex, message.logTerm);
        if (grants && state.vote == RaftState.NONE) {
            state.vote = message.from;
            votedNs = state.nowNs;
            state.promisePending = true;
            restartTimer();
        }
        outbox.voteResponse(message.from, grants, abstention(message));
    }

    /** @return true when the election is won. */
    boolean onVoteResponse(final Message message) {
        if (preVoting || state.role != Role.CANDIDATE || !message.isGranted) {
            return false;
        }
        return count(message.from, message.isUnsure);
    }
}
