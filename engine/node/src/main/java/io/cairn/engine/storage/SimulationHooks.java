package io.cairn.engine.storage;

import io.cairn.snapshot.plan.Reason;
import io.cairn.wal.LogCursor;

/** Hooks through which the simulator adjusts and observes a node. Nodes outside the simulator use {@link #NONE}. */
public interface SimulationHooks {
    /** The hooks used in production, which have no effect. */
    SimulationHooks NONE = new SimulationHooks() {
    };

    /**
     * Scales a threshold down, so that a simulated state of kilobytes reaches code that normally needs megabytes.
     *
     * @param threshold a size in bytes, or the time that processing that much data takes.
     * @return the threshold to use, which is 0 only if the argument is 0.
     */
    default long scaled(final long threshold) {
        return threshold;
    }

    /**
     * Returns the limit to use for entries that are appended but not yet applied, given the default {@code count}. Both are powers of two. Each start
     * allocates memory in proportion to the limit.
     */
    default int pendingCommandsMax(final int count) {
        return count;
    }

    /**
     * Returns true while an agent must get no turns, which simulates a hung system call. Agents are numbered as in {@code EngineContext.handDriven}.
     */
    default boolean isBlocked(final int agent) {
        return false;
    }

    /** Returns the memory to which the page cache may grow, given what the operating system allows. */
    default long pageMemoryBytes(final long measuredBytes) {
        return measuredBytes;
    }

    /** Stands in for the thread that writes a state machine's own files, on a node without threads. The task may be run later, or never. */
    default void runMachineSnapshot(final Runnable write) {
        write.run();
    }

    /** Called before the cursor's entry is applied to the storage's state. */
    default void beforeEntry(final NodeStorage storage, final LogCursor entry) {
        // Only the simulator compares an entry's pages with its bound.
    }

    /** Called after that entry was applied, unless it failed. */
    default void afterEntry(final NodeStorage storage, final LogCursor entry) {
        // As for beforeEntry.
    }

    /** Called after pages were loaded for log entries that the Applier has not reached yet. */
    default void onPagesReadAhead(final int count) {
        // Only the simulator counts them.
    }

    /** Called when changed pages begin to be spilled to a file. */
    default void onSpillBegun() {
        // Only the simulator counts that.
    }

    /** Called when a snapshot starts, with the reason that triggered it. */
    default void onSnapshotBegun(final Reason reason) {
        // Only the simulator counts snapshot triggers.
    }
}
