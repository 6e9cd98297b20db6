package io.cairn.engine.node;

import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.wal.io.system.Fallbacks;

import java.util.function.LongSupplier;

/**
 * Tells whether a node has done anything since the last look, by a hash of a few values that it publishes anyway. Every request and snapshot moves
 * at least one of them. They are read without a lock, and none lies in a mapped file. Owned by the {@link ActivityScan}.
 */
final class NodeActivity {
    private static final long MULTIPLIER = 0x9E37_79B9_7F4A_7C15L;

    private final Pipeline pipeline;
    private final NodeStorage storage;
    private final LongSupplier diskBytes;
    private long hash;

    NodeActivity(final Pipeline pipeline, final NodeStorage storage, final LongSupplier diskBytes) {
        this.pipeline = pipeline;
        this.storage = storage;
        this.diskBytes = diskBytes;
    }

    boolean hasChanged() {
        final long before = hash;
        hash = 0;
        addRequests(pipeline.positions(), pipeline.counts());
        addStorage();
        addProblems(pipeline.positions(), pipeline.counts());
        return hash != before;
    }

    private void addRequests(final PipelinePositions positions, final PipelineCounts counts) {
        add(pipeline.ingress().producerPosition());
        add(positions.appended.get());
        add(positions.applied.get());
        add(counts.queries.get());
        add(counts.localReads.sum());
        add(counts.refusedRequests.get());
        add(pipeline.clients().count());
    }

    private void addStorage() {
        add(storage.log().firstIndex());
        add(storage.log().durablePosition());
        add(storage.snapshots().newestIndex());
        add(storage.snapshots().allBytes());
        add(storage.snapshots().upkeep().writtenBytes());
        add(storage.state().tables().arena().pinsHeld());
        add(storage.cache().capacityBytes());
        add(storage.cache().missCount());
        add(diskBytes.getAsLong());
    }

    private void addProblems(final PipelinePositions positions, final PipelineCounts counts) {
        add(pipeline.isOpen());
        add(positions.volumeFull.get());
        add(positions.space.areTimersWaiting());
        add(positions.space.demands.refusalCount);
        add(positions.stalls.totalNs());
        add(storage.log().allocator().isOutOfSpace());
        add(counts.stateFullRefusals.get());
        add(counts.sleptNs.get());
        add(ClockNotice.isFar(counts.clockOffsetMs.get()));
        add(Fallbacks.taken().size());
    }

    private void add(final boolean value) {
        add(value ? 1 : 0);
    }

    private void add(final long value) {
        hash = (hash + value) * MULTIPLIER;
    }
}
