package io.cairn.engine.storage;

import io.cairn.engine.client.EngineException;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageIo;

import java.nio.file.Path;

/**
 * An empty file that marks a directory while a restore is filling it. It is made durable before the restore writes anything else there, and is
 * removed after everything else is durable. No node opens a marked data directory, so a repeated restore may safely delete its contents.
 */
public final class RestoreMarker {
    /** The marker's file name. The leading dot allows it to stay in the log's directory while a new log is created there. */
    public static final String FILE_NAME = ".restoring";

    private RestoreMarker() {
    }

    /** @throws EngineException if a restore into the directory has not finished. A directory that does not exist passes. */
    public static void check(final StorageIo io, final Path dir) {
        if (exists(io, dir)) {
            throw new EngineException(dir + ": a restore into this directory has not finished; run the restore again, or the checkpoint");
        }
    }

    /** Returns true if the directory contains a restore marker. */
    public static boolean exists(final StorageIo io, final Path dir) {
        return io.exists(dir.resolve(FILE_NAME));
    }

    /** Creates the marker and fsyncs the directory. */
    public static void create(final StorageIo io, final Path dir) {
        if (!exists(io, dir)) {
            io.open(dir.resolve(FILE_NAME), OpenMode.CREATE_NEW).close();
        }
        io.forceDirectory(dir);
    }

    /** Deletes the marker and fsyncs the directory. */
    public static void remove(final StorageIo io, final Path dir) {
        io.delete(dir.resolve(FILE_NAME));
        io.forceDirectory(dir);
    }
}
