package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.DiskHolders;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.EntryCost;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SpaceLedger;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.Limits;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFile;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotUpkeep;
import io.cairn.snapshot.SnapshotWriter;
import io.cairn.snapshot.format.MachineFiles;
import io.cairn.snapshot.plan.DiskBudget;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Grants;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Planner;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.FileRefusal;
import io.cairn.wal.io.StorageException;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Owns the node's disk space: measures the {@link DiskUse} for the {@link DiskBudget}, passes its grants to the holders, and deletes what it gives
 * up. Runs on the Snapshotter.
 *
 * <p>Crash safety: a usable fallback is dropped only after every byte of the newest snapshot has been verified. The node then behaves as with
 * {@code snapshot.fallback=false}. This decision is not persisted, so after a restart the node keeps a fallback until space is short again.
 */
final class DiskSpace {
    private static final long SAMPLE_AMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SAMPLE_TIGHT_NS = TimeUnit.MILLISECONDS.toNanos(2);
    /** Deleted files are expected to be freed within this time. If the deletion is still pending, the budget waits up to the longer time. */
    private static final long FREEING_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long FREEING_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long LINKS_INTERVAL_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long VERIFY_RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private final DiskBudget budget;
    private final DiskUse use;
    private final Grants grants;
    private final Measurements now;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final SnapshotUpkeep upkeep;
    private final WriteAheadLog log;
    private final Volumes volumes;
    private final boolean isMember;
    private final LogCompaction logCompaction;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final EngineStatistics statistics;
    private final PipelineCounts counts;
    private final EntryCost cost;
    private final long deletesMax;

    /** The ledger's charges and the number of the command's request before the volume was last measured. Grants and refusals refer to these. */
    private long chargedBytes;
    private long requestNumber;
    /** The budget's state at the last {@link #publish}. */
    private DiskBudget.State published = DiskBudget.State.AMPLE;
    /** The size of all snapshots, the sum of the releasable and the newest index, and the {@link #mode} when the chains were last measured. */
    private long measuredBytes = -1;
    private long measuredIndex = -1;
    private int measuredMode;
    private long measuredLogBytes = -1;
    /** The snapshot that will become the fallback: the newest one, or the one that was newest when the running compaction started. */
    private SnapshotManifest nextFallback;
    /** True if the next {@link #measure} must sample the free space, however recent the last sample is. */
    private boolean isSampleDue = true;
    /** The time and the log's last index at the last sample. */
    private long sampledNs;
    private long sampledIndex;
    /** When the deletion of files last began. For a while afterwards, their space is expected to become free. */
    private long lastDeletionNs;
    /** When a view or a snapshot was last seen to pin the state while space was low. */
    private long lastPinnedNs;
    /** The fallback is not dropped before this time, which follows the last attempt by {@link #VERIFY_RETRY_NS}. */
    private long nextVerifyNs;
    /** The deleted files that backups hold, as of these holds, and when the hard links were last counted. */
    private long heldByBackupsBytes;
    private List<DiskHolders.Hold> seenHolds = List.of();
    private long linksCountedNs;
    /** When writers were last seen not to wait for files that a backup holds. */
    private long unblockedNs;
    /** The bytes ever reserved for spill files before the volume was last measured. */
    private long spilledTotalBytes;

    DiskSpace(
        final Planner planner, final NodeSettings settings, final NodeStorage storage, final LogCompaction logCompaction,
        final PipelinePositions positions, final AgentReports reports) {
        this.storage = storage;
        this.logCompaction = logCompaction;
        this.positions = positions;
        budget = planner.budget;
        use = budget.use;
        grants = budget.grants;
        now = planner.now;
        ledger = positions.space;
        statistics = reports.statistics();
        counts = reports.counts();
        cost = new EntryCost(ledger, storage.state());
        deletesMax = settings.hooks().scaled(Limits.BATCH_OPERATIONS_MAX);
        store = storage.snapshots();
        upkeep = store.upkeep();
        log = storage.log();
        volumes = new Volumes(settings, storage, ledger.holders);
        use.isLogOnOtherVolume = volumes.isLogOnOtherVolume;
        nextVerifyNs = settings.nanoClock().nanoTime();
        lastDeletionNs = nextVerifyNs - FREEING_MAX_NS;
        lastPinnedNs = lastDeletionNs;
        isMember = settings.member();
    }

    DiskBudget.State state() {
        return budget.state();
    }

    /**
     * Reads the ledger's charges and requests. Call it before measuring anything else: an entry that is applied in between is then counted twice,
     * which is safe, instead of being missed.
     */
    void readLedger() {
        chargedBytes = ledger.chargedBytes.get();
        isSampleDue |= spilledTotalBytes != ledger.holders.spilledTotalBytes() || use.isSpilling != ledger.holders.spillBytes() > 0;
        spilledTotalBytes = ledger.holders.spilledTotalBytes();
        use.isSpilling = ledger.holders.spillBytes() > 0;
        requestNumber = ledger.commandRequest.number();
        use.commandBytes = ledger.commandRequest.bytes();
        use.isCommandGrowth = ledger.commandRequest.isGrowth();
        use.entryBytes = ledger.entryRequest.bytes();
        use.isLargestDeleteGuessed = ledger.census == null;
        use.largestDeleteBytes = cost.deletesBytes(deletesMax);
    }

    /** Returns true if the log's files or the snapshots' indexes have changed since the last plan. */
    boolean takeLogChange() {
        final boolean hasChanged = log.diskBytes() != measuredLogBytes || store.releasableIndex() + store.newestIndex() != measuredIndex;
        measuredLogBytes = log.diskBytes();
        isSampleDue |= hasChanged;
        return hasChanged;
    }

    /** Fills in the {@link DiskUse}, after the planner's other measurements. */
    void measure(final long nowNs, final LocalSnapshots snapshots, final boolean isReceiving) {
        measureCopies(nowNs, measureSnapshots(nowNs));
        measureWriter(snapshots);
        use.isFallbackNeeded = now.isClosing || isReceiving || store.newestIndex() > positions.applied.get() || nowNs - nextVerifyNs < 0;
        use.isLogFull = log.allocator().isOutOfSpace();
        use.logBytesMin = log.diskBytesMin();
        use.hasUnapplied = positions.applied.get() < positions.appended.get();
        // A follower is probably as short of space as its leader and could not store a snapshot. So keep the log that it needs, and let writers wait.
        logCompaction.retainForFollowers(state().isShort() && !use.isLogFull);
        final boolean isFreeingHeld = measurePinned(nowNs);
        final boolean isLeased = state().isShort() && upkeep.hasOutdatedLease();
        use.hasUnfreedFiles = isFreeingHeld || isLeased || heldByBackupsBytes > 0;
        // An exhausted volume aborts the transfers that hold such a lease.
        use.isFreeing = awaitsBackups(nowNs) || isFreeingHeld || isLeased && state().isExhausted() || isFreeing(nowNs) ||
            logCompaction.isWaitingForFollowers();
        volumes.onWriteFailed(snapshots.takeFailure(), nowNs);
        volumes.followQuota(nowNs, state().isShort() && use.writingBytes == 0 && !now.isWriting);
        sampleIfDue(nowNs);
        use.cleaningSpaceBytes = isSpaceLow() ? upkeep.cleaningRoomBytes() : use.liveStoredBytes;
        use.cycleSpaceBytesMin = isSpaceLow() ? upkeep.roomBesideFallbackBytes() : 2 * use.liveStoredBytes;
    }

    /** Returns true if the snapshots have changed. */
    private boolean measureSnapshots(final long nowNs) {
        use.lacksFallback = budget.keepsFallback() && lacksFallback();
        use.liveBytes = store.liveBytes();
        use.liveStoredBytes = store.liveStoredBytes();
        final long stateBytes = counts.livePages.get() * storage.state().tables().arena().pageSize();
        use.shrunkBytes = stateBytes == 0 ? 0 : Math.max(0, use.liveBytes - stateBytes);
        use.grownBytes = Math.max(0, stateBytes - use.liveBytes);
        // The rest requires walking the chains, so it is recomputed only when the snapshots or the mode have changed.
        if (store.allBytes() == measuredBytes && store.releasableIndex() + store.newestIndex() == measuredIndex && mode() == measuredMode) {
            return false;
        }
        lastDeletionNs = store.allBytes() != measuredBytes && measuredBytes >= 0 ? nowNs : lastDeletionNs;
        isSampleDue = true;
        measuredBytes = store.allBytes();
        measuredIndex = store.releasableIndex() + store.newestIndex();
        measuredMode = mode();
        use.overheadBytes = upkeep.overheadBytes();
        use.deadBytes = upkeep.cleanableBytes();
        use.wasteBytes = upkeep.wasteBytes();
        use.machineBytes = store.newest().stream().flatMap(newest -> newest.files().stream())
            .filter(file -> file.name().startsWith(MachineFiles.DIRECTORY + '/') && !file.linked()).mapToLong(SnapshotFile::lengthBytes).sum();
        // The first cycle of a compaction frees only the old fallback, which may be smaller than what the second writes if the state has grown.
        if (budget.mustKeepFallback()) {
            nextFallback = now.isCompacting ? nextFallback : store.newest().orElse(null);
            final long leftBytes = now.isCompacting ? upkeep.compactionBytesLeft() : 2 * use.liveStoredBytes;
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
            isSampleDue = true;
        }
        if (hasChanged || nowNs - linksCountedNs >= LINKS_INTERVAL_NS) {
            linksCountedNs = nowNs;
            use.linkedBytes = isSpaceLow() ? upkeep.linkedBytes() : 0;
        }
    }

    private Stream<DiskHolders.Hold> deletedHolds() {
        return seenHolds.stream().filter(hold -> upkeep.isRemoved(hold.snapshot));
    }

    /** Returns true if writers wait for files that a backup holds. A backup that keeps them waiting is told to let go. */
    private boolean awaitsBackups(final long nowNs) {
        final boolean isBlocked = heldByBackupsBytes > 0 && (state().isExhausted() || use.commandBytes > 0 || use.entryBytes > 0);
        unblockedNs = isBlocked ? unblockedNs : nowNs;
        if (nowNs - unblockedNs >= FREEING_MAX_NS) {
            unblockedNs = nowNs;
            deletedHolds().forEach(hold -> hold.release.run());
        }
        return isBlocked;
    }

    private int mode() {
        return (now.isCompacting ? 1 : 0) | (use.isFallbackDropped ? 2 : 0) | (state().isShort() ? 4 : 0);
    }

    private void measureWriter(final LocalSnapshots snapshots) {
        final SnapshotWriter writer = snapshots.writer();
        final boolean hasChosenPages = writer != null && writer.state() != SnapshotWriter.State.WALKING;
        use.nextDirtyBytes = now.dirtyBytes;
        use.capturedDirtyBytes = 0;
        // A page that changes after the capture is written twice. The dirty bytes were read first, so they are complete if there is no capture yet.
        if (snapshots.isCaptured()) {
            final long changedBytes = storage.cache().changedBytes(storage.state().tables().arena()) - ledger.capturedChangedBytes;
            use.nextDirtyBytes = Math.max(0, Math.min(now.dirtyBytes, changedBytes));
            use.capturedDirtyBytes = hasChosenPages ? 0 : ledger.capturedDirtyBytes;
        }
        use.copyingBytes = upkeep.copyingBytes();
        final long writingBytes = hasChosenPages ? Math.max(1, writer.bytesExpected()) : writer == null ? use.copyingBytes : 0;
        isSampleDue |= (writingBytes == 0) != (use.writingBytes == 0);
        use.writingBytes = writingBytes;
    }

    /** Measures the disk space of deleted data that read views still pin, and returns true if some of it is being freed. */
    private boolean measurePinned(final long nowNs) {
        use.pinnedBytes = 0;
        if (!isSpaceLow()) {
            return false;
        }
        final PageArena arena = storage.state().tables().arena();
        final boolean hasViews = arena.pinsHeld() > (now.isWriting ? 1 : 0);
        lastPinnedNs = hasViews || now.isWriting ? nowNs : lastPinnedNs;
        use.pinnedBytes = upkeep.measureHeldBytes(arena, hasViews, nowNs);
        return upkeep.isFreeingHeldBytes() && nowNs - Math.max(lastPinnedNs, lastDeletionNs) < FREEING_MAX_NS;
    }

    /** Returns true if files were deleted or are about to be, and their space may not show as free yet. */
    private boolean isFreeing(final long nowNs) {
        final boolean isRetentionDue = state().isShort() && !upkeep.isSettled() && !upkeep.isRewriting() && !now.isWriting;
        final boolean isPending = !logCompaction.isDone() || storage.snapshotRemoval().isFreeing() || isRetentionDue;
        if (isReplaying()) {
            return isPending && nowNs - lastDeletionNs < FREEING_MAX_NS;
        }
        final boolean isTrimDue = state().isShort() && !log.allocator().isTrimmed();
        return nowNs - lastDeletionNs < (isPending || isTrimDue ? FREEING_MAX_NS : FREEING_NS);
    }

    /** Returns true while a single node replays its log. Its caller waits for that, so the replay does not wait for a slow file system. */
    private boolean isReplaying() {
        final long servingIndex = positions.servingIndex.get();
        return !isMember && (servingIndex == 0 || positions.applied.get() < servingIndex);
    }

    /** Returns true if space is low enough that the budget needs exact and fresh measurements. */
    private boolean isSpaceLow() {
        return use.freeBytes < 3 * (use.liveStoredBytes + now.dirtyBytes) + use.usedBytes ||
            use.isLogOnOtherVolume && use.logFreeBytes < use.logUsedBytes;
    }

    /** Samples the free space, which is not polled while the node is idle and has enough. */
    private void sampleIfDue(final long nowNs) {
        final long index = positions.appended.get();
        final boolean isActive = index != sampledIndex || now.isWriting || upkeep.isRewriting() || use.isFreeing || use.isLogFull;
        final boolean isPolling = isActive || state().isShort() || use.isFallbackDropped || use.isSpilling || ledger.holders.deletedOpenBytes > 0;
        final boolean isPollDue = isPolling && nowNs - sampledNs >= (isActive && isSpaceLow() ? SAMPLE_TIGHT_NS : SAMPLE_AMPLE_NS);
        if (!isSampleDue && !isPollDue && use.commandBytes == 0 && use.entryBytes == 0) {
            return;
        }
        isSampleDue = false;
        sampledNs = nowNs;
        sampledIndex = index;
        volumes.sample(use, heldByBackupsBytes);
    }

    /** Passes the budget's state and grants to the store, the log and the other agents. */
    void publish(final long nowNs, final Compaction compaction) {
        if (state().isShort() && !published.isShort()) {
            // The trailing log, spare segments and older snapshots are deleted now.
            onFilesDeleted(nowNs);
        }
        upkeep.limitCleaning(grants.cleaningBytes);
        upkeep.limitScratch(grants.scratchBytes);
        upkeep.shortOfSpace(state().isShort());
        // Pause a compaction that has no space for its next step. A user's compaction is left to fail instead, unless space is being freed.
        upkeep.pauseCompaction(grants.cleaningBytes == 0 && (use.isFreeing || !compaction.isRequested()));
        // The log may be under a quota, or on a smaller volume that was not recognized as another one. It still gets its share of the spare space.
        log.allocator().leaveFree(grants.logMustLeaveBytes - Math.max(0, use.freeBytes - use.logFreeBytes));
        final boolean awaitsSnapshot = positions.stateIndex() + 1 < log.firstIndex();
        log.allocator().trim(now.isIdle || state().isShort() || awaitsSnapshot || compaction.isFreeingLog() || now.isClosing && !isMember);
        positions.headroomBytes.set(grants.headroomBytes);
        final long freeBytes = use.isLogOnOtherVolume ? Math.min(use.freeBytes, use.logFreeBytes) : use.freeBytes;
        if (state().refusesGrowth() != published.refusesGrowth()) {
            positions.volumeFull.set(state().refusesGrowth() ? 1 : 0);
            statistics.onVolume(state().refusesGrowth(), freeBytes, freeBytes - grants.growthHeadroomBytes);
        }
        published = state();
        ledger.freeBytes = freeBytes;
        ledger.reservedBytes = freeBytes - grants.growthHeadroomBytes;
        ledger.quotaBytes = volumes.bindingQuotaBytes(use);
        final String noInodes = use.isLogFull ? FileRefusal.describeLackOfInodes(log.allocator().spaceFailure()) : null;
        ledger.remedy = grants.isPinnedByViews ? "close the iterators and views that hold deleted data" :
            grants.isPinnedByLinks ? "delete the checkpoints that share this store's files" : noInodes;
        ledger.deleteReserveBytes = grants.deleteReserveBytes;
        ledger.holders.limitSpills(spilledTotalBytes + grants.spillBytes, use.isFreeing || now.isWriting || now.isCompacting);
        ledger.applyLimit = chargedBytes + grants.applyBytes;
        ledger.deleteLimit = chargedBytes + grants.deleteBytes;
        ledger.growthLimit = chargedBytes + grants.growthBytes;
        ledger.answerCount += use.commandBytes > 0 ? 1 : 0;
        if (grants.refusesCommand) {
            ledger.commandRequest.refuse(requestNumber);
        }
        if (state().isShort() && use.isLargestDeleteGuessed) {
            ledger.requestCensus();
        }
    }

    /** Returns the space that the temporary file of a transfer may take. A quota does not count that file, so it must fit into the margin. */
    long temporaryBytesMax() {
        return ledger.quotaBytes == 0 ? grants.temporaryBytes : Math.min(grants.temporaryBytes, grants.deleteReserveBytes - use.largestDeleteBytes);
    }

    /** Returns true if transfers must give up the outdated snapshots that they read. */
    boolean needsLeasesBack() {
        return state().isExhausted() && use.hasUnfreedFiles && upkeep.hasOutdatedLease();
    }

    /** Deletes the trailing log if space is short. Call it only between snapshots, and not while a received snapshot is ahead of the log. */
    void compactTrailingLog(final long nowNs) {
        if (state().isShort() && logCompaction.requestWithoutTrailing(state().isExhausted())) {
            lastDeletionNs = nowNs;
        }
    }

    /**
     * Deletes a quarantined snapshot if no headroom is left and the state can be restored without it. Call it only between snapshots.
     *
     * @return the amount of work done.
     */
    int removeDamaged(final long nowNs) {
        final boolean isRestorable = log.firstIndex() <= store.newestIndex() + 1;
        if (!state().isExhausted() || !isRestorable || !upkeep.removeDamaged()) {
            return 0;
        }
        onFilesDeleted(nowNs);
        return 1;
    }

    /** Records that files are being deleted, so that the planner waits for their space to become free. */
    void onFilesDeleted(final long nowNs) {
        lastDeletionNs = nowNs;
        isSampleDue = true;
    }

    /**
     * Drops the fallback after verifying the newest snapshot. Returns false if that verification fails. Must not be called while a snapshot is being
     * written or received.
     */
    boolean tryDropFallback(final long nowNs) {
        nextVerifyNs = nowNs + VERIFY_RETRY_NS;
        try {
            final SnapshotManifest newest = store.newest().orElse(null);
            if (newest != null && !lacksFallback() && !store.isIntact(newest)) {
                return false;
            }
        } catch (final StorageException ex) {
            statistics.onError(new SnapshotException("no room is made, because the newest snapshot cannot be verified now: " + ex.getMessage(), ex));
            return false;
        }
        setFallbackDropped(true);
        store.removeExpendable();
        compactTrailingLog(nowNs);
        return true;
    }

    /** Returns the space freed on the snapshot volume when the given snapshot becomes the fallback, or 0 if it is null or has been deleted. */
    private long freedBytes(final SnapshotManifest fallback) {
        if (fallback == null || !store.list().contains(fallback)) {
            return 0;
        }
        final long logBytes = use.isLogOnOtherVolume ? 0 : log.sizeBytesBefore(fallback.index()) - log.sizeBytesBefore(store.releasableIndex());
        final long olderBytes = store.listWithParts().stream().filter(each -> each.name().compareTo(fallback.name()) <= 0)
            .mapToLong(SnapshotManifest::storedBytes).sum();
        return Math.max(0, logBytes) + olderBytes - store.chainBytes(fallback);
    }

    /** Returns true if no fallback snapshot is left from which the log could be replayed. */
    private boolean lacksFallback() {
        return store.releasableIndex() + 1 < log.firstIndex();
    }

    void setFallbackDropped(final boolean value) {
        use.isFallbackDropped = value;
        upkeep.dropFallback(value);
        statistics.onFallback(value, use.freeBytes);
    }
}
