package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.storage.PageRoom;

/**
 * Keeps the cost of the logged entries within the space that the Snapshotter has granted; see {@link SpaceLedger}. For an entry that does not fit,
 * the cheaper remedies come first. The entry of a session needs only room in the log, because a client needs a session to delete data.
 *
 * <p>The cost includes every page that the entry may change. So whatever is admitted can also be spilled, if it exceeds the memory.
 * That needs no second reservation, because the spill file gives its space to the snapshot that stores those pages.
 */
record DiskRule(SpaceLedger ledger, PageRoom room) implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        final long limitBytes = needs.isGrowth() ? ledger.grants.growthLimit : ledger.grants.deleteLimit;
        if (ledger.charges.totalBytes.get() + reserved.bytes() + needs.costBytes <= limitBytes || needs.isSession()) {
            return Verdict.FITS;
        }
        if (needs.isOverestimate) {
            return Verdict.AWAIT_CENSUS;
        }
        if (reserved.hasClientEntries()) {
            return Verdict.AWAIT_RESERVED_SPACE;
        }
        return needs.mayLocate ? Verdict.AWAIT_FOOTPRINT : Verdict.AWAIT_SPACE;
    }

    @Override
    public int refuse(final CommandNeeds needs, final Reserved reserved) {
        final long excessBytes = needs.batchPageBytes > PageRoom.SMALL_BYTES ? room.excessBytes(needs.batchPageBytes) : 0;
        ledger.demands.onRefused(needs.costBytes, excessBytes == 0 ? 0 : Math.max(1, needs.batchPageBytes - excessBytes));
        return ReplyStatus.NO_SPACE;
    }
}
