package io.cairn.snapshot.directory;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.format.SnapshotLayout;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * Publishes a snapshot atomically by renaming its temporary directory. Runs on the Snapshotter.
 *
 * <p>The steps, and what a crash leaves at each (see also {@code docs/formats/snapshot.md}):
 * <ol>
 * <li>Create {@code <name>.tmp}, then write and fsync every file in it. A crash leaves a directory that is never read and that the next open
 * deletes.</li>
 * <li>Write and fsync the manifest, which holds the checksum of every file. A crash leaves the same.</li>
 * <li>Fsync the directory, so that its entries are durable. A crash leaves the same.</li>
 * <li>Rename it to {@code <name>}. A crash leaves one of the two names, and the final name always holds a complete, durable snapshot.</li>
 * <li>Fsync the parent directory. Only now is the snapshot published, and only now may the log be compacted.</li>
 * </ol>
 *
 * <p>A failed fsync at any step, including step 5, aborts the publication and deletes the directory. It is never retried on the same file, because
 * the kernel has already marked the dirty pages clean.
 */
public final class Publication {
    private final StorageIo io;
    private final Path snapshots;
    private final String name;
    private final Path tmp;
    private boolean isRenamed;

    public Publication(final StorageIo io, final Path snapshots, final String name) {
        this.io = io;
        this.snapshots = snapshots;
        this.name = name;
        tmp = snapshots.resolve(name + SnapshotNames.TMP);
    }

    /** Returns the temporary directory into which the files are written. */
    public Path directory() {
        return tmp;
    }

    /** Creates the temporary directory. */
    public void open() {
        io.createDirectories(tmp);
    }

    /** Performs steps 2 to 5. The caller must have fsynced all other files and subdirectories. */
    public void publish(final byte[] manifest) {
        FileBytes.writeAll(io, tmp.resolve(SnapshotLayout.MANIFEST_NAME), manifest);
        io.forceDirectory(tmp);
        io.rename(tmp, snapshots.resolve(name));
        isRenamed = true;
        io.forceDirectory(snapshots);
    }

    /** Deletes the snapshot's files. The next open deletes any temporary directory that remains. */
    public void discard() {
        try {
            if (isRenamed) {
                DirectoryTree.retire(io, io::delete, snapshots, name);
            } else {
                DirectoryTree.delete(io, tmp);
            }
        } catch (final RuntimeException ignore) {
            // What remains is harmless: a directory that is never read as a snapshot or, if step 5 failed, a complete and valid snapshot.
        }
    }
}
