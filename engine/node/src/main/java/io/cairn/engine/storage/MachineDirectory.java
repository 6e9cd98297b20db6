package io.cairn.engine.storage;

import java.nio.file.Path;

/**
 * The directory in which a state machine keeps its state as immutable files that it compacts by itself, as the disk budget sees it. Thread-safe, and
 * usable after the machine is closed.
 */
public interface MachineDirectory {
    /** A state machine that has such a directory. */
    interface Owner {
        MachineDirectory machineDirectory();
    }

    /**
     * The sizes of the directory at one moment, in bytes.
     *
     * @param stateBytes the current files, and the writes that are still in memory.
     * @param compactionBytes the most that a compaction writes before it deletes its input.
     * @param unsharedBytes the files, finished or not, that no snapshot links.
     * @param deletedBytes an estimate of the part of the state that belongs to deleted rows.
     */
    record Usage(long stateBytes, long compactionBytes, long unsharedBytes, long deletedBytes) {
        public static final Usage NONE = new Usage(0, 0, 0, 0);
    }

    Path path();

    Usage usage();

    /** Sets whether a snapshot first compacts deleted rows away, which takes long but frees their space. */
    void compactBeforeSnapshots(boolean value);
}
