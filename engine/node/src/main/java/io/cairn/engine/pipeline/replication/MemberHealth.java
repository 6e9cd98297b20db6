package io.cairn.engine.pipeline.replication;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.raft.Health;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.wal.WriteAheadLog;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Derives the {@link MemberCondition} from the progress of the other agents, and reports it to the Raft core. An agent that hangs in a system call
 * cannot report that itself, so the Sequencer watches for pending work that makes no progress.
 *
 * <p>Owned by the Sequencer's thread, except for {@link #condition} and {@link #isChangeBlocked}.
 */
public final class MemberHealth {
    private static final int STALL_TIMEOUTS = 4;
    private static final long STALL_MIN_NS = TimeUnit.MILLISECONDS.toNanos(500);
    private static final long STALL_MAX_NS = TimeUnit.SECONDS.toNanos(3);
    /** One step of the Snapshotter can verify a whole snapshot, so it may take this many times the stall limit. */
    private static final int STALLS_PER_SNAPSHOTTER_STEP = 5;
    /** How long the Applier counts as throttled after its last pause for lack of disk space. */
    private static final long THROTTLED_NS = TimeUnit.MILLISECONDS.toNanos(100);

    private final RaftCore core;
    private final MemberCore member;
    private final MembershipController membershipControl;
    private final WriteAheadLog log;
    private final SyncerRequests syncer;
    private final PipelinePositions positions;
    private final PipelineCounts counts;
    private final NanoClock clock;
    private final int selfId;
    private final long incarnation;
    private final boolean syncsUnrequested;
    private final long stallNs;
    private final Stall syncStall;
    private final Stall requestStall;
    private final Stall segmentStall;
    private final Stall readStall;
    private final Stall grants;
    private final Stall changeStall;
    private final Lag applyLag;
    private final Lag followerLag;
    private final Position updatedNs;
    /** The counter of waits for disk reads as last seen, and when it last changed. */
    private long readWaits;
    private long readWaitedNs;
    /** The applied index when the Snapshotter was last woken because the volume is full. */
    private long signalledIndex;
    /** The Applier's total stall time as last seen. */
    private long applierStalledNs;
    /** Until this time the Applier counts as throttled for lack of disk space. */
    private long throttledUntilNs;
    /** The counter of appends that found no segment as last seen, and the log's end when it last changed, or -1. */
    private long refusedAppends;
    private long refusedAtPosition = -1;
    /** This and {@link #condition} are the results of the last {@link #onTime}, for any thread to read. */
    private volatile boolean isChangeBlocked;
    private volatile MemberCondition condition = MemberCondition.NO_LEADER;

    public MemberHealth(
        final NodeSettings settings,
        final MemberCore member,
        final Replicator replicator,
        final SyncerRequests syncer,
        final PipelinePositions positions,
        final PipelineCounts counts) {
        this.member = member;
        this.syncer = syncer;
        this.positions = positions;
        this.counts = counts;
        core = member.core;
        membershipControl = replicator.membershipControl();
        log = member.log;
        clock = settings.nanoClock();
        selfId = member.settings.selfId();
        incarnation = member.settings.incarnation();
        final long timeoutNs = member.settings.raftSettings().electionTimeoutMaxNs();
        stallNs = Math.max(timeoutNs, Math.max(STALL_MIN_NS, Math.min(STALL_MAX_NS, STALL_TIMEOUTS * timeoutNs)));
        final Durability durability = settings.configuration().choice(ConfigKeys.DURABILITY, Durability.class);
        syncsUnrequested = durability != Durability.OS;
        syncStall = new Stall(
            stallNs + (durability == Durability.INTERVAL ? settings.configuration().durationNs(ConfigKeys.DURABILITY_INTERVAL) : 0));
        requestStall = new Stall(stallNs);
        segmentStall = new Stall(stallNs);
        readStall = new Stall(stallNs);
        grants = new Stall(STALLS_PER_SNAPSHOTTER_STEP * stallNs);
        changeStall = new Stall(stallNs);
        readWaitedNs = member.startNs - stallNs;
        throttledUntilNs = member.startNs;
        applyLag = new Lag(2 * stallNs, member.startNs, false);
        followerLag = new Lag(stallNs, member.startNs, true);
        updatedNs = new Position(member.startNs);
    }

    /** Re-evaluates the member's condition. Must be called after {@link RaftCore#onTime}, with the same {@code nowNs}. */
    public void onTime(final long nowNs, final long monotonicNs) {
        final boolean isStalled = isLogStalled(nowNs);
        final long applied = positions.stateIndex();
        final boolean isSlow = applyLag.update(core.commitIndex(), applied, nowNs);
        final long leaderCommit = core.leaderCommitIndex();
        final boolean isBehind = leaderCommit == RaftCore.NONE ? followerLag.reset(nowNs) : followerLag.update(leaderCommit, applied, nowNs);

        isChangeBlocked = changeStall.update(core.mayWithdrawChange(), core.configurationIndex(), nowNs);
        final MemberCondition now;
        if (log.allocator().isOutOfSpace()) {
            now = MemberCondition.LOG_FULL;
        } else if (isStalled) {
            now = MemberCondition.LOG_STALLED;
        } else if (positions.snapshotsFailing.get() != 0) {
            now = MemberCondition.SNAPSHOTS_FAILING;
        } else if (core.leaderId() == RaftCore.NONE) {
            now = MemberCondition.NO_LEADER;
        } else if (membershipControl.peerTable().isUnreachableFromHere(core.leaderId())) {
            now = MemberCondition.NOT_HEARD_BY_LEADER;
        } else if (isChangeBlocked) {
            now = MemberCondition.CHANGE_BLOCKED;
        } else if (isJoining()) {
            now = MemberCondition.JOINING;
        } else if (isSlow) {
            now = MemberCondition.APPLYING_SLOWLY;
        } else {
            now = isBehind || !core.countsInElections() ? MemberCondition.CATCHING_UP : MemberCondition.READY;
        }
        // A follower that is throttled for lack of disk space acknowledges only applied entries, or its growing log would consume the space that it
        // is waiting for. Once it has applied all committed entries it acknowledges the rest, so commits always make progress.
        final boolean isSlowed = isThrottledForSpace(nowNs) && core.leaderId() != selfId;
        final boolean isFull = positions.volumeFull.get() != 0;
        reportVolume(isFull, applied, isSlowed && applied < core.commitIndex() ? applied : Long.MAX_VALUE);
        // A member with a full volume stays ready, because it serves reads and deletes.
        final boolean isDegraded = isSlow || now.isDiskFault() || isFull || isSlowed;
        final boolean isNotApplying = now == MemberCondition.APPLYING_SLOWLY && !isThrottledForSpace(nowNs);
        core.onHealth(health(isStalled, isNotApplying, isDegraded));
        if (now != condition) {
            condition = now;
        }
        updatedNs.set(monotonicNs);
    }

    /** The leader may be holding a command until this member knows whether its last entries have made room, so the Snapshotter looks at once. */
    private void reportVolume(final boolean isFull, final long applied, final long acknowledgedIndexMax) {
        core.onVolumeStatus(isFull, positions.space.grants.fullAsOfIndex, acknowledgedIndexMax);
        if (isFull && applied != signalledIndex) {
            signalledIndex = applied;
            positions.space.snapshotterWakeup.signal();
        }
    }

    private static Health health(final boolean isStalled, final boolean isNotApplying, final boolean isDegraded) {
        if (isStalled) {
            return Health.STALLED;
        }
        if (isNotApplying) {
            return Health.NOT_APPLYING;
        }
        return isDegraded ? Health.DEGRADED : Health.GOOD;
    }

    private boolean isThrottledForSpace(final long nowNs) {
        final long stalledNs = positions.stalls.applying.totalNs(StallCause.SPACE);
        if (stalledNs != applierStalledNs) {
            throttledUntilNs = nowNs + THROTTLED_NS;
        }
        applierStalledNs = stalledNs;
        return nowNs - throttledUntilNs < 0;
    }

    private boolean isLogStalled(final long nowNs) {
        final long durable = log.durablePosition();
        final long appended = log.appendedPosition();
        final boolean isSyncDue = appended != durable && (syncsUnrequested || syncer.syncRequestedUpTo() > WriteAheadLog.index(durable));
        if (counts.stalledAppends.getPlain() != refusedAppends) {
            refusedAppends = counts.stalledAppends.getPlain();
            refusedAtPosition = appended;
        }
        final boolean isSegmentDue = refusedAtPosition == appended && log.allocator().readyCount() == 0 && !log.allocator().isOutOfSpace();
        final boolean areSyncsStalled = syncStall.update(isSyncDue, durable, nowNs);
        final boolean areRequestsStalled = requestStall.update(syncer.isAnyPending(), syncer.completedCount(), nowNs);
        final boolean areReadsStalled = readStall.update(isCommitWaitingForReads(nowNs), core.commitIndex(), nowNs);
        final boolean areGrantsStalled = grants.update(positions.space.openRequest().bytes() > 0, positions.space.grants.answerCount, nowNs);
        return segmentStall.update(isSegmentDue, appended, nowNs) || areSyncsStalled || areRequestsStalled || areReadsStalled || areGrantsStalled;
    }

    /**
     * Returns true if commits are waiting for entries to be read from disk and sent to followers. Without fsyncs, this may be the only sign of a hung
     * disk.
     */
    private boolean isCommitWaitingForReads(final long nowNs) {
        if (counts.readWaits.getPlain() != readWaits) {
            readWaits = counts.readWaits.getPlain();
            readWaitedNs = nowNs;
        }
        return nowNs - readWaitedNs < stallNs / 2 && core.commitIndex() < core.lastIndex();
    }

    /**
     * Returns true until this member has joined the cluster. A permanent learner has joined once it is in the configuration; a new voter only when
     * joint consensus has ended.
     */
    private boolean isJoining() {
        final Membership membership = core.membership();
        final long self = 1L << selfId;
        final boolean isToVote = (membership.target() & ~membership.voters() & self) != 0 ||
            membership.isJoint() && (membership.voters() & ~membership.outgoing() & self) != 0;
        return !membership.isMember(selfId) || membership.incarnation(selfId) != incarnation || isToVote;
    }

    /**
     * Returns the latest condition, or UNRESPONSIVE if the Sequencer has stopped updating it. The Sequencer can hang if it fsyncs inline, or shares
     * its thread with a blocked Applier. May be called from any thread.
     */
    public MemberCondition condition() {
        return clock.nanoTime() - updatedNs.get() > stallNs ? MemberCondition.UNRESPONSIVE : condition;
    }

    /** Returns true if this member leads, but a membership change has kept it from committing for the stall limit. */
    public boolean isChangeBlocked() {
        return isChangeBlocked;
    }

    /** Returns a message for operators about this member's problem with its cluster or disk, or an empty string if there is none. */
    public String notice() {
        final long unrepairable = core.repair().unrepairableIndex();
        if (unrepairable > 0) {
            return MemberControl.unrepairableText(log.repairs(), unrepairable);
        }
        final MemberCondition last = member.isLogFull ? MemberCondition.LOG_FULL : condition;
        if (last.isDiskFault() || last == MemberCondition.APPLYING_SLOWLY || last == MemberCondition.CHANGE_BLOCKED) {
            return last.text();
        }
        final String notice = membershipControl.notice();
        return notice.isEmpty() && last == MemberCondition.NOT_HEARD_BY_LEADER ? last.text() : notice;
    }

    /** Detects work that has been pending for too long without progress. */
    private static final class Stall {
        private final long limitNs;
        /** With {@link #seenProgress}, the arguments of the last update. */
        private boolean wasPending;
        private long seenProgress;
        /** The last update at which work was absent, new or progressing. */
        private long sinceNs;

        Stall(final long limitNs) {
            this.limitNs = limitNs;
        }

        boolean update(final boolean isPending, final long progress, final long nowNs) {
            if (!isPending || !wasPending || progress != seenProgress) {
                sinceNs = nowNs;
            }
            wasPending = isPending;
            seenProgress = progress;
            return nowNs - sinceNs > limitNs;
        }
    }

    /**
     * Detects that an index is falling behind a moving target, using catch-up rounds as Raft does for learners. The index is lagging from the time a
     * round exceeds the limit until a round completes within it.
     */
    private static final class Lag {
        private final long limitNs;
        private boolean isLagging;
        /** The index that ends the current round, or NONE before the first round, and when the round began. */
        private long roundTarget = RaftCore.NONE;
        private long roundStartNs;

        Lag(final long limitNs, final long nowNs, final boolean isLagging) {
            this.limitNs = limitNs;
            this.isLagging = isLagging;
            roundStartNs = nowNs;
        }

        boolean reset(final long nowNs) {
            isLagging = true;
            roundTarget = RaftCore.NONE;
            roundStartNs = nowNs;
            return true;
        }

        boolean update(final long target, final long reached, final long nowNs) {
            final boolean isLate = roundTarget != RaftCore.NONE && nowNs - roundStartNs > limitNs;
            if (reached < roundTarget) {
                isLagging |= isLate;
            } else {
                final boolean startsBehind = isLagging && roundTarget == RaftCore.NONE;
                isLagging = reached < target && (isLate || startsBehind);
                roundTarget = target;
                roundStartNs = nowNs;
            }
            return isLagging;
        }
    }
}
