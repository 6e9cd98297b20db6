package io.cairn.engine.raft;

/**
 * The leader's part of Raft: log replication (dissertation §3.5, pipelined as in §10.2.1), the commit rule (§3.6.2), CheckQuorum (§6.2), leadership
 * transfer (§3.10) and membership changes (chapter 4).
 *
 * <p><b>Withdrawing a change.</b> If the new voters cannot commit an entry that this leader appended, it may append a second entry that restores the
 * old voters. Every quorum of the first entry overlaps every majority of the old voters, so whichever of the three configurations a later leader has,
 * it has all committed entries. It changes the membership further only after committing an entry of its own term, which bars members with the second
 * entry from being elected. An entry of an earlier leader cannot be withdrawn: that leader may already have left joint consensus.
 */
final class Leader {
    private static final int PREFERRED_RETRY_TIMEOUTS = 10;
    /** For how many maximum election timeouts a leadership transfer is extended while its target is receiving a message. */
    private static final int TRANSFER_EXTENSION_TIMEOUTS = 4;
    /** While entries are sent more often than this, they alone carry a gathered commit index. */
    private static final long COMMIT_WAIT_NS = 1_000_000;

    private final RaftState state;
    private final Outbox outbox;
    private final Reads reads;
    /** The replication progress by member id. Like all mutable state here, it is meaningful only while this member leads. */
    private final PeerProgress[] peers = new PeerProgress[Membership.MEMBERS_MAX];
    /** The match index of each member, by member id. The leader's own slot equals {@link RaftState#durableIndex}. */
    private final long[] match = new long[Membership.MEMBERS_MAX];
    /** The time of the last AppendEntries response from each member, by member id. */
    private final long[] lastContactNs = new long[Membership.MEMBERS_MAX];
    private final KeepAlive[] keepAlives = new KeepAlive[Membership.MEMBERS_MAX];
    private final Promotions promotions;
    private final RevertedPeers reverted;

    /**
     * The lowest index that may commit by counting replicas: that of this term's no-op entry, or {@code Long.MAX_VALUE} until it is appended. Only
     * {@link #commitAsSoleVoter} sets it to an entry of an earlier term.
     */
    private long termStartIndex;
    /** True from the election until the term's first entry is appended. Never true unless this member leads. */
    private boolean noOpDue;
    /** When the next heartbeats are due. */
    private long heartbeatAtNs;
    /** The target of the leadership transfer in progress, or {@link RaftState#NONE}. The transfer is abandoned at {@link #transferUntilNs}. */
    private int transferee = RaftState.NONE;
    private long transferUntilNs;
    private long transferStartNs;
    /** The membership that was accepted but is not in the log yet, or null. There is at most one. */
    private Membership requestedMembership;
    /** True if {@link #requestedMembership} withdraws the latest configuration entry, and so does not wait for it to commit. */
    private boolean isWithdrawal;
    /** The membership before the latest configuration entry, if that entry may be withdrawn until it commits; otherwise null. */
    private Membership previousMembership;
    /** True if this leader was paused since it appended the latest configuration entry. */
    private boolean wasPausedInChange;
    /** No transfer to a preferred leader starts before this time. */
    private long preferredTransferAtNs;
    /** Bit mask of the members whose latest acknowledgement in this term reported a full volume. */
    private long fullPeers;
    /** The highest committed entry that was found too long to send, or 0. It only increases, and also holds in later terms. */
    private long unsendableIndex;

    Leader(final RaftState state, final Outbox outbox, final Reads reads) {
        this.state = state;
        this.outbox = outbox;
        this.reads = reads;
        promotions = new Promotions(state, peers);
        reverted = new RevertedPeers(reads);
        for (int i = 0; i < peers.length; i++) {
            peers[i] = new PeerProgress(state.settings.inFlightMessagesMax, state.settings.inFlightBytesMax);
            keepAlives[i] = new KeepAlive(state);
        }
    }

    /**
     * Resets the leader's state after winning an election. Entries of earlier terms commit only through an entry of this term, so a no-op entry is
     * due first (§6.4).
     */
    void beginTerm() {
        noOpDue = true;
        fullPeers = 0;
        termStartIndex = Long.MAX_VALUE;
        transferee = RaftState.NONE;
        requestedMembership = null;
        previousMembership = null;
        promotions.begin();
        preferredTransferAtNs = state.nowNs + state.settings.electionTimeoutMaxNs;
        heartbeatAtNs = state.nowNs + state.settings.heartbeatNs;
        for (int id = 0; id < peers.length; id++) {
            lastContactNs[id] = state.nowNs;
            resetProgress(id);
        }
        match[state.selfId] = state.durableIndex;
    }

    private void resetProgress(final int id) {
        match[id] = 0;
        peers[id].reset(state.lastIndex, state.nowNs);
        keepAlives[id].reset();
        reverted.clear(id);
    }

    void onStepDown() {
        noOpDue = false;
        transferee = RaftState.NONE;
        requestedMembership = null;
    }

    long heartbeatAtNs() {
        return heartbeatAtNs;
    }

    boolean isNoOpDue() {
        return noOpDue;
    }

    boolean isTermCommitted() {
        return state.commitIndex >= termStartIndex;
    }

    boolean isTransferring() {
        return transferee != RaftState.NONE;
    }

    void onAppended(final long index) {
        if (noOpDue) {
            noOpDue = false;
            termStartIndex = isTermCommitted() ? termStartIndex : index;
        }
    }

    /**
     * Lets a sole voter serve reads although its log has no space for the term's no-op entry. That entry protects against another leader overwriting
     * entries of earlier terms (§3.6.2), which cannot happen without other voters. All durable entries therefore count as committed. Commands still
     * wait for the no-op entry.
     *
     * @return true if the commit index advanced.
     */
    boolean commitAsSoleVoter() {
        termStartIndex = Math.min(termStartIndex, state.lastIndex);
        return advanceCommit();
    }

    /**
     * Resets the progress of members that a new configuration adds or lists with a new incarnation. Acknowledgements from a previous incarnation no
     * longer count.
     */
    void onConfiguration(final Membership before) {
        final long changed = state.membership.members() & ~before.sameMembers(state.membership);
        for (long rest = changed; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            lastContactNs[id] = state.nowNs;
            resetProgress(id);
        }
        match[state.selfId] = state.durableIndex;
        final boolean wasWithdrawal = requestedMembership != null && isWithdrawal;
        final boolean changesVoters = state.membership.isJoint() || state.membership.voters() != before.voters();
        // A voter that is being readmitted has lost entries, so its vote cannot be restored.
        final boolean keepsOldVoters = (before.voters() & ~before.sameMembers(state.membership)) == 0;
        previousMembership = changesVoters && keepsOldVoters && !before.isJoint() && !wasWithdrawal ? before : null;
        requestedMembership = null;
        wasPausedInChange = false;
        promotions.onConfiguration(before);
        reads.onConfiguration(changed & ~(1L << state.selfId));
    }

    /** Updates the leader's own match index to its durable index. Returns true if the commit index advanced. */
    boolean onDurable() {
        match[state.selfId] = state.durableIndex;
        return advanceCommit();
    }

    /**
     * Commits the highest index that a quorum has replicated, if that entry is of the current term (figure 3.7). Entries of earlier terms commit only
     * indirectly.
     */
    private boolean advanceCommit() {
        final long held = Math.min(state.quorum.quorumValue(state.membership, match), state.lastIndex);
        if (held > state.commitIndex && held >= termStartIndex) {
            Invariants.checkLeaderCommit(state, match, held);
            state.commitIndex = held;
            return true;
        }
        return false;
    }

    void onTime() {
        if (state.nowNs - heartbeatAtNs >= 0) {
            heartbeatAtNs = state.nowNs + state.settings.heartbeatNs;
            for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
                final int id = Long.numberOfTrailingZeros(rest);
                final PeerProgress peer = peers[id];
                peer.heartbeatDue = true;
                keepAlives[id].onHeartbeat(peer.match, lastContactNs[id]);
                peer.trackCatchUp(state.commitIndex, state.nowNs, state.settings.electionTimeoutMinNs);
            }
            transferToPreferred();
        }
        if (state.settings.isGatherCommits) {
            for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
                final PeerProgress peer = peers[Long.numberOfTrailingZeros(rest)];
                peer.isCommitDue = peer.lacksCommit(state.commitIndex) && state.nowNs - peer.sentNs >= COMMIT_WAIT_NS;
            }
        }
        if (isTransferring() && state.nowNs - transferUntilNs >= 0) {
            transferee = RaftState.NONE;
        }
        beginReadRound();
    }

    /**
     * Transfers leadership to a healthy preferred leader that has the complete log. A failed transfer is retried after
     * {@link #PREFERRED_RETRY_TIMEOUTS} maximum election timeouts.
     */
    private void transferToPreferred() {
        final long preferred = state.settings.preferredLeaders;
        final boolean isBusy = isTransferring() || !isTermCommitted() || mayWithdraw();
        if ((preferred & 1L << state.selfId) != 0 || isBusy || state.nowNs - preferredTransferAtNs < 0) {
            return;
        }
        for (long rest = preferred & state.membership.voters(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peers[id].isCaughtUp && peers[id].match == state.lastIndex && !peers[id].isUnfitToLead) {
                preferredTransferAtNs = state.nowNs + PREFERRED_RETRY_TIMEOUTS * state.settings.electionTimeoutMaxNs;
                transfer(id);
                return;
            }
        }
    }

    void beginReadRound() {
        if (isTermCommitted() && reads.beginRound()) {
            for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
                peers[Long.numberOfTrailingZeros(rest)].heartbeatDue = true;
                keepAlives[Long.numberOfTrailingZeros(rest)].request();
            }
        }
    }

    private long otherMembers() {
        return state.membership.members() & ~(1L << state.selfId);
    }

    /** Handles a successful AppendEntries response. Returns true if the commit index advanced. */
    boolean onAcknowledged(final Message message) {
        final PeerProgress peer = recordContact(message);
        if (message.logIndex > state.lastIndex) {
            return false;
        }
        peer.isUnfitToLead = message.isUnfitToLead;
        peer.hasSubscribers = message.hasSubscribers;
        fullPeers = message.isVolumeFull ? fullPeers | 1L << message.from : fullPeers & ~(1L << message.from);
        final long fullIndex = message.mayGainRoom ? message.logIndex : Long.MAX_VALUE;
        peer.fullAsOfIndex = message.isRoomPending ? 0 : fullIndex;
        if (peer.match < state.configurationIndex) {
            peer.configurationStoredNs = state.nowNs;
        }
        if (message.logIndex >= peer.match) {
            reverted.clear(message.from);
        }
        trackArrival(message);
        peer.onAcknowledged(message.logIndex);
        if (peer.state == PeerProgress.SNAPSHOT && peer.match >= snapshotIndexMin()) {
            // The log contains all entries that the peer still lacks, so it no longer needs a snapshot, regardless of how it caught up.
            peer.becomeProbe(peer.match + 1);
        }
        match[message.from] = peer.match;
        if (message.from == transferee && peer.match == state.lastIndex) {
            outbox.timeoutNow(transferee);
        }
        return advanceCommit();
    }

    private void trackArrival(final Message acknowledgement) {
        final int id = acknowledgement.from;
        if (acknowledgement.logIndex > peers[id].match) {
            keepAlives[id].renew();
        }
        final boolean isReceiving = keepAlives[id].onPartialBytes(acknowledgement.partialBytes());
        final long timeoutNs = state.settings.electionTimeoutMaxNs;
        if (isReceiving && id == transferee && state.nowNs - transferStartNs <= TRANSFER_EXTENSION_TIMEOUTS * timeoutNs) {
            transferUntilNs = state.nowNs + timeoutNs;
        }
    }

    void onRejected(final Message message) {
        final PeerProgress peer = recordContact(message);
        if (reverted.onRejected(message, peer.match)) {
            resetProgress(message.from);
        } else if (peer.isRejectionCurrent(message.rejectedIndex)) {
            final long common = state.lastIndexWithTermAtMost(message.logIndex, message.logTerm, peer.match);
            peer.becomeProbe(Math.min(message.rejectedIndex, common + 1));
            keepAlives[message.from].renew();
        }
    }

    /**
     * Handles a restarted peer's report of its last index. If the peer has lost entries that it acknowledged, they no longer count and are sent
     * again.
     */
    void onPeerLastIndex(final int id, final long lastIndex) {
        if (lastIndex < peers[id].match) {
            resetProgress(id);
        }
    }

    long takeRevertedPeers() {
        return reverted.take();
    }

    private PeerProgress recordContact(final Message message) {
        lastContactNs[message.from] = state.nowNs;
        reads.onRoundEchoed(message.from, message.readRound);
        return peers[message.from];
    }

    /**
     * Fills in an AppendEntries message for a peer, if one is due. The owner may attach entries from {@code out.logIndex + 1} up to the returned
     * index.
     *
     * @return the highest index that may be sent, 0 for a heartbeat, or a negative value if nothing is due.
     */
    long fillAppend(final int id, final Message out) {
        final boolean isRepairing = noOpDue && !state.isLogIntact();
        final boolean isWaitingForNoOp = noOpDue && !isRepairing && !isTermCommitted();
        final boolean isPeer = state.membership.isMember(id) && id != state.selfId;
        if (state.isHardStatePending || isWaitingForNoOp || !isPeer) {
            return -1;
        }
        final PeerProgress peer = peers[id];
        final boolean isHeartbeatOnly = isRepairing || isPreviousDamaged(peer);
        if (!isHeartbeatOnly && peer.state != PeerProgress.SNAPSHOT && previousTerm(peer) == RaftLog.UNKNOWN) {
            peer.becomeSnapshot();
        }
        final long sendable = Math.min(state.lastIndex, state.log.faultyFrom(peer.next) - 1);
        final boolean entries = !isHeartbeatOnly && peer.next <= sendable && peer.maySend() && !isPaused(id, peer);
        // A command may be waiting for a full peer to apply a delete.
        final boolean isApplyAwaited = peer.hasSubscribers || (fullPeers & 1L << id) != 0;
        final boolean mayCommitWait = state.settings.isGatherCommits && !peer.isCommitDue && !isApplyAwaited;
        final boolean commit = peer.lacksCommit(state.commitIndex) && !mayCommitWait;
        if (!entries && !peer.heartbeatDue && !commit) {
            return -1;
        }
        fillHeartbeat(id, out);
        out.isRepairingLeader = isRepairing;
        if (peer.state != PeerProgress.SNAPSHOT && !isHeartbeatOnly) {
            out.logIndex = peer.next - 1;
            out.logTerm = previousTerm(peer);
        }
        return entries ? sendable : 0;
    }

    /** Fills in a {@link KeepAlive} for a peer, and returns false if none is due. */
    boolean fillKeepAlive(final int id, final Message out) {
        if (!keepAlives[id].isDue() || noOpDue || state.isHardStatePending || !state.membership.isMember(id)) {
            return false;
        }
        fillHeartbeat(id, out);
        out.isKeepAlive = true;
        return true;
    }

    private void fillHeartbeat(final int id, final Message out) {
        out.type = Message.APPEND;
        out.from = state.selfId;
        out.to = id;
        out.term = state.term;
        out.readRound = reads.round();
        out.commitIndex = state.commitIndex;
    }

    /**
     * Returns true for a learner that is catching up. Its replication is throttled, because commits do not wait for it and its traffic would slow the
     * voters.
     */
    private boolean isThrottled(final int id, final PeerProgress peer) {
        return !peer.isCaughtUp && !state.membership.isVoter(id);
    }

    private boolean isPaused(final int id, final PeerProgress peer) {
        return isThrottled(id, peer) && peer.pausedUntilNs - state.nowNs > 0;
    }

    /** Returns the maximum number of entry bytes in one AppendEntries message to a peer. */
    int messageBytesMax(final int id) {
        final PeerProgress peer = peers[id];
        return isThrottled(id, peer) ? peer.messageBytesMax(state.settings.catchUpBytesPerSecond) : Integer.MAX_VALUE;
    }

    /** Schedules a snapshot for a peer that needs to repair an entry that this leader has already compacted. */
    void onCompactedEntryWanted(final int id) {
        if (peers[id].state != PeerProgress.SNAPSHOT) {
            peers[id].becomeSnapshot();
        }
    }

    void onUnsendable(final long index) {
        RaftState.check(index <= state.commitIndex, "no snapshot can replace an entry that is not committed");
        unsendableIndex = Math.max(unsendableIndex, index);
    }

    long snapshotIndexMin() {
        return Math.max(state.log.firstIndex() - 1, unsendableIndex);
    }

    /**
     * Resets all replication progress after the leader has truncated a damaged suffix of its log. This happens only before it proposes anything in
     * its term.
     */
    void onTruncated() {
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            peers[Long.numberOfTrailingZeros(rest)].reset(state.lastIndex, state.nowNs);
        }
        match[state.selfId] = state.durableIndex;
    }

    /** Lowers the leader's own match index after damage was found in its log. Only the intact prefix counts towards commit. */
    void onDurableIndexLowered() {
        match[state.selfId] = state.durableIndex;
    }

    /** Returns true if the entry before the peer's next one is damaged, so that no consistency check can name it. */
    private boolean isPreviousDamaged(final PeerProgress peer) {
        return peer.next > 1 && state.log.fault(peer.next - 1) != RaftLog.INTACT;
    }

    private long previousTerm(final PeerProgress peer) {
        final long previous = peer.next - 1;
        return previous >= snapshotIndexMin() ? state.termAt(previous) : RaftLog.UNKNOWN;
    }

    void onSent(final Message message, final long lastSent, final long bytes) {
        if (message.isKeepAlive) {
            keepAlives[message.to].onSent();
            return;
        }
        final PeerProgress peer = peers[message.to];
        peer.heartbeatDue = false;
        peer.onCommitSent(message.commitIndex, state.nowNs);
        if (lastSent > message.logIndex) {
            if (peer.state == PeerProgress.REPLICATE && peer.inFlight() == 0) {
                keepAlives[message.to].renew();
            }
            peer.onSent(lastSent, bytes);
            if (isThrottled(message.to, peer)) {
                peer.throttle(bytes, state.settings.catchUpBytesPerSecond, state.nowNs);
            }
        }
    }

    void onRepairSent(final Message response) {
        keepAlives[response.to].onRepairSent(response.logIndex);
    }

    PeerProgress peer(final int id) {
        return peers[id];
    }

    /** Returns the next configuration that the leader must append to advance a membership change, or null if none is due. */
    Membership configurationDue() {
        if (requestedMembership != null && isWithdrawal) {
            return requestedMembership;
        }
        if (state.configurationIndex > state.commitIndex || !isTermCommitted()) {
            return null;
        }
        if (state.membership.isJoint()) {
            return state.membership.leaveJoint();
        }
        if (requestedMembership != null) {
            return requestedMembership;
        }
        return state.membership.isStaging() ? promotions.nextMembership(state.configurationIndex > termStartIndex) : null;
    }

    /** Returns true while the latest configuration entry is uncommitted and this leader may withdraw it. */
    boolean mayWithdraw() {
        return previousMembership != null && state.configurationIndex > state.commitIndex;
    }

    /** Returns the uncommitted change as a staging membership with the old voters. Call only while {@link #mayWithdraw} is true. */
    Membership membershipAfterWithdrawal() {
        return state.membership.asStaging(previousMembership.voters()).withReadmitted(previousMembership.readmitted());
    }

    /** Replaces the uncommitted change with a membership that has the old voters. */
    int withdraw(final Membership next) {
        if (!mayWithdraw() || requestedMembership != null || next.isJoint() || next.voters() != previousMembership.voters()) {
            return Proposal.CHANGE_PENDING;
        }
        RaftState.check((next.voters() & ~next.sameMembers(previousMembership)) == 0, "a withdrawal changes the incarnation of a voter");
        requestedMembership = next;
        isWithdrawal = true;
        return Proposal.ACCEPTED;
    }

    /**
     * Proposes a membership that is one step away from the current one. Only one change may be in progress, and none starts before an entry of this
     * term is committed (§4.1, and Ongaro's correction of 2015).
     */
    int propose(final Membership next) {
        final int verdict = checkChangeAllowed();
        if (verdict == Proposal.ACCEPTED) {
            requestedMembership = next;
            isWithdrawal = false;
        }
        return verdict;
    }

    private int checkChangeAllowed() {
        if (!isTermCommitted()) {
            return Proposal.TERM_NOT_COMMITTED;
        }
        return state.configurationIndex > state.commitIndex || state.membership.isJoint() || requestedMembership != null ?
            Proposal.CHANGE_PENDING : Proposal.ACCEPTED;
    }

    /** Returns true once a committed, non-joint configuration has removed this leader from the voters (§4.2.2). */
    boolean isRemoved() {
        return !state.membership.isVoter(state.selfId) && state.configurationIndex <= state.commitIndex && isTermCommitted();
    }

    /** Returns the recently heard voter with the highest match index, preferring healthy voters, or {@link RaftState#NONE}. */
    int successor() {
        final int fit = healthySuccessor();
        return fit == RaftState.NONE ? voterWithLongestLog(recentlyActivePeers()) : fit;
    }

    /** Returns the recently heard voter with the highest match index among those that are healthy and caught up, or {@link RaftState#NONE}. */
    int healthySuccessor() {
        long fit = 0;
        for (long rest = recentlyActivePeers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            fit |= !peers[id].isUnfitToLead && peers[id].isKeepingUp(state.commitIndex) ? 1L << id : 0;
        }
        return voterWithLongestLog(fit);
    }

    /**
     * Returns the best successor among the caught-up voters whose volume is full, or {@link RaftState#NONE}. Such a member can still serve reads and
     * deletes.
     */
    int fullVolumeSuccessor() {
        long full = 0;
        for (long rest = recentlyActivePeers() & fullPeers; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            full |= peers[id].isKeepingUp(state.commitIndex) ? 1L << id : 0;
        }
        return voterWithLongestLog(full);
    }

    private int voterWithLongestLog(final long candidates) {
        int best = RaftState.NONE;
        for (long rest = candidates & state.membership.voters(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (peers[id].state() == PeerProgress.REPLICATE && (best == RaftState.NONE || match[id] > match[best])) {
                best = id;
            }
        }
        return best;
    }

    /** Returns the bit mask of the peers that responded within the minimum election timeout. */
    long recentlyActivePeers() {
        long heard = 0;
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            heard |= state.nowNs - lastContactNs[id] < state.settings.electionTimeoutMinNs ? 1L << id : 0;
        }
        return heard;
    }

    /** @return true if no quorum can be formed without a member whose volume is full as of this index. */
    boolean needsFullPeer(final long index) {
        if (fullPeers == 0) {
            return false;
        }
        long working = 1L << state.selfId;
        long full = 0;
        for (long rest = otherMembers(); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            working |= hasRecentContact(id) && peers[id].state != PeerProgress.SNAPSHOT ? 1L << id : 0;
            full |= peers[id].fullAsOfIndex >= index ? fullPeers & 1L << id : 0;
        }
        return (working & full) != 0 && !Quorum.isQuorum(state.membership, working & ~full);
    }

    /** Sends TimeoutNow to the voter with the highest match index, so that it campaigns as soon as this leader has stepped down. */
    void sendTimeoutNowToSuccessor() {
        int best = RaftState.NONE;
        for (long rest = state.membership.voters() & ~(1L << state.selfId); rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (best == RaftState.NONE || match[id] > match[best]) {
                best = id;
            }
        }
        outbox.timeoutNow(best);
    }

    boolean hasRecentContact(final int id) {
        return state.nowNs - lastContactNs[id] < state.settings.electionTimeoutMaxNs;
    }

    int transfer(final int target) {
        if (!state.membership.isVoter(target) || target == state.selfId) {
            return Proposal.NOT_A_VOTER;
        }
        transferee = target;
        transferStartNs = state.nowNs;
        transferUntilNs = state.nowNs + state.settings.electionTimeoutMaxNs;
        if (peers[target].match == state.lastIndex) {
            outbox.timeoutNow(target);
        }
        return Proposal.ACCEPTED;
    }

    /**
     * CheckQuorum (§6.2): returns true if a quorum, counting this member, has responded within the maximum election timeout. While a change can be
     * withdrawn, the old voters suffice: without the new ones no other leader could be elected, and only this one can withdraw it. For the same
     * reason it outlasts any silence while the change is blocked, or after a pause of its own, until it sees a later term. That is safe, because
     * neither commits nor reads rely on CheckQuorum.
     */
    boolean checkQuorum() {
        onPause(state.nowNs - lastContactNs[state.selfId]);
        lastContactNs[state.selfId] = state.nowNs;
        return hasQuorum(state.membership) || isChangeBlocked() || mayWithdraw() && (wasPausedInChange || hasQuorum(previousMembership));
    }

    /** The links to the others may have ended in a pause, and take longer than an election timeout to return. */
    void onPause(final long durationNs) {
        wasPausedInChange |= durationNs > state.settings.electionTimeoutMinNs;
    }

    /** Returns true if a majority of the old voters has stored a change that may be withdrawn, so that it waits only for the new voters. */
    boolean isChangeBlocked() {
        return mayWithdraw() && state.quorum.quorumValue(previousMembership, match) >= state.configurationIndex;
    }

    private boolean hasQuorum(final Membership membership) {
        return state.nowNs - state.quorum.quorumValue(membership, lastContactNs) <= state.settings.electionTimeoutMaxNs;
    }
}
