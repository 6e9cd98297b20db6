package io.cairn.engine.storage;

import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/**
 * Makes a checkpoint durable at its first start. It may have been taken without fsyncs, or put together from shipped files, and the writes that the
 * node acknowledges depend on all of them.
 *
 * <p>Crash safety: the data directory gets its {@link OwnerFile} later in that start, so the next one repeats an unfinished run.
 */
final class UnsyncedCopy {
    /** The files of a state machine are this far below the snapshot directory. */
    private static final int DEPTH_MAX = 3;

    private UnsyncedCopy() {
    }

    /** Does nothing unless the store is a copy that has never been started. The caller holds its lock, and has not opened its files. */
    static void sync(final NodeSettings settings) {
        final StorageIo io = settings.storageIo();
        final Path dir = settings.dataDirectory();
        if (!StoreDirectories.of(settings).isUnopenedCopy()) {
            return;
        }
        Stream.of(History.FILE_NAME, MachineIdentity.FILE_NAME, ClockFile.FILE_NAME).forEach(name -> sync(io, dir.resolve(name), 0));
        final List<Path> trees = List.of(NodeStorage.walDirectory(settings), NodeStorage.snapshotDirectory(settings));
        trees.forEach(tree -> sync(io, tree, DEPTH_MAX));
        io.forceDirectory(dir);
        Stream.concat(Stream.of(dir), trees.stream().filter(tree -> !tree.startsWith(dir))).forEach(place -> syncParents(io, place));
    }

    private static void sync(final StorageIo io, final Path path, final int depth) {
        // Closing the lock file would release the lock.
        if (path.endsWith(MappedStorageIo.LOCK_FILE_NAME) || path.endsWith("lost+found") || !io.exists(path)) {
            return;
        }
        if (io.isRegularFile(path)) {
            try (StorageFile file = io.open(path, OpenMode.READ)) {
                file.force();
            }
        } else if (depth > 0) {
            io.list(path).forEach(name -> sync(io, path.resolve(name), depth - 1));
            io.forceDirectory(path);
        }
    }

    private static void syncParents(final StorageIo io, final Path place) {
        try {
            for (Path parent = place.toAbsolutePath().getParent(); parent != null; parent = parent.getParent()) {
                io.forceDirectory(parent);
            }
        } catch (final StorageException notOurs) {
            // A directory that this user cannot read or that is read-only was not created for the copy, nor were those above it.
        }
    }
}
