package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Reason;

import java.util.concurrent.TimeUnit;

/**
 * The compactions that the {@link Planner} asks for. The store takes their steps; one that a user requests goes first. Owner: the Snapshotter.
 */
final class PlannedCompaction {
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private final SnapshotStore store;
    private final EngineStatistics statistics;

    private boolean isRunning;
    private long index;
    /** Another compaction up to this index would find nothing to do. */
    private long completedIndex;
    private long failuresBefore;
    private boolean wasFallbackDropped;
    private boolean hasFailed;
    private long failedNs;
    private long failedIndex;

    PlannedCompaction(final SnapshotStore store, final EngineStatistics statistics) {
        this.store = store;
        this.statistics = statistics;
    }

    /** Ends the compaction if it is complete, has failed or is no longer needed, and tells the planner. */
    void measure(final long nowNs, final Measurements now, final boolean isWanted, final boolean isRequestRunning) {
        if (isRunning && !isRequestRunning && !store.upkeep().isRewriting()) {
            hasFailed = store.damage().failedMergeCount() != failuresBefore;
            failedNs = nowNs;
            failedIndex = store.newestIndex();
            final boolean isComplete = store.upkeep().isCompacted();
            completedIndex = isComplete ? index : completedIndex;
            if (isComplete || hasFailed || !isWanted || store.newestIndex() < index) {
                isRunning = false;
                store.upkeep().compact(0);
            }
        }
        isRunning &= !isRequestRunning;
        // The same chain needs another cycle once a fallback is kept again.
        completedIndex = now.isFallbackDropped == wasFallbackDropped ? completedIndex : 0;
        wasFallbackDropped = now.isFallbackDropped;
        // New snapshots use up the room for the next attempt, so that does not wait for them.
        hasFailed &= nowNs - failedNs < RETRY_NS && store.newestIndex() == failedIndex;
        now.isCompacting = isRunning || isRequestRunning;
        now.isCompactionBarred = isRequestRunning || hasFailed || !isRunning && store.newestIndex() == completedIndex;
    }

    /** Begins one, unless it runs already. @return the amount of work done. */
    int begin(final Reason reason) {
        if (isRunning) {
            return 0;
        }
        isRunning = true;
        index = store.newestIndex();
        failuresBefore = store.damage().failedMergeCount();
        store.upkeep().compact(index);
        statistics.onCompactionBegun(reason);
        return 1;
    }
}
