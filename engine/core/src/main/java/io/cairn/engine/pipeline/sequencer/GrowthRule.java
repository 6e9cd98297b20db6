package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeStorage;

/**
 * Refuses to grow the state while this volume is full, a quorum needs a follower whose volume is, or snapshots fail and dirty pages fill the cache.
 * A full volume still allows opening a session, because a client needs one to delete data.
 */
record GrowthRule(RaftCore core, LogTail tail, PipelinePositions positions, NodeStorage storage) implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        final boolean isRefused = needs.isGrowth() && (lacksRoomToGrow(needs) || needsFullFollower(needs));
        return isRefused ? Verdict.REFUSE : Verdict.FITS;
    }

    private boolean lacksRoomToGrow(final CommandNeeds needs) {
        if (!needs.isSession() && positions.volumeFull.get() != 0) {
            return true;
        }
        return positions.snapshotsFailing.get() != 0 && storage.cache().dirtyBytes() >= storage.cache().capacityBytes();
    }

    private boolean needsFullFollower(final CommandNeeds needs) {
        return !needs.isSession() && core.needsFullFollower();
    }

    @Override
    public int refuse(final CommandNeeds needs, final Reserved reserved) {
        positions.space.demands.onRefused(positions.volumeFull.get() == 0 ? 0 : needs.costBytes, 0);
        if (!lacksRoomToGrow(needs)) {
            return ReplyStatus.NO_SPACE;
        }
        // Publish first: this member may now transfer leadership, and its successor must receive every entry.
        tail.publish();
        return core.onVolumeFull() ? ReplyStatus.NOT_LEADER : ReplyStatus.NO_SPACE;
    }
}
