package io.cairn.engine.raft;

/**
 * Repairs damaged log entries from other members, and answers their repair requests (Alagappan et al., <i>Protocol-Aware Recovery for Consensus-Based
 * Storage</i>, FAST'18).
 *
 * <p>A damaged entry is identified by its index and term, or by the chain checksum at the end of its damaged range. If either survived, any member
 * can supply the entry, regardless of role. If neither did, the supplier must know the index to be committed, or confirm a guessed term. One request
 * is outstanding at a time, for the first damaged entry and those that follow it. If no response arrives within a heartbeat interval, the next member
 * is asked; a late response still counts.
 *
 * <p><b>Guessing a lost term.</b> A peer whose log ends inside the damaged range has no chain checksum to compare. This member then asks it again,
 * and names the term T of its own last entry. Only the leader of T created entries of that term, and this log is a prefix of that leader's. So if the
 * peer's entry has term T, it is the damaged one. Any other answer says nothing, because the term was a guess.
 *
 * <p><b>Why an unidentified entry is not simply taken from the leader.</b> The leader's entry at that index may differ from the one that this member
 * had. This member would acknowledge it, and the leader would count it. But in elections this member would still compare logs by its old last entry,
 * which belongs to a diverged log, and could vote for a candidate that lacks the new entry.
 *
 * <p><b>Why a committed entry is safe to take.</b> If it differs from the entry that this member had, it was committed without this member, so it
 * depends on neither this member's acknowledgement nor its vote. The chain checksum at the end of the range then shows that this log has diverged,
 * and the log is truncated there.
 *
 * <p><b>Discarding.</b> An entry that may have been acknowledged is never reported as absent. A follower discards a damaged entry only if the leader
 * of its current term does not have it. A new leader repairs its log before it proposes anything, and discards an entry in two cases:
 * <ul>
 * <li>A quorum (both majorities, if joint) reports in this term that it does not have the entry. A committed entry was acknowledged by a majority,
 * which would overlap that quorum, and members in this term can no longer acknowledge entries to an older leader.</li>
 * <li>Every voter, including the leader, either does not have the entry or has a damaged record that is {@linkplain RaftLog#UNDECIDED
 * undecided}.</li>
 * </ul>
 */
public final class Repair {
    private static final int NONE = RaftState.NONE;
    /**
     * The number of maximum election timeouts before an entry is reported as unrepairable. By then other members have had the chance to lead and to
     * respond.
     */
    private static final int UNREPAIRABLE_TIMEOUTS = 5;
    private static final long NONCE_MASK = Message.NONCE_MAX;
    private static final long CHAIN_MASK = 0xFFFF_FFFFL;

    private final RaftState state;
    private final Follower follower;
    private final Leader leader;

    /** The first damaged index when {@link #poll} last ran, or 0 if there was none. */
    private long damagedIndex;
    /** The term of the responses in the next three bit masks. They are emptied when the term or {@link #damagedIndex} changes. */
    private long responsesTerm;
    /** The members that reported in this term that they do not have the entry. */
    private long reportedAbsent;
    /** The members that reported in this term that they cannot tell whether they ever acknowledged the entry. */
    private long reportedUndecided;
    /** The members whose response neither supplied the entry nor counts towards discarding it. */
    private long reportedInconclusive;
    /** The members whose last response was {@link FetchResult#UNSURE}. Their next request guesses the term. A new term does not reset it. */
    private long reportedUnsure;
    /** The member that was asked last, at {@link #requestedAtNs}, or {@link #NONE}. */
    private int requestedMember = NONE;
    private long requestedAtNs;
    /** Once all members have answered, they are not asked again before this time. */
    private long pausedUntilNs;
    /** The member to which a request is due but not sent yet: {@link #requestedMember} or {@link #NONE}. */
    private int fetchDueMember = NONE;
    /** The nonce of the latest request. It increases by one for each, and wraps around after {@link Message#NONCE_MAX}. */
    private long nonce;
    /** The nonce of the first request for this entry in this term. A response to that request or any later one counts, however late it arrives. */
    private long firstNonce;
    /** The member that last reported that it has compacted the entry, or {@link #NONE}. */
    private int compactedMember = NONE;
    /** Bit mask of the members asked for this entry in this term. {@link #hasTriedAllInTerm} is true once all were asked and had time to respond. */
    private long triedMembers;
    private boolean hasTriedAllInTerm;
    /** When the repair of this entry started. A new term does not reset it. */
    private long repairStartNs;
    /** True if {@link #hasTriedAllInTerm} has been true for this entry in any term. */
    private boolean hasEverTriedAll;
    /** The member whose records the owner is writing to the log, or {@link #NONE}. {@link #sourceTerm} is the term of that member's response. */
    private int sourceMember = NONE;
    private long sourceTerm;

    /** Bit mask of the members that are waiting for a response to a repair request. The arrays hold their requests, by member id. */
    private long responsesDue;
    private final long[] fetchIndexes = new long[Membership.MEMBERS_MAX];
    private final long[] fetchTerms = new long[Membership.MEMBERS_MAX];
    private final long[] fetchAnchorIndexes = new long[Membership.MEMBERS_MAX];
    private final long[] fetchAnchorChains = new long[Membership.MEMBERS_MAX];
    private final long[] fetchNonces = new long[Membership.MEMBERS_MAX];
    /** The entry that was last sent to each member, or 0, and when. */
    private final long[] suppliedIndexes = new long[Membership.MEMBERS_MAX];
    private final long[] suppliedNs = new long[Membership.MEMBERS_MAX];

    Repair(final RaftState state, final Follower follower, final Leader leader) {
        this.state = state;
        this.follower = follower;
        this.leader = leader;
        nonce = state.settings.seed & NONCE_MASK;
    }

    /** Sends the next repair request, if one is due. Called on each clock tick and whenever the set of damaged entries changes. */
    void poll() {
        final long first = state.log.faultyFrom(0);
        if (first == RaftLog.NO_FAULT) {
            damagedIndex = 0;
            requestedMember = NONE;
            fetchDueMember = NONE;
            compactedMember = NONE;
            return;
        }
        if (first != damagedIndex || responsesTerm != state.term) {
            begin(first);
        }
        final boolean isAwaitingResponse = requestedMember != NONE && state.nowNs - requestedAtNs < state.settings.heartbeatNs;
        if (sourceMember != NONE || isAwaitingResponse) {
            return;
        }
        requestFromNextMember();
    }

    private void begin(final long first) {
        if (first != damagedIndex) {
            compactedMember = NONE;
            reportedUnsure = 0;
            pausedUntilNs = state.nowNs;
            repairStartNs = state.nowNs;
            hasEverTriedAll = false;
        }
        damagedIndex = first;
        responsesTerm = state.term;
        firstNonce = nonce + 1 & NONCE_MASK;
        reportedAbsent = 0;
        reportedUndecided = 0;
        reportedInconclusive = 0;
        triedMembers = 0;
        hasTriedAllInTerm = false;
        requestedMember = NONE;
        fetchDueMember = NONE;
    }

    /**
     * Asks the next member that has not answered. Once all have answered, waits a heartbeat interval and asks again, first those whose answer may
     * change. The leader is asked even if it is not in the configuration: while configuration entries are being repaired, an old one applies, which
     * may list only this member.
     */
    private void requestFromNextMember() {
        final long leading = state.leaderId == NONE ? 0 : 1L << state.leaderId;
        final long others = (state.membership.members() | leading) & ~(1L << state.selfId);
        hasTriedAllInTerm = (others & ~triedMembers) == 0;
        hasEverTriedAll |= hasTriedAllInTerm;
        long open = others & ~(reportedAbsent | reportedUndecided | reportedInconclusive);
        if (open == 0) {
            if (state.nowNs - pausedUntilNs < 0) {
                return;
            }
            pausedUntilNs = state.nowNs + state.settings.heartbeatNs;
            reportedInconclusive = 0;
            open = others & ~(reportedAbsent | reportedUndecided);
            if (open == 0) {
                reportedAbsent = 0;
                reportedUndecided = 0;
                open = others;
            }
        }
        if (open == 0) {
            return;
        }
        // Ask the leader first, since it has every committed entry. Then go round-robin, so that an unresponsive member cannot block the repair.
        final long later = requestedMember == NONE ? open : open & -1L << requestedMember & ~(1L << requestedMember);
        final boolean isLeaderFirst = requestedMember == NONE && state.leaderId != NONE && (open & 1L << state.leaderId) != 0;
        requestedMember = isLeaderFirst ? state.leaderId : Long.numberOfTrailingZeros(later == 0 ? open : later);
        triedMembers |= 1L << requestedMember;
        requestedAtNs = state.nowNs;
        nonce = nonce + 1 & NONCE_MASK;
        fetchDueMember = requestedMember;
    }

    /** Records a peer's repair request. {@link #fill} builds the response later. */
    void onFetch(final Message message) {
        if (message.logIndex == suppliedIndexes[message.from] && state.nowNs - suppliedNs[message.from] < state.settings.electionTimeoutMaxNs) {
            // The entry may still be on its way. A copy for each repeated request would fill a slow path.
            return;
        }
        fetchIndexes[message.from] = message.logIndex;
        fetchTerms[message.from] = message.logTerm;
        fetchAnchorIndexes[message.from] = message.anchorIndex;
        fetchAnchorChains[message.from] = message.anchorChain;
        fetchNonces[message.from] = message.nonce;
        responsesDue |= 1L << message.from;
    }

    /** Fills in the next repair request or response for a peer. Returns false if none is due. */
    boolean fill(final int peer, final Message out) {
        if (state.isHardStatePending) {
            return false;
        }
        if ((responsesDue & 1L << peer) != 0) {
            fillResponse(peer, out);
            return true;
        }
        if (fetchDueMember != peer || state.log.fault(damagedIndex) == RaftLog.INTACT) {
            return false;
        }
        out.type = Message.FETCH;
        setHeader(peer, out);
        out.logIndex = damagedIndex;
        final long term = state.termAt(damagedIndex);
        final boolean guessesTerm = term == RaftLog.UNKNOWN && (reportedUnsure & 1L << peer) != 0;
        out.logTerm = Math.max(0, guessesTerm ? state.lastTerm : term);
        out.anchorIndex = state.log.anchorIndex(damagedIndex);
        out.anchorChain = state.log.anchorChain(damagedIndex) & CHAIN_MASK;
        out.nonce = nonce;
        return true;
    }

    private void fillResponse(final int peer, final Message out) {
        out.type = Message.FETCH_RESPONSE;
        setHeader(peer, out);
        out.logIndex = fetchIndexes[peer];
        out.logTerm = fetchTerms[peer];
        out.nonce = fetchNonces[peer];
        out.fetchResult = lookUpEntry(out.logIndex, out.logTerm, fetchAnchorIndexes[peer], fetchAnchorChains[peer], out);
        if (out.fetchResult == FetchResult.COMPACTED && state.isLeader() && state.membership.isMember(peer)) {
            leader.onCompactedEntryWanted(peer);
        }
    }

    private void setHeader(final int peer, final Message out) {
        out.from = state.selfId;
        out.to = peer;
        out.term = state.term;
    }

    private int lookUpEntry(final long wanted, final long term, final long anchor, final long chain, final Message out) {
        if (wanted > state.lastIndex) {
            if (state.isEndLost) {
                return FetchResult.CORRUPT;
            }
            // An unverified log may have lost the entry after acknowledging it. A leader can still report it absent, because it was elected with
            // every committed entry.
            return state.isLogUnverified && !state.isLeader() ? FetchResult.UNDECIDED : FetchResult.DO_NOT_HAVE;
        }
        if (wanted < state.log.firstIndex()) {
            return FetchResult.COMPACTED;
        }
        final long own = state.termAt(wanted);
        if (term > 0 && own > 0 && own != term) {
            return FetchResult.DO_NOT_HAVE;
        }
        final int fault = state.log.fault(wanted);
        if (fault != RaftLog.INTACT) {
            return fault == RaftLog.CORRUPT ? FetchResult.CORRUPT : FetchResult.UNDECIDED;
        }
        final long ownChain = anchor > 0 ? state.log.chainAt(anchor) : RaftLog.UNKNOWN;
        if (term == 0 && anchor == wanted && ownChain != RaftLog.UNKNOWN && ownChain != chain) {
            return FetchResult.DO_NOT_HAVE;
        }
        final boolean isSameChain = ownChain == chain && ownChain != RaftLog.UNKNOWN;
        out.isVerified = term > 0 || isSameChain || wanted <= state.commitIndex;
        return out.isVerified ? FetchResult.PRESENT : FetchResult.UNSURE;
    }

    /** Marks a repair request or response as sent. */
    void onSent(final Message message) {
        if (message.type == Message.FETCH_RESPONSE) {
            responsesDue &= ~(1L << message.to);
            if (message.fetchResult == FetchResult.PRESENT) {
                suppliedIndexes[message.to] = message.logIndex;
                suppliedNs[message.to] = state.nowNs;
                leader.onRepairSent(message);
            }
        } else {
            fetchDueMember = NONE;
            requestedAtNs = state.nowNs;
        }
    }

    /**
     * Handles a response to a repair request. Returns {@link Outcome#REPAIR}, {@link Outcome#TRUNCATE}, {@link Outcome#DONE} or
     * {@link Outcome#IGNORED}.
     */
    int onResponse(final Message message) {
        if (sourceMember != NONE || message.logIndex != damagedIndex || responsesTerm != state.term || !matchesRequest(message)) {
            return Outcome.IGNORED;
        }
        final boolean isToLastRequest = message.from == requestedMember && message.nonce == nonce;
        final long bit = 1L << message.from;
        // A supplied entry can be verified, so it is accepted from any sender, even if the configuration itself is damaged. A report that the entry
        // is absent counts only in the current term and from the incarnation in the configuration.
        final boolean isOfThisTerm =
            message.term == state.term && state.membership.incarnation(message.from) == message.fromIncarnation;
        final boolean isFromLeader = isOfThisTerm && message.from == state.leaderId && !state.isLeader();
        reportedUnsure = message.fetchResult == FetchResult.UNSURE ? reportedUnsure | bit : reportedUnsure & ~bit;
        final boolean wasTermGuessed = message.logTerm != 0 && message.logTerm != state.termAt(damagedIndex);
        switch (wasTermGuessed && message.fetchResult != FetchResult.PRESENT ? FetchResult.UNSURE : message.fetchResult) {
            case FetchResult.PRESENT -> {
                if (message.isVerified) {
                    sourceMember = message.from;
                    sourceTerm = message.term;
                    return Outcome.REPAIR;
                }
                reportedInconclusive |= bit;
            }
            case FetchResult.DO_NOT_HAVE -> {
                if (isFromLeader && mayTruncate()) {
                    follower.beginTruncation(damagedIndex);
                    return Outcome.TRUNCATE;
                }
                reportedAbsent |= isOfThisTerm ? bit : 0;
                reportedInconclusive |= isOfThisTerm ? 0 : bit;
            }
            case FetchResult.UNDECIDED -> {
                reportedUndecided |= isOfThisTerm ? bit : 0;
                reportedInconclusive |= isOfThisTerm ? 0 : bit;
            }
            case FetchResult.COMPACTED -> {
                compactedMember = message.from;
                reportedInconclusive |= bit;
            }
            default -> reportedInconclusive |= bit;
        }
        if (state.isLeader() && leader.isNoOpDue() && mayTruncate() && mayDiscard()) {
            follower.beginTruncation(damagedIndex);
            return Outcome.TRUNCATE;
        }
        if (isToLastRequest && !mustStepDown()) {
            requestFromNextMember();
        }
        return Outcome.DONE;
    }

    /**
     * Returns true if a response matches any request for the current entry in this term. If a round trip exceeds the heartbeat interval, another
     * member has already been asked when the response arrives.
     */
    private boolean matchesRequest(final Message message) {
        return (triedMembers & 1L << message.from) != 0 && (message.nonce - firstNonce & NONCE_MASK) <= (nonce - firstNonce & NONCE_MASK);
    }

    /**
     * Lets the leader of a one-member cluster discard an undecided entry, so that an ordinary power loss does not stop it. There are no peers to ask,
     * so its own record decides. Corrupt entries are never discarded. Call on each clock tick.
     *
     * @return {@link Outcome#TRUNCATE} or {@link Outcome#IGNORED}.
     */
    public int discardAsSoleMember() {
        if (follower.isBusy()) {
            return Outcome.IGNORED;
        }
        final boolean isAlone = state.isLeader() && (state.membership.members() & ~(1L << state.selfId)) == 0;
        if (!isAlone || damagedIndex == 0 || !leader.isNoOpDue() || !mayTruncate() || !mayDiscard()) {
            return Outcome.IGNORED;
        }
        follower.beginTruncation(damagedIndex);
        return Outcome.TRUNCATE;
    }

    /**
     * Returns true if the log may be truncated at the entry being repaired: it is uncommitted and is still the first damaged entry, so its
     * predecessor is intact. A response can arrive after a truncation has removed the entry, but before {@link #poll} has noticed.
     */
    private boolean mayTruncate() {
        return damagedIndex > state.commitIndex && !follower.isTruncating() && state.log.faultyFrom(0) == damagedIndex;
    }

    /**
     * Returns true if the leader cannot resolve a damaged entry and must step down, leaving the decision to the next leader. Either it needs a
     * snapshot, or all peers have answered and none can help, or the entry could be discarded but the leader has already proposed entries. No other
     * entry may take that index in the same term.
     */
    boolean mustStepDown() {
        if (isSnapshotNeededToLead()) {
            return true;
        }
        if (!state.isLeader() || damagedIndex <= state.commitIndex) {
            return false;
        }
        return areAllInconclusive() || !leader.isNoOpDue() && mayDiscard();
    }

    /**
     * Returns true if a leader that has already proposed entries has damage that only a snapshot can repair: all peers were asked, none supplied the
     * entry, and one has compacted it. The leader must step down, because a snapshot cannot be installed under its own proposals.
     */
    boolean isSnapshotNeededToLead() {
        return state.isLeader() && !leader.isNoOpDue() && sourceMember == NONE && compactedMember != NONE && hasTriedAllInTerm;
    }

    /**
     * Returns true if all peers have answered, none could supply the entry, and at least one could not say whether it has it. A leader with an intact
     * log may be able to resolve the entry.
     */
    private boolean areAllInconclusive() {
        final long others = state.membership.members() & ~(1L << state.selfId);
        return sourceMember == NONE && compactedMember == NONE && (
            others & ~(reportedAbsent | reportedUndecided | reportedInconclusive)) == 0 && reportedInconclusive != 0;
    }

    private boolean mayDiscard() {
        if (Quorum.isQuorum(state.membership, reportedAbsent)) {
            return true;
        }
        final long own = state.log.fault(damagedIndex) == RaftLog.UNDECIDED ? 1L << state.selfId : 0;
        final long voters = state.membership.voters() | state.membership.outgoing();
        return (voters & ~(reportedAbsent | reportedUndecided | own)) == 0;
    }

    /**
     * Returns how many records of a {@link Message#FETCH_RESPONSE} the owner may write after {@link Outcome#REPAIR}. This is the longest prefix whose
     * entries can be verified as this member's own or as committed.
     *
     * @param count the number of records in the response; at least 1.
     */
    public int verifiableCount(final int count) {
        int proved = 1;
        while (proved < count && state.termAt(damagedIndex + proved) != RaftLog.UNKNOWN) {
            proved++;
        }
        return proved;
    }

    /**
     * Reports that the usable records of a {@link Message#FETCH_RESPONSE} are durably in the log. Call {@link LogEvents#onDurable} afterwards,
     * because the intact prefix may have grown.
     *
     * @param isMismatch true if a record was intact but belonged to a diverged log.
     * @return {@link Outcome#TRUNCATE} or {@link Outcome#DONE}.
     */
    public int onWritten(final boolean isMismatch) {
        final boolean isFromLeader = sourceMember == state.leaderId && sourceTerm == state.term && !state.isLeader();
        if (isMismatch) {
            reportedInconclusive |= 1L << sourceMember;
        }
        sourceMember = NONE;
        requestedMember = NONE;
        if (isMismatch && isFromLeader && mayTruncate()) {
            follower.beginTruncation(damagedIndex);
            return Outcome.TRUNCATE;
        }
        poll();
        return Outcome.DONE;
    }

    /**
     * Returns a member that has compacted the damaged entry, or {@link RaftCore#NONE}. This member must then install that member's snapshot, whatever
     * its own role. A leader that has proposed entries steps down first.
     */
    public int snapshotSource() {
        return compactedMember;
    }

    /** Returns the first damaged index if all peers were asked and none has supplied the entry for several election timeouts, or else 0. */
    public long unrepairableIndex() {
        final boolean isUnrepairable = damagedIndex > 0 && hasEverTriedAll && sourceMember == NONE && compactedMember == NONE;
        return isUnrepairable && state.nowNs - repairStartNs > UNREPAIRABLE_TIMEOUTS * state.settings.electionTimeoutMaxNs ? damagedIndex : 0;
    }

    /** Returns the index of the entry being repaired, or 0 if there is none. */
    long damagedIndex() {
        return damagedIndex;
    }

    /**
     * Reports newly found damage ({@link RaftLog#faultyFrom}) and starts its repair. Until then only the intact prefix of the log is acknowledged and
     * counted.
     */
    public void onFaults() {
        state.durableIndex = Math.min(state.durableIndex, state.log.faultyFrom(0) - 1);
        if (state.isLeader()) {
            leader.onDurableIndexLowered();
        }
        poll();
    }

    /**
     * Returns true while this member is an elected leader that has proposed nothing because its log is damaged. It steps down if it installs a
     * snapshot.
     */
    public boolean isRepairingLeader() {
        return state.isLeader() && leader.isNoOpDue() && !state.isLogIntact();
    }

    /**
     * Sets whether acknowledged entries may have vanished from the end of the log, as recovery reports at startup. They may have been acknowledged to
     * the current term's leader, so an entry of that term does not prove that they are back. This member therefore follows no leader until the term
     * changes.
     */
    public void setEndLost(final boolean isLost) {
        state.isEndLost = isLost;
        state.endLostTerm = isLost ? state.term : 0;
    }

    /**
     * Returns true if the log had lost its end and now contains every lost entry that may be committed. The owner persists that fact, then calls
     * {@code setEndLost(false)}.
     */
    public boolean isEndRecovered() {
        return state.isEndLost && state.term > state.endLostTerm && follower.isCaughtUpWithTerm();
    }
}
