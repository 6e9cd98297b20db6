package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SnapshotLocation;
import io.cairn.snapshot.store.SnapshotDamage;
import io.cairn.wal.io.StorageException;

import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;

/** Looks for snapshot files that another program has deleted, every few seconds and on request, and has them replaced. Runs on the Snapshotter. */
final class DeletionWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);

    /** Each is answered once every snapshot is whole again or set aside. */
    final PendingRequests<Void> requests = new PendingRequests<>();

    private final SnapshotLocation location;
    private final SnapshotDamage damage;
    private final EngineStatistics statistics;
    private long checkedNs;
    /** True while a snapshot that lacks files waits to be set aside. */
    private boolean isPending;

    DeletionWatch(final NodeStorage storage, final EngineStatistics statistics, final long nowNs) {
        this.statistics = statistics;
        location = storage.snapshotLocation();
        damage = storage.snapshots().damage();
        checkedNs = nowNs;
    }

    boolean isPending() {
        return isPending;
    }

    /** Any thread may call this. */
    boolean isAnythingMissing() {
        return isAnythingMissing(unknown -> { });
    }

    private boolean isAnythingMissing(final Consumer<StorageException> onUnknown) {
        boolean isMissing = false;
        try {
            isMissing = location.isMissing();
        } catch (final StorageException unknown) {
            onUnknown.accept(unknown);
        }
        return (isMissing || damage.hasMissingFiles()) && !location.isStoreGone();
    }

    /** @param maySetAside false while a snapshot is being written, received or restored. */
    void doWork(final long nowNs, final boolean maySetAside) {
        final boolean canFinish = isPending && maySetAside;
        if (canFinish || requests.hasQueued() || nowNs - checkedNs >= INTERVAL_NS) {
            check(nowNs, maySetAside);
        }
    }

    void check(final long nowNs, final boolean maySetAside) {
        checkedNs = nowNs;
        requests.accept();
        isPending = isAnythingMissing(statistics::onError) && !replace(maySetAside);
        if (!isPending) {
            requests.complete(null);
        }
    }

    private boolean replace(final boolean maySetAside) {
        try {
            if (location.isMissing()) {
                location.create();
            }
        } catch (final StorageException failure) {
            statistics.onError(failure);
        }
        return damage.replaceMissingFiles(maySetAside);
    }
}
