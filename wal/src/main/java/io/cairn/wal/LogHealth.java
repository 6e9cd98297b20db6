package io.cairn.wal;

import io.cairn.wal.io.StorageException;

import java.nio.file.Path;

/**
 * Records whether the log may still be written. Thread-safe.
 *
 * <p>After one failed fsync, write, rename or delete, the kernel's view of what is clean or durable cannot be trusted. Nothing is retried until the
 * log is reopened and has read its files again.
 */
final class LogHealth {
    /** Once set, it is never cleared. */
    private volatile boolean failed;
    /** Implies {@link #failed}, so that writers check only one field. Written before it. */
    private volatile boolean closed;

    boolean isFailed() {
        return failed;
    }

    void fail() {
        failed = true;
    }

    void onClosed() {
        closed = true;
        failed = true;
    }

    void checkOpen(final Path where) {
        if (closed) {
            throw new WalException(WalException.Kind.USAGE, where + ": the log is closed; open it again");
        }
    }

    /** Fails the log after an I/O error, and returns the exception to throw. */
    WalException fail(final StorageException failure, final String consequence) {
        fail();
        return new WalException(WalException.Kind.IO, failure.getMessage() + "; " + consequence, failure);
    }

    /**
     * Fails the log and throws {@link IllegalStateException} unless an invariant holds. The failed log records no clean close and makes nothing more
     * durable. This is for programming errors only: damage and misuse of the API are reported as {@link WalException}.
     */
    void check(final boolean condition, final String what) {
        if (!condition) {
            fail();
            throw new IllegalStateException("wal invariant broken: " + what + "; the log is closed for writing until it is opened again");
        }
    }
}
