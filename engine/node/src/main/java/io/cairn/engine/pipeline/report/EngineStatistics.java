package io.cairn.engine.pipeline.report;

import io.cairn.engine.status.AgentKind;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.plan.Reason;

/**
 * Receives events from the agents. Values that are published as positions are polled instead. Methods run on the reporting agent's thread, and must
 * not block or allocate.
 */
public interface EngineStatistics {
    /** The Syncer has fsynced a group of entries. */
    void onSync(long durationNs, int entries);

    /** The Snapshotter has decided to take a snapshot. */
    void onSnapshotBegun(Reason reason);

    /** The Snapshotter keeps writing the same {@code changedBytes} of pages, which a cache of {@code cacheBytes} would end. */
    void onCacheTooSmall(long changedBytes, long cacheBytes);

    /** The Snapshotter has started an automatic compaction. */
    void onCompactionBegun(Reason reason);

    /** The Snapshotter has dropped the fallback snapshot for lack of disk space, or has resumed keeping one. */
    void onFallback(boolean isDropped, long freeBytes);

    /** The Snapshotter has found the volume full, or no longer full. While it is full, commands that may grow the state are refused. */
    void onVolume(boolean isFull, long freeBytes, long reservedBytes);

    /**
     * The Snapshotter has published a snapshot.
     *
     * @param durationNs the time from the decision to the publication.
     * @param diskBytes the total size of all snapshots on disk.
     */
    void onSnapshot(long durationNs, SnapshotManifest manifest, long diskBytes);

    /** The Snapshotter has failed to take a snapshot, and will retry. */
    void onSnapshotFailure(Throwable cause);

    /**
     * The Snapshotter has ended a snapshot transfer to another member.
     *
     * @param index the last entry included in the snapshot.
     * @param sentBytes the bytes sent; 0 if the member already had them.
     * @param isIncremental true for an incremental snapshot, false for a full one.
     * @param failure why the transfer failed; null if the member installed the snapshot.
     */
    void onTransferEnded(int peer, long index, long sentBytes, boolean isIncremental, String failure);

    /** The Snapshotter has installed another member's snapshot, which ends at this index. */
    void onSnapshotInstalled(long index);

    /**
     * An agent has found data on disk that fails its checksum.
     *
     * @param finding describes the damage, its location and the remedy.
     */
    void onDamage(Throwable finding);

    /** Reads have repaired a damaged snapshot file from its parity. */
    void onRepair(SnapshotFinding finding);

    /** A snapshot file was replaced, or an inherited fallback was given up. */
    void onSnapshotNotice(String text);

    /** A pass of the scrub has ended. */
    void onScrubbed();

    /** An error has affected one client or one member. The node continues to serve the others. */
    void onError(Throwable cause);

    /** An agent's duty cycle has taken longer than any before it. */
    void onDutyCycleMax(AgentKind agent, long durationNs);
}
