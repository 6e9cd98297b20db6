package io.cairn.wal.io;

/**
 * An exclusive lock on a directory, held until {@link #close()} or the end of the process.
 *
 * @hidden
 */
public interface DirectoryLock extends AutoCloseable {
    /** Releases the lock. Closing again has no effect. */
    @Override
    void close();
}
