package io.cairn.engine.node.backup.write;

import io.cairn.engine.node.backup.BackupCatalog;
import io.cairn.engine.node.backup.BackupFiles;
import io.cairn.engine.node.backup.BackupOptions;
import io.cairn.engine.node.backup.CatalogFile;
import io.cairn.engine.node.backup.retention.BackupPruner;
import io.cairn.engine.node.backup.retention.BackupVerifier;
import io.cairn.snapshot.SnapshotCopy;
import io.cairn.wal.io.StorageIo;
import org.agrona.concurrent.EpochClock;

import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Looks after a following backup between its snapshots. It notices files that were deleted or changed, has them repaired, and prunes when backups
 * age, a reader has finished, or the volume is full.
 *
 * <p>The thread that adds snapshots owns this object. The polling thread calls only {@link #checkPresent}, {@link #onDamage} and {@link #onFailure}.
 */
public final class BackupMaintenance {
    private static final long CHECK_INTERVAL_MS = 5_000;
    private static final long PRUNE_INTERVAL_MS = 600_000;
    /** Each attempt reads the whole newest backup, and a file that could not be deleted usually needs an operator. */
    private static final long UNDELETED_INTERVAL_MS = 86_400_000;

    private final StorageIo io;
    private final Path dir;
    private final BackupFiles files;
    private final EpochClock clock;
    /** The damage that no repair has begun to look at, and that which is being repaired. Either may be null. */
    private final AtomicReference<String> newDamage = new AtomicReference<>();
    private volatile String damageInRepair;
    private volatile boolean isVolumeFull;
    private long checkedAtMs;
    private long prunedAtMs;
    private long pruneIntervalMs = PRUNE_INTERVAL_MS;

    BackupMaintenance(final StorageIo io, final Path dir, final BackupFiles files, final EpochClock clock) {
        this.io = io;
        this.dir = dir;
        this.files = files;
        this.clock = clock;
        prunedAtMs = clock.time();
    }

    /** Ends the follower if nothing is left of the backup. To start over would fill the disk under a mount point. */
    void checkPresent() {
        if (!BackupCatalog.isBackup(io, dir) && !io.exists(dir.resolve(CatalogFile.FILE_NAME))) {
            throw new LogFollower.EndedException(dir + ": the backup was deleted or unmounted while it followed the log; start it again");
        }
    }

    /** Returns a listener that keeps the checks going while a long copy occupies this thread. */
    public SnapshotCopy.Progress checkingFilesDuring(final SnapshotCopy.Progress listener) {
        return new SnapshotCopy.Progress() {
            @Override
            public void onCopied(final String name, final long copiedBytes, final long allBytes) {
                checkFilesIfDue();
                listener.onCopied(name, copiedBytes, allBytes);
            }

            @Override
            public void onVerified(final String name, final long verifiedBytes, final long allBytes) {
                checkFilesIfDue();
                listener.onVerified(name, verifiedBytes, allBytes);
            }
        };
    }

    /** Looks for deleted and changed files, if the last look was a few seconds ago. */
    public void checkFilesIfDue() {
        if (Math.abs(clock.time() - checkedAtMs) >= CHECK_INTERVAL_MS) {
            checkFiles();
        }
    }

    void checkFiles() {
        if (damage() == null) {
            synchronized (files) {
                onDamage(files.watch().findChange());
            }
        }
        checkedAtMs = clock.time();
    }

    void onDamage(final String what) {
        newDamage.compareAndSet(null, what);
    }

    /** Describes the damage that has not been repaired yet, or returns null. Thread-safe. */
    public String damage() {
        final String found = newDamage.get();
        return found != null ? found : damageInRepair;
    }

    /**
     * Adds a snapshot, which copies again whatever is missing and the source still has. After damage, everything is verified first.
     *
     * @param onWarning receives one line for each piece of damage.
     */
    public void addSnapshot(final BackupOptions options, final Runnable copy, final Consumer<String> onWarning) {
        final boolean isRetry = damageInRepair != null;
        repairAndCopy(options, copy, onWarning);
        if (isRetry) {
            // What made the earlier copy fail may also have kept a missing manifest from being written.
            checkFiles();
            if (damage() != null) {
                repairAndCopy(options, copy, onWarning);
            }
        }
    }

    private void repairAndCopy(final BackupOptions options, final Runnable copy, final Consumer<String> onWarning) {
        checkFiles();
        if (damage() != null) {
            checkPresent();
            if (newDamage.get() != null) {
                damageInRepair = newDamage.get();
                onWarning.accept(damageInRepair + "; the backup is repaired from the source, but let nothing else delete or change its files");
                new BackupVerifier(options).repair(files, onWarning, setAside -> { });
                newDamage.set(null);
            }
        }
        copy.run();
        damageInRepair = null;
    }

    void onFailure(final RuntimeException failure) {
        if (BackupPruner.isVolumeFull(failure, dir)) {
            isVolumeFull = true;
        }
    }

    void onPruningPutOff() {
        pruneIntervalMs = CHECK_INTERVAL_MS;
    }

    /** Applies the retention if that is due. A reader delays it, which is a failure only while the volume is full. */
    public void pruneIfDue(final BackupOptions options) {
        final boolean makesRoom = isVolumeFull;
        if (Math.abs(clock.time() - prunedAtMs) < (makesRoom ? CHECK_INTERVAL_MS : pruneIntervalMs)) {
            return;
        }
        prunedAtMs = clock.time();
        isVolumeFull = false;
        try {
            new BackupPruner(options, files).verifyAndPrune(makesRoom);
            pruneIntervalMs = PRUNE_INTERVAL_MS;
        } catch (final BackupPruner.UndeletedException remaining) {
            pruneIntervalMs = UNDELETED_INTERVAL_MS;
            options.onWarning().accept(remaining.getMessage());
        } catch (final BackupPruner.InUseException inUse) {
            onPruningPutOff();
            if (makesRoom) {
                throw inUse;
            }
        } catch (final BackupPruner.DamagedException damaged) {
            onDamage(damaged.getMessage());
        }
    }
}
