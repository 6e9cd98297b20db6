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
 * Names, quarantines and deletes snapshot directories. After a crash at any step, each directory either holds a complete snapshot or has a name that
 * is never read as one. Runs on the Snapshotter.
 *
 * @param deletion deletes each file of a snapshot that is no longer needed.
 */
public record SnapshotDirectory(StorageIo io, Consumer<Path> deletion, Path dir) {
    public boolean contains(final String name) {
        return io.exists(dir.resolve(name));
    }

    /** Like {@link #contains}, but returns true if the lookup fails. */
    public boolean mayContain(final String name) {
        try {
            return contains(name);
        } catch (final StorageException unknown) {
            return true;
        }
    }

    /** Deletes a {@code .tmp} or {@code .deleting} directory, which is safe to interrupt. Returns an error message, or null on success. */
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
     * Quarantines a damaged snapshot by renaming it. If a crash undoes the rename, the damage is simply detected again. A snapshot that cannot be
     * renamed because it is part of a container image is deleted instead; the image still has it.
     *
     * @return an error message, or null on success.
     */
    public String quarantine(final String name) {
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

    /** Durably marks a snapshot as needed only for the pages of a newer one, so that its incomplete chain does not count as damage. */
    public void markPart(final String name) {
        final Path mark = dir.resolve(name).resolve(SnapshotLayout.PART_NAME);
        if (!io.exists(mark)) {
            FileBytes.writeAll(io, mark, new byte[0]);
        }
        io.forceDirectory(dir.resolve(name));
    }

    /** Durably renames a quarantined snapshot back to its original name. */
    public void unquarantine(final String name) {
        io.rename(dir.resolve(name + SnapshotNames.DAMAGED), dir.resolve(name));
        io.forceDirectory(dir);
    }

    /** Deletes a snapshot. Returns an error message, or null on success. */
    public String remove(final String name) {
        try {
            DirectoryTree.retire(io, deletion, dir, name);
            return null;
        } catch (final StorageException e) {
            return "a snapshot that is no longer needed could not be removed: " + e.getMessage();
        }
    }

    /**
     * Creates an unlinked sparse file. It is created in its own {@code .tmp} directory, so that {@link LeftoverDirectories} or the next open cleans
     * up after a failure or a crash, and after the hidden name that FUSE and NFS keep for an open file.
     */
    public StorageFile createScratch(final long lengthBytes) {
        final Path holder = createTemporary();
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

    /** Creates a directory for unfinished files, which the next open deletes. */
    public Path createTemporary() {
        final Path holder = dir.resolve(SnapshotNames.of(0, 0, uniqueCreatedMs(0, 0, 0)) + SnapshotNames.TMP);
        io.createDirectories(holder);
        return holder;
    }

    /** Returns the first timestamp at or after {@code createdMs} that yields an unused snapshot name. */
    public long uniqueCreatedMs(final long index, final long term, final long createdMs) {
        long unique = Math.max(0, createdMs);
        while (isTaken(SnapshotNames.of(index, term, unique))) {
            unique++;
        }
        return unique;
    }

    /** Returns true if the name exists in the directory, with any suffix or none. */
    private boolean isTaken(final String name) {
        return isInUse(name) || contains(name + SnapshotNames.DAMAGED);
    }

    /** Returns true if the name exists in the directory, ignoring a quarantined snapshot of that name. */
    public boolean isInUse(final String name) {
        return contains(name) || contains(name + SnapshotNames.TMP) || contains(name + SnapshotNames.DELETING);
    }
}
