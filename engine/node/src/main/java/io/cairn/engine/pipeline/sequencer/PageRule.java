package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.state.StateAdmission;

/**
 * Keeps the state within its limit, because applying a logged entry must never run out of pages.
 *
 * <p>Pages pass from a snapshot to the Applier, which frees them. They are looked for in that order, so that none is missed on its way.
 */
record PageRule(
    StateAdmission state, SpaceDemands demands, PipelinePositions positions, EarlierEntries earlier, OldPages oldPages, Position refusalCount)
    implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        if (needs.isTick()) {
            return state.hasRoomForTicks(needs.growth) ? Verdict.FITS : Verdict.REFUSE;
        }
        // A trial tick may have taken the pages that are kept for deletes. Without growth, a delete can use the arena's reserve instead.
        final int growth = needs.pages < 0 && demands.timersWaitedMs > 0 ? 0 : needs.growth;
        if (needs.pages == 0 || state.fitsBeside(reserved.pages(), needs.pages, growth)) {
            return Verdict.FITS;
        }
        final boolean hasSnapshot = positions.snapshotSteps != 0;
        final boolean mayShrink = reserved.hasClientEntries() || earlier.areUnfinished() || needs.isCommand() && oldPages.mayMakeRoom(needs);
        final boolean isFreeing = positions.isFreeingPages;
        if (!state.isFull(needs.pages, growth)) {
            return Verdict.AWAIT_RESERVED_PAGES;
        }
        if (hasSnapshot && state.mayFitWithoutOldVersions(needs.pages, growth)) {
            return Verdict.AWAIT_SNAPSHOT;
        }
        if (mayShrink && needs.isCommand()) {
            return Verdict.AWAIT_EARLIER_ENTRIES;
        }
        if (isFreeing || mayShrink) {
            return Verdict.AWAIT_FREE_PAGES;
        }
        // Streams are asked before the wait for expiry, because some key may always be due.
        final boolean awaitsStreams = state.mayFitWithoutOldVersions(needs.pages, growth) && positions.streams.requestPages(positions.applied.get());
        // The Applier may have freed the pages of the last stream since the first check.
        return awaitsStreams || earlier.isExpiryComing(needs) || !state.isFull(needs.pages, growth) ? Verdict.AWAIT_FREE_PAGES : Verdict.REFUSE;
    }

    @Override
    public int refuse(final CommandNeeds needs, final Reserved reserved) {
        refusalCount.set(refusalCount.getPlain() + 1);
        return ApplyStatus.STATE_FULL;
    }
}
