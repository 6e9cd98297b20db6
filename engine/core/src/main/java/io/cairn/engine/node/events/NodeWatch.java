package io.cairn.engine.node.events;

import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.raft.MemberCondition;
import io.cairn.engine.raft.RaftCore;

/**
 * Looks now and then at what the agents publish anyway, and says what changed: they neither know of it nor pay for it.
 *
 * <p>Owner: the monitor's thread.
 */
public final class NodeWatch {
    private final Pipeline pipeline;
    private final MachineWatch machine;
    private final NoticeWatch notice;
    /** Null where this node is no member of a cluster, as the next one. */
    private final ElectionWatch elections;
    private final MemberWatch members;
    private final LifeEvents recovery;
    private final long replayFrom;
    private final long replayTo;
    private final long startNs;
    /** A single node has applied everything before it is launched, and says so then. */
    private boolean isReplayed;

    /**
     * @param pipeline of the node, not started yet.
     * @param memberId of the member; {@link EventLog#NO_MEMBER} for a single node.
     * @param nowNs    monotonic time.
     */
    public NodeWatch(final EventLog log, final Pipeline pipeline, final NodeStorage storage, final int memberId, final long nowNs) {
        final boolean isMember = memberId != EventLog.NO_MEMBER;
        this.pipeline = pipeline;
        machine = new MachineWatch(log, storage.log(), pipeline.counts(), isMember);
        notice = new NoticeWatch(log, pipeline, nowNs);
        elections = isMember ? new ElectionWatch(log, pipeline.counts(), memberId) : null;
        members = isMember ? new MemberWatch(log, pipeline, storage, memberId) : null;
        recovery = new LifeEvents(log);
        replayFrom = pipeline.appliedIndex() + 1;
        replayTo = storage.log().recovery().lastIndex();
        startNs = nowNs;
    }

    /**
     * Ten times a second or so, while the node runs.
     *
     * @param nowNs monotonic time.
     */
    public void tick(final long nowNs) {
        if (members != null && !isReplayed && pipeline.appliedIndex() >= replayTo) {
            isReplayed = true;
            recovery.onReplayed(replayFrom, replayTo, nowNs - startNs);
        }
        machine.tick();
        if (elections != null) {
            elections.tick();
            members.tick(nowNs);
        }
        // A leader transfers leadership for these, so the reason is logged even if it passes soon.
        final MemberCondition condition = pipeline.control().condition();
        notice.tick(nowNs, isInDoubt(), condition.isDiskFault() || condition == MemberCondition.APPLYING_SLOWLY && pipeline.isLeader());
    }

    private boolean isInDoubt() {
        final PipelineCounts counts = pipeline.counts();
        return ClockNotice.isFar(counts.clockOffsetMs.get()) || members != null &&
            (counts.leader.get() == RaftCore.NONE || counts.unrepairableEntry.get() != 0 || pipeline.unheard() != 0 || !members.isTakenUp());
    }
}
