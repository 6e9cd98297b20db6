package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeStorage;

/**
 * Polls the counters and positions that the agents already publish, and logs changes as events. This adds no work to the agents. Owned by the monitor
 * thread.
 */
public final class NodeWatch {
    private final Pipeline pipeline;
    private final HostWatch host;
    private final NoticeWatch notice;
    /** Null on a single node, as is {@code members}. */
    private final ElectionWatch elections;
    private final MemberWatch members;
    private final LifecycleEvents recovery;
    private final long replayFrom;
    private final long replayTo;
    private final long startNs;
    /** True once a member's log replay has been reported. A single node replays its log during launch and reports it there. */
    private boolean isReplayed;

    /**
     * @param pipeline must not have been started yet.
     * @param memberId the member id, or {@link EventLog#NO_MEMBER} for a single node.
     */
    public NodeWatch(final EventLog log, final Pipeline pipeline, final NodeStorage storage, final int memberId, final long nowNs) {
        final boolean isMember = memberId != EventLog.NO_MEMBER;
        this.pipeline = pipeline;
        host = new HostWatch(log, storage.log(), pipeline.counts(), isMember);
        notice = new NoticeWatch(log, pipeline, nowNs);
        elections = isMember ? new ElectionWatch(log, pipeline.counts(), memberId) : null;
        members = isMember ? new MemberWatch(log, pipeline, storage, memberId) : null;
        recovery = new LifecycleEvents(log);
        replayFrom = pipeline.appliedIndex() + 1;
        replayTo = storage.log().recovery().lastIndex();
        startNs = nowNs;
    }

    /** Returns true if {@link #tick} is due ten times a second even on an idle node. A member's health changes with time alone. */
    public boolean needsEveryTick() {
        return members != null || notice.isAwaitingAnswer();
    }

    /** Checks for changes to log. Called about ten times a second while the node is active. */
    public void tick(final long nowNs) {
        if (members != null && !isReplayed && pipeline.appliedIndex() >= replayTo) {
            isReplayed = true;
            recovery.onReplayed(replayFrom, replayTo, nowNs - startNs);
        }
        host.tick();
        if (elections != null) {
            elections.tick();
            members.tick(nowNs);
        }
        // These conditions make a leader transfer leadership, so they are logged immediately, even if they pass soon.
        final MemberCondition condition = pipeline.control().condition();
        notice.tick(nowNs, mayHaveProblem(), condition.isDiskFault() || condition == MemberCondition.APPLYING_SLOWLY && pipeline.isLeader());
    }

    private boolean mayHaveProblem() {
        final PipelineCounts counts = pipeline.counts();
        if (ClockNotice.isFar(counts.clockOffsetMs.get())) {
            return true;
        }
        if (members == null) {
            return false;
        }
        return counts.leader.get() == RaftCore.NONE || counts.unrepairableEntry.get() != 0 || pipeline.unreachableMembers() != 0 ||
            !members.isSelfListed();
    }
}
