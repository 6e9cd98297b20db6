package io.cairn.engine.storage;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.List;

/**
 * The empty files {@code cairn.suspect-NAME} in a data directory, with which a reader in another process tells the running node of damage. The name
 * is that of a snapshot, or {@link #LOG}. A marker only causes a check or a snapshot, so it need not be durable or true. A simulated disk has no
 * other process, and so no markers.
 *
 * <p>The node repairs the file, or writes a new snapshot if it still has the pages in memory. A single node also replaces a damaged log entry with a
 * snapshot. A close finishes these repairs first.
 */
public record SuspectMarkers(StorageIo io, Path dir) {
    /** Stands for the log after the newest snapshot. */
    public static final String LOG = "log";

    private static final String PREFIX = "cairn.suspect-";

    /** Leaves a marker if a node is running. A stopped store stays unchanged. */
    public void add(final String name) {
        try {
            if (io.isSystem() && io.lockHolder(dir) != null) {
                io.open(dir.resolve(PREFIX + name), OpenMode.CREATE_NEW).close();
            }
        } catch (final StorageException ignore) {
            // The marker exists, or the reader may not write here. It tells its own caller of the damage in any case.
        }
    }

    /** Returns the marked names, or none if the directory cannot be read now. */
    public List<String> names() {
        try {
            final List<String> files = io.isSystem() ? io.list(dir) : List.of();
            return files.stream().filter(file -> file.startsWith(PREFIX)).map(file -> file.substring(PREFIX.length())).toList();
        } catch (final StorageException unreadable) {
            return List.of();
        }
    }

    public void remove(final String name) {
        io.delete(dir.resolve(PREFIX + name));
    }
}
