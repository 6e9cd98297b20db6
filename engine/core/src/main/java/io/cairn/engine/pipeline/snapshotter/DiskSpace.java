package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.DiskHolders;
import io.cairn.engine.pipeline.link.EntryCost;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SpaceLedger;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.Limits;
import io.cairn.fsm.census.TreeCensus;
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
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.Planner;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.FileRefusal;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.platform.Volumes;

import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Owns the node's disk space: measures the {@link DiskUse} for the {@link DiskBudget}, passes its grants to the holders, and deletes what it gives
 * up. The free space is what the file system reports, within the <i>quota</i>: {@code disk.max}, or what the node took when the file system last
 * answered EDQUOT. Runs on the Snapshotter.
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
    private static final long UNLIMITED = Long.MAX_VALUE / 16;
    private static final long PROBE_RETRY_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long PROBE_BYTES_MIN = 4 << 20;
    /** A snapshot's directory and its three files take whole blocks. */
    private static final long ROUNDING_BYTES = 4 * 4096;

    private final DiskBudget budget;
    private final DiskUse use;
    private final Plan plan;
    private final Measurements input;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final SnapshotUpkeep maintenance;
    private final WriteAheadLog log;
    private final Path logDirectory;
    private final Path snapshotDirectory;
    private final long configuredBytes;
    private final boolean isMember;
    private final Compaction compaction;
    private final PipelinePositions positions;
    private final SpaceLedger ledger;
    private final AgentReports reports;
    private final EntryCost cost;
    private final long deletesMax;

    /** The ledger's charges and the waiting command before the volume was last measured. Grants and refusals refer to these. */
    private long chargedBytes;
    private SpaceLedger.Request request;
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
    /** The quota, at most {@link #configuredBytes}, and what counted against it at the last sample beside the log and published snapshots. */
    private volatile long quotaBytes;
    private volatile long otherBytes;
    /** The log's last failure that was examined, and when a quota that the file system imposed may be probed next. */
    private StorageException seenLogFailure;
    private long nextProbeNs;

    DiskSpace(
        final Planner planner, final NodeSettings settings, final NodeStorage storage, final Compaction compaction,
        final PipelinePositions positions, final AgentReports reports) {
        this.storage = storage;
        this.compaction = compaction;
        this.positions = positions;
        this.reports = reports;
        budget = planner.budget;
        use = budget.use;
        plan = planner.plan;
        input = planner.input;
        ledger = positions.space;
        cost = new EntryCost(ledger, storage.state());
        deletesMax = settings.hooks().scaled(Limits.BATCH_OPERATIONS_MAX);
        store = storage.snapshots();
        maintenance = store.upkeep();
        log = storage.log();
        logDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = storage.snapshotDirectory();
        use.isLogOnOtherVolume = storage.storageIo() instanceof MappedStorageIo && Volumes.differ(logDirectory, snapshotDirectory);
        final long maxBytes = settings.configuration().sizeBytes(ConfigKeys.DISK_MAX);
        configuredBytes = maxBytes == 0 ? UNLIMITED : maxBytes;
        quotaBytes = configuredBytes;
        maintenance.logOnOtherVolume(use.isLogOnOtherVolume);
        maintenance.limitSpace(this::snapshotRoomBytes);
        storage.snapshotRemoval().limitSpace(this::snapshotRoomBytes);
        log.allocator().limitSpace(this::logRoomBytes);
        nextVerifyNs = settings.nanoClock().nanoTime();
        lastDeletionNs = nextVerifyNs - FREEING_MAX_NS;
        lastPinnedNs = lastDeletionNs;
        isMember = settings.member();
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
        request = ledger.openRequest();
        use.commandBytes = request.bytes();
        use.isCommandGrowth = request.isGrowth();
        use.entryBytes = ledger.awaitedEntryBytes;
        use.isLargestDeleteGuessed = ledger.census == TreeCensus.UNKNOWN;
        use.largestDeleteBytes = cost.deletesBytes(deletesMax);
    }

    /** Fills in the {@link DiskUse}, after the planner's other measurements. */
    void measure(final long nowNs, final LocalSnapshots snapshots, final boolean isReceiving) {
        measureCopies(nowNs, measureSnapshots(nowNs));
        measureWriter(snapshots);
        use.isFallbackNeeded = input.isClosing || isReceiving || store.newestIndex() > positions.applied.get() || nowNs - nextVerifyNs < 0;
        use.isLogFull = log.allocator().isOutOfSpace();
        use.logBytesMin = log.diskBytesMin();
        use.hasUnapplied = positions.applied.get() < positions.appended.get();
        // A follower is probably as short of space as its leader and could not store a snapshot. So keep the log that it needs, and let writers wait.
        final boolean awaitsFollowers = compaction.retainLogForFollowers(budget.state().isShort() && !use.isLogFull);
        final boolean isFreeingHeld = measurePinned(nowNs);
        final boolean isLeased = budget.state().isShort() && maintenance.hasOutdatedLease();
        use.hasUnfreedFiles = isFreeingHeld || isLeased || heldByBackupsBytes > 0;
        // An exhausted volume aborts the transfers that hold such a lease.
        use.isFreeing = awaitsBackups(nowNs) || isFreeingHeld || isLeased && budget.state().isExhausted() || isFreeing(nowNs) || awaitsFollowers;
        followQuota(snapshots.takeFailure(), nowNs);
        sampleIfDue(nowNs, isReceiving);
        use.cleaningSpaceBytes = isSpaceLow() ? maintenance.cleaningRoomBytes() : use.liveStoredBytes;
        use.cycleSpaceBytesMin = isSpaceLow() ? maintenance.roomBesideFallbackBytes() : 2 * use.liveStoredBytes;
    }

    /** Returns true if the snapshots have changed. */
    private boolean measureSnapshots(final long nowNs) {
        use.lacksFallback = budget.keepsFallback() && lacksFallback();
        use.liveBytes = store.liveBytes();
        use.liveStoredBytes = store.liveStoredBytes();
        final long stateBytes = reports.counts().livePages.get() * storage.state().tables().arena().pageSize();
        use.shrunkBytes = stateBytes == 0 ? 0 : Math.max(0, use.liveBytes - stateBytes);
        use.grownBytes = Math.max(0, stateBytes - use.liveBytes);
        // The rest requires walking the chains, so it is recomputed only when the snapshots or the mode have changed.
        final int mode = (input.isCompacting ? 1 : 0) | (use.isFallbackDropped ? 2 : 0) | (budget.state().isShort() ? 4 : 0);
        if (store.allBytes() == measuredBytes && store.releasableIndex() + store.newestIndex() == measuredIndex && mode == measuredMode) {
            return false;
        }
        lastDeletionNs = store.allBytes() != measuredBytes && measuredBytes >= 0 ? nowNs : lastDeletionNs;
        isSampleDue = true;
        measuredBytes = store.allBytes();
        measuredIndex = store.releasableIndex() + store.newestIndex();
        measuredMode = mode;
        use.overheadBytes = maintenance.overheadBytes();
        use.deadBytes = maintenance.cleanableBytes();
        use.wasteBytes = maintenance.wasteBytes();
        use.machineBytes = store.newest().stream().flatMap(newest -> newest.files().stream())
            .filter(file -> file.name().startsWith(MachineFiles.DIRECTORY + '/') && !file.linked()).mapToLong(SnapshotFile::lengthBytes).sum();
        // The first cycle of a compaction frees only the old fallback, which may be smaller than what the second writes if the state has grown.
        if (budget.mustKeepFallback) {
            nextFallback = input.isCompacting ? nextFallback : store.newest().orElse(null);
            final long leftBytes = input.isCompacting ? maintenance.compactionBytesLeft() : 2 * use.liveStoredBytes;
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
            use.linkedBytes = isSpaceLow() ? maintenance.linkedBytes() : 0;
        }
    }

    private Stream<DiskHolders.Hold> deletedHolds() {
        return seenHolds.stream().filter(hold -> maintenance.isRemoved(hold.snapshot));
    }

    /** Returns true if writers wait for files that a backup holds. A backup that keeps them waiting is told to let go. */
    private boolean awaitsBackups(final long nowNs) {
        final boolean isBlocked = heldByBackupsBytes > 0 && (budget.state().isExhausted() || use.commandBytes > 0 || use.entryBytes > 0);
        unblockedNs = isBlocked ? unblockedNs : nowNs;
        if (nowNs - unblockedNs >= FREEING_MAX_NS) {
            unblockedNs = nowNs;
            deletedHolds().forEach(hold -> hold.release.run());
        }
        return isBlocked;
    }

    private void measureWriter(final LocalSnapshots snapshots) {
        final SnapshotWriter writer = snapshots.writer();
        final boolean hasChosenPages = writer != null && writer.state() != SnapshotWriter.State.WALKING;
        use.nextDirtyBytes = input.dirtyBytes;
        use.capturedDirtyBytes = 0;
        // A page that changes after the capture is written twice. The dirty bytes were read first, so they are complete if there is no capture yet.
        if (snapshots.isCaptured()) {
            final long changedBytes = storage.cache().changedBytes(storage.state().tables().arena()) - ledger.capturedChangedBytes;
            use.nextDirtyBytes = Math.max(0, Math.min(input.dirtyBytes, changedBytes));
            use.capturedDirtyBytes = hasChosenPages ? 0 : ledger.capturedDirtyBytes;
        }
        use.copyingBytes = maintenance.copyingBytes();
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
        final boolean hasViews = arena.pinsHeld() > (input.isWriting ? 1 : 0);
        lastPinnedNs = hasViews || input.isWriting ? nowNs : lastPinnedNs;
        use.pinnedBytes = maintenance.measureHeldBytes(arena, hasViews, nowNs);
        return maintenance.isFreeingHeldBytes() && nowNs - Math.max(lastPinnedNs, lastDeletionNs) < FREEING_MAX_NS;
    }

    /** Returns true if files were deleted or are about to be, and their space may not show as free yet. */
    private boolean isFreeing(final long nowNs) {
        final boolean isRetentionDue = budget.state().isShort() && !maintenance.isSettled() && !maintenance.isRewriting() && !input.isWriting;
        final boolean isPending = !compaction.isLogCompacted() || storage.snapshotRemoval().isFreeing() || isRetentionDue;
        // A single node's caller waits for its replay, so that does not wait for a slow file system.
        final long servingIndex = positions.servingIndex.get();
        if (!isMember && (servingIndex == 0 || positions.applied.get() < servingIndex)) {
            return isPending && nowNs - lastDeletionNs < FREEING_MAX_NS;
        }
        final boolean isTrimDue = budget.state().isShort() && !log.allocator().isTrimmed();
        return nowNs - lastDeletionNs < (isPending || isTrimDue ? FREEING_MAX_NS : FREEING_NS);
    }

    /** Returns true if space is low enough that the budget needs exact and fresh measurements. */
    private boolean isSpaceLow() {
        return use.freeBytes < 3 * (use.liveStoredBytes + input.dirtyBytes) + use.usedBytes ||
            use.isLogOnOtherVolume && use.logFreeBytes < use.logUsedBytes;
    }

    /** Samples the free space, which is not polled while the node is idle and has enough. */
    private void sampleIfDue(final long nowNs, final boolean isReceiving) {
        final long index = positions.appended.get();
        final boolean isActive = index != sampledIndex || input.isWriting || maintenance.isRewriting() || use.isFreeing || use.isLogFull;
        final boolean isPolling = isActive || budget.state().isShort() || use.isFallbackDropped || use.isSpilling ||
            ledger.holders.deletedOpenBytes > 0;
        final boolean isPollDue = isPolling && nowNs - sampledNs >= (isActive && isSpaceLow() ? SAMPLE_TIGHT_NS : SAMPLE_AMPLE_NS);
        if (!isSampleDue && !isPollDue && !isReceiving && log.diskBytes() == use.logUsedBytes && use.commandBytes == 0 && use.entryBytes == 0) {
            return;
        }
        isSampleDue = false;
        sampledNs = nowNs;
        sampledIndex = index;
        try {
            ledger.holders.deletedOpenBytes = heldByBackupsBytes + maintenance.deletedOpenBytes(storage.state().tables().arena());
            otherBytes = maintenance.unpublishedBytes() + store.incomingBytes() + ledger.holders.deletedOpenBytes + ledger.holders.unlistedBytes +
                ledger.holders.spillBytes() + ROUNDING_BYTES * maintenance.snapshotCount();
            use.freeBytes = Math.min(snapshotRoomBytes(), storage.storageIo().usableSpaceBytes(snapshotDirectory));
            use.logFreeBytes = Math.min(logRoomBytes(), storage.storageIo().usableSpaceBytes(logDirectory));
        } catch (final StorageException unknown) {
            // The old values stay. On a broken volume the next write fails and reports it.
            return;
        }
        use.unwrittenBytes = maintenance.unwrittenBytes();
        use.logUsedBytes = log.diskBytes();
        use.usedBytes = store.allBytes() + maintenance.unpublishedBytes() + heldByBackupsBytes + (use.isLogOnOtherVolume ? 0 : use.logUsedBytes);
    }

    /** Returns what the quota leaves on the snapshot volume. Any thread may call this and the next method. */
    private long snapshotRoomBytes() {
        return Math.max(0, quotaBytes - store.allBytes() - otherBytes - (use.isLogOnOtherVolume ? 0 : log.diskBytes()));
    }

    private long logRoomBytes() {
        return use.isLogOnOtherVolume ? Math.max(0, quotaBytes - log.diskBytes()) : snapshotRoomBytes();
    }

    /**
     * Follows a quota that the file system imposes. It is what the node takes when a snapshot or the log fails with EDQUOT. Nothing reports when
     * there is room again, so while space is short a scratch file finds out.
     */
    private void followQuota(final Throwable snapshotFailure, final long nowNs) {
        final StorageException logFailure = log.allocator().spaceFailure();
        if (FileRefusal.isOverQuota(snapshotFailure) || logFailure != seenLogFailure && FileRefusal.isOverQuota(logFailure)) {
            quotaBytes = Math.min(quotaBytes, store.allBytes() + otherBytes + log.diskBytes());
            nextProbeNs = nowNs;
        }
        seenLogFailure = logFailure;
        if (budget.state().isShort() && use.writingBytes == 0 && !input.isWriting && quotaBytes < configuredBytes && nowNs - nextProbeNs >= 0) {
            final long stepBytes = Math.min(configuredBytes - quotaBytes, Math.max(PROBE_BYTES_MIN, quotaBytes / 64));
            final boolean fits = maintenance.canAllocate(snapshotRoomBytes() + stepBytes);
            quotaBytes += fits ? stepBytes : 0;
            nextProbeNs = fits ? nowNs : nowNs + PROBE_RETRY_NS;
        }
    }

    /** Passes the budget's state and grants to the store, the log and the other agents. */
    void publish(final long nowNs) {
        if (budget.state().isShort() && !maintenance.isShortOfSpace()) {
            // The trailing log, spare segments and older snapshots are deleted now.
            onFilesDeleted(nowNs);
        }
        maintenance.limitCleaning(plan.cleaningBytes);
        maintenance.limitScratch(plan.scratchBytes);
        maintenance.shortOfSpace(budget.state().isShort());
        // Pause a compaction that has no space for its next step. A user's compaction is left to fail instead, unless space is being freed.
        maintenance.pauseCompaction(plan.cleaningBytes == 0 && (use.isFreeing || !compaction.isRequested()));
        // The log may be under a quota, or on a smaller volume that was not recognized as another one. It still gets its share of the spare space.
        log.allocator().leaveFree(plan.logMustLeaveBytes - Math.max(0, use.freeBytes - use.logFreeBytes));
        final boolean awaitsSnapshot = positions.stateIndex() + 1 < log.firstIndex();
        log.allocator().trim(input.isIdle || budget.state().isShort() || awaitsSnapshot || compaction.isFreeingLog() || input.isClosing && !isMember);
        positions.headroomBytes.set(plan.headroomBytes);
        final long freeBytes = use.isLogOnOtherVolume ? Math.min(use.freeBytes, use.logFreeBytes) : use.freeBytes;
        if (budget.state().refusesGrowth() != (positions.volumeFull.get() != 0)) {
            positions.volumeFull.set(budget.state().refusesGrowth() ? 1 : 0);
            reports.statistics().onVolume(budget.state().refusesGrowth(), freeBytes, freeBytes - plan.growthHeadroomBytes);
        }
        ledger.freeBytes = freeBytes;
        ledger.reservedBytes = freeBytes - plan.growthHeadroomBytes;
        ledger.quotaBytes = quotaBytes < UNLIMITED && use.freeBytes + use.usedBytes + otherBytes >= quotaBytes ? quotaBytes : 0;
        final String noInodes = use.isLogFull ? FileRefusal.describeLackOfInodes(log.allocator().spaceFailure()) : null;
        ledger.remedy = plan.isPinnedByViews ? "close the iterators and views that hold deleted data" :
            plan.isPinnedByLinks ? "delete the checkpoints that share this store's files" : noInodes;
        ledger.deleteReserveBytes = plan.deleteReserveBytes;
        ledger.holders.limitSpills(spilledTotalBytes + plan.spillBytes, use.isFreeing || input.isWriting || input.isCompacting);
        ledger.applyLimit = chargedBytes + plan.applyBytes;
        ledger.deleteLimit = chargedBytes + plan.deleteBytes;
        ledger.growthLimit = chargedBytes + plan.growthBytes;
        ledger.answerCount += use.commandBytes > 0 ? 1 : 0;
        if (plan.refusesCommand) {
            ledger.refusedRequest = request;
        }
        if (budget.state().isShort() && use.isLargestDeleteGuessed) {
            ledger.requestCensus();
        }
    }

    /** Returns the space that the temporary file of a transfer may take. A quota does not count that file, so it must fit into the margin. */
    long temporaryBytesMax() {
        return ledger.quotaBytes == 0 ? plan.temporaryBytes : Math.min(plan.temporaryBytes, plan.deleteReserveBytes - use.largestDeleteBytes);
    }

    /** Returns true if transfers must give up the outdated snapshots that they read. */
    boolean needsLeasesBack() {
        return budget.state().isExhausted() && use.hasUnfreedFiles && maintenance.hasOutdatedLease();
    }

    /** Deletes the trailing log if space is short. Call it only between snapshots, and not while a received snapshot is ahead of the log. */
    void compactTrailingLog(final long nowNs) {
        if (budget.state().isShort() && compaction.compactTrailingLog(budget.state().isExhausted())) {
            lastDeletionNs = nowNs;
        }
    }

    /** Deletes a quarantined snapshot if no headroom is left and the state can be restored without it. Call it only between snapshots. */
    boolean tryRemoveDamaged(final long nowNs) {
        final boolean isRestorable = log.firstIndex() <= store.newestIndex() + 1;
        if (!budget.state().isExhausted() || !isRestorable || !maintenance.removeDamaged()) {
            return false;
        }
        onFilesDeleted(nowNs);
        return true;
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
            reports.statistics().onError(
                new SnapshotException("no room is made, because the newest snapshot cannot be verified now: " + ex.getMessage(), ex));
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
        maintenance.dropFallback(value);
        compaction.onFallbackChanged();
        reports.statistics().onFallback(value, use.freeBytes);
    }
}
