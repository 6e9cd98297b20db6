package io.cairn.snapshot.directory;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.function.Consumer;

/**
 * What is done to whole snapshots in their directory: names are found, damaged ones set aside, unneeded ones removed. Every step leaves, whatever
 * crash follows it, a name that is read with a whole snapshot behind it or a name that is not read.
 *
 * <p>Owner: the Snapshotter.
 */
public final class SnapshotDirectory {
    private final StorageIo io;
    private final Consumer<Path> deletion;
    private final Path dir;

    /** The files of a snapshot that is no longer needed go by {@code deletion}. */
    public SnapshotDirectory(final StorageIo io, final Consumer<Path> deletion, final Path dir) {
        this.io = io;
        this.deletion = deletion;
        this.dir = dir;
    }

    public boolean contains(final String name) {
        return io.exists(dir.resolve(name));
    }

    /** As {@link #contains}, but true if the lookup fails. */
    public boolean mayContain(final String name) {
        try {
            return contains(name);
        } catch (final StorageException unknown) {
            return true;
        }
    }

    /** Removes what is not read as a snapshot anyway; returns what went wrong, or null. Crash: less of it is left. */
    public String removeOrphan(final String name) {
        try {
            if (name.endsWith(SnapshotNames.DELETING)) {
                DirectoryTree.removeRetired(io, dir, name.substring(0, name.length() - SnapshotNames.DELETING.length()));
            } else {
                DirectoryTree.delete(io, dir.resolve(name));
            }
            return null;
        } catch (final StorageException e) {
            return "leftover files of a crash could not be removed: " + e.getMessage();
        }
    }

    /**
     * Renames a damaged snapshot so that nothing reads it; returns what went wrong, or null. Crash: its damage is found again. Where the file system
     * cannot rename it, it came with a container's image, which still has it: then it is taken away.
     */
    public String setAside(final String name) {
        final Path aside = dir.resolve(name + SnapshotNames.DAMAGED);
        try {
            DirectoryTree.delete(io, aside);
            io.rename(dir.resolve(name), aside);
            io.forceDirectory(dir);
            return null;
        } catch (final StorageException e) {
            return e.kind() == StorageException.Kind.UNSUPPORTED ? remove(name) : "it could not be set aside: " + e.getMessage();
        }
    }

    /** Marks a directory as a part of a newer snapshot, durably. */
    public void markPart(final String name) {
        final Path mark = dir.resolve(name).resolve(SnapshotLayout.PART_NAME);
        if (!io.exists(mark)) {
            FileBytes.writeAll(io, mark, new byte[0]);
        }
        io.forceDirectory(dir.resolve(name));
    }

    /** Gives a snapshot that was set aside its name back, durably. */
    public void takeBack(final String name) {
        io.rename(dir.resolve(name + SnapshotNames.DAMAGED), dir.resolve(name));
        io.forceDirectory(dir);
    }

    /** Takes a snapshot away; returns what went wrong, or null. */
    public String remove(final String name) {
        try {
            DirectoryTree.retire(io, deletion, dir, name);
            return null;
        } catch (final StorageException e) {
            return "a snapshot that is no longer needed could not be removed: " + e.getMessage();
        }
    }

    /**
     * Makes a sparse file that has no name. It is made in a {@code .tmp} directory of its own, so {@link Leftovers} or the next open removes what a
     * failure or a crash leaves, and the hidden name that FUSE and NFS keep while it is open.
     */
    public StorageFile createScratch(final long lengthBytes) {
        final Path holder = dir.resolve(SnapshotNames.of(0, 0, uniqueCreatedMs(0, 0, 0)) + SnapshotNames.TMP);
        io.createDirectories(holder);
        final StorageFile file = io.open(holder.resolve("scratch.dat"), OpenMode.CREATE_NEW);
        try {
            file.truncate(lengthBytes);
            DirectoryTree.delete(io, deletion, holder);
            return file;
        } catch (final StorageException e) {
            file.close();
            throw e;
        }
    }

    /** The first time from {@code createdMs} on that gives a name nobody has, whatever its suffix. */
    public long uniqueCreatedMs(final long index, final long term, final long createdMs) {
        long unique = Math.max(0, createdMs);
        while (isTaken(SnapshotNames.of(index, term, unique))) {
            unique++;
        }
        return unique;
    }

    /** True if the name stands in the directory, whatever its suffix. */
    private boolean isTaken(final String name) {
        return isInUse(name) || contains(name + SnapshotNames.DAMAGED);
    }

    /** True if the name stands in the directory other than as one that was set aside. */
    public boolean isInUse(final String name) {
        return contains(name) || contains(name + SnapshotNames.TMP) || contains(name + SnapshotNames.DELETING);
    }
}
