package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.DiskHolders;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.FileRefusal;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Measures the space that the node uses and may still use on the volumes of its snapshots and its log. That is what the file system reports, within
 * the <i>quota</i>: {@code disk.max}, or what the node took when the file system last answered EDQUOT. Runs on the Snapshotter.
 */
final class Volumes {
    private static final long UNLIMITED = Long.MAX_VALUE / 16;
    private static final long PROBE_RETRY_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long PROBE_BYTES_MIN = 4 << 20;
    /** A snapshot's directory and its three files take whole blocks. */
    private static final long ROUNDING_BYTES = 4 * 4096;

    final boolean isLogOnOtherVolume;

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final DiskHolders holders;
    private final Path logDirectory;
    private final Path snapshotDirectory;
    private final long configuredBytes;
    /** The quota, at most {@link #configuredBytes}, and what counted against it at the last sample beside the log and published snapshots. */
    private volatile long quotaBytes;
    private volatile long otherBytes;
    /** The log's last failure that was examined, and when a quota that the file system imposed may be probed next. */
    private StorageException seenLogFailure;
    private long nextProbeNs;

    Volumes(final NodeSettings settings, final NodeStorage storage, final DiskHolders holders) {
        this.storage = storage;
        this.holders = holders;
        store = storage.snapshots();
        log = storage.log();
        logDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = storage.snapshotDirectory();
        isLogOnOtherVolume = storage.storageIo() instanceof MappedStorageIo && areOnDifferentVolumes(logDirectory, snapshotDirectory);
        final long maxBytes = settings.configuration().sizeBytes(ConfigKeys.DISK_MAX);
        configuredBytes = maxBytes == 0 ? UNLIMITED : maxBytes;
        quotaBytes = configuredBytes;
        store.upkeep().logApart(isLogOnOtherVolume);
        store.upkeep().limitSpace(this::snapshotRoomBytes);
        storage.snapshotRemoval().limitSpace(this::snapshotRoomBytes);
        log.allocator().limitSpace(this::logRoomBytes);
    }

    private static boolean areOnDifferentVolumes(final Path one, final Path other) {
        try {
            return !Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }

    /** Any thread may call this and the next method. */
    private long snapshotRoomBytes() {
        return Math.max(0, quotaBytes - store.allBytes() - otherBytes - (isLogOnOtherVolume ? 0 : log.diskBytes()));
    }

    private long logRoomBytes() {
        return isLogOnOtherVolume ? Math.max(0, quotaBytes - log.diskBytes()) : snapshotRoomBytes();
    }

    /** Sets the free and the used bytes. If they cannot be read they stay as they are: on a broken volume the next write fails and reports it. */
    void sample(final DiskUse use, final long heldByBackupsBytes) {
        try {
            holders.deletedOpenBytes = heldByBackupsBytes + store.upkeep().deletedOpenBytes(storage.state().tables().arena());
            otherBytes = store.upkeep().unpublishedBytes() + store.incomingBytes() + holders.deletedOpenBytes + holders.unlistedBytes +
                holders.spillBytes() + ROUNDING_BYTES * store.upkeep().snapshotCount();
            use.freeBytes = Math.min(snapshotRoomBytes(), storage.storageIo().usableSpaceBytes(snapshotDirectory));
            use.logFreeBytes = Math.min(logRoomBytes(), storage.storageIo().usableSpaceBytes(logDirectory));
        } catch (final StorageException unknown) {
            return;
        }
        use.unwrittenBytes = store.upkeep().unwrittenBytes();
        use.logUsedBytes = log.diskBytes();
        use.usedBytes = store.allBytes() + store.upkeep().unpublishedBytes() + heldByBackupsBytes + (isLogOnOtherVolume ? 0 : use.logUsedBytes);
    }

    /** Lowers the quota to what the node takes now, if a write has failed with EDQUOT. */
    void onWriteFailed(final Throwable failure, final long nowNs) {
        if (FileRefusal.isOverQuota(failure)) {
            quotaBytes = Math.min(quotaBytes, store.allBytes() + otherBytes + log.diskBytes());
            nextProbeNs = nowNs;
        }
    }

    /** Follows a quota that the file system imposes. Nothing reports when it has room again, so while space is short a scratch file finds out. */
    void followQuota(final long nowNs, final boolean isShort) {
        final StorageException logFailure = log.allocator().spaceFailure();
        if (logFailure != seenLogFailure) {
            seenLogFailure = logFailure;
            onWriteFailed(logFailure, nowNs);
        }
        if (isShort && quotaBytes < configuredBytes && nowNs - nextProbeNs >= 0) {
            final long stepBytes = Math.min(configuredBytes - quotaBytes, Math.max(PROBE_BYTES_MIN, quotaBytes / 64));
            final boolean fits = store.upkeep().canAllocate(snapshotRoomBytes() + stepBytes);
            quotaBytes += fits ? stepBytes : 0;
            nextProbeNs = fits ? nowNs : nowNs + PROBE_RETRY_NS;
        }
    }

    /** Returns the quota if it leaves less room than the volume, and otherwise 0. */
    long bindingQuotaBytes(final DiskUse use) {
        return quotaBytes < UNLIMITED && use.freeBytes + use.usedBytes + otherBytes >= quotaBytes ? quotaBytes : 0;
    }
}
