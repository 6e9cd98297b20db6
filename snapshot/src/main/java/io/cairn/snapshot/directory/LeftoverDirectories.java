package io.cairn.snapshot.directory;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Retries deleting the {@code .tmp} and {@code .deleting} directories that remained after an error, or because FUSE or NFS kept a hidden name for an
 * open file. These directories are never read as snapshots, so a crash at any point is harmless. Runs on the Snapshotter.
 */
public final class LeftoverDirectories {
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(2);

    private final StorageIo io;
    private final Path dir;
    private final SnapshotDirectory directory;
    private boolean isScanNeeded;
    private boolean isScheduled;
    private long dueNs;

    public LeftoverDirectories(final StorageIo io, final Path dir, final SnapshotDirectory directory) {
        this.io = io;
        this.dir = dir;
        this.directory = directory;
    }

    /** Schedules a scan, because a deletion may have left a directory behind. */
    public void requestScan() {
        isScanNeeded = true;
    }

    /**
     * Runs the scan if it is due. Must not be called while a snapshot is being written or received. Retries fail silently, because the first failure
     * was already reported.
     */
    public void doWork(final long nowNs) {
        if (isScanNeeded && !isScheduled) {
            isScheduled = true;
            dueNs = nowNs + RETRY_NS;
        } else if (isScheduled && nowNs - dueNs >= 0) {
            isScheduled = false;
            isScanNeeded = !removeAll();
        }
    }

    /** Returns true if a directory name belongs to an unfinished or partly deleted snapshot. */
    public static boolean isLeftover(final String name) {
        return SnapshotNames.isSnapshot(name, SnapshotNames.TMP) || SnapshotNames.isSnapshot(name, SnapshotNames.DELETING) ||
            SnapshotNames.isSnapshot(name, SnapshotNames.DAMAGED + SnapshotNames.DELETING);
    }

    private boolean removeAll() {
        try {
            boolean isClean = true;
            for (final String name : io.list(dir)) {
                if (isLeftover(name)) {
                    isClean &= directory.removeOrphan(name) == null && !directory.contains(name);
                }
            }
            return isClean;
        } catch (final StorageException retriedLater) {
            return false;
        }
    }
}
