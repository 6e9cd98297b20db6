package io.cairn.engine.pipeline.replication;

import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.DigestMailbox;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.report.MemberStatus;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.report.TransferCounts;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Proposal;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.raft.Role;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.FaultyRange;
import io.cairn.wal.LogRepair;
import io.cairn.wal.WriteAheadLog;

import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongConsumer;

/**
 * Handles administrative requests to a member, such as status, membership changes and leadership transfers. Methods run on the Sequencer's thread
 * unless they say otherwise; other threads use {@link #submit}. These requests are rare, so they may allocate.
 */
public final class MemberControl {
    private static final int TASKS_PER_POLL = 16;

    private final RaftCore core;
    private final int selfId;
    private final long incarnation;
    private final WriteAheadLog log;
    private final SnapshotStore snapshots;
    private final Configurations configurations;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final DigestMailbox digests;
    private final Queue<Runnable> tasks = new ConcurrentLinkedQueue<>();
    private final Queue<LongConsumer> markRequests = new ConcurrentLinkedQueue<>();
    private final EngineFailure failure;
    private final ClusterControl cluster;
    private final AtomicLong submittedCount = new AtomicLong();
    /** A copy of the Raft core's flag for other threads. Never cleared. */
    private volatile boolean isRetired;
    /** Never cleared. Once it is set, each task runs on a thread that submits one. */
    private volatile boolean hasEnded;

    public MemberControl(
        final MemberCore member,
        final ClusterControl cluster,
        final PipelinePositions positions,
        final DigestMailbox digests,
        final AgentReports reports) {
        this.cluster = cluster;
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

    /**
     * Registers a linearizable read and returns its ticket, as {@link RaftCore#beginRead} does. The outcome is published in
     * {@link PipelinePositions}.
     */
    public long beginRead() {
        return core.beginRead();
    }

    /**
     * Queues a task for the Sequencer's thread. If the Sequencer has stopped, the task runs on the calling thread. May be called from any thread.
     *
     * @param task must neither block nor throw.
     */
    public void submit(final Runnable task) {
        tasks.add(task);
        submittedCount.incrementAndGet();
        // No task is lost in a race with end(): either this thread sees hasEnded, or end() sees the task in the queue.
        if (hasEnded) {
            runRemaining();
        }
    }

    /** Returns the number of tasks submitted since startup. */
    public long submittedCount() {
        return submittedCount.get();
    }

    /** Marks the Sequencer as stopped and runs the remaining tasks on the calling thread. */
    public void end() {
        hasEnded = true;
        runRemaining();
    }

    private synchronized void runRemaining() {
        for (Runnable task = tasks.poll(); task != null; task = tasks.poll()) {
            task.run();
        }
    }

    /** Runs a bounded number of queued tasks, and returns how many ran. */
    public int runSubmitted() {
        int work = 0;
        while (work < TASKS_PER_POLL && !tasks.isEmpty()) {
            tasks.remove().run();
            work++;
        }
        if (core.isReadyToShutDown()) {
            isRetired = true;
        }
        return work;
    }

    /** Prepares for shutdown: this member gives up leadership and does not campaign again. May be called from any thread. */
    public void retire() {
        submit(core::beginShutdown);
    }

    /** Returns true once {@link #retire} has taken effect. May be called from any thread. */
    public boolean isRetired() {
        return isRetired;
    }

    /** Returns a message for operators about this member's current problem with its cluster, disk or clock, or an empty string if there is none. */
    public String notice() {
        if (hasEnded) {
            return failure.isFailed() ? "the engine failed: " + failure.cause() : "the engine is closed";
        }
        final String ofMember = cluster.notice();
        return ofMember.isEmpty() ? ClockNotice.describe(counts.clockOffsetMs.get()) : ofMember;
    }

    /** Returns whether this member is ready, and if not, why. A single node is always ready. May be called from any thread. */
    public MemberCondition condition() {
        return cluster.condition();
    }

    /** Returns true if this member leads only so that a blocked membership change can be abandoned. May be called from any thread. */
    public boolean isChangeBlocked() {
        return cluster.isChangeBlocked();
    }

    /** Returns a one-line message for operators about the damaged entry at {@code index}, which no member can supply. */
    public static String unrepairableText(final LogRepair repairs, final long index) {
        final FaultyRange range = repairs.from(index);
        final String where = range == null ? "" : " (" + range.location() + ")";
        return "entry " + index + " of this log" + where + " is damaged and no member that answers can send it: no later entry is applied or counted "
            + "here; start the members that are down, or restore the directory of one from a copy, and the repair resumes automatically; only if the "
            + "entry is lost on all members, see 'cairn cluster recover'";
    }

    /** Returns the role to report in the status. A follower that is not a voter under its current incarnation is reported as a learner. */
    public Role role() {
        final Membership membership = core.membership();
        final boolean isVoting = membership.isVoter(selfId) && membership.incarnation(selfId) == incarnation;
        return core.role() == Role.FOLLOWER && !isVoting ? Role.LEARNER : core.role();
    }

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
            TransferCounts.from(counts),
            configurations.current(),
            notice());
    }

    /**
     * Requests a membership change. The change's callback is invoked once the change is proposed or rejected, which may first involve a short wait
     * for a new member to respond.
     */
    public void changeMembership(final PendingChange change) {
        cluster.changeMembership(change);
    }

    /**
     * Transfers leadership to another voter.
     *
     * @param target the member id, or −1 to pick the responsive voter with the longest log, preferring healthy ones.
     * @return a {@link Proposal} constant. {@link Proposal#NOT_A_VOTER} also means that there is no other voter. An unresponsive target gets
     *     {@link Proposal#NOT_HEARD}, because the attempt would block writes until it timed out.
     */
    public int transferLeadership(final int target) {
        int best = target;
        final Membership membership = core.membership();
        // This also applies during a transfer, which repeated requests would otherwise extend without a limit.
        if (target >= 0 && core.role() == Role.LEADER && membership.isVoter(target) && target != selfId && !core.hasRecentContact(target)) {
            return Proposal.NOT_HEARD;
        }
        for (long rest = target < 0 ? membership.voters() & ~(1L << selfId) : 0; rest != 0; rest &= rest - 1) {
            final int id = Long.numberOfTrailingZeros(rest);
            if (best < 0 || (
                transferRank(id) == transferRank(best) ? core.peer(id).match() > core.peer(best).match() : transferRank(id) > transferRank(best))) {
                best = id;
            }
        }
        return best < 0 ? Proposal.NOT_A_VOTER : core.transferLeadership(best);
    }

    private int transferRank(final int id) {
        return !core.hasRecentContact(id) ? 0 : core.peer(id).isUnfitToLead() ? 1 : 2;
    }

    /**
     * Requests a mark: a log entry at which every member computes a digest of its state.
     *
     * @param index receives the index of the entry, or −1 if this member is not the leader.
     */
    public void requestDigestMark(final LongConsumer index) {
        if (core.acceptsCommands()) {
            markRequests.add(index);
        } else {
            index.accept(-1);
        }
    }

    /** Returns true if the Sequencer must append a mark entry, because {@link #requestDigestMark} was called. */
    public boolean isDigestMarkDue() {
        return !markRequests.isEmpty();
    }

    /** Called by the Sequencer after appending a mark entry. Completes all pending {@link #requestDigestMark} requests with its index. */
    public void onDigestMarkAppended(final long index) {
        for (LongConsumer asked = markRequests.poll(); asked != null; asked = markRequests.poll()) {
            asked.accept(index);
        }
    }

    /** Returns the mailbox that provides the state digests computed at mark entries. May be called from any thread. */
    public DigestMailbox digests() {
        return digests;
    }
}
