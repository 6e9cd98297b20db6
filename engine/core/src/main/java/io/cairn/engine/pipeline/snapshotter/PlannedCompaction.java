package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Reason;

import java.util.concurrent.TimeUnit;

/**
 * Starts and stops the compactions that the {@link Planner} asks for; the store performs their steps. A compaction requested by a user takes
 * precedence. Runs on the Snapshotter.
 */
final class PlannedCompaction {
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private final SnapshotStore store;
    private final EngineStatistics statistics;

    /** True from {@link #begin} until the compaction ends or a user's compaction takes over. */
    private boolean isRunning;
    /** The newest snapshot's index when the compaction began. */
    private long targetIndex;
    /** The index of the last completed compaction. Compacting again at this index would have no effect. */
    private long completedIndex;
    /** The store's count of failed merges when the compaction began. */
    private long failuresBefore;
    /** Whether the fallback was dropped at the last {@link #measure}. */
    private boolean wasFallbackDropped;
    /**
     * True after a failure at {@link #failedNs}, until {@link #RETRY_NS} has passed or the newest snapshot is no longer at
     * {@link #failedIndex}.
     */
    private boolean hasFailed;
    private long failedNs;
    private long failedIndex;

    PlannedCompaction(final SnapshotStore store, final EngineStatistics statistics) {
        this.store = store;
        this.statistics = statistics;
    }

    /** Ends the compaction if it has completed, failed or is no longer wanted, and records its state in the planner's measurements. */
    void measure(final long nowNs, final Measurements now, final boolean isWanted, final boolean isRequestRunning) {
        if (isRunning && !isRequestRunning && !store.upkeep().isRewriting()) {
            hasFailed = store.damage().failedMergeCount() != failuresBefore;
            failedNs = nowNs;
            failedIndex = store.newestIndex();
            final boolean isComplete = store.upkeep().isCompacted();
            completedIndex = isComplete ? targetIndex : completedIndex;
            if (isComplete || hasFailed || !isWanted || store.newestIndex() < targetIndex) {
                isRunning = false;
                store.upkeep().compact(0);
            }
        }
        isRunning &= !isRequestRunning;
        // If the fallback has been dropped or re-enabled, the same chain needs another compaction.
        completedIndex = now.isFallbackDropped == wasFallbackDropped ? completedIndex : 0;
        wasFallbackDropped = now.isFallbackDropped;
        // Retry after a delay, or as soon as there is a new snapshot, because further snapshots would use up the space for the retry.
        hasFailed &= nowNs - failedNs < RETRY_NS && store.newestIndex() == failedIndex;
        now.isCompacting = isRunning || isRequestRunning;
        final boolean isAlreadyCompacted = !isRunning && store.newestIndex() == completedIndex;
        now.isCompactionBlocked = isRequestRunning || hasFailed || isAlreadyCompacted;
    }

    /** Starts a compaction unless one is running, and returns the amount of work done. */
    int begin(final Reason reason) {
        if (isRunning) {
            return 0;
        }
        isRunning = true;
        targetIndex = store.newestIndex();
        failuresBefore = store.damage().failedMergeCount();
        store.upkeep().compact(targetIndex);
        statistics.onCompactionBegun(reason);
        return 1;
    }
}
