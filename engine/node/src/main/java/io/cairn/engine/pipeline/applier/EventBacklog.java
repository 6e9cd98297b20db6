package io.cairn.engine.pipeline.applier;

import io.cairn.engine.pipeline.link.PipelinePositions;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Makes the Applier wait while too many events await the disk, because they would otherwise be dropped. If the Snapshotter writes none for
 * {@link #WAIT_MAX_NS}, the node is not healthy: commands then continue, and subscribers may get a gap. A machine that emits nothing never waits.
 *
 * <p>Owner: the Applier.
 */
final class EventBacklog {
    static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(10);

    private final PipelinePositions positions;
    private final NanoClock clock;
    /** True if every check since {@link #fullSinceNs} has found the backlog full. */
    private boolean isFull;
    private long fullSinceNs;

    EventBacklog(final PipelinePositions positions, final NanoClock clock) {
        this.positions = positions;
        this.clock = clock;
    }

    /** Returns true if the next entry must not be applied yet. */
    boolean mustWait() {
        if (!positions.outcomes.isBacklogged()) {
            isFull = false;
            return false;
        }
        final long nowNs = clock.nanoTime();
        if (!isFull) {
            isFull = true;
            fullSinceNs = nowNs;
            positions.space.snapshotterWakeup.signal();
        }
        return nowNs - fullSinceNs < WAIT_MAX_NS;
    }
}
