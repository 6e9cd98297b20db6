package io.cairn.engine.raft;

/**
 * The decisions of one member. Its owner (the Sequencer in production, a test or a simulator otherwise) feeds it with facts and asks for decisions;
 * it has no thread, clock, file, socket or source of randomness.
 *
 * <p><b>Facts</b> are time ({@link #onTime}), messages ({@link #onMessage}), changes of the log ({@link #log()}) and damage to it
 * ({@link #repair()}). <b>Decisions</b> are asked for: the hard state to store ({@link #isPromisePending}), entries to log ({@link #isNoOpDue},
 * {@link #configurationDue}), what to send to a peer ({@link #fill}), how far is committed ({@link #commitIndex}), which reads may be answered
 * ({@link #confirmedTicket}). A message that the network does not take now stays due: nothing queues in here.
 *
 * <p><b>Persist before send is structural:</b> new hard state (term, vote) is {@linkplain #isPromisePending() pending} until the owner reports it
 * stored with {@link #onPromiseStored}; until then {@link #fill} hands out nothing and {@link #onMessage} takes nothing, and the role that follows
 * from it is taken afterwards. A crash between the two leaves a member that stored nothing, or one that stored it and told nobody: both are
 * allowed (dissertation §3.8).
 *
 * <p><b>Commit</b> is the index that a quorum holds <i>by the configured durability level</i>, and only when the entry there is of the current term
 * (§3.6.2).
 *
 * <p>Owner thread: one, whichever calls it. Nothing is allocated but by a change of members. Errors: {@link IllegalStateException} for an invariant
 * that does not hold; the node must stop.
 */
public final class RaftCore {
    /** No vote given in this term, no leader known. */
    public static final int NONE = RaftState.NONE;

    private final RaftState state;
    private final Outbox outbox;
    private final Elections elections;
    private final Follower follower;
    private final Reads reads;
    private final Leader leader;
    private final Roles roles;
    private final Repair repair;
    private final Retirement retirement;
    private final SickMember sickness;
    private final Inbox inbox;
    private final LogEvents logEvents;
    private long sendableIndex;
    private long retryAtNs;

    /** @param selfId this member's id, 0 to {@link Membership#MEMBERS_MAX} − 1. */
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
        retirement = new Retirement(state, leader, roles);
        sickness = new SickMember(state, leader, roles);
        logEvents = new LogEvents(state, follower, leader, roles, repair, new FullDisk(state, elections, leader, roles));
        inbox = new Inbox(state, outbox, elections, follower, reads, leader, roles, repair);
    }

    /**
     * What survived: called once, before any other input.
     *
     * @param storedTerm    highest term promised.
     * @param storedVote    member voted for in that term or {@link #NONE}.
     * @param logIndex      last entry of the log (or of the snapshot, when the log is empty); all of it is durable.
     * @param commitFloor   highest index known to be committed: what the snapshot includes.
     * @param logGeneration truncation generation of the log.
     * @param nowNs         monotonic time.
     */
    public void start(
        final long storedTerm,
        final int storedVote,
        final long logIndex,
        final long logTerm,
        final long commitFloor,
        final int logGeneration,
        final long nowNs) {
        RaftState.check(storedTerm >= logTerm, "the stored term is older than the log's last term");
        RaftState.check(logIndex >= commitFloor, "the log ends before the snapshot");
        state.nowNs = nowNs;
        state.term = storedTerm;
        repair.endLost(state.endLost);
        state.vote = storedVote;
        state.endsAt(logIndex, logTerm);
        state.heldIndex = Math.min(logIndex, state.log.faultyFrom(0) - 1);
        state.commitIndex = commitFloor;
        state.configurationIndex = state.log.configurationIndex();
        state.voteTakenIndex = state.configurationIndex;
        logEvents.start(logGeneration);
        state.becomeFollower(NONE);
        follower.onNewTerm();
        elections.start();
        reads.start();
    }

    /** Directly after {@link #start}: the log may lack entries that this member has acknowledged; see {@link LogVerification}. */
    public void distrustLog() {
        inbox.verification().begin();
    }

    /** @return true from {@link #distrustLog} until the log is known to lack nothing. */
    public boolean isLogUnverified() {
        return state.isUnverified;
    }

    /** @return false while this member's vote does not count in full, because it may have lost acknowledged entries. */
    public boolean countsInElections() {
        return state.knowsItsPromises() && !state.isUnverified;
    }

    /** To be called after each {@link #onTime}; see {@link SickMember}. */
    public void onHealth(final Health health) {
        sickness.onHealth(health);
    }

    /** While it {@link #acceptsCommands}: its volume has no room for one. @return true if a healthy member is to lead instead. */
    public boolean onVolumeFull() {
        return sickness.onVolumeFull();
    }

    /**
     * What a follower tells its leader about its volume.
     *
     * @param isFull               it has no room for commands that may add to the state.
     * @param acknowledgedIndexMax later entries are not acknowledged for now, which slows the leader; {@link Long#MAX_VALUE} for no limit.
     */
    public void onVolume(final boolean isFull, final long acknowledgedIndexMax) {
        state.isVolumeFull = isFull;
        follower.limitAcknowledgements(acknowledgedIndexMax);
    }

    /** While it {@link #acceptsCommands}. @return true if no entry can commit without a follower whose volume is full. */
    public boolean needsFullFollower() {
        return leader.needsFullPeer();
    }

    /** @return where the owner reports changes of its log. */
    public LogEvents log() {
        return logEvents;
    }

    /** @return the repair of damaged entries from other members. */
    public Repair repair() {
        return repair;
    }

    /**
     * Whether this member may vote and stand. Not while it may have forgotten what it promised or acknowledged: its directory is of another
     * incarnation than the configuration names, or the end of its log is unknown.
     *
     * @param allowed true at first.
     */
    public void mayVote(final boolean allowed) {
        state.mayVote = allowed;
    }

    /**
     * Time passed. Cheap; call it whenever the clock shows another value.
     *
     * @param nowNs monotonic, never less than before.
     */
    public void onTime(final long nowNs) {
        state.nowNs = nowNs;
        if (isBusy()) {
            return;
        }
        repair.pursue();
        inbox.verification().onTime();
        if (state.isLeader()) {
            if (!leader.checkQuorum()) {
                roles.stepDown();
            } else if (repair.isSnapshotNeededToLead()) {
                // Found by time alone where a member does not answer.
                roles.stepDown();
                elections.holdBack();
            } else {
                leader.onTime();
                if (!sickness.onLeaderTime()) {
                    retirement.onTime();
                }
            }
        } else if (elections.isTimerOver()) {
            if (elections.mayStand() && !sickness.skipsElection()) {
                elections.standIfWelcome();
                reads.abort();
            } else {
                elections.restartTimer();
                state.leaderId = NONE;
                reads.abort();
            }
        } else if (nowNs - retryAtNs >= 0) {
            retryAtNs = nowNs + state.settings.heartbeatNs();
            reads.retry();
        }
    }

    /**
     * Stand for election now, without asking whether it is welcome. What a sole voter does at start, when nothing else decides.
     *
     * @return false when this member may not stand.
     */
    public boolean onElectionTimeout() {
        if (follower.isTruncating() || !elections.mayStand()) {
            return false;
        }
        elections.stand(false);
        reads.abort();
        return true;
    }

    /**
     * A promise is on stable storage.
     *
     * @param storedTerm its term; a completion of an older promise is ignored.
     */
    public void onPromiseStored(final long storedTerm, final int storedVote) {
        if (!state.promisePending || storedTerm != state.term || storedVote != state.vote) {
            return;
        }
        state.promisePending = false;
        elections.onStored();
        if (state.role == Role.CANDIDATE && state.vote == state.selfId && elections.onOwnVoteStored()) {
            roles.becomeLeader();
        }
    }

    /**
     * A message arrived. Its fields are claims: whatever they are, nothing breaks but the sender's own progress.
     *
     * @param message from a member of this cluster, addressed to this member.
     * @param entries terms of the entries of an {@link Message#APPEND}; {@link EntryTerms#NONE} otherwise.
     * @return {@link Outcome#IGNORED}, {@link Outcome#BUSY}, {@link Outcome#DONE}, {@link Outcome#APPEND} or {@link Outcome#TRUNCATE}.
     */
    public int onMessage(final Message message, final EntryTerms entries) {
        return inbox.onMessage(message, entries);
    }

    /**
     * The next message for a peer, if one is due.
     *
     * @param peer addressed.
     * @param out  filled in. For an {@link Message#APPEND} the owner adds entries from {@code logIndex + 1} up to {@link #sendableIndex()}, as many
     *             as it sends at once.
     * @return false when there is none.
     */
    public boolean fill(final int peer, final Message out) {
        out.blank();
        if (outbox.fill(peer, follower.indexToTell(), follower.heardRound(), out) || repair.fill(peer, out)) {
            return true;
        }
        sendableIndex = state.isLeader() ? leader.fillAppend(peer, out) : -1;
        return sendableIndex >= 0;
    }

    /** @return highest index whose entry may go with the {@link Message#APPEND} filled last; 0 for a heartbeat. */
    public long sendableIndex() {
        return sendableIndex;
    }

    /**
     * @param peer addressed by the {@link Message#APPEND} filled last.
     * @return most bytes of entries that are to go with it, but one entry however long it is.
     */
    public int sendableBytesMax(final int peer) {
        return leader.pieceBytesMax(peer);
    }

    /**
     * A message that was filled is on its way. One that the network did not take is simply not reported, and stays due.
     *
     * @param lastSent last entry that went with it; its {@code logIndex} where none did.
     */
    public void sent(final Message message, final long lastSent, final long bytes) {
        if (message.type == Message.APPEND) {
            leader.sent(message, lastSent, bytes);
            return;
        }
        if (message.type == Message.FETCH || message.type == Message.FETCH_RESPONSE) {
            repair.sent(message);
            return;
        }
        outbox.sent(message);
        if (message.type == Message.APPEND_RESPONSE || message.type == Message.APPEND_REJECTED) {
            follower.onTold(message);
        }
    }

    /**
     * A linearizable read arrived.
     *
     * @return its ticket, above zero: to be answered once {@link #confirmedTicket()} has reached it and {@link #confirmedIndex()} is applied, to be
     *     refused once {@link #abortedTicket()} has reached it first; {@link #NONE} when no leader is known.
     */
    public long beginRead() {
        if (state.leaderId == NONE || state.promisePending || state.isLeader() && !leader.isTermCommitted()) {
            return NONE;
        }
        final long ticket = reads.take();
        if (state.isLeader()) {
            leader.beginRound();
        }
        return ticket;
    }

    /** @return reads with tickets up to this may be answered. */
    public long confirmedTicket() {
        return reads.confirmed();
    }

    /** @return what must be applied before they are. */
    public long confirmedIndex() {
        return reads.confirmedIndex();
    }

    /** @return reads with tickets up to this that were not confirmed never will be. */
    public long abortedTicket() {
        return reads.aborted();
    }

    /**
     * Change the members, any number at once (§4.3). Members that are to vote and do not yet catch up as learners first.
     *
     * @param voters   mask of the voters to be.
     * @param learners mask of the learners to be.
     * @return {@link Proposal#ACCEPTED}, {@link Proposal#NOT_LEADER}, {@link Proposal#TERM_NOT_COMMITTED} or {@link Proposal#CHANGE_PENDING}.
     * @throws IllegalArgumentException when the change makes no sense; the message says why.
     */
    public int proposeChange(final long voters, final long learners) {
        return state.isLeader() && !leader.isTransferring() ? leader.propose(voters, learners) : Proposal.NOT_LEADER;
    }

    /**
     * Change the members by one step: what {@link Membership#change} gave, incarnations changed with it.
     *
     * @param next membership to log.
     * @return as {@link #proposeChange(long, long)}.
     */
    public int proposeMembership(final Membership next) {
        return state.isLeader() && !leader.isTransferring() ? leader.propose(next) : Proposal.NOT_LEADER;
    }

    /** @return the configuration that the leader must log now, or null. */
    public Membership configurationDue() {
        return state.isLeader() ? leader.configurationDue() : null;
    }

    /**
     * Hand leadership over (§3.10): no commands are taken until the other stands or the longest election timeout has passed.
     *
     * @return {@link Proposal#ACCEPTED}, {@link Proposal#NOT_LEADER} or {@link Proposal#NOT_A_VOTER}.
     */
    public int transfer(final int target) {
        return state.isLeader() ? leader.transfer(target) : Proposal.NOT_LEADER;
    }

    /** This member shuts down: it gives up leadership, and does not campaign again. */
    public void retire() {
        retirement.begin();
    }

    /** @return true after {@link #retire} once this member does not lead, or if it is the only voter. */
    public boolean isRetired() {
        return retirement.isComplete();
    }

    /** @return whether it was heard within the longest election timeout; of a leader only. */
    public boolean isHeard(final int peer) {
        return leader.isHeard(peer);
    }

    /**
     * @return whether it is to be sent a snapshot: it needs one, none is on its way, and it is there to take it. Whoever is gone must not keep a
     *     sender from those that are there.
     */
    public boolean isSnapshotDue(final int peer) {
        return state.isLeader() && leader.peer(peer).isSnapshotDue() && leader.isHeard(peer);
    }

    /** @return what this member, as leader, knows of it; the same object each time. */
    public PeerProgress peer(final int peer) {
        return leader.peer(peer);
    }

    /** @return true while (term, vote) must be stored before anything that depends on it may be said. */
    public boolean isPromisePending() {
        return state.promisePending;
    }

    /** @return true while a promise is being stored or the log is being cut: nothing is taken meanwhile. */
    public boolean isBusy() {
        return follower.isBusy();
    }

    /** @return true when the leader has not appended its term's empty entry (§6.4) yet. */
    public boolean isNoOpDue() {
        return leader.isNoOpDue() && state.isIntact() && !isBusy();
    }

    /** @return true when commands may be appended: leader, with its term's first entry in the log, not handing over. */
    public boolean acceptsCommands() {
        return state.isLeader() && !leader.isNoOpDue() && !leader.isTransferring();
    }

    /** @return true while the only voter answers reads, and takes no command for want of room for its term's first entry. */
    public boolean isReadOnly() {
        return isNoOpDue() && servesReads();
    }

    /** @return true when an entry of this leader's own term is committed: what it then answers is linearizable, once confirmed (§6.4). */
    public boolean servesReads() {
        return state.isLeader() && leader.isTermCommitted();
    }

    /** @return when {@link #onTime} is next due for a heartbeat or an election. */
    public long deadlineNs() {
        return state.isLeader() ? leader.heartbeatAtNs() : elections.deadlineNs();
    }

    /** @return the current role. */
    public Role role() {
        return state.role;
    }

    /** @return the leader of the current term as far as it is known, or {@link #NONE}. */
    public int leaderId() {
        return state.leaderId;
    }

    /** @return the current term. */
    public long term() {
        return state.term;
    }

    /** @return the vote given in the current term or {@link #NONE}. */
    public int vote() {
        return state.vote;
    }

    /** @return highest index known to be committed. */
    public long commitIndex() {
        return state.commitIndex;
    }

    /**
     * @return what this member must apply to be up to date: the leader's commit index as last heard. {@link #NONE} without a leader, or while no
     *     entry of its term is known to be committed, since the index may be outdated until then.
     */
    public long leaderCommitIndex() {
        if (state.isLeader()) {
            return leader.isTermCommitted() ? state.commitIndex : NONE;
        }
        final boolean isCurrent = state.leaderId != NONE && state.lastTerm == state.term && follower.announcedCommit() >= state.lastTermStart;
        return isCurrent ? follower.announcedCommit() : NONE;
    }

    /** @return last index in the log. */
    public long lastIndex() {
        return state.lastIndex;
    }

    /** @return term of the last entry in the log. */
    public long lastTerm() {
        return state.lastTerm;
    }

    /** @return who decides. */
    public Membership membership() {
        return state.membership;
    }

    /** @return index of the entry that says so. */
    public long configurationIndex() {
        return state.configurationIndex;
    }

    /** @return messages refused because they came from another incarnation or cannot be true. */
    public long refusedCount() {
        return inbox.refusedCount();
    }
}
