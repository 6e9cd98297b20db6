package io.cairn.engine.pipeline.link;

import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.Reason;

/**
 * What the agents report as it happens; everything that is a position is read from the positions instead. Each method is called by one agent
 * and must neither block nor allocate.
 */
public interface EngineStatistics {
    /**
     * Syncer: a group was forced.
     *
     * @param entries entries it covered.
     */
    void onForce(long durationNs, int entries);

    /** Snapshotter: a snapshot was decided on. */
    void onSnapshotBegun(Reason reason);

    /** Snapshotter: it compacts without a request. */
    default void onCompactionBegun(final Reason reason) {
    }

    /** Snapshotter: the fallback was given up for lack of space, or is kept again. */
    default void onFallback(final boolean isDropped, final long freeBytes) {
    }

    /** Snapshotter: commands that may add to the state are refused from now on, or are accepted again. */
    default void onVolume(final boolean isFull, final long freeBytes) {
    }

    /**
     * Snapshotter: a snapshot was published.
     *
     * @param durationNs from the decision to the publication.
     * @param diskBytes  of all snapshots there are now.
     */
    void onSnapshot(long durationNs, SnapshotManifest manifest, long diskBytes);

    /** Snapshotter: a snapshot failed and will be tried again. */
    void onSnapshotFailure(Throwable cause);

    /**
     * Snapshotter: a transfer to another member ended.
     *
     * @param index       last entry that it led to.
     * @param sentBytes   what was sent; nothing where the member had it.
     * @param isIncrement true when that was what the member lacked, false when it was the whole.
     * @param failure     why it came to nothing; null where the member has installed it.
     */
    default void onTransferEnded(final int peer, final long index, final long sentBytes, final boolean isIncrement, final String failure) {
    }

    /**
     * Snapshotter: a snapshot of another member is the state here.
     *
     * @param index last entry of it.
     */
    default void onSnapshotInstalled(final long index) {
    }

    /**
     * Snapshotter: something on disk does not match its checksum.
     *
     * @param finding what, where, and the way out.
     */
    void onDamage(Throwable finding);

    /** Sequencer or Applier: something failed for one client or one member, and everybody else is served. */
    default void onError(final Throwable cause) {
    }

    /** An agent's longest duty cycle grew. */
    void onDutyCycleMax(AgentRole role, long durationNs);

    /** Which agent. */
    enum AgentRole {
        /** The single writer. */
        SEQUENCER,
        /** Forces. */
        SYNCER,
        /** Applies. */
        APPLIER,
        /** Writes snapshots. */
        SNAPSHOTTER,
        /** Prepares segments. */
        ALLOCATOR
    }
}
