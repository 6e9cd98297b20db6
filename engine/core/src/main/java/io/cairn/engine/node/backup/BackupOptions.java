package io.cairn.engine.node.backup;

import io.cairn.snapshot.CopyThrottle;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * The settings of one backup or restore, as {@code Backup} documents them.
 *
 * @param throttle       limits all reads.
 * @param retain         snapshots to keep; 0 for all.
 * @param includesLog    whether the log between snapshots is copied.
 * @param isStaleAllowed whether the source need not be current.
 */
public record BackupOptions(
    StorageIo io, Path directory, CopyThrottle throttle, int retain, boolean includesLog, boolean isStaleAllowed,
    SnapshotCopy.Progress progress) {
    /** @return what the directory holds now. */
    public BackupCatalog catalog() {
        return new BackupCatalog(io, directory, throttle);
    }
}
