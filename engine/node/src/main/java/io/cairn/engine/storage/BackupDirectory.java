package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.snapshot.catalog.SnapshotVerifier;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.stream.Stream;

/** Tells a backup from a data directory, so that no node creates a store in a backup or applies its retention to one. */
public final class BackupDirectory {
    /** Backups of early releases lack this file, and consist of snapshots only. */
    public static final String INFO_FILE_NAME = "backup.info";

    private BackupDirectory() {
    }

    /** Returns true if the directory holds a backup, or only snapshots, and is not the data directory of a store. */
    public static boolean isBackup(final StorageIo io, final Path dir) {
        final boolean isStore = io.exists(dir.resolve(MachineIdentity.FILE_NAME)) || io.exists(dir.resolve(History.FILE_NAME));
        return !isStore && (io.exists(dir.resolve(INFO_FILE_NAME)) || hasOnlySnapshots(io, dir));
    }

    private static boolean hasOnlySnapshots(final StorageIo io, final Path dir) {
        try {
            return !io.exists(dir.resolve(NodeStorage.WAL_DIRECTORY)) && !new SnapshotVerifier(io).names(dir).isEmpty();
        } catch (final StorageException unlistable) {
            // Opening it as a store fails too, and names the cause.
            return false;
        }
    }

    /** Throws if an older release has created a store in a backup, whose file {@code log} is in the way of the backup's log. */
    public static void checkHasNoStore(final StorageIo io, final Path dir) {
        if (io.exists(dir.resolve(INFO_FILE_NAME)) && io.exists(dir.resolve(MachineIdentity.FILE_NAME))) {
            throw new EngineException(dir + ": a store was created in this backup; move everything elsewhere except " + INFO_FILE_NAME +
                ", the directories whose names begin with a digit, and 'log' if it is a directory");
        }
    }

    /** Throws unless the directory is a backup, and not the {@code snapshot.dir} of a store. */
    public static void checkIsBackup(final StorageIo io, final Path dir) {
        // Every release has locked its backups, and none its snapshot directories.
        final boolean wasWrittenAsBackup = io.exists(dir.resolve(INFO_FILE_NAME)) || io.exists(dir.resolve(MappedStorageIo.LOCK_FILE_NAME));
        if (!isBackup(io, dir) || !wasWrittenAsBackup || io.exists(dir.resolve(OwnerFile.NAME))) {
            throw new EngineException(dir + ": this is not a backup; name a directory that cairn backup wrote");
        }
    }

    /** Throws if one of a node's directories is a backup. It must run before anything is created. */
    static void checkNotUsedBy(final NodeSettings settings) {
        final StorageIo io = settings.storageIo();
        final Path dir = settings.dataDirectory();
        final Path snapshots = NodeStorage.snapshotDirectory(settings);
        final Path wal = NodeStorage.walDirectory(settings);
        if (!dir.equals(snapshots) && isBackup(io, dir)) {
            throw writeError(dir);
        }
        for (final Path place : new Path[] {snapshots, wal}) {
            if (io.exists(place.resolve(INFO_FILE_NAME)) && isBackup(io, place)) {
                throw writeError(place);
            }
        }
    }

    /** Returns the error for an attempt to open a backup for writing. */
    public static EngineException writeError(final Path dir) {
        return new EngineException(dir + ": this is a backup or a snapshot directory, not a store; read it with Cairn.openReadOnly, " +
            "'cairn kv scan' or 'cairn export', or make a store from it with 'cairn restore'");
    }

    /** Returns true if a node or a restore has used the directory as a data directory. */
    public static boolean isDataDirectory(final StorageIo io, final Path dir) {
        return Stream.of(MachineIdentity.FILE_NAME, NodeStorage.WAL_DIRECTORY, RestoreMarker.FILE_NAME)
            .anyMatch(name -> io.exists(dir.resolve(name)));
    }

    public static void checkOutsideOfNode(final StorageIo io, final Path dir) {
        final Path absolute = dir.toAbsolutePath().normalize();
        if (absolute.endsWith(NodeStorage.SNAPSHOT_DIRECTORY) && isDataDirectory(io, absolute.getParent())) {
            throw ownSnapshotsError(dir);
        }
    }

    /** Returns the error for an attempt to back up into a node's own snapshot directory. */
    public static EngineException ownSnapshotsError(final Path dir) {
        return new EngineException(dir + ": here a node keeps its own snapshots; name a directory outside of it");
    }
}
