package io.cairn.memory;

import io.cairn.wal.io.StorageFile;

/** Tells a cache when its changed pages no longer fit the process's memory, and where they can go. Called by the arena's writer. */
public interface SpillSpace {
    /** Returns the most memory that pages may take which no snapshot holds. */
    long memoryBytes();

    /** Returns how much more may be spilled now. */
    long diskBytes();

    /** Creates an empty, unlinked file. */
    StorageFile createFile();

    /** Called before pages are written. */
    default void beginSpill() {
    }

    /**
     * Called after that. It may throw, because no page is being changed.
     *
     * @param isComplete false if more pages are left in memory than {@link #memoryBytes} allows.
     */
    default void endSpill(final boolean isComplete) {
    }
}
