package io.cairn.snapshot.directory;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.HashSet;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Deletes directories through the port, which knows single files and empty directories only.
 *
 * <p>FUSE and NFS keep a deleted file under a hidden name while it is open. Its directory then stays, which is no error: see {@link Leftovers}.
 */
public final class DirectoryTree {
    private static final int DEPTH_MAX = 8;

    private DirectoryTree() {
    }

    /** Deletes a file, or a directory with all below it; nothing happens if it is missing. */
    public static void delete(final StorageIo io, final Path path) {
        delete(io, io::delete, path, 0);
    }

    static void delete(final StorageIo io, final Consumer<Path> deletion, final Path path) {
        delete(io, deletion, path, 0);
    }

    /**
     * Takes a published directory away: renamed first, so that no crash leaves half of it under a name that is read.
     * <p>Crash before the rename is durable: it is there, whole. After: {@code .deleting}, which the next open removes.
     * <p>Overlayfs renames no directory that came with a container's image. There an empty {@code .deleting} is made beside it, durably, which says
     * the same: whatever a crash leaves of the two is removed by the next open.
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

    /** What a crash left of a snapshot that was being taken away: the mark goes last. */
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
