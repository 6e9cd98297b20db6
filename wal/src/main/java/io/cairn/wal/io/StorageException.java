package io.cairn.wal.io;

import java.nio.file.Path;

/** Thrown if a file operation fails. The message gives the path, the operation, the cause and, if known, the remedy. */
public final class StorageException extends RuntimeException {
    private static final long serialVersionUID = 1L;

    /** The category of a failure, on which a caller can base its handling. */
    public enum Kind {
        /** The disk is full or the quota is exceeded. */
        NO_SPACE,

        /** The device or file system reported an error, such as EIO. */
        IO,

        /** The file or directory does not exist. */
        NOT_FOUND,

        /** The file already exists, or a directory is not empty. */
        EXISTS,

        /** A running process has locked the directory. */
        LOCKED,

        /** The file system or platform does not support the operation. */
        UNSUPPORTED,

        /**
         * The stored data is corrupt, or a media error has persisted through {@link io.cairn.wal.io.disk.ReadRetry}. A failed read of any other kind
         * does not prove damage.
         */
        DAMAGED
    }

    private final Kind kind;
    private final transient Path path;

    /**
     * Creates an exception for a failed operation on {@code path}.
     *
     * @param message the operation and why it failed. The path is prepended to it.
     */
    public StorageException(final Kind kind, final Path path, final String message) {
        this(kind, path, message, null);
    }

    /**
     * Creates an exception for a failed operation on {@code path}, with a cause that may be null.
     *
     * @param message the operation and why it failed. The path is prepended to it.
     */
    public StorageException(final Kind kind, final Path path, final String message, final Throwable cause) {
        super(path + ": " + message, cause);
        this.kind = kind;
        this.path = path;
    }

    /** Returns the category of the failure. */
    public Kind kind() {
        return kind;
    }

    /** Returns the path on which the operation failed. It is null only after deserialisation. */
    public Path path() {
        return path;
    }
}
