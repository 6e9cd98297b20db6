package io.cairn.wal.io;

import java.nio.file.Path;

/**
 * Decides which operations of a {@link SimulatedStorageIo} fail.
 */
@FunctionalInterface
public interface FaultPlan {
    /** A plan that injects no failures. */
    FaultPlan NONE = (number, operation, path) -> null;

    /**
     * Called before each operation to decide whether it fails.
     *
     * @param number the number of mutating operations that preceded this one.
     * @return {@link StorageException.Kind#IO} or {@link StorageException.Kind#NO_SPACE} to fail the operation, or null to let it proceed.
     */
    StorageException.Kind decide(long number, SimulatedOperation operation, Path path);
}
