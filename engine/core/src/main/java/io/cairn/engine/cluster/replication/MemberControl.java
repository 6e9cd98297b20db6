package io.cairn.engine.cluster.replication;

import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.DigestMailbox;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.MemberStatus;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.TransferCounts;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.Role;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.LogRepair;
import io.cairn.wal.WriteAheadLog;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * What a person or a program asks of a member besides commands. Everything here belongs to the Sequencer's thread, but for {@link #submit}, by which
 * any other thread has something done there, and {@link #digests}. Rare, so it may allocate.
 */
public final class MemberControl {
    private static final int TASKS_PER_LOOK = 16;

    private final RaftCore core;
    private final int selfId;
    private final long incarnation;
    private final WriteAheadLog log;
    private final SnapshotStore snapshots;
    private final Configurations configurations;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final DigestMailbox digests;
    private final Queue<Runnable> submitted = new ConcurrentLinkedQueue<>();
    private final Queue<LongConsumer> marks = new ConcurrentLinkedQueue<>();
    private final EngineFailure failure;
    /** Null where this node is no member of a cluster. */
    private final MembershipController membershipControl;
    private final MemberHealth health;
    private final AtomicLong submittedCount = new AtomicLong();
    private boolean isLogFull;
    private volatile boolean isRetired;
    private volatile boolean hasEnded;

    /**
     * @param member    this one.
     * @param membershipControl who else belongs to its cluster; null where there is none.
     * @param health    of a member; null on a single node.
     * @param positions of the agents.
     * @param digests   of the Applier.
     * @param reports   of the agents.
     */
    public MemberControl(
        final MemberCore member,
        final MembershipController membershipControl,
        final MemberHealth health,
        final PipelinePositions positions,
        final DigestMailbox digests,
        final AgentReports reports) {
        this.membershipControl = membershipControl;
        this.health = health;
        this.positions = positions;
        this.digests = digests;
        core = member.core;
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        log = member.log;
        snapshots = member.storage.snapshots();
        configurations = member.configurations;
        counts = reports.counts();
        failure = reports.failure();
        if (incarnation == 0) {
            positions.singleHistoryId.set(member.storage.singleHistoryId());
            positions.featureLevel.set(configurations.current().featureLevel());
        }
    }

    /** @return a ticket as {@link RaftCore#beginRead} gives it; the pipeline's positions tell its outcome. */
    public long beginRead() {
        return core.beginRead();
    }

    /**
     * Have something done on the Sequencer's thread, soon; where that has ended, on the caller's. Any thread.
     *
     * @param task must neither block nor throw.
     */
    public void submit(final Runnable task) {
        submitted.add(task);
        submittedCount.incrementAndGet();
        // Either this sees the end, or the end sees the task.
        if (hasEnded) {
            runLeft();
        }
    }

    /** @return tasks submitted so far. */
    public long submittedCount() {
        return submittedCount.get();
    }

    /** The Sequencer runs no more: what was asked of it is answered here. */
    public void end() {
        hasEnded = true;
        runLeft();
    }

    private synchronized void runLeft() {
        for (Runnable task = submitted.poll(); task != null; task = submitted.poll()) {
            task.run();
        }
    }

    /** @return amount of work done. */
    public int runSubmitted() {
        int work = 0;
        while (work < TASKS_PER_LOOK && !submitted.isEmpty()) {
            submitted.remove().run();
            work++;
        }
        if (core.isRetired()) {
            isRetired = true;
        }
        return work;
    }

    /** This member shuts down: it gives up leadership, and does not campaign again. Any thread. */
    public void retire() {
        submit(core::retire);
    }

    /** @return true once {@link #retire} has taken effect. Any thread. */
    public boolean isRetired() {
        return isRetired;
    }

    /** @return what keeps this member from its cluster, or is wrong with its clock, for a person; empty where nothing is. */
    public String notice() {
        if (hasEnded) {
            return failure.isFailed() ? "the engine failed: " + failure.cause() : "the engine is closed";
        }
        final String ofMember = membershipControl == null ? "" : noticeOfMember();
        return ofMember.isEmpty() ? ClockNotice.of(counts.clockOffsetMs.get()) : ofMember;
    }

    private String noticeOfMember() {
        final long unrepairable = core.repair().unrepairableIndex();
        if (unrepairable > 0) {
            return unrepairableText(log.repairs(), unrepairable);
        }
        final MemberCondition condition = isLogFull ? MemberCondition.LOG_FULL : health.lastCondition();
        return condition.isDiskFault() || condition == MemberCondition.APPLYING_SLOWLY ? condition.text() : membershipControl.notice();
    }

    /** @return whether this member is ready, or why not; always ready on a single node. Any thread. */
    public MemberCondition condition() {
        return health == null ? MemberCondition.READY : health.condition();
    }

    /**
     * @param repairs of the log.
     * @param index   of a damaged entry that no member can send.
     * @return what a person is told about it, in one line.
     */
    public static String unrepairableText(final LogRepair repairs, final long index) {
        final FaultyRange range = repairs.from(index);
        final String where = range == null ? "" : " (" + range.location() + ")";
        return "entry " + index + " of this log" + where + " is damaged and no member that answers can send it: no later entry is applied or counted "
            + "here; start the members that are down, or restore the directory of one from a copy, and the repair resumes automatically; only if the "
            + "entry is lost on all members, see 'cairn cluster recover'";
    }

    /** Sequencer: has the log no room for the next entry? */
    public void logFull(final boolean isFull) {
        isLogFull = isFull;
    }

    /** @return what this member is to others: whoever follows and does not vote is a learner. */
    public Role role() {
        final Membership membership = core.membership();
        final boolean isVoting = membership.isVoter(selfId) && membership.incarnation(selfId) == incarnation;
        return core.role() == Role.FOLLOWER && !isVoting ? Role.LEARNER : core.role();
    }

    /** @return how this member is now. */
    public MemberStatus status() {
        return new MemberStatus(
            selfId,
            incarnation,
            role(),
            core.leaderId(),
            core.term(),
            log.firstIndex(),
            log.lastIndex(),
            core.commitIndex(),
            positions.applied.get(),
            Math.max(0, snapshots.newestIndex()),
            (int)counts.faultyRanges.get(),
            counts.sessions.get(),
            TransferCounts.of(counts),
            configurations.current(),
            notice());
    }

    /**
     * Change the members. Answered once the change is on its way, or refused; a new member is waited for a while before that.
     *
     * @param change what is wanted, and whom to tell.
     */
    public void change(final PendingChange change) {
        if (membershipControl == null) {
            change.answer(Proposal.NOT_LEADER, "a single node has no members: start it with 'cairn node'");
        } else {
            membershipControl.change(change);
        }
    }

    /**
     * Hand leadership to a voter.
     *
     * @param target a member, or −1 for the one that answers and holds most of the log.
     * @return of {@link Proposal}; {@link Proposal#NOT_A_VOTER} also where there is no other voter, {@link Proposal#NOT_HEARD} where the one that is
     *     named does not answer: nothing would be committed until that was given up.
     */
    public int handOver(final int target) {
        int best = target;
        final Membership membership = core.membership();
        if (target >= 0 && core.acceptsCommands() && membership.isVoter(target) && target != selfId && !core.isHeard(target)) {
            return Proposal.NOT_HEARD;
        }
        for (long rest = target < 0 ? membership.voters() & ~(1L << selfId) : 0; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (best < 0 || (rank(id) == rank(best) ? core.peer(id).match() > core.peer(best).match() : rank(id) > rank(best))) {
                best = id;
            }
        }
        return best < 0 ? Proposal.NOT_A_VOTER : core.transfer(best);
    }

    private int rank(final int id) {
        return !core.isHeard(id) ? 0 : core.peer(id).isUnfit() ? 1 : 2;
    }

    /**
     * Log an entry at which every member takes its digest.
     *
     * @param index takes the index of the entry, or −1 where this member does not lead.
     */
    public void mark(final LongConsumer index) {
        if (core.acceptsCommands()) {
            marks.add(index);
        } else {
            index.accept(-1);
        }
    }

    /** Sequencer: is an entry to be logged? */
    public boolean isMarkDue() {
        return !marks.isEmpty();
    }

    /** Sequencer: it was, for all who asked. */
    public void marked(final long index) {
        for (LongConsumer asked = marks.poll(); asked != null; asked = marks.poll()) {
            asked.accept(index);
        }
    }

    /** @return where digests at marks are to be had. Any thread. */
    public DigestMailbox digests() {
        return digests;
    }
}
