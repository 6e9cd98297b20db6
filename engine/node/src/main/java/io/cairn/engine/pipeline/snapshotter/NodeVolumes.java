package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.FileRefusal;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * The room that a node has on its one or two volumes. Three things bound it: the free space, a <i>quota</i> that the file system imposes, and the
 * <i>limit</i> {@code disk.max}. The first two are physical, while the limit counts only the node's own files. Runs on the Snapshotter; the log and
 * the store ask for their room from any thread.
 */
final class NodeVolumes {
    private static final long UNLIMITED = Long.MAX_VALUE / 16;
    private static final long PROBE_RETRY_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long PROBE_BYTES_MIN = 4 << 20;

    final boolean isLogOnOtherVolume;

    private final StorageIo io;
    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final Path logDirectory;
    private final Path snapshotDirectory;
    private final long limitBytes;
    /** What the node took when the file system last answered EDQUOT, plus what probes have found since. */
    private volatile long quotaBytes = UNLIMITED;
    /** By how much the budget lets the node exceed its limit. */
    private volatile long excessBytes;
    /** What the node took at the last sample beside the log and published snapshots. */
    private volatile long otherBytes;
    /** The log's last failure that was examined, and when the quota may be probed next. */
    private StorageException seenLogFailure;
    private long nextProbeNs;

    NodeVolumes(final NodeSettings settings, final NodeStorage storage) {
        io = storage.storageIo();
        store = storage.snapshots();
        log = storage.log();
        logDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = storage.snapshotDirectory();
        isLogOnOtherVolume = io.haveSeparateSpace(logDirectory, snapshotDirectory);
        final long maxBytes = settings.configuration().sizeBytes(ConfigKeys.DISK_MAX);
        limitBytes = maxBytes == 0 ? UNLIMITED : Math.min(UNLIMITED, maxBytes);
        store.upkeep().logOnOtherVolume(isLogOnOtherVolume);
        store.upkeep().limitSpace(this::snapshotRoomBytes);
        storage.snapshotRemoval().limitSpace(this::snapshotRoomBytes);
        log.allocator().limitSpace(this::logRoomBytes);
    }

    /**
     * Fills in the free space of both volumes and what the limit leaves.
     *
     * @param takenBytes what the node takes beside the log and published snapshots.
     * @throws StorageException if a volume does not answer.
     */
    void sample(final DiskUse use, final long takenBytes) {
        otherBytes = takenBytes;
        use.freeBytes = Math.min(Math.max(0, quotaBytes - usedBytes()), io.usableSpaceBytes(snapshotDirectory));
        use.limitRoomBytes = limitBytes - usedBytes();
        use.logFreeBytes = Math.min(isLogOnOtherVolume ? logRoomBytes() : UNLIMITED, io.usableSpaceBytes(logDirectory));
    }

    private long usedBytes() {
        return store.allBytes() + otherBytes + (isLogOnOtherVolume ? 0 : log.diskBytes());
    }

    private long snapshotRoomBytes() {
        return Math.max(0, Math.min(quotaBytes, limitBytes + excessBytes) - usedBytes());
    }

    private long logRoomBytes() {
        return isLogOnOtherVolume ? Math.max(0, Math.min(quotaBytes, limitBytes) - log.diskBytes()) : snapshotRoomBytes();
    }

    void allowExcess(final long bytes) {
        excessBytes = bytes;
    }

    /** Returns the quota or the limit if that is what bounds the room, and otherwise 0. */
    long bindingBytes(final DiskUse use) {
        final long bytes = Math.min(quotaBytes, limitBytes);
        return bytes < UNLIMITED && use.roomBytes() + use.usedBytes + otherBytes >= bytes ? bytes : 0;
    }

    /** Lowers the quota if the log, or a snapshot whose failure is given, has failed with EDQUOT. */
    void learnQuota(final Throwable snapshotFailure, final long nowNs) {
        final StorageException logFailure = log.allocator().spaceFailure();
        final boolean isLogOverQuota = logFailure != seenLogFailure && FileRefusal.isOverQuota(logFailure);
        if (isLogOverQuota || FileRefusal.isOverQuota(snapshotFailure)) {
            quotaBytes = Math.min(quotaBytes, store.allBytes() + otherBytes + log.diskBytes());
            nextProbeNs = nowNs;
        }
        seenLogFailure = logFailure;
    }

    /** Finds out with a scratch file whether the quota has room again, since nothing reports that. Call it while no snapshot is being written. */
    void probeQuota(final long nowNs) {
        if (quotaBytes >= limitBytes + excessBytes || nowNs - nextProbeNs < 0) {
            return;
        }
        final long stepBytes = Math.min(limitBytes + excessBytes - quotaBytes, Math.max(PROBE_BYTES_MIN, quotaBytes / 64));
        if (store.upkeep().canAllocate(snapshotRoomBytes() + stepBytes)) {
            quotaBytes += stepBytes;
        } else {
            nextProbeNs = nowNs + PROBE_RETRY_NS;
        }
    }
}
