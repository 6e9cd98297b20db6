package io.cairn.engine.node;

import io.cairn.engine.node.events.EventLog;
import io.cairn.engine.node.events.StallWatch;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.stall.StallCause;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineCounters;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;

/** Samples the counters for bytes written, disk usage, free space and write stalls. Owned by the monitor thread. */
final class StorageMetrics {
    private static final StallCause[] CAUSES = StallCause.values();

    private final EngineCounters counters;
    private final SnapshotStore snapshots;
    private final WriteAheadLog log;
    private final PipelinePositions positions;
    private final DiskSampler disk;
    private final StallWatch stalls;
    /** The time of each cause at the last sample. */
    private final long[] stalledNs = new long[CAUSES.length];

    StorageMetrics(
        final EngineCounters counters, final NodeStorage storage, final PipelinePositions positions, final DiskSampler disk,
        final EventLog events) {
        this.counters = counters;
        snapshots = storage.snapshots();
        log = storage.log();
        this.positions = positions;
        this.disk = disk;
        stalls = new StallWatch(events);
    }

    /** Returns the counter of snapshots taken for the given reason, or null for {@link Reason#NONE}. */
    static EngineCounter snapshotsBy(final Reason reason) {
        return switch (reason) {
            case NONE -> null;
            case ENTRIES -> EngineCounter.SNAPSHOTS_BY_ENTRIES;
            case BYTES -> EngineCounter.SNAPSHOTS_BY_LOG_SIZE;
            case RATIO -> EngineCounter.SNAPSHOTS_BY_RATIO;
            case TIME -> EngineCounter.SNAPSHOTS_BY_INTERVAL;
            case LOG_FULL -> EngineCounter.SNAPSHOTS_BY_LOG_FULL;
            case ON_DEMAND -> EngineCounter.SNAPSHOTS_BY_REQUEST;
            case DIRTY -> EngineCounter.SNAPSHOTS_BY_CACHE;
            case REPLAY -> EngineCounter.SNAPSHOTS_BY_REPLAY;
            case IDLE -> EngineCounter.SNAPSHOTS_BY_IDLE;
            case SPACE -> EngineCounter.SNAPSHOTS_BY_SPACE;
            case RETRY -> EngineCounter.SNAPSHOTS_BY_RETRY;
            case TERMS -> EngineCounter.SNAPSHOTS_BY_TERMS;
        };
    }

    static long percent(final long part, final long whole) {
        return whole == 0 ? 0 : Math.round(100.0 * part / whole);
    }

    /** @param liveBytes the total size of the state's live pages, used to compute space amplification. */
    void sample(final long liveBytes, final long nowNs) {
        sampleSnapshots();
        final long logBytes = positions.appliedBytes.get();
        final long snapshotBytes = snapshots.upkeep().writtenBytes();
        set(EngineCounter.LOG_WRITTEN, logBytes);
        set(EngineCounter.SNAPSHOT_WRITTEN, snapshotBytes);
        set(EngineCounter.WRITE_AMPLIFICATION_PERCENT, percent(logBytes + snapshotBytes, logBytes));
        final long diskBytes = disk.totalBytes();
        set(EngineCounter.LOG_DISK, disk.logBytes());
        set(EngineCounter.SNAPSHOT_DISK, disk.snapshotBytes());
        set(EngineCounter.DISK_USED, diskBytes);
        set(EngineCounter.LOG_SEGMENTS_DISK, log.sizeBytes());
        set(EngineCounter.DISK_HELD_OPEN, positions.space.holders.deletedOpenBytes);
        set(EngineCounter.SPACE_AMPLIFICATION_PERCENT, percent(diskBytes, liveBytes));
        set(EngineCounter.VOLUME_HEADROOM, positions.headroomBytes.get());
        set(EngineCounter.VOLUME_FULL, positions.volumeFull.get());
        set(EngineCounter.TIMERS_WAITING, positions.space.areTimersWaiting() ? 1 : 0);
        sampleStalls(nowNs);
    }

    private void sampleSnapshots() {
        set(EngineCounter.SNAPSHOT_INDEX, snapshots.newestIndex());
        set(EngineCounter.SNAPSHOT_SIZE, snapshots.newestBytes());
        set(EngineCounter.SNAPSHOT_LIVE, snapshots.liveBytes());
        set(EngineCounter.SNAPSHOT_LIVE_STORED, snapshots.liveStoredBytes());
        set(EngineCounter.SNAPSHOT_DEAD, snapshots.upkeep().deadBytes());
        set(EngineCounter.SNAPSHOT_COPIED, snapshots.upkeep().copiedBytes());
        set(EngineCounter.SNAPSHOT_FALLBACK, snapshots.upkeep().hasFallback() ? 1 : 0);
        set(EngineCounter.SNAPSHOTS_DAMAGED, snapshots.damage().damagedCount());
        set(EngineCounter.SNAPSHOT_MERGE_FAILURES, snapshots.damage().failedMergeCount());
        set(EngineCounter.SNAPSHOT_REMOVAL_FAILURES, snapshots.damage().failedRemovalCount());
    }

    private void sampleStalls(final long nowNs) {
        long totalNs = 0;
        long addedMaxNs = 0;
        for (final StallCause cause : CAUSES) {
            final long causeNs = positions.stalls.totalNs(cause);
            final long addedNs = causeNs - stalledNs[cause.ordinal()];
            stalledNs[cause.ordinal()] = causeNs;
            totalNs += causeNs;
            set(cause.counter, causeNs);
            stalls.add(cause, addedNs, nowNs);
            if (addedNs > addedMaxNs) {
                addedMaxNs = addedNs;
                set(EngineCounter.WRITE_STALL_REASON, cause.number);
            }
        }
        set(EngineCounter.WRITE_STALL, totalNs);
        stalls.tick(nowNs);
    }

    private void set(final EngineCounter counter, final long value) {
        counters.publish(counter, value);
    }
}
