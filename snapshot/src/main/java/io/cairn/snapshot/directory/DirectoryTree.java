package io.cairn.snapshot.directory;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Deletes directory trees through {@link StorageIo}, which can delete only single files and empty directories.
 *
 * <p>FUSE and NFS keep a deleted file under a hidden name while it is open. Its directory then remains, which is not an error;
 * {@link LeftoverDirectories} deletes it later.
 */
public final class DirectoryTree {
    private static final int DEPTH_MAX = 8;

    private DirectoryTree() {
    }

    /** Deletes a file or a directory tree, if it exists. */
    public static void delete(final StorageIo io, final Path path) {
        delete(io, io::delete, path, 0);
    }

    static void delete(final StorageIo io, final Consumer<Path> deletion, final Path path) {
        delete(io, deletion, path, 0);
    }

    /**
     * Deletes a published snapshot. The directory is renamed first, so that a crash cannot leave a partial snapshot under a valid name.
     *
     * <p>A crash before the rename is durable leaves the snapshot intact. A later crash leaves a {@code .deleting} directory, which the next open
     * deletes.
     *
     * <p>Overlayfs cannot rename a directory that is part of the container image. In that case an empty {@code .deleting} directory is created
     * durably as a marker, and after a crash the next open deletes both.
     */
    static void retire(final StorageIo io, final Consumer<Path> deletion, final Path dir, final String name) {
        final Path gone = dir.resolve(name + SnapshotNames.DELETING);
        try {
            io.rename(dir.resolve(name), gone);
        } catch (final StorageException e) {
            if (e.kind() != StorageException.Kind.UNSUPPORTED) {
                throw e;
            }
            io.createDirectories(gone);
            removeRetired(io, dir, name);
            return;
        }
        io.forceDirectory(dir);
        delete(io, deletion, gone, 0);
    }

    /** Finishes deleting a snapshot that has a {@code .deleting} marker. The marker is deleted last. */
    static void removeRetired(final StorageIo io, final Path dir, final String name) {
        delete(io, dir.resolve(name));
        io.forceDirectory(dir);
        if (!io.exists(dir.resolve(name))) {
            delete(io, dir.resolve(name + SnapshotNames.DELETING));
        }
    }

    private static void delete(final StorageIo io, final Consumer<Path> deletion, final Path path, final int depth) {
        if (!io.exists(path)) {
            return;
        }
        final Set<String> busy = new HashSet<>();
        for (final String name : io.list(path)) {
            final Path child = path.resolve(name);
            try {
                deletion.accept(child);
            } catch (final StorageException e) {
                if (isHidden(name)) {
                    continue;
                }
                if (e.kind() != StorageException.Kind.EXISTS || depth == DEPTH_MAX) {
                    throw e;
                }
                delete(io, deletion, child, depth + 1);
                if (io.exists(child)) {
                    busy.add(name);
                }
            }
        }
        try {
            io.delete(path);
        } catch (final StorageException e) {
            if (e.kind() != StorageException.Kind.EXISTS || !io.list(path).stream().allMatch(name -> isHidden(name) || busy.contains(name))) {
                throw e;
            }
        }
    }

    private static boolean isHidden(final String name) {
        return name.startsWith(".fuse_hidden") || name.startsWith(".nfs");
    }
}
