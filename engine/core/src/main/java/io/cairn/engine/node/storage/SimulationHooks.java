package io.cairn.engine.node.storage;

import io.cairn.snapshot.plan.Reason;

/**
 * What the simulator changes and observes inside a node. Every other node has {@link #NONE}.
 */
public interface SimulationHooks {
    /** Changes nothing. */
    SimulationHooks NONE = new SimulationHooks() {
    };

    /**
     * Lets a state of kilobytes reach the code that needs megabytes.
     *
     * @param threshold a size in bytes, or the time that so much work takes.
     * @return the threshold to use; 0 only for 0.
     */
    default long scaled(final long threshold) {
        return threshold;
    }

    /**
     * @param count of entries that may be appended and not yet applied, a power of two.
     * @return the bound to use, a power of two. Every start allocates memory in proportion to it.
     */
    default int pendingCommandsMax(final int count) {
        return count;
    }

    /**
     * @param agent numbered as in {@code EngineContext.handDriven}.
     * @return true while that agent gets no turns, as if a system call did not return.
     */
    default boolean isBlocked(final int agent) {
        return false;
    }

    /** @param reason for a snapshot that begins now. */
    default void onSnapshotBegun(final Reason reason) {
        // Only the simulator counts triggers.
    }
}
