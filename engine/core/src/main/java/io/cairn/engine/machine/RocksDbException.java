package io.cairn.engine.machine;

import io.cairn.wal.io.FileRefusal;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/**
 * The embedded database failed. The message says at what, where and why.
 */
public final class RocksDbException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /**
     * With its cause.
     *
     * @param what  failed.
     * @param dir   of the database.
     * @param cause why.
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
