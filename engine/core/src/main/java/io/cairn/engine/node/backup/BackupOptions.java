package io.cairn.engine.node.backup;

import io.cairn.snapshot.CopyThrottle;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * The settings of one backup or restore; {@code Backup} documents them for users.
 *
 * @param throttle limits the rate of all reads.
 * @param retain the number of snapshots to keep, or 0 to keep all.
 * @param includesLog true to also copy the log between snapshots.
 * @param isStaleAllowed true if the source may lack the latest acknowledged writes.
 */
public record BackupOptions(
    StorageIo io, Path directory, CopyThrottle throttle, int retain, boolean includesLog, boolean isStaleAllowed,
    SnapshotCopy.Progress progress) {
    /** Scans the backup directory and returns its current contents. */
    public BackupCatalog catalog() {
        return new BackupCatalog(io, directory, throttle);
    }
}
