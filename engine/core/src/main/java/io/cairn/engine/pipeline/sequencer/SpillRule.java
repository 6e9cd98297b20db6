package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.space.SpaceDemands;
import io.cairn.engine.storage.PageRoom;
import io.cairn.fsm.ApplyStatus;

/**
 * Refuses a batch whose bound fits neither the memory nor, as a spill file beside its snapshot, the disk. The process could then be killed while
 * applying it, and again at every replay. A custom machine's bound is too loose to refuse by.
 */
record SpillRule(PageRoom room, SpaceDemands demands) implements WriteRule {
    @Override
    public Verdict check(final CommandNeeds needs, final Reserved reserved) {
        if (needs.batchPageBytes <= PageRoom.SMALL_BYTES) {
            return Verdict.FITS;
        }
        final long spilledBytes = room.excessBytes(reserved.bytes() + needs.batchPageBytes);
        if (spilledBytes == 0 || spilledBytes <= spareDiskBytes(needs, reserved)) {
            return Verdict.FITS;
        }
        if (reserved.hasClientEntries()) {
            return Verdict.AWAIT_RESERVED_SPACE;
        }
        return needs.mayLocate ? Verdict.AWAIT_FOOTPRINT : Verdict.REFUSE;
    }

    private long spareDiskBytes(final CommandNeeds needs, final Reserved reserved) {
        return Math.max(0, room.spareDiskBytes() - reserved.bytes() - needs.costBytes);
    }

    @Override
    public int refuse(final CommandNeeds needs, final Reserved reserved) {
        final long memoryBytes = Math.max(0, needs.batchPageBytes - room.excessBytes(reserved.bytes() + needs.batchPageBytes));
        demands.memoryRefusal = new SpaceDemands.MemoryRefusal(needs.length, needs.batchPageBytes, memoryBytes, spareDiskBytes(needs, reserved));
        return ApplyStatus.BATCH_TOO_LARGE;
    }
}
