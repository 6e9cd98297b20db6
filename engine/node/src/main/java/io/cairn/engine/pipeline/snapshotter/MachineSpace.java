package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.storage.MachineDirectory;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.DiskBudget;
import io.cairn.snapshot.plan.DiskUse;

/**
 * Adds a {@link MachineDirectory} to the {@link DiskUse}. The machine compacts its files without asking, so the space that it may yet take counts as
 * taken already. Runs on the Snapshotter.
 *
 * <p>A snapshot keeps the files that it links while the machine replaces them. At worst the directory therefore takes
 * {@code max(snapshot, state) + state + compaction}, and that sum does not depend on how many files are shared right now.
 */
final class MachineSpace {
    /** Unless writes are refused, a compaction is worth it if it frees one byte for this many that it copies. */
    private static final int COPIED_PER_FREED_MAX = 16;

    private final NodeStorage storage;
    private final DiskBudget budget;
    private final DiskUse use;
    private final boolean isFallbackConfigured;
    private final boolean isOnOtherVolume;
    private long withheldBytes;

    MachineSpace(final NodeStorage storage, final DiskBudget budget, final boolean isFallbackConfigured) {
        this.storage = storage;
        this.budget = budget;
        this.isFallbackConfigured = isFallbackConfigured;
        use = budget.use;
        final MachineDirectory directory = storage.state().machineDirectory();
        isOnOtherVolume = directory != null && storage.storageIo().haveSeparateSpace(directory.path(), storage.snapshotDirectory());
    }

    /** Returns the room that the budget is not shown, for messages. */
    long withheldBytes() {
        return withheldBytes;
    }

    /** Corrects a fresh sample of the free space. Does nothing for a machine without a directory. */
    void correctSample() {
        final MachineDirectory directory = storage.state().machineDirectory();
        if (directory == null) {
            return;
        }
        final MachineDirectory.Usage usage = directory.usage();
        final long stateBytes = usage.stateBytes();
        final long snapshotBytes = storage.snapshots().newest().map(SnapshotManifest::lengthBytes).orElse(0L);
        final boolean isCopied = isOnOtherVolume || (isFallbackConfigured && !use.isFallbackDropped);
        final long unlinkedBytes = isCopied ? stateBytes : Math.max(0, stateBytes - snapshotBytes);
        final long reserveBytes = Math.max(0, unlinkedBytes + stateBytes + usage.compactionBytes() - usage.unsharedBytes());

        final long roomBytes = use.roomBytes();
        use.machineBytes = DiskUse.withParity(stateBytes) - (isCopied ? 0 : stateBytes);
        if (isOnOtherVolume) {
            // The budget knows one volume, so it is shown the one with less to spare.
            final long spareBytes = storage.storageIo().usableSpaceBytes(directory.path()) - reserveBytes;
            use.freeBytes = Math.min(use.freeBytes, Math.max(0, spareBytes + use.machineBytes));
        } else {
            use.freeBytes = Math.max(0, use.freeBytes - reserveBytes);
            use.limitRoomBytes -= reserveBytes;
            withheldBytes = roomBytes - use.roomBytes();
        }

        final boolean isWorthIt = usage.deletedBytes() >= stateBytes / COPIED_PER_FREED_MAX || budget.state().refusesGrowth();
        final boolean compacts = budget.state().isShort() && isWorthIt;
        directory.compactBeforeSnapshots(compacts);
        use.machineDeadBytes = (compacts ? usage.deletedBytes() : 0) + Math.max(0, snapshotBytes - stateBytes - use.liveStoredBytes);
    }
}
