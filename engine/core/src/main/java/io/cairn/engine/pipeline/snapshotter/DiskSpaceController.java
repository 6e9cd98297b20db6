package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotUpkeep;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.StorageException;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Measures disk usage for the {@link Planner}, and carries out its decisions about disk space. Runs on the Snapshotter.
 *
 * <p>Crash safety: a usable fallback is dropped only after every byte of the newest snapshot has been verified. The node then behaves as with
 * {@code snapshot.fallback=false}. This decision is not persisted, so after a restart the node keeps a fallback until space is short again.
 */
final class DiskSpaceController {
    private static final long SAMPLE_AMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SAMPLE_TIGHT_NS = TimeUnit.MILLISECONDS.toNanos(2);
    /**
     * Compacted log segments are expected to be deleted within this time. If the deletion is still pending, the planner waits up to the longer time.
     */
    private static final long FREEING_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long FREEING_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long VERIFY_RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final Path logDirectory;
    private final Path snapshotDirectory;
    private final boolean isLogOnOtherVolume;
    private final boolean isMember;
    private final LogCompaction logCompaction;
    private final SyncerRequests syncer;
    private final LongSupplier logNeededFrom;
    private final PipelinePositions positions;
    private final EngineStatistics statistics;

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
    /** The first log index that is retained for followers even though the volume is short of space. */
    private long retainedIndex = Long.MAX_VALUE;
    /** True while no fallback snapshot is kept, to save space. The store has the same value. */
    private boolean isFallbackDropped;
    /** True if the last plan found no headroom left. */
    private boolean isExhausted;

    /** @param logNeededFrom supplies the first log index that a peer will need after the snapshot being sent to it. */
    DiskSpaceController(
        final NodeSettings settings,
        final NodeStorage storage,
        final LogCompaction logCompaction,
        final SyncerRequests syncer,
        final LongSupplier logNeededFrom,
        final PipelinePositions positions,
        final EngineStatistics statistics) {
        this.storage = storage;
        this.logCompaction = logCompaction;
        this.syncer = syncer;
        this.logNeededFrom = logNeededFrom;
        this.positions = positions;
        this.statistics = statistics;
        store = storage.snapshots();
        log = storage.log();
        logDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = storage.snapshotDirectory();
        isLogOnOtherVolume = storage.storageIo() instanceof MappedStorageIo && areOnDifferentVolumes(logDirectory, snapshotDirectory);
        store.upkeep().logApart(isLogOnOtherVolume);
        nextVerifyNs = settings.nanoClock().nanoTime();
        lastDeletionNs = nextVerifyNs - FREEING_MAX_NS;
        lastPinnedNs = lastDeletionNs;
        isMember = settings.member();
    }

    private static boolean areOnDifferentVolumes(final Path one, final Path other) {
        try {
            return !Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }

    /**
     * Fills in the disk measurements of {@code now}, whose state sizes must already be set. Free space is not polled while the node is idle and has
     * enough.
     */
    void measure(final long nowNs, final Measurements now, final Plan last) {
        final SnapshotUpkeep upkeep = store.upkeep();
        final boolean isTight = isSpaceLow(now);
        now.isLogOnOtherVolume = isLogOnOtherVolume;
        now.isLogFull = log.allocator().isOutOfSpace();
        now.isFallbackDropped = isFallbackDropped;
        now.isFull = last.isFull;
        // A follower is probably as short of space as its leader and could not store a snapshot. So keep the log that it needs, and let writers wait.
        retainedIndex = last.isShortOfSpace && !now.isLogFull ? syncer.currentFollowersNeedFrom() : Long.MAX_VALUE;
        logCompaction.retainFrom(retainedIndex);
        now.wasShortOfSpace = last.isShortOfSpace;
        now.logBytesMin = log.diskBytesMin();
        now.hasUnapplied = positions.applied.get() < positions.appended.get();
        final boolean isFreeingHeld = measurePinned(nowNs, now);
        final boolean isLeased = last.isShortOfSpace && upkeep.hasOutdatedLease();
        now.hasUnfreedFiles = isFreeingHeld || isLeased;
        // An exhausted volume aborts the transfers that hold such a lease.
        now.isFreeing = isFreeingHeld || isLeased && isExhausted || isFreeing(nowNs, now) || isWaitingForFollowers();
        final long index = positions.appended.get();
        final boolean isActive = index != sampledIndex || now.isWriting || upkeep.isRewriting() || now.isFreeing || now.isLogFull;
        final long intervalNs = isTight && isActive ? SAMPLE_TIGHT_NS : SAMPLE_AMPLE_NS;
        final boolean isAwaited = now.commandBytes > 0 || now.entryBytes > 0;
        final boolean isPolling = isActive || last.isShortOfSpace || isFallbackDropped;
        final boolean isPollDue = isPolling && nowNs - sampledNs >= intervalNs;
        if (isSampleDue || isAwaited || isPollDue) {
            isSampleDue = false;
            sampledNs = nowNs;
            sampledIndex = index;
            sample(now);
        }
        now.cleaningSpaceBytes = isSpaceLow(now) ? upkeep.cleaningRoomBytes() : now.liveStoredBytes;
        now.cycleSpaceBytesMin = isSpaceLow(now) ? upkeep.roomBesideFallbackBytes() : 2 * now.liveStoredBytes;
    }

    /** Measures the disk space of deleted data that read views still pin, and returns true if some of it is being freed. */
    private boolean measurePinned(final long nowNs, final Measurements now) {
        now.pinnedBytes = 0;
        if (!isSpaceLow(now)) {
            return false;
        }
        final PageArena arena = storage.state().tables().arena();
        final boolean hasViews = arena.pinsHeld() > (now.isWriting ? 1 : 0);
        if (hasViews || now.isWriting) {
            lastPinnedNs = nowNs;
        }
        now.pinnedBytes = store.upkeep().measureHeldBytes(arena, hasViews, nowNs);
        return store.upkeep().isFreeingHeldBytes() && nowNs - Math.max(lastPinnedNs, lastDeletionNs) < FREEING_MAX_NS;
    }

    /** Returns true if files were deleted or are about to be, and their space may not show as free yet. */
    private boolean isFreeing(final long nowNs, final Measurements now) {
        final SnapshotUpkeep upkeep = store.upkeep();
        final boolean isRetentionDue = now.wasShortOfSpace && !upkeep.isSettled() && !upkeep.isRewriting() && !now.isWriting;
        final boolean isPending = !logCompaction.isDone() || storage.snapshotRemoval().isFreeing() || isRetentionDue;
        if (isReplaying()) {
            return isPending && nowNs - lastDeletionNs < FREEING_MAX_NS;
        }
        final boolean isTrimDue = now.wasShortOfSpace && !log.allocator().isTrimmed();
        return nowNs - lastDeletionNs < (isPending || isTrimDue ? FREEING_MAX_NS : FREEING_NS);
    }

    /** Returns true while a single node replays its log. Its caller waits for that, so the replay does not wait for a slow file system. */
    private boolean isReplaying() {
        final long servingIndex = positions.servingIndex.get();
        return !isMember && (servingIndex == 0 || positions.applied.get() < servingIndex);
    }

    private boolean isWaitingForFollowers() {
        return retainedIndex != Long.MAX_VALUE && log.sizeBytesBefore(retainedIndex) < log.sizeBytesBefore(store.releasableIndex());
    }

    /** Returns true if space is low enough that the planner needs exact and fresh measurements. */
    private static boolean isSpaceLow(final Measurements now) {
        return now.freeBytes < 3 * (
            now.liveStoredBytes + now.dirtyBytes) + now.usedBytes || now.isLogOnOtherVolume && now.logFreeBytes < now.logUsedBytes;
    }

    private void sample(final Measurements now) {
        try {
            now.freeBytes = Math.min(Long.MAX_VALUE / 16, storage.storageIo().usableSpaceBytes(snapshotDirectory));
            now.logFreeBytes = Math.min(Long.MAX_VALUE / 16, storage.storageIo().usableSpaceBytes(logDirectory));
        } catch (final StorageException unknown) {
            // Keep the previous values. If the volume is really broken, the next write fails and reports it.
            return;
        }
        now.unwrittenBytes = store.upkeep().unwrittenBytes();
        now.logUsedBytes = log.diskBytes();
        now.usedBytes = store.allBytes() + store.upkeep().unpublishedBytes() + (isLogOnOtherVolume ? 0 : now.logUsedBytes);
    }

    /** Passes the plan's disk space limits to the store, the log and the other agents. */
    void apply(final long nowNs, final Measurements now, final Plan plan) {
        if (plan.isShortOfSpace && !now.wasShortOfSpace) {
            // The trailing log, spare segments and older snapshots are deleted now.
            onFilesDeleted(nowNs);
        }
        store.upkeep().limitCleaning(plan.cleaningBytesMax);
        store.upkeep().limitScratch(plan.scratchBytesMax);
        store.upkeep().shortOfSpace(plan.isShortOfSpace);
        // The log may be under a quota, or on a smaller volume that was not recognized as another one. It still gets its share of the spare space.
        log.allocator().leaveFree(plan.reservedBytes - Math.max(0, now.freeBytes - now.logFreeBytes));
        isExhausted = plan.isExhausted;
        positions.headroomBytes.set(plan.headroomBytes);
        if (plan.isFull != now.isFull) {
            positions.volumeFull.set(plan.isFull ? 1 : 0);
            final long freeBytes = isLogOnOtherVolume ? Math.min(now.freeBytes, now.logFreeBytes) : now.freeBytes;
            statistics.onVolume(plan.isFull, freeBytes, freeBytes - plan.growthHeadroomBytes);
        }
    }

    /** Deletes the trailing log to free space. Call it only between snapshots, and not while a received snapshot is ahead of the log. */
    void compactTrailingLog(final long nowNs) {
        // With no headroom left, also delete log that a catching-up peer needs. That peer can get another snapshot, but the volume has no other
        // remedy.
        final long index = Math.min(Math.min(store.releasableIndex(), retainedIndex), isExhausted ? Long.MAX_VALUE : logNeededFrom.getAsLong());
        logCompaction.checkCovered(index);
        if (index > syncer.compactBelow()) {
            syncer.requestCompaction(index);
            lastDeletionNs = nowNs;
        }
        if (index > syncer.compactIfFullBelow()) {
            syncer.requestCompactionIfFull(index);
        }
    }

    /**
     * Deletes a quarantined snapshot if no headroom is left and the state can be restored without it. Call it only between snapshots.
     *
     * @return the amount of work done.
     */
    int removeDamaged(final long nowNs) {
        final boolean isRestorable = log.firstIndex() <= store.newestIndex() + 1;
        if (!isExhausted || !isRestorable || !store.upkeep().removeDamaged()) {
            return 0;
        }
        onFilesDeleted(nowNs);
        return 1;
    }

    /** Schedules a new sample of the free space, because a snapshot or compaction step has started or ended. */
    void requestSample() {
        isSampleDue = true;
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
    boolean tryDropFallback(final long nowNs, final long freeBytes) {
        nextVerifyNs = nowNs + VERIFY_RETRY_NS;
        try {
            final SnapshotManifest newest = store.newest().orElse(null);
            if (newest != null && !lacksFallback() && !store.isWhole(newest)) {
                return false;
            }
        } catch (final StorageException ex) {
            statistics.onError(new SnapshotException("no room is made, because the newest snapshot cannot be verified now: " + ex.getMessage(), ex));
            return false;
        }
        setFallbackDropped(true, freeBytes);
        return true;
    }

    /** Returns the space freed on the snapshot volume when the given snapshot becomes the fallback, or 0 if it is null or has been deleted. */
    long freedBytes(final SnapshotManifest fallback) {
        if (fallback == null || !store.list().contains(fallback)) {
            return 0;
        }
        final long logBytes = isLogOnOtherVolume ? 0 : log.sizeBytesBefore(fallback.index()) - log.sizeBytesBefore(store.releasableIndex());
        final long olderBytes = store.listWithParts().stream().filter(each -> each.name().compareTo(fallback.name()) <= 0)
            .mapToLong(SnapshotManifest::storedBytes).sum();
        return Math.max(0, logBytes) + olderBytes - store.chainBytes(fallback);
    }

    /** Returns true if no fallback snapshot is left from which the log could be replayed. */
    boolean lacksFallback() {
        return store.releasableIndex() + 1 < log.firstIndex();
    }

    boolean hasFailedToVerify(final long nowNs) {
        return nowNs - nextVerifyNs < 0;
    }

    void setFallbackDropped(final boolean value, final long freeBytes) {
        isFallbackDropped = value;
        store.upkeep().dropFallback(value);
        statistics.onFallback(value, freeBytes);
    }
}
