package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.space.SpaceGrants;
import io.cairn.engine.raft.RaftCore;
import io.cairn.engine.storage.NodeStorage;

/**
 * Keeps the state from growing while this volume is full, a quorum needs a follower whose volume is, or snapshots fail and dirty pages fill the
 * cache. A full volume still allows opening a session, because a client needs one to delete data.
 *
 * <p>A command is refused only if the volume was found full after all {@link EarlierEntries}. Until then it waits, because they may have made room.
 */
record GrowthRule(RaftCore core, LogTail tail, PipelinePositions positions, NodeStorage storage, EarlierEntries earlier) implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        final boolean lacksRoom = needs.isGrowth() && (lacksRoomToGrow(needs) || needsFullFollower(needs));
        if (!lacksRoom) {
            return Verdict.FITS;
        }
        return needs.isCommand() && !isCacheFull() && mayGainRoom(needs) ? Verdict.AWAIT_SPACE : Verdict.REFUSE;
    }

    private boolean lacksRoomToGrow(final CommandNeeds needs) {
        return (!needs.isSession() && positions.volumeFull.get() != 0) || isCacheFull();
    }

    private boolean isCacheFull() {
        return positions.snapshotsFailing.get() != 0 && storage.cache().isExhausted();
    }

    private boolean needsFullFollower(final CommandNeeds needs) {
        return !needs.isSession() && core.needsFullFollower();
    }

    /** A view that was closed since the volume was found full may have been the one that held the space of deleted rows. */
    private boolean mayGainRoom(final CommandNeeds needs) {
        final SpaceGrants grants = positions.space.grants;
        final boolean isViewClosed = storage.state().tables().arena().pinsHeld() < grants.fullWithPins;
        final long fullIndex = isViewClosed ? 0 : grants.fullAsOfIndex;
        final long lastIndex = earlier.lastIndex(needs);
        return fullIndex < lastIndex && !core.needsFollowerFullAsOf(lastIndex);
    }

    @Override
    public int refuse(final CommandNeeds needs, final Reserved reserved) {
        positions.space.demands.onRefused(positions.volumeFull.get() == 0 ? 0 : needs.costBytes, 0);
        return tryHandOver(needs) ? ReplyStatus.NOT_LEADER : ReplyStatus.NO_SPACE;
    }

    /** Returns true if this member lacks room, and begins to transfer leadership to one that has some. That is better than any wait. */
    boolean tryHandOver(final CommandNeeds needs) {
        if (!lacksRoomToGrow(needs)) {
            return false;
        }
        // Publish first: this member may now transfer leadership, and its successor must receive every entry.
        tail.publish();
        return core.onVolumeFull();
    }
}
