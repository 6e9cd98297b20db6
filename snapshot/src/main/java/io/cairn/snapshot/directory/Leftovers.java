package io.cairn.snapshot.directory;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

/**
 * Removes the {@code .tmp} and {@code .deleting} directories that could not be removed at once: after an error, or because FUSE or NFS keeps a
 * hidden name for a file that is still open. No such directory is read as a snapshot, so a crash needs no argument.
 *
 * <p>Owner: the Snapshotter.
 */
public final class Leftovers {
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(2);

    private final StorageIo io;
    private final Path dir;
    private final SnapshotDirectory directory;
    private boolean isSuspected;
    private boolean isScheduled;
    private long dueNs;

    public Leftovers(final StorageIo io, final Path dir, final SnapshotDirectory directory) {
        this.io = io;
        this.dir = dir;
        this.directory = directory;
    }

    /** A removal may have left something. */
    public void suspect() {
        isSuspected = true;
    }

    /** Call it only while no snapshot is written or received. The failure that left a directory was reported, so retries are silent. */
    public void doWork(final long nowNs) {
        if (isSuspected && !isScheduled) {
            isScheduled = true;
            dueNs = nowNs + RETRY_NS;
        } else if (isScheduled && nowNs - dueNs >= 0) {
            isScheduled = false;
            isSuspected = !removeAll();
        }
    }

    /** Whether a name in the snapshot directory is that of an unfinished or half removed snapshot. */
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
