package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.space.DiskHolders;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.SnapshotUpkeep;
import io.cairn.snapshot.write.SnapshotWriter;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

import static io.cairn.snapshot.plan.DiskUse.withParity;

/**
 * Measures the files of a node, and who holds them, into the {@link DiskUse}. It knows nothing of the budget's state. Runs on the Snapshotter.
 *
 * <p>It uses the sizes that the log and the store track, so it works on a simulated disk, and counts spill files and the deleted files that a view or
 * a backup holds. From the metrics' walk of the directories it takes only the size of all other files. It samples every 2 ms while a nearly full node
 * writes, and in every duty cycle while a command waits.
 */
final class DiskMeter {
    private static final long SAMPLE_AMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SAMPLE_TIGHT_NS = TimeUnit.MILLISECONDS.toNanos(2);
    /** Deleted files are expected to be freed within this time. If the deletion is still pending, the budget waits up to the longer time. */
    private static final long FREEING_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long FREEING_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long LINKS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);

    final NodeVolumes volumes;
    final MachineSpace machineSpace;

    private final DiskUse use;
    private final Measurements input;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final SnapshotUpkeep maintenance;
    private final WriteAheadLog log;
    private final LogCompaction logCompaction;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final StreamFiles streamFiles;
    private final boolean isMember;
    private final boolean mustKeepFallback;
    private final long startupLastIndex;

    /** The size of all snapshots, the sum of the releasable and the newest index, and the mode when the chains were last measured. */
    private long measuredBytes = -1;
    private long measuredIndex = -1;
    private int measuredMode;
    /** The snapshot that will become the fallback: the newest one, or the one that was newest when the running compaction started. */
    private SnapshotManifest nextFallback;
    /** True if the next {@link #measure} must sample the free space, however recent the last sample is. */
    private boolean isSampleDue = true;
    /** The time and the log's last index at the last sample. */
    private long sampledNs;
    private long sampledIndex;
    /** When the deletion of files last began. For a while afterwards, their space is expected to become free. */
    private long lastDeletionNs;
    /** True if that was recently, and older snapshots or spare segments may still be left. */
    private boolean isDeletingSurplus;
    /** When a view or a snapshot was last seen to pin the state while space was low. */
    private long lastPinnedNs;
    /** The deleted files that backups hold, as of these holds, and when the hard links were last counted. */
    private long heldByBackupsBytes;
    private List<DiskHolders.Hold> seenHolds = List.of();
    private long linksCountedNs;

    DiskMeter(
        final Planner planner, final PlanLimits limits, final NodeSettings settings, final NodeStorage storage, final LogCompaction logCompaction,
        final PipelinePositions positions) {
        this.storage = storage;
        this.logCompaction = logCompaction;
        this.positions = positions;
        use = planner.budget.use;
        input = planner.input;
        ledger = positions.space;
        streamFiles = new StreamFiles(positions.streams, use, planner.plan);
        store = storage.snapshots();
        maintenance = store.upkeep();
        log = storage.log();
        volumes = new NodeVolumes(settings, storage);
        machineSpace = new MachineSpace(storage, planner.budget, limits.fallback().isRenewed());
        use.isLogOnOtherVolume = volumes.isLogOnOtherVolume;
        lastDeletionNs = settings.nanoClock().nanoTime() - FREEING_MAX_NS;
        lastPinnedNs = lastDeletionNs;
        isMember = settings.member();
        mustKeepFallback = limits.mustKeepFallback();
        startupLastIndex = log.lastIndex();
    }

    /**
     * Fills in the {@link DiskUse}, after the planner's other measurements.
     *
     * @param pollsWhenIdle true to keep sampling the free space although the node does nothing.
     */
    void measure(final long nowNs, final LocalSnapshots snapshots, final boolean pollsWhenIdle) {
        measureCopies(nowNs, measureSnapshots(nowNs));
        measureWriter(snapshots);
        measureLog();
        measurePinned(nowNs);
        measureDeletions(nowNs);
        if (isSampleDue || log.diskBytes() != use.logUsedBytes || isPollDue(nowNs, pollsWhenIdle)) {
            sample(nowNs, snapshots.writer());
        }
        use.cleaningSpaceBytes = needsDetail() ? withParity(maintenance.cleaningRoomBytes()) : use.liveStoredBytes;
        use.cycleSpaceBytesMin = needsDetail() ? withParity(maintenance.roomBesideFallbackBytes()) : 2 * use.liveStoredBytes;
    }

    /** Makes the next {@link #measure} sample the free space. */
    void requestSample() {
        isSampleDue = true;
    }

    /** Records that files are being deleted, so that the planner waits for their space to become free. */
    void onFilesDeleted(final long nowNs) {
        lastDeletionNs = nowNs;
        isSampleDue = true;
    }

    /** Returns true if the snapshots have changed. */
    private boolean measureSnapshots(final long nowNs) {
        use.lacksFallback = lacksFallback();
        use.liveBytes = store.liveBytes();
        use.liveStoredBytes = withParity(store.liveStoredBytes());
        final long stateBytes = ledger.charges.livePages * storage.state().tables().arena().pageSize();
        use.sizeChangeBytes = stateBytes - use.liveBytes;
        // The rest requires walking the chains, so it is recomputed only when the snapshots or the mode have changed.
        final int mode = (input.isCompacting ? 1 : 0) | (use.isFallbackDropped ? 2 : 0) | (maintenance.isShortOfSpace() ? 4 : 0);
        if (store.allBytes() == measuredBytes && store.releasableIndex() + store.newestIndex() == measuredIndex && mode == measuredMode) {
            return false;
        }
        if (store.allBytes() != measuredBytes && measuredBytes >= 0) {
            lastDeletionNs = nowNs;
        }
        isSampleDue = true;
        measuredBytes = store.allBytes();
        measuredIndex = store.releasableIndex() + store.newestIndex();
        measuredMode = mode;
        use.overheadBytes = maintenance.overheadBytes();
        use.deadBytes = withParity(maintenance.cleanableBytes());
        use.wasteBytes = maintenance.wasteBytes();
        use.machineBytes = maintenance.rewrittenMachineBytes();
        // The first cycle of a compaction frees only the old fallback, which may be smaller than what the second writes if the state has grown.
        if (mustKeepFallback) {
            if (!input.isCompacting) {
                nextFallback = store.newest().orElse(null);
            }
            final long leftBytes = input.isCompacting ? withParity(maintenance.compactionBytesLeft()) : 2 * use.liveStoredBytes;
            use.cycleSpaceBytes = leftBytes <= use.liveStoredBytes ? leftBytes : leftBytes - Math.min(use.liveStoredBytes, freedBytes(nextFallback));
        }
        return true;
    }

    /** Measures what backups and checkpoints keep. Another process may make or delete a checkpoint, so links are polled while space is low. */
    private void measureCopies(final long nowNs, final boolean haveSnapshotsChanged) {
        final boolean hasChanged = haveSnapshotsChanged || seenHolds != ledger.holders.holds();
        if (hasChanged) {
            seenHolds = ledger.holders.holds();
            heldByBackupsBytes = deletedHolds().mapToLong(hold -> hold.bytes).sum();
            use.isHeldByBackups = heldByBackupsBytes > 0;
            isSampleDue = true;
        }
        if (hasChanged || nowNs - linksCountedNs >= LINKS_INTERVAL_NS) {
            linksCountedNs = nowNs;
            use.linkedBytes = needsDetail() ? maintenance.linkedBytes() : 0;
        }
    }

    Stream<DiskHolders.Hold> deletedHolds() {
        return seenHolds.stream().filter(hold -> maintenance.isRemoved(hold.snapshot));
    }

    private void measureWriter(final LocalSnapshots snapshots) {
        final SnapshotWriter writer = snapshots.writer();
        final boolean hasChosenPages = writer != null && writer.state() != SnapshotWriter.State.WALKING;
        use.nextDirtyBytes = withParity(input.dirtyBytes + storage.cache().unpublishedBytes(storage.state().tables().arena()));
        use.capturedDirtyBytes = 0;
        // A page that changes after the capture is written twice. The dirty bytes were read first, so they are complete if there is no capture yet.
        if (snapshots.isCaptured()) {
            final long changedBytes = storage.cache().changedBytes(storage.state().tables().arena()) - ledger.charges.capturedChangedBytes;
            use.nextDirtyBytes = Math.max(0, withParity(Math.min(input.dirtyBytes, changedBytes)));
            use.capturedDirtyBytes = hasChosenPages ? 0 : withParity(ledger.charges.capturedDirtyBytes);
        }
        use.copyingBytes = withParity(maintenance.copyingBytes());
        final long writingBytes = hasChosenPages ? Math.max(1, withParity(writer.bytesExpected())) : writer == null ? use.copyingBytes : 0;
        isSampleDue |= (writingBytes == 0) != (use.writingBytes == 0);
        use.writingBytes = writingBytes;
    }

    private void measureLog() {
        use.isLogFull = log.allocator().isOutOfSpace();
        use.logBytesMin = log.diskBytesMin();
        use.hasUnapplied = positions.applied.get() < positions.appended.get();
        use.awaitsCommit = use.hasUnapplied && positions.applied.get() >= positions.committed.get();
        use.isReplaying = use.hasUnapplied && positions.applied.get() < startupLastIndex;
    }

    /** Measures the disk space of deleted data that read views still pin. */
    private void measurePinned(final long nowNs) {
        if (!needsDetail()) {
            use.pinnedBytes = 0;
            use.isFreeingPinned = false;
            return;
        }
        final PageArena arena = storage.state().tables().arena();
        final boolean hasViews = arena.pinsHeld() > (input.isWriting ? 1 : 0);
        if (hasViews || input.isWriting) {
            lastPinnedNs = nowNs;
        }
        use.pinnedBytes = withParity(maintenance.measureHeldBytes(arena, hasViews, nowNs));
        use.isFreeingPinned = maintenance.isFreeingHeldBytes() && nowNs - Math.max(lastPinnedNs, lastDeletionNs) < FREEING_MAX_NS;
        use.isFreeingPinned |= streamFiles.giveWay(store.newestIndex(), nowNs);
    }

    /** Measures whether files were deleted or could be, whose space may not show as free yet. */
    private void measureDeletions(final long nowNs) {
        // A single node's caller waits for its replay, so that does not wait for a slow file system.
        final long servingIndex = positions.servingIndex.get();
        final boolean isOpening = !isMember && (servingIndex == 0 || positions.applied.get() < servingIndex);
        final boolean isRecent = nowNs - lastDeletionNs < FREEING_MAX_NS;
        final boolean mayLag = !isOpening && nowNs - lastDeletionNs < FREEING_NS;
        final boolean isRetentionDue = !maintenance.isSettled() && !maintenance.isRewriting() && !input.isWriting;
        final boolean hasSpareSegments = !isOpening && !log.allocator().isTrimmed();
        use.isFreeing = isRecent && (mayLag || !logCompaction.isDone() || storage.snapshotRemoval().isFreeing());
        isDeletingSurplus = isRecent && (isRetentionDue || hasSpareSegments);
        final boolean keepsLogForFollowers = logCompaction.doFollowersNeedOldLog() && !use.isLogFull;
        use.isSurplusLeft = isDeletingSurplus || keepsLogForFollowers;
    }

    /** Returns false if there is so much room that cheap bounds serve as well as exact and fresh measurements. */
    private boolean needsDetail() {
        final boolean isLogVolumeHalfFull = use.isLogOnOtherVolume && use.logFreeBytes < use.logUsedBytes;
        return isLogVolumeHalfFull || use.roomBytes() < 3 * (use.liveStoredBytes + input.dirtyBytes) + use.usedBytes;
    }

    private boolean isPollDue(final long nowNs, final boolean pollsWhenIdle) {
        final boolean isWriting = positions.appended.get() != sampledIndex || input.isWriting || maintenance.isRewriting();
        final boolean isActive = isWriting || use.isFreeing || use.isFreeingPinned || isDeletingSurplus || use.isLogFull;
        final boolean isPolling = isActive || pollsWhenIdle || use.spilledBytes > 0 || ledger.holders.deletedOpenBytes > 0;
        return isPolling && nowNs - sampledNs >= (isActive && needsDetail() ? SAMPLE_TIGHT_NS : SAMPLE_AMPLE_NS);
    }

    private void sample(final long nowNs, final SnapshotWriter writer) {
        isSampleDue = false;
        sampledNs = nowNs;
        sampledIndex = positions.appended.get();
        use.isHeldByTransfers = maintenance.hasOutdatedLease() || store.holds().hasOutdated();
        try {
            final DiskHolders holders = ledger.holders;
            holders.deletedOpenBytes = heldByBackupsBytes + maintenance.deletedOpenBytes(storage.state().tables().arena());
            volumes.sample(use, maintenance.unpublishedBytes() + store.incomingBytes() + holders.deletedOpenBytes + holders.unlistedBytes +
                holders.spillBytes() + maintenance.roundingBytes());
            machineSpace.correctSample();
        } catch (final StorageException unknown) {
            // The old values stay. On a broken volume the next write fails and reports it.
            return;
        } catch (final OutOfMemoryError fullHeap) {
            // Asking for the free space takes a little heap. The application's lack of it may pass, and must not stop the node.
            isSampleDue = true;
            return;
        }
        use.pageSpillBytes = storage.cache().spillFileBytes(storage.state().tables().arena());
        use.writtenMachineBytes = writer == null ? 0 : withParity(writer.machineBytesWritten());
        use.unwrittenBytes = maintenance.unwrittenBytes();
        use.logUsedBytes = log.diskBytes();
        use.usedBytes = store.allBytes() + maintenance.unpublishedBytes() + heldByBackupsBytes + (use.isLogOnOtherVolume ? 0 : use.logUsedBytes);
    }

    /** Returns the space freed on the snapshot volume when the given snapshot becomes the fallback, or 0 if it is null or has been deleted. */
    private long freedBytes(final SnapshotManifest fallback) {
        if (fallback == null || !store.list().contains(fallback)) {
            return 0;
        }
        final long logBytes = use.isLogOnOtherVolume ? 0 : log.sizeBytesBefore(fallback.index()) - log.sizeBytesBefore(store.releasableIndex());
        final long olderBytes = store.listWithParts().stream().filter(each -> each.name().compareTo(fallback.name()) <= 0)
            .mapToLong(store::diskBytes).sum();
        return Math.max(0, logBytes) + olderBytes - store.chainBytes(fallback);
    }

    /** Returns true if no fallback snapshot is left from which the log could be replayed. */
    boolean lacksFallback() {
        return store.releasableIndex() + 1 < log.firstIndex();
    }
}
