package io.cairn.memory;

import io.cairn.wal.io.StorageFile;

/** Tells a cache when its changed pages no longer fit the process's memory, and where they can go. Called by the arena's writer. */
public interface SpillSpace {
    /** Returns the most memory that pages may take which no snapshot holds. */
    long memoryBytes();

    /** Returns how much more may be spilled without taking the space of the next snapshot. */
    long diskBytes();

    /** Creates an empty, unlinked file. */
    StorageFile createFile();
}
