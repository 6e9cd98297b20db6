package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.pace.ClientActivity;

import java.util.function.LongSupplier;

/**
 * Counts, for a {@link ClientActivity}, the work of a node that needs the disk: writes, and reads that miss the cache. A write that waits for a slow
 * fsync changes no count, so the node is busy while any entry is not applied. Any thread may use it, also after the node has closed.
 */
public final class ClientWork implements LongSupplier {
    private final PipelinePositions positions;
    private final NodeStorage storage;

    public ClientWork(final PipelinePositions positions, final NodeStorage storage) {
        this.positions = positions;
        this.storage = storage;
    }

    @Override
    public long getAsLong() {
        final long applied = positions.applied.get();
        return positions.appended.get() > applied ? ClientActivity.BUSY : applied + storage.cache().missCount();
    }
}
