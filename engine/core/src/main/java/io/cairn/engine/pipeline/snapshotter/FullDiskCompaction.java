package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotPolicy;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Makes room in a log whose disk is full. Elsewhere the log reaches back to the second-newest snapshot, in case the newest is damaged; here the
 * newest is read whole first, and then it is enough. Where that frees nothing another snapshot is due, with the policy's back-off, since the disk of
 * the snapshots may be the one that is full; and later each time that the one before let nothing go.
 *
 * <p>Crash argument: entries go only behind a snapshot that is published, and of which every byte was read.
 *
 * <p>Owner: the Snapshotter.
 */
final class FullDiskCompaction {
    private static final long PAUSE_MIN_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long PAUSE_MAX_NS = TimeUnit.MINUTES.toNanos(5);

    private final WriteAheadLog log;
    private final SnapshotStore store;
    private final SnapshotPolicy policy;
    private final SyncerRequests syncerRequests;
    private final LongSupplier neededFrom;
    private final EngineStatistics statistics;
    private long coveredIndex;
    private long firstIndex;
    private long pauseNs = PAUSE_MIN_NS;
    private long notBeforeNs;
    private boolean isWaiting;

    /**
     * @param log            whose disk may be full.
     * @param store          of the snapshots that cover its entries.
     * @param policy         told when another snapshot would help.
     * @param syncerRequests where entries are let go.
     * @param neededFrom     first entry that somebody who was sent a snapshot goes on from.
     */
    FullDiskCompaction(
        final WriteAheadLog log,
        final SnapshotStore store,
        final SnapshotPolicy policy,
        final SyncerRequests syncerRequests,
        final LongSupplier neededFrom,
        final EngineStatistics statistics) {
        this.statistics = statistics;
        this.log = log;
        this.store = store;
        this.policy = policy;
        this.syncerRequests = syncerRequests;
        this.neededFrom = neededFrom;
    }

    /** While no snapshot is written or installed. */
    int doWork(final long nowNs) {
        final boolean isFull = log.allocator().isOutOfSpace();
        if (!isFull || isWaiting && nowNs - notBeforeNs < 0) {
            policy.logFull(false);
            return 0;
        }
        isWaiting = true;
        pauseNs = log.firstIndex() == firstIndex ? Math.min(PAUSE_MAX_NS, 2 * pauseNs) : PAUSE_MIN_NS;
        firstIndex = log.firstIndex();
        notBeforeNs = nowNs + pauseNs;
        final SnapshotManifest newest = store.newest().orElse(null);
        if (newest == null || newest.index() <= coveredIndex) {
            policy.logFull(true);
            request();
            return 0;
        }
        if (isIntact(newest)) {
            coveredIndex = newest.index();
            request();
        }
        return 1;
    }

    private boolean isIntact(final SnapshotManifest newest) {
        try {
            return store.isWhole(newest);
        } catch (final StorageException ex) {
            statistics.onError(new SnapshotException("the full log is not compacted, because a snapshot cannot be read now: " + ex.getMessage(), ex));
            pauseNs = PAUSE_MIN_NS;
            return false;
        }
    }

    /** Whoever goes on from a snapshot may need less by now. */
    private void request() {
        syncerRequests.requestRelief(Math.min(coveredIndex, neededFrom.getAsLong()));
    }
}
