package io.cairn.engine.raft;

/**
 * The Raft state machine of one member. Its <i>owner</i> (the Sequencer in production, otherwise a test or the simulator) feeds it events and polls
 * it for actions. It has no thread, clock, file, socket or source of randomness.
 *
 * <p><b>Inputs</b> are time ({@link #onTime}), messages ({@link #onMessage}), changes to the log ({@link #log()}) and damage to the log
 * ({@link #repair()}). <b>Outputs</b> are the hard state to persist ({@link #isHardStatePending}), entries to append ({@link #isNoOpDue},
 * {@link #configurationDue}), messages to send ({@link #nextMessage}), the commit index ({@link #commitIndex}) and the reads that may be answered
 * ({@link #confirmedTicket}). A message that the network does not accept stays due; the core has no queues.
 *
 * <p><b>Persist before send.</b> New hard state (term and vote) is {@linkplain #isHardStatePending() pending} until the owner calls
 * {@link #onHardStatePersisted}. Until then {@link #onMessage} accepts nothing, {@link #nextMessage} returns nothing but RequestVote (see
 * {@link Elections}), and a candidate cannot become leader. A crash in between leaves a member that either persisted nothing, or persisted the hard
 * state without announcing it. Both are safe (dissertation §3.8).
 *
 * <p><b>The commit index</b> is the highest index that a quorum has stored <i>at the configured durability level</i>, provided that the entry at that
 * index is of the current term (§3.6.2).
 *
 * <p>Not thread-safe. Allocates only during membership changes. Throws {@link IllegalStateException} if an invariant is violated; the node must then
 * stop.
 */
public final class RaftCore {
    /** The member id that means no vote in this term, or no known leader. */
    public static final int NONE = RaftState.NONE;

    private final RaftState state;
    private final Outbox outbox;
    private final Elections elections;
    private final Follower follower;
    private final Reads reads;
    private final Leader leader;
    private final Roles roles;
    private final Repair repair;
    private final GracefulShutdown shutdown;
    private final SickMember healthPolicy;
    private final Inbox inbox;
    private final LogEvents logEvents;
    /** The limit for the entries of the last AppendEntries message from {@link #nextMessage}. Meaningless after any other message. */
    private long sendableIndex;
    /** When a follower next resends an unanswered ReadIndex request. */
    private long readRetryAtNs;

    /** Creates the core for the member {@code selfId}, which must be from 0 to {@link Membership#MEMBERS_MAX} − 1. */
    public RaftCore(final int selfId, final RaftSettings settings, final RaftLog log) {
        if (selfId < 0 || selfId >= Membership.MEMBERS_MAX) {
            throw new IllegalArgumentException("member id " + selfId + " is outside 0 to " + (Membership.MEMBERS_MAX - 1));
        }
        state = new RaftState(selfId, settings.conclude(), log);
        outbox = new Outbox(state);
        elections = new Elections(state, outbox);
        follower = new Follower(state, outbox);
        reads = new Reads(state, outbox);
        leader = new Leader(state, outbox, reads);
        roles = new Roles(state, outbox, elections, follower, reads, leader);
        repair = new Repair(state, follower, leader);
        shutdown = new GracefulShutdown(state, leader, roles);
        healthPolicy = new SickMember(state, leader, roles);
        logEvents = new LogEvents(state, follower, leader, roles, repair, new FullDisk(state, elections, leader, roles));
        inbox = new Inbox(state, outbox, elections, follower, reads, leader, roles, repair);
    }

    /**
     * Initialises the core from the recovered hard state and log. Must be called once, before any other input.
     *
     * @param storedVote the member voted for in {@code storedTerm}, or {@link #NONE}.
     * @param logIndex the last index of the log, or of the snapshot if the log is empty. All entries up to it must be durable.
     * @param snapshotIndex the highest index known to be committed, which is the snapshot's index.
     * @param logGeneration the log's generation, which changes with each truncation.
     */
    public void start(
        final long storedTerm,
        final int storedVote,
        final long logIndex,
        final long logTerm,
        final long snapshotIndex,
        final int logGeneration,
        final long nowNs) {
        RaftState.check(storedTerm >= logTerm, "the stored term is older than the log's last term");
        RaftState.check(logIndex >= snapshotIndex, "the log ends before the snapshot");
        state.nowNs = nowNs;
        state.term = storedTerm;
        repair.setEndLost(state.isEndLost);
        state.vote = storedVote;
        state.persistedTerm = storedTerm;
        state.persistedVote = storedVote;
        state.setLogEnd(logIndex, logTerm);
        state.durableIndex = Math.min(logIndex, state.log.faultyFrom(0) - 1);
        state.commitIndex = snapshotIndex;
        state.configurationIndex = state.log.configurationIndex();
        state.voterRemovedIndex = state.configurationIndex;
        logEvents.start(logGeneration);
        state.becomeFollower(NONE);
        follower.onNewTerm();
        elections.start();
        reads.start();
    }

    /**
     * Marks the log as possibly lacking entries that this member has acknowledged ({@link LogVerification}). Must be called directly after
     * {@link #start}.
     */
    public void markLogUnverified() {
        inbox.verification().begin();
    }

    /** Returns true after {@link #markLogUnverified}, until the log is known to contain all entries that this member acknowledged. */
    public boolean isLogUnverified() {
        return state.isLogUnverified;
    }

    /** Returns false while this member may have lost acknowledged entries, so that its vote does not count towards an ordinary majority. */
    public boolean countsInElections() {
        return state.hasHardState() && !state.isLogUnverified;
    }

    /** Reports this member's health, which {@link SickMember} uses to keep leadership away from it. Call after each {@link #onTime}. */
    public void onHealth(final Health health) {
        healthPolicy.onHealth(health);
    }

    /**
     * Reports that the leader's volume has no space for a command. Call only while {@link #acceptsCommands} is true.
     *
     * @return true if leadership is being transferred to a healthy member.
     */
    public boolean onVolumeFull() {
        return healthPolicy.onVolumeFull();
    }

    /**
     * Sets the disk space status that this follower reports in its acknowledgements.
     *
     * @param isFull true if there is no space for commands that may grow the state.
     * @param fullAsOfIndex the last entry that is known not to make room; {@link Long#MAX_VALUE} if no entry can.
     * @param acknowledgedIndexMax the highest index to acknowledge for now, which slows the leader down; {@link Long#MAX_VALUE} for no limit.
     */
    public void onVolumeStatus(final boolean isFull, final long fullAsOfIndex, final long acknowledgedIndexMax) {
        follower.onVolumeStatus(isFull, fullAsOfIndex);
        follower.limitAcknowledgements(acknowledgedIndexMax);
    }

    /** Sets whether a subscriber waits for this member to apply entries. Its leader then sends each commit index at once. */
    public void onSubscribers(final boolean areWaiting) {
        state.hasSubscribers = areWaiting;
    }

    /** Returns true if no entry can commit without a follower whose volume is full. Call only while {@link #acceptsCommands} is true. */
    public boolean needsFullFollower() {
        return leader.needsFullPeer(0);
    }

    /** Like {@link #needsFullFollower}, but counts only the followers for which the entries up to {@code index} are known not to make room. */
    public boolean needsFollowerFullAsOf(final long index) {
        return leader.needsFullPeer(index);
    }

    /** Returns the object to which the owner reports appends, truncations, installed snapshots and fsyncs. */
    public LogEvents log() {
        return logEvents;
    }

    /** Returns the part of the core that repairs damaged entries from other members. */
    public Repair repair() {
        return repair;
    }

    /**
     * Allows or forbids voting and campaigning; both are allowed initially. The owner forbids them while this member may have lost hard state or
     * acknowledged entries, as when its incarnation differs from the one in the configuration.
     */
    public void mayVote(final boolean allowed) {
        state.mayVote = allowed;
    }

    /**
     * Advances the core's clock and runs its timers. Cheap enough to call whenever the clock changes.
     *
     * @param nowNs monotonic time or the owner's {@link RunningTime}. It must never decrease. No rule of safety depends on its rate.
     */
    public void onTime(final long nowNs) {
        state.nowNs = nowNs;
        if (isBusy()) {
            return;
        }
        repair.poll();
        inbox.verification().onTime();
        if (state.isLeader()) {
            if (!leader.checkQuorum()) {
                roles.stepDown();
            } else if (repair.isSnapshotNeededToLead()) {
                // If a peer never answers a repair request, only the timer can detect that this leader needs a snapshot.
                roles.stepDown();
                elections.delayCampaign();
            } else {
                leader.onTime();
                if (!healthPolicy.onLeaderTime()) {
                    shutdown.onTime();
                }
            }
        } else if (elections.isTimerExpired()) {
            if (elections.mayCampaign() && !healthPolicy.skipsElection()) {
                elections.campaign();
                reads.abort();
            } else {
                elections.restartTimer();
                state.leaderId = NONE;
                reads.abort();
            }
        } else if (nowNs - readRetryAtNs >= 0) {
            readRetryAtNs = nowNs + state.settings.heartbeatNs;
            reads.retry();
        }
    }

    /** Reports that the owner did not run for this long, which the time of the next {@link #onTime} does not show. */
    public void onPause(final long durationNs) {
        leader.onPause(durationNs);
    }

    /** Campaigns immediately, without PreVote, as a sole voter does at startup. Returns false if this member may not campaign. */
    public boolean onElectionTimeout() {
        if (follower.isTruncating() || !elections.mayCampaign()) {
            return false;
        }
        elections.startElection(false);
        reads.abort();
        return true;
    }

    /** Reports that the hard state has been persisted. The call is ignored if the term or vote has changed since. */
    public void onHardStatePersisted(final long storedTerm, final int storedVote) {
        if (!state.isHardStatePending || storedTerm != state.term || storedVote != state.vote) {
            return;
        }
        state.isHardStatePending = false;
        state.persistedTerm = storedTerm;
        state.persistedVote = storedVote;
        elections.onHardStatePersisted();
        if (state.role == Role.CANDIDATE && state.vote == state.selfId && elections.onOwnVotePersisted()) {
            roles.becomeLeader();
        }
    }

    /**
     * Processes a message from a peer. A message with invalid fields can stall only its sender's progress.
     *
     * @param message must come from a member of this cluster and be addressed to this member.
     * @param entries the terms of the entries in an {@link Message#APPEND}. It is not read for other messages.
     * @return an {@link Outcome} that tells the owner what to do next.
     */
    public int onMessage(final Message message, final EntryTerms entries) {
        return inbox.onMessage(message, entries);
    }

    /**
     * Fills in the next message that is due for a peer, and returns false if there is none. To an {@link Message#APPEND} the owner attaches as many
     * entries as it can send at once, from {@code logIndex + 1} up to {@link #sendableIndex()}.
     */
    public boolean nextMessage(final int peer, final Message out) {
        final boolean isDue = fillNextMessage(peer, out);
        if (isDue) {
            Invariants.checkOutgoing(state, follower.matchedIndex(), out);
        }
        return isDue;
    }

    private boolean fillNextMessage(final int peer, final Message out) {
        out.clear();
        if (state.isLeader() && leader.fillKeepAlive(peer, out)) {
            sendableIndex = 0;
            return true;
        }
        if (outbox.fill(peer, follower.indexToAcknowledge(), follower.receivedReadRound(), out) || repair.fill(peer, out)) {
            out.lacksEntry = out.type == Message.APPEND_REJECTED && follower.lacksEntry(out.rejectedIndex) &&
                !inbox.verification().mayHaveLostEntriesOfTerm();
            return true;
        }
        sendableIndex = state.isLeader() ? leader.fillAppend(peer, out) : -1;
        return sendableIndex >= 0;
    }

    /** Returns the highest index that may be attached to the {@link Message#APPEND} that {@link #nextMessage} last returned, or 0 for a heartbeat. */
    public long sendableIndex() {
        return sendableIndex;
    }

    /**
     * Returns the maximum number of entry bytes to attach to an {@link Message#APPEND} for a peer. A single entry is sent even if it exceeds the
     * limit.
     */
    public int sendableBytesMax(final int peer) {
        return leader.messageBytesMax(peer);
    }

    /**
     * Reports that a message from {@link #nextMessage} was sent. If the network did not accept it, the owner skips this call and the message stays
     * due.
     *
     * @param lastSent the index of the last attached entry, or the message's {@code logIndex} if it had no entries.
     */
    public void onSent(final Message message, final long lastSent, final long bytes) {
        if (message.type == Message.APPEND) {
            leader.onSent(message, lastSent, bytes);
            return;
        }
        if (message.type == Message.FETCH || message.type == Message.FETCH_RESPONSE) {
            repair.onSent(message);
            return;
        }
        outbox.onSent(message);
        if (message.type == Message.APPEND_RESPONSE || message.type == Message.APPEND_REJECTED) {
            follower.onResponseSent(message);
        }
    }

    /**
     * Registers a linearizable read. The owner answers it once {@link #confirmedTicket()} has reached its ticket and {@link #confirmedIndex()} is
     * applied, or rejects it if {@link #abortedTicket()} reaches the ticket first.
     *
     * @return a positive ticket, or {@link #NONE} if no leader is known or able to confirm reads yet.
     */
    public long beginRead() {
        final boolean isWaitingForFirstCommit = state.isLeader() && !leader.isTermCommitted();
        if (state.leaderId == NONE || state.isHardStatePending || isWaitingForFirstCommit) {
            return NONE;
        }
        final long ticket = reads.issueTicket();
        if (state.isLeader()) {
            leader.beginReadRound();
        }
        return ticket;
    }

    /** Returns the highest read ticket that a quorum has confirmed. Reads up to it may be answered once {@link #confirmedIndex()} is applied. */
    public long confirmedTicket() {
        return reads.confirmedTicket();
    }

    /** Returns the read index: the entry that must be applied before the confirmed reads are answered. */
    public long confirmedIndex() {
        return reads.confirmedIndex();
    }

    /** Returns the highest aborted read ticket. Reads up to it that are not confirmed yet will never be confirmed. */
    public long abortedTicket() {
        return reads.abortedTicket();
    }

    /**
     * Proposes one step of a membership change (§4.3): a result of {@link Membership#change}, possibly with changed incarnations.
     *
     * @return {@link Proposal#ACCEPTED}, {@link Proposal#NOT_LEADER}, {@link Proposal#TERM_NOT_COMMITTED} or {@link Proposal#CHANGE_PENDING}.
     */
    public int proposeMembership(final Membership next) {
        return state.isLeader() && !leader.isTransferring() ? leader.propose(next) : Proposal.NOT_LEADER;
    }

    /** Returns true while this leader's last change of the voters is uncommitted, and it can still {@link #withdrawChange} it. */
    public boolean mayWithdrawChange() {
        return state.isLeader() && leader.mayWithdraw();
    }

    /** Returns the uncommitted change as a staging membership with the old voters. Call only while {@link #mayWithdrawChange} is true. */
    public Membership membershipAfterWithdrawal() {
        return leader.membershipAfterWithdrawal();
    }

    /**
     * Replaces the uncommitted change with {@code next}, a change of {@link #membershipAfterWithdrawal()} that keeps its voters. Returns a
     * {@link Proposal} constant.
     */
    public int withdrawChange(final Membership next) {
        return state.isLeader() && !leader.isTransferring() ? leader.withdraw(next) : Proposal.NOT_LEADER;
    }

    /** Returns the configuration that the leader must append to its log now, or null if none is due. */
    public Membership configurationDue() {
        return state.isLeader() ? leader.configurationDue() : null;
    }

    /**
     * Starts a leadership transfer (§3.10). The leader accepts no commands until the target campaigns or the maximum election timeout has passed.
     * That time is extended, up to five times its length, while the target is receiving a large message.
     *
     * @return {@link Proposal#ACCEPTED}, {@link Proposal#NOT_LEADER}, {@link Proposal#NOT_A_VOTER} or {@link Proposal#CHANGE_PENDING}.
     */
    public int transferLeadership(final int target) {
        if (!state.isLeader()) {
            return Proposal.NOT_LEADER;
        }
        return leader.isChangeBlocked() ? Proposal.CHANGE_PENDING : leader.transfer(target);
    }

    /** Prepares for shutdown: this member gives up leadership and does not campaign again. */
    public void beginShutdown() {
        shutdown.begin();
    }

    /** Returns true after {@link #beginShutdown} once this member is not the leader, or if it is the only voter. */
    public boolean isReadyToShutDown() {
        return shutdown.isComplete();
    }

    /** Returns true if a peer has responded within the maximum election timeout. Meaningful only on the leader. */
    public boolean hasRecentContact(final int peer) {
        return leader.hasRecentContact(peer);
    }

    /**
     * Returns true if a peer needs a snapshot, none is being sent to it, and it has responded recently. An unreachable peer must not occupy one of
     * the few snapshot senders.
     */
    public boolean isSnapshotDue(final int peer) {
        return state.isLeader() && leader.peer(peer).isSnapshotDue() && leader.hasRecentContact(peer);
    }

    /** Reports a committed entry that is too long to send. Peers that lack it get a snapshot, as if the log had been compacted up to it. */
    public void onUnsendable(final long index) {
        leader.onUnsendable(index);
    }

    /** Returns the index that a snapshot must include, so that a peer can continue from this member's log. */
    public long snapshotIndexMin() {
        return leader.snapshotIndexMin();
    }

    /** Returns the bit mask of the peers that were found to have lost acknowledged entries since the last call ({@link RevertedPeers}). */
    public long takeRevertedPeers() {
        return leader.takeRevertedPeers();
    }

    /** Returns the leader's replication progress for a peer. The same object is returned each time. */
    public PeerProgress peer(final int peer) {
        return leader.peer(peer);
    }

    /** Returns true while the owner must persist the hard state (term and vote). Messages that depend on it are held back until then. */
    public boolean isHardStatePending() {
        return state.isHardStatePending;
    }

    /** Returns true while the hard state is being persisted or the log is being truncated. The core accepts no messages during that time. */
    public boolean isBusy() {
        return follower.isBusy();
    }

    /** Returns true if the leader must now append the no-op entry that starts its term (§6.4). */
    public boolean isNoOpDue() {
        return leader.isNoOpDue() && state.isLogIntact() && !isBusy();
    }

    /** Returns true if this member is the leader, has appended its no-op entry, and is not transferring leadership. */
    public boolean acceptsCommands() {
        return state.isLeader() && !leader.isNoOpDue() && !leader.isTransferring();
    }

    /** Returns true while a sole voter serves reads but rejects commands, because its log has no space for the term's no-op entry. */
    public boolean isReadOnly() {
        return isNoOpDue() && servesReads();
    }

    /** Returns true if this member is the leader and has committed an entry of its term, as linearizable reads require (§6.4). */
    public boolean servesReads() {
        return state.isLeader() && leader.isTermCommitted();
    }

    /** Returns the time of the next heartbeat or election timeout, by which {@link #onTime} should be called. */
    public long deadlineNs() {
        return state.isLeader() ? leader.heartbeatAtNs() : elections.deadlineNs();
    }

    public Role role() {
        return state.role;
    }

    /** Returns the leader of the current term, or {@link #NONE} if it is unknown. */
    public int leaderId() {
        return state.leaderId;
    }

    public long term() {
        return state.term;
    }

    /** Returns the member that this one voted for in the current term, or {@link #NONE}. */
    public int vote() {
        return state.vote;
    }

    public long commitIndex() {
        return state.commitIndex;
    }

    /**
     * Returns the leader's last announced commit index, which this member must apply to be up to date. Returns {@link #NONE} if there is no leader or
     * no entry of its term is known to be committed, because the index may be stale until then.
     */
    public long leaderCommitIndex() {
        if (state.isLeader()) {
            return leader.isTermCommitted() ? state.commitIndex : NONE;
        }
        final boolean isCurrent = state.leaderId != NONE && state.lastTerm == state.term && follower.announcedCommit() >= state.lastTermStart;
        return isCurrent ? follower.announcedCommit() : NONE;
    }

    public long lastIndex() {
        return state.lastIndex;
    }

    public long lastTerm() {
        return state.lastTerm;
    }

    /** Returns the latest membership in the log, whether or not it is committed. */
    public Membership membership() {
        return state.membership;
    }

    /** Returns the index of the configuration entry that set the current membership. */
    public long configurationIndex() {
        return state.configurationIndex;
    }

    /** Returns the number of messages rejected because they came from another incarnation or had invalid fields. */
    public long rejectedMessageCount() {
        return inbox.rejectedMessageCount();
    }
}
