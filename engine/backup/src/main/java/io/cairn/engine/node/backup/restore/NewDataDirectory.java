package io.cairn.engine.node.backup.restore;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.History;
import io.cairn.engine.storage.MachineIdentity;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.RestoreMarker;
import io.cairn.engine.storage.StoreDirectories;
import io.cairn.wal.io.DirectoryLock;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.disk.DeferredSyncIo;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * A data directory that a restore or a checkpoint creates.
 *
 * <p>Crash safety: a {@link RestoreMarker} is made durable in the data directory before anything else is written, and is removed after everything is
 * durable. In between no node opens the directory, and a repeated run deletes the partial files and starts over. A log or snapshot directory in
 * another location gets its own marker, so that a repeated run with different settings never deletes files that it did not write.
 *
 * @param io if it is a {@link DeferredSyncIo}, it is flushed wherever that order matters.
 * @param verb names the operation in errors.
 */
public record NewDataDirectory(StorageIo io, Path dir, Path snapshots, Path wal, String verb) {
    /**
     * Creates the directory.
     *
     * @param historyId the id of the new history that begins with its state.
     * @param content writes the snapshots and the log, durably.
     * @param clockOffsetMs supplies log time minus wall-clock time, after the content is written.
     * @param hasOwnerFiles false to leave them to the first start.
     */
    public <T> T create(final long historyId, final Supplier<T> content, final LongSupplier clockOffsetMs, final boolean hasOwnerFiles) {
        final List<Path> elsewhere = Stream.of(snapshots, wal).filter(location -> !isDefaultLocation(location) && !location.equals(dir)).toList();
        io.createDirectories(dir);
        // Checked before the lock too, so that a mistaken name leaves no lock file in another program's directory.
        if (io.lockHolder(dir) == null) {
            checkEmpty();
        }
        final DirectoryLock lock = io.lock(dir);
        try (lock) {
            checkEmpty();
            RestoreMarker.create(io, dir);
            for (final Path location : elsewhere) {
                io.createDirectories(location);
                RestoreMarker.create(io, location);
            }
            flush();
            clear();
            io.createDirectories(snapshots);
            final T result = content.get();
            // Without the clock file, a member would resume log time at the end of the backup, and keys that have expired since would reappear.
            new ClockFile(io, dir).write(clockOffsetMs.getAsLong());
            History.begin(io, dir, historyId);
            if (hasOwnerFiles) {
                new StoreDirectories(io, dir, wal, snapshots).bind(historyId);
            }
            flush();
            RestoreMarker.remove(io, dir);
            elsewhere.forEach(location -> RestoreMarker.remove(io, location));
            flush();
            return result;
        }
    }

    private void flush() {
        if (io instanceof DeferredSyncIo deferred) {
            deferred.flush();
        }
    }

    private boolean isDefaultLocation(final Path location) {
        return location.equals(dir.resolve(NodeStorage.WAL_DIRECTORY)) || location.equals(dir.resolve(NodeStorage.SNAPSHOT_DIRECTORY));
    }

    private void checkEmpty() {
        final boolean isRepeated = RestoreMarker.exists(io, dir);
        for (final Path location : List.of(dir, snapshots, wal)) {
            final boolean isOwn = isRepeated && (isDefaultLocation(location) || RestoreMarker.exists(io, location));
            // The snapshot and log directories may already exist inside the data directory as mount points.
            if (!isOwn && contents(location).stream().anyMatch(path -> !path.equals(snapshots) && !path.equals(wal))) {
                throw new EngineException(location + ": there is something in this directory; " + verb + " into a new one");
            }
        }
    }

    private List<Path> contents(final Path location) {
        final Set<String> ignored = Set.of(MappedStorageIo.LOCK_FILE_NAME, RestoreMarker.FILE_NAME, "lost+found");
        return io.list(location).stream().filter(name -> !ignored.contains(name)).map(location::resolve).toList();
    }

    /** Deletes the snapshots, the log and the state machine's name that an unfinished attempt has written. */
    public void clear() {
        clear(snapshots);
        clear(wal);
        if (io.exists(dir.resolve(MachineIdentity.FILE_NAME))) {
            io.delete(dir.resolve(MachineIdentity.FILE_NAME));
        }
    }

    /** Empties the directory of the snapshots or of the log. */
    void clear(final Path location) {
        if (io.exists(location)) {
            contents(location).forEach(this::delete);
            io.forceDirectory(location);
        }
    }

    private void delete(final Path path) {
        try {
            io.delete(path);
        } catch (final StorageException ex) {
            if (ex.kind() != StorageException.Kind.EXISTS) {
                throw ex;
            }
            io.list(path).forEach(name -> delete(path.resolve(name)));
            io.delete(path);
        }
    }
}
