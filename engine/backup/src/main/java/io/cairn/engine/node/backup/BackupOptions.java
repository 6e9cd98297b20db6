package io.cairn.engine.node.backup;

import io.cairn.snapshot.CopyThrottle;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * The settings of one backup or restore; {@code Backup} documents them for users.
 *
 * @param throttle limits the rate of all reads.
 * @param clock the wall clock, by which backups age.
 * @param onWarning receives what the user should know, other than damage.
 * @param includesLog true to also copy the log between snapshots.
 * @param isStaleAllowed true if the source may lack the latest acknowledged writes.
 */
public record BackupOptions(
    StorageIo io, Path directory, CopyThrottle throttle, Retention retention, boolean includesLog, boolean isStaleAllowed,
    SnapshotCopy.Progress progress, EpochClock clock, Consumer<String> onWarning) {
    /** Scans the backup directory and returns its current contents. */
    public BackupCatalog catalog() {
        return new BackupCatalog(io, directory, throttle);
    }
}
