package io.cairn.engine.raft;

/**
 * Repairs damaged log entries from other members, and answers their repair requests (Alagappan et al., <i>Protocol-Aware Recovery for Consensus-Based
 * Storage</i>, FAST'18).
 *
 * <p>A damaged entry is identified by its index and term, or by the chain checksum at the end of its damaged range. If either survived, any member
 * can supply the entry, regardless of role. If neither did, only a member that knows the index to be committed can. One request is outstanding at a
 * time, for the first damaged entry and those that follow it. If no response arrives within a heartbeat interval, the next member is asked; a late
 * response still counts.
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
    private static final int IN_VAIN_AFTER = 5;
    private static final long NONCE_MASK = Message.NONCE_MAX;
    private static final long CHAIN_MASK = 0xFFFF_FFFFL;

    private final RaftState state;
    private final Follower follower;
    private final Leader leader;

    /** The first damaged index when {@link #pursue} last ran, or 0 if there was none. */
    private long index;
    /** The term of the responses in the next three bit masks. They are emptied when the term or {@link #index} changes. */
    private long answersTerm;
    /** The members that reported in this term that they do not have the entry. */
    private long absent;
    /** The members that reported in this term that they cannot tell whether they ever acknowledged the entry. */
    private long undecided;
    /** The members whose response neither supplied the entry nor counts towards discarding it. */
    private long other;
    /** The member that was asked last, at {@link #askedAtNs}, or {@link #NONE}. */
    private int asked = NONE;
    private long askedAtNs;
    /** Once all members have answered, they are not asked again before this time. */
    private long restUntilNs;
    /** The member to which a request is due but not sent yet: {@link #asked} or {@link #NONE}. */
    private int fetchDue = NONE;
    /** The nonce of the latest request. It increases by one for each, and wraps around after {@link Message#NONCE_MAX}. */
    private long nonce;
    /** The nonce of the first request for this entry in this term. A response to that request or any later one counts, however late it arrives. */
    private long firstNonce;
    /** The member that last reported that it has compacted the entry, or {@link #NONE}. */
    private int compactedAt = NONE;
    /** Bit mask of the members asked for this entry in this term. {@link #everybodyTried} is true once all were asked and had time to respond. */
    private long tried;
    private boolean everybodyTried;
    /** When the repair of this entry started. A new term does not reset it. */
    private long wantedSinceNs;
    /** True if {@link #everybodyTried} has been true for this entry in any term. */
    private boolean everybodyAsked;
    /** The member whose records the owner is writing to the log, or {@link #NONE}. {@link #sourceTerm} is the term of that member's response. */
    private int source = NONE;
    private long sourceTerm;

    /** Bit mask of the members that are waiting for a response to a repair request. The arrays hold their requests, by member id. */
    private long answersDue;
    private final long[] wantedIndex = new long[Membership.MEMBERS_MAX];
    private final long[] wantedTerm = new long[Membership.MEMBERS_MAX];
    private final long[] wantedAnchor = new long[Membership.MEMBERS_MAX];
    private final long[] wantedChain = new long[Membership.MEMBERS_MAX];
    private final long[] wantedNonce = new long[Membership.MEMBERS_MAX];

    Repair(final RaftState state, final Follower follower, final Leader leader) {
        this.state = state;
        this.follower = follower;
        this.leader = leader;
        nonce = state.settings.seed() & NONCE_MASK;
    }

    /** Sends the next repair request, if one is due. Called on each clock tick and whenever the set of damaged entries changes. */
    void pursue() {
        final long first = state.log.faultyFrom(0);
        if (first == RaftLog.NO_FAULT) {
            index = 0;
            asked = NONE;
            fetchDue = NONE;
            compactedAt = NONE;
            return;
        }
        if (first != index || answersTerm != state.term) {
            begin(first);
        }
        final boolean isAwaitingResponse = asked != NONE && state.nowNs - askedAtNs < state.settings.heartbeatNs();
        if (source != NONE || isAwaitingResponse) {
            return;
        }
        ask();
    }

    private void begin(final long first) {
        if (first != index) {
            compactedAt = NONE;
            restUntilNs = state.nowNs;
            wantedSinceNs = state.nowNs;
            everybodyAsked = false;
        }
        index = first;
        answersTerm = state.term;
        firstNonce = nonce + 1 & NONCE_MASK;
        absent = 0;
        undecided = 0;
        other = 0;
        tried = 0;
        everybodyTried = false;
        asked = NONE;
        fetchDue = NONE;
    }

    /**
     * Asks the next member that has not answered. Once all have answered, waits a heartbeat interval and asks again, first those whose answer may
     * change. The leader is asked even if it is not in the configuration: while configuration entries are being repaired, an old one applies, which
     * may list only this member.
     */
    private void ask() {
        final long leading = state.leaderId == NONE ? 0 : 1L << state.leaderId;
        final long others = (state.membership.members() | leading) & ~(1L << state.selfId);
        everybodyTried = (others & ~tried) == 0;
        everybodyAsked |= everybodyTried;
        long open = others & ~(absent | undecided | other);
        if (open == 0) {
            if (state.nowNs - restUntilNs < 0) {
                return;
            }
            restUntilNs = state.nowNs + state.settings.heartbeatNs();
            other = 0;
            open = others & ~(absent | undecided);
            if (open == 0) {
                absent = 0;
                undecided = 0;
                open = others;
            }
        }
        if (open == 0) {
            return;
        }
        // Ask the leader first, since it has every committed entry. Then go round-robin, so that an unresponsive member cannot block the repair.
        final long behind = asked == NONE ? open : open & -1L << asked & ~(1L << asked);
        final boolean isLeaderFirst = asked == NONE && state.leaderId != NONE && (open & 1L << state.leaderId) != 0;
        asked = isLeaderFirst ? state.leaderId : Long.numberOfTrailingZeros(behind == 0 ? open : behind);
        tried |= 1L << asked;
        askedAtNs = state.nowNs;
        nonce = nonce + 1 & NONCE_MASK;
        fetchDue = asked;
    }

    /** Records a peer's repair request. {@link #fill} builds the response later. */
    void onFetch(final Message message) {
        wantedIndex[message.from] = message.logIndex;
        wantedTerm[message.from] = message.logTerm;
        wantedAnchor[message.from] = message.anchorIndex;
        wantedChain[message.from] = message.anchorChain;
        wantedNonce[message.from] = message.nonce;
        answersDue |= 1L << message.from;
    }

    /** Fills in the next repair request or response for a peer. Returns false if none is due. */
    boolean fill(final int peer, final Message out) {
        if (state.promisePending) {
            return false;
        }
        if ((answersDue & 1L << peer) != 0) {
            fillAnswer(peer, out);
            return true;
        }
        if (fetchDue != peer || state.log.fault(index) == RaftLog.INTACT) {
            return false;
        }
        out.type = Message.FETCH;
        address(peer, out);
        out.logIndex = index;
        out.logTerm = Math.max(0, state.termAt(index));
        out.anchorIndex = state.log.anchorIndex(index);
        out.anchorChain = state.log.anchorChain(index) & CHAIN_MASK;
        out.nonce = nonce;
        return true;
    }

    private void fillAnswer(final int peer, final Message out) {
        out.type = Message.FETCH_RESPONSE;
        address(peer, out);
        out.logIndex = wantedIndex[peer];
        out.logTerm = wantedTerm[peer];
        out.nonce = wantedNonce[peer];
        out.fetchResult = answer(out.logIndex, out.logTerm, wantedAnchor[peer], wantedChain[peer], out);
        if (out.fetchResult == Fetched.COMPACTED && state.isLeader() && state.membership.isMember(peer)) {
            leader.onCompactedEntryWanted(peer);
        }
    }

    private void address(final int peer, final Message out) {
        out.from = state.selfId;
        out.to = peer;
        out.term = state.term;
    }

    private int answer(final long wanted, final long term, final long anchor, final long chain, final Message out) {
        if (wanted > state.lastIndex) {
            if (state.endLost) {
                return Fetched.CORRUPT;
            }
            // An unverified log may have lost the entry after acknowledging it. A leader can still report it absent, because it was elected with
            // every committed entry.
            return state.isUnverified && !state.isLeader() ? Fetched.UNDECIDED : Fetched.DO_NOT_HAVE;
        }
        if (wanted < state.log.firstIndex()) {
            return Fetched.COMPACTED;
        }
        final long own = state.termAt(wanted);
        if (term > 0 && own > 0 && own != term) {
            return Fetched.DO_NOT_HAVE;
        }
        final int fault = state.log.fault(wanted);
        if (fault != RaftLog.INTACT) {
            return fault == RaftLog.CORRUPT ? Fetched.CORRUPT : Fetched.UNDECIDED;
        }
        final long ownChain = anchor > 0 ? state.log.chainAt(anchor) : RaftLog.UNKNOWN;
        if (term == 0 && anchor == wanted && ownChain != RaftLog.UNKNOWN && ownChain != chain) {
            return Fetched.DO_NOT_HAVE;
        }
        final boolean isSameChain = ownChain == chain && ownChain != RaftLog.UNKNOWN;
        out.isVerified = term > 0 || isSameChain || wanted <= state.commitIndex;
        return out.isVerified ? Fetched.PRESENT : Fetched.UNSURE;
    }

    /** Marks a repair request or response as sent. */
    void sent(final Message message) {
        if (message.type == Message.FETCH_RESPONSE) {
            answersDue &= ~(1L << message.to);
        } else {
            fetchDue = NONE;
            askedAtNs = state.nowNs;
        }
    }

    /**
     * Handles a response to a repair request. Returns {@link Outcome#REPAIR}, {@link Outcome#TRUNCATE}, {@link Outcome#DONE} or
     * {@link Outcome#IGNORED}.
     */
    int onResponse(final Message message) {
        if (source != NONE || message.logIndex != index || answersTerm != state.term || !isAnswer(message)) {
            return Outcome.IGNORED;
        }
        final boolean isToTheLast = message.from == asked && message.nonce == nonce;
        final long bit = 1L << message.from;
        // A supplied entry can be verified, so it is accepted from any sender, even if the configuration itself is damaged. A report that the entry
        // is absent counts only in the current term and from the incarnation in the configuration.
        final boolean isOfThisTerm =
            message.term == state.term && state.membership.incarnation(message.from) == message.fromIncarnation;
        final boolean isLeaders = isOfThisTerm && message.from == state.leaderId && !state.isLeader();
        switch (message.fetchResult) {
            case Fetched.PRESENT -> {
                if (message.isVerified) {
                    source = message.from;
                    sourceTerm = message.term;
                    return Outcome.REPAIR;
                }
                other |= bit;
            }
            case Fetched.DO_NOT_HAVE -> {
                if (isLeaders && mayCut()) {
                    follower.cut(index);
                    return Outcome.TRUNCATE;
                }
                absent |= isOfThisTerm ? bit : 0;
                other |= isOfThisTerm ? 0 : bit;
            }
            case Fetched.UNDECIDED -> {
                undecided |= isOfThisTerm ? bit : 0;
                other |= isOfThisTerm ? 0 : bit;
            }
            case Fetched.COMPACTED -> {
                compactedAt = message.from;
                other |= bit;
            }
            default -> other |= bit;
        }
        if (state.isLeader() && leader.isNoOpDue() && mayCut() && isGivenUp()) {
            follower.cut(index);
            return Outcome.TRUNCATE;
        }
        if (isToTheLast && !isLeadingInVain()) {
            ask();
        }
        return Outcome.DONE;
    }

    /**
     * Returns true if a response matches any request for the current entry in this term. If a round trip exceeds the heartbeat interval, another
     * member has already been asked when the response arrives.
     */
    private boolean isAnswer(final Message message) {
        return (tried & 1L << message.from) != 0 && (message.nonce - firstNonce & NONCE_MASK) <= (nonce - firstNonce & NONCE_MASK);
    }

    /**
     * Lets the leader of a one-member cluster discard an undecided entry, so that an ordinary power loss does not stop it. There are no peers to ask,
     * so its own record decides. Corrupt entries are never discarded. Call on each clock tick.
     *
     * @return {@link Outcome#TRUNCATE} or {@link Outcome#IGNORED}.
     */
    public int giveUpAlone() {
        if (follower.isBusy()) {
            return Outcome.IGNORED;
        }
        final boolean isAlone = state.isLeader() && (state.membership.members() & ~(1L << state.selfId)) == 0;
        if (!isAlone || index == 0 || !leader.isNoOpDue() || !mayCut() || !isGivenUp()) {
            return Outcome.IGNORED;
        }
        follower.cut(index);
        return Outcome.TRUNCATE;
    }

    /**
     * Returns true if the log may be truncated at the entry being repaired: it is uncommitted and is still the first damaged entry, so its
     * predecessor is intact. A response can arrive after a truncation has removed the entry, but before {@link #pursue} has noticed.
     */
    private boolean mayCut() {
        return index > state.commitIndex && !follower.isTruncating() && state.log.faultyFrom(0) == index;
    }

    /**
     * Returns true if the leader cannot resolve a damaged entry and must step down, leaving the decision to the next leader. Either it needs a
     * snapshot, or all peers have answered and none can help, or the entry could be discarded but the leader has already proposed entries. No other
     * entry may take that index in the same term.
     */
    boolean isLeadingInVain() {
        if (isSnapshotNeededToLead()) {
            return true;
        }
        if (!state.isLeader() || index <= state.commitIndex) {
            return false;
        }
        return isEverybodyUnsure() || !leader.isNoOpDue() && isGivenUp();
    }

    /**
     * Returns true if a leader that has already proposed entries has damage that only a snapshot can repair: all peers were asked, none supplied the
     * entry, and one has compacted it. The leader must step down, because a snapshot cannot be installed under its own proposals.
     */
    boolean isSnapshotNeededToLead() {
        return state.isLeader() && !leader.isNoOpDue() && source == NONE && compactedAt != NONE && everybodyTried;
    }

    /**
     * Returns true if all peers have answered, none could supply the entry, and at least one could not say whether it has it. A leader with an intact
     * log may be able to resolve the entry.
     */
    private boolean isEverybodyUnsure() {
        final long others = state.membership.members() & ~(1L << state.selfId);
        return source == NONE && compactedAt == NONE && (others & ~(absent | undecided | other)) == 0 && other != 0;
    }

    private boolean isGivenUp() {
        if (Quorum.isWon(state.membership, absent)) {
            return true;
        }
        final long own = state.log.fault(index) == RaftLog.UNDECIDED ? 1L << state.selfId : 0;
        final long voters = state.membership.voters() | state.membership.outgoing();
        return (voters & ~(absent | undecided | own)) == 0;
    }

    /**
     * Returns how many records of a {@link Message#FETCH_RESPONSE} the owner may write after {@link Outcome#REPAIR}. This is the longest prefix whose
     * entries can be verified as this member's own or as committed.
     *
     * @param count the number of records in the response; at least 1.
     */
    public int provedCount(final int count) {
        int proved = 1;
        while (proved < count && state.termAt(index + proved) != RaftLog.UNKNOWN) {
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
        final boolean isLeaders = source == state.leaderId && sourceTerm == state.term && !state.isLeader();
        if (isMismatch) {
            other |= 1L << source;
        }
        source = NONE;
        asked = NONE;
        if (isMismatch && isLeaders && mayCut()) {
            follower.cut(index);
            return Outcome.TRUNCATE;
        }
        pursue();
        return Outcome.DONE;
    }

    /**
     * Returns a member that has compacted the damaged entry, or {@link RaftCore#NONE}. This member must then install that member's snapshot, whatever
     * its own role. A leader that has proposed entries steps down first.
     */
    public int snapshotSource() {
        return compactedAt;
    }

    /** Returns the first damaged index if all peers were asked and none has supplied the entry for several election timeouts, or else 0. */
    public long unrepairableIndex() {
        final boolean isInVain = index > 0 && everybodyAsked && source == NONE && compactedAt == NONE;
        return isInVain && state.nowNs - wantedSinceNs > IN_VAIN_AFTER * state.settings.electionTimeoutMaxNs() ? index : 0;
    }

    /** Returns the index of the entry being repaired, or 0 if there is none. */
    long index() {
        return index;
    }

    /**
     * Reports newly found damage ({@link RaftLog#faultyFrom}) and starts its repair. Until then only the intact prefix of the log is acknowledged and
     * counted.
     */
    public void onFaults() {
        state.heldIndex = Math.min(state.heldIndex, state.log.faultyFrom(0) - 1);
        if (state.isLeader()) {
            leader.onHeldLess();
        }
        pursue();
    }

    /**
     * Returns true while this member is an elected leader that has proposed nothing because its log is damaged. It steps down if it installs a
     * snapshot.
     */
    public boolean isRepairingLeader() {
        return state.isLeader() && leader.isNoOpDue() && !state.isIntact();
    }

    /**
     * Sets whether acknowledged entries may have vanished from the end of the log, as recovery reports at startup. They may have been acknowledged to
     * the current term's leader, so an entry of that term does not prove that they are back. This member therefore follows no leader until the term
     * changes.
     */
    public void endLost(final boolean isLost) {
        state.endLost = isLost;
        state.endLostTerm = isLost ? state.term : 0;
    }

    /**
     * Returns true if the log had lost its end and now contains every lost entry that may be committed. The owner persists that fact, then calls
     * {@code endLost(false)}.
     */
    public boolean isEndFound() {
        return state.endLost && state.term > state.endLostTerm && follower.isCaughtUpWithTerm();
    }
}
