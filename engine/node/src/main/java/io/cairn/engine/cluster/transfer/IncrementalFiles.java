package io.cairn.engine.cluster.transfer;

import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Manages the temporary files of incremental snapshots that are being sent or received. The files are not needed after a restart, so they are never
 * fsynced, and leftovers are deleted at startup. Owned by the Snapshotter's thread.
 */
public final class IncrementalFiles {
    private static final String PREFIX = "increment-";
    private static final String SUFFIX = ".tmp";

    private final StorageIo io;
    private final Path dir;
    private long count;

    /** Deletes leftover files from {@code dir}, which are named {@code increment-NUMBER.tmp}. */
    public IncrementalFiles(final StorageIo io, final Path dir) {
        this.io = io;
        this.dir = dir;
        for (final String name : io.list(dir)) {
            if (name.matches(PREFIX + "\\d+" + Pattern.quote(SUFFIX))) {
                io.delete(dir.resolve(name));
            }
        }
    }

    /** Creates an empty temporary file. */
    StorageFile create() {
        return io.open(dir.resolve(PREFIX + ++count + SUFFIX), OpenMode.CREATE_NEW);
    }

    StorageFile open(final Path path) {
        return io.open(path, OpenMode.READ);
    }

    /** Deletes a file if it exists. */
    void delete(final Path path) {
        if (io.exists(path)) {
            io.delete(path);
        }
    }
}
