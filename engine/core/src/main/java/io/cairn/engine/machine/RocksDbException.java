package io.cairn.engine.machine;

import io.cairn.wal.io.disk.FileRefusal;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Thrown if the embedded RocksDB fails. The message names the operation, the directory and the cause. */
public final class RocksDbException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * Creates an exception for a failed operation.
     *
     * @param what a description of the operation.
     * @param dir the database's directory.
     */
    public RocksDbException(final String what, final Path dir, final Exception cause) {
        super(what + ": the database in " + dir + " failed: " + reason(dir, cause), cause);
    }

    RocksDbException(final String message) {
        super(message);
    }

    private static String reason(final Path dir, final Exception cause) {
        if (cause instanceof FileSystemException file && file.getFile() != null) {
            return file.getFile() + ": " + FileRefusal.reason(Path.of(file.getFile()), file);
        }
        return cause instanceof IOException file ? FileRefusal.reason(dir, file) : cause.getMessage();
    }
}
