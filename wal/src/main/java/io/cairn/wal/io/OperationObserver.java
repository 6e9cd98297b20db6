package io.cairn.wal.io;

import java.nio.file.Path;

/**
 * Notified before each mutating operation of a {@link SimulatedStorageIo}, so that a test can examine what a power loss at that moment would leave.
 */
@FunctionalInterface
public interface OperationObserver {
    /** An observer that does nothing. */
    OperationObserver NONE = (number, operation, path) -> {
    };

    /**
     * Called just before a mutating operation on {@code path}.
     *
     * @param number the operation's sequence number, starting at 0.
     */
    void before(long number, SimulatedOperation operation, Path path);
}
