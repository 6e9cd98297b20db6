package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SuspectMarkers;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.snapshot.store.SnapshotDamage;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;

/**
 * Takes in the {@link SuspectMarkers} of other processes, and finishes the checks of suspected snapshots for a closing node, whose memory may hold
 * the only intact copy. Runs on the Snapshotter, unless a method allows any thread.
 */
final class SuspectWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /** Each is answered once no snapshot is suspected any more. */
    final PendingRequests<Void> requests = new PendingRequests<>();

    private final SuspectMarkers markers;
    private final NodeStorage storage;
    private final SnapshotDamage damage;
    private final PipelinePositions positions;
    private final SnapshotHistory history;
    private final EngineStatistics statistics;
    private long checkedNs;
    /** Another process could not read the log somewhere up to this index. */
    private volatile long suspectIndex;

    SuspectWatch(
        final NodeSettings settings, final NodeStorage storage, final PipelinePositions positions, final SnapshotHistory history,
        final EngineStatistics statistics, final long nowNs) {
        this.storage = storage;
        this.positions = positions;
        this.history = history;
        this.statistics = statistics;
        markers = new SuspectMarkers(storage.storageIo(), settings.dataDirectory());
        damage = storage.snapshots().damage();
        checkedNs = nowNs;
    }

    /** Any thread may call this. It looks in the order in which a report moves on, so it misses none. */
    boolean isAnyUnchecked() {
        return !markers.names().isEmpty() || damage.hasSuspects();
    }

    /** Returns true if a restart would need log entries that a reader could not read. Any thread may call this. */
    boolean needsDamagedEntries() {
        return Math.max(suspectIndex, storage.log().repairs().lastDamagedIndex()) > storage.snapshots().newestIndex();
    }

    /** @param maySetAside false while a snapshot is being written, received or restored. */
    int doWork(final long nowNs, final boolean maySetAside) {
        if (requests.hasQueued() || nowNs - checkedNs >= INTERVAL_NS) {
            checkedNs = nowNs;
            requests.accept();
            markers.names().forEach(this::take);
        }
        if (!requests.isWaiting() || !maySetAside) {
            return 0;
        }
        damage.checkSuspects();
        if (!damage.hasSuspects()) {
            requests.complete(null);
        }
        return 1;
    }

    private void take(final String name) {
        if (SuspectMarkers.LOG.equals(name)) {
            suspectIndex = positions.applied.get();
            statistics.onSnapshotNotice("a backup or checkpoint could not read the log, so a snapshot takes its place");
            history.requestSnapshot();
        } else {
            damage.suspect(name);
        }
        try {
            markers.remove(name);
        } catch (final StorageException failure) {
            statistics.onError(failure);
        }
    }
}
