package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SyncerRequests;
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
 * Measures the volumes for the {@link Planner}, and carries out what it says about them.
 *
 * <p>Crash argument: a usable fallback is given up only after every byte of the newest snapshot was read back. From then on the node behaves as with
 * {@code snapshot.fallback=false}. Nothing about it is stored: a start keeps a fallback again, until the planner finds the volume short.
 *
 * <p>Owner: the Snapshotter.
 */
final class VolumeUpkeep {
    private static final long SAMPLE_AMPLE_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long SAMPLE_TIGHT_NS = TimeUnit.MILLISECONDS.toNanos(2);
    /** Released segments are deleted within this time. A release that hangs counts for the longer one. */
    private static final long FREEING_NS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final long FREEING_MAX_NS = TimeUnit.SECONDS.toNanos(2);
    private static final long VERIFY_RETRY_NS = TimeUnit.SECONDS.toNanos(1);

    private final NodeStorage storage;
    private final SnapshotStore store;
    private final WriteAheadLog log;
    private final Path logDirectory;
    private final Path snapshotDirectory;
    private final boolean isLogApart;
    private final LogRelease release;
    private final SyncerRequests syncer;
    private final LongSupplier logNeededFrom;
    private final PipelinePositions positions;
    private final EngineStatistics statistics;

    private boolean isSampleDue = true;
    private long sampledNs;
    private long sampledIndex;
    private long releasedNs;
    private long verifyNs;
    /** The first entry that is kept for followers although the volume is short. */
    private long keptIndex = Long.MAX_VALUE;
    private boolean isFallbackDropped;

    /** @param logNeededFrom first entry that a member needs after the snapshot that it is being sent. */
    VolumeUpkeep(
        final NodeSettings settings,
        final NodeStorage storage,
        final LogRelease release,
        final SyncerRequests syncer,
        final LongSupplier logNeededFrom,
        final PipelinePositions positions,
        final EngineStatistics statistics) {
        this.storage = storage;
        this.release = release;
        this.syncer = syncer;
        this.logNeededFrom = logNeededFrom;
        this.positions = positions;
        this.statistics = statistics;
        store = storage.snapshots();
        log = storage.log();
        logDirectory = NodeStorage.walDirectory(settings);
        snapshotDirectory = storage.snapshotDirectory();
        isLogApart = storage.storageIo() instanceof MappedStorageIo && areApart(logDirectory, snapshotDirectory);
        store.upkeep().logApart(isLogApart);
        verifyNs = settings.nanoClock().nanoTime();
        releasedNs = verifyNs - FREEING_MAX_NS;
    }

    private static boolean areApart(final Path one, final Path other) {
        try {
            return !Files.getAttribute(one, "unix:dev").equals(Files.getAttribute(other, "unix:dev"));
        } catch (final IOException | UnsupportedOperationException | IllegalArgumentException unknown) {
            return false;
        }
    }

    /** The sizes of the state must be filled in already. The free space is not read while nothing is written and it was ample. */
    void measure(final long nowNs, final Measurements now, final Plan last) {
        final SnapshotUpkeep upkeep = store.upkeep();
        final boolean isTight = isTight(now);
        now.isLogApart = isLogApart;
        now.isLogFull = log.allocator().isOutOfSpace();
        now.isFallbackDropped = isFallbackDropped;
        now.isFull = last.isFull;
        // A follower is likely to be as short of space as its leader, with no room for a snapshot. So writers wait until it has the log.
        keptIndex = last.isShortOfSpace && !now.isLogFull ? syncer.closeFollowersNeedFrom() : Long.MAX_VALUE;
        release.keepFrom(keptIndex);
        now.isFreeing = nowNs - releasedNs < (release.isDone() && !storage.snapshotRemoval().isFreeing() ? FREEING_NS : FREEING_MAX_NS) ||
            isWaitingForFollowers();
        final long index = positions.appended.get();
        final boolean isActive = index != sampledIndex || now.isWriting || upkeep.isRewriting() || now.isFreeing || now.isLogFull;
        final long intervalNs = isTight && isActive ? SAMPLE_TIGHT_NS : SAMPLE_AMPLE_NS;
        if (isSampleDue || (isActive || last.isShortOfSpace || isFallbackDropped) && nowNs - sampledNs >= intervalNs) {
            isSampleDue = false;
            sampledNs = nowNs;
            sampledIndex = index;
            sample(now);
        }
        now.cleaningRoomBytes = isTight(now) ? upkeep.cleaningRoomBytes() : now.liveStoredBytes;
        now.cycleRoomBytesMin = isTight(now) ? upkeep.roomBesideFallbackBytes() : 2 * now.liveStoredBytes;
    }

    private boolean isWaitingForFollowers() {
        return keptIndex != Long.MAX_VALUE && log.sizeBytesBefore(keptIndex) < log.sizeBytesBefore(store.releasableIndex());
    }

    /** Whether rough and old figures could make the planner act. */
    private static boolean isTight(final Measurements now) {
        return now.freeBytes < 3 * (now.liveStoredBytes + now.dirtyBytes) + now.usedBytes || now.isLogApart && now.logFreeBytes < now.logUsedBytes;
    }

    private void sample(final Measurements now) {
        try {
            now.freeBytes = Math.min(Long.MAX_VALUE / 16, storage.storageIo().usableSpaceBytes(snapshotDirectory));
            now.logFreeBytes = isLogApart ? storage.storageIo().usableSpaceBytes(logDirectory) : 0;
        } catch (final StorageException unknown) {
            // The last figures stay. A volume that cannot be examined fails the next write, which is reported.
            return;
        }
        now.unwrittenBytes = store.upkeep().unwrittenBytes();
        now.logUsedBytes = log.diskBytes();
        // In whole segments. A follower logs what it is sent, however far its Applier lags.
        now.unappliedBytes = Math.max(0, log.sizeBytesBefore(log.lastIndex()) - log.sizeBytesBefore(positions.applied.get() + 1));
        if (now.isFollowing && positions.applied.get() < positions.committed.get()) {
            // Otherwise a slowed follower would take a snapshot after each entry of its last segment, and use up its room with them.
            now.unappliedBytes = Math.max(1, now.unappliedBytes);
        }
        now.usedBytes = store.allBytes() + now.writingBytes + (isLogApart ? 0 : now.logUsedBytes);
    }

    /** Publishes the limits of a plan. */
    void apply(final Measurements now, final Plan plan) {
        store.upkeep().limitCleaning(plan.cleaningBytesMax);
        store.upkeep().shortOfSpace(plan.isShortOfSpace);
        log.allocator().leaveFree(plan.reservedBytes);
        positions.headroomBytes.set(plan.headroomBytes);
        if (plan.isFull != now.isFull) {
            positions.volumeFull.set(plan.isFull ? 1 : 0);
            statistics.onVolume(plan.isFull, isLogApart ? Math.min(now.freeBytes, now.logFreeBytes) : now.freeBytes);
        }
    }

    /** Between snapshots, while no received one is ahead of the log: on a short volume, the trailing log goes too. */
    void releaseTrailingLog(final long nowNs) {
        // A member that is catching up can be sent another snapshot, but a full volume has no other remedy.
        final boolean isExhausted = positions.headroomBytes.get() <= 0;
        final long index = Math.min(Math.min(store.releasableIndex(), keptIndex), isExhausted ? Long.MAX_VALUE : logNeededFrom.getAsLong());
        if (index > syncer.releaseBelow()) {
            syncer.requestRelease(index);
            releasedNs = nowNs;
        }
        if (index > syncer.relieveBelow()) {
            syncer.requestRelief(index);
        }
    }

    /**
     * Between snapshots: damaged ones are kept for an operator only while they leave room to go on, or while nothing else restores the state.
     *
     * @return the amount of work done.
     */
    int removeDamaged(final long nowNs) {
        final boolean isRestorable = log.firstIndex() <= store.newestIndex() + 1;
        if (positions.headroomBytes.get() > 0 || !isRestorable || !store.upkeep().removeDamaged()) {
            return 0;
        }
        onReleased(nowNs);
        return 1;
    }

    /** A snapshot or a step of a compaction has begun or ended. */
    void onChanged() {
        isSampleDue = true;
    }

    /** Files were given up, and will soon be gone. */
    void onReleased(final long nowNs) {
        releasedNs = nowNs;
        isSampleDue = true;
    }

    /** While no snapshot is written or received. @return false if the fallback stays for now. */
    boolean tryDropFallback(final long nowNs, final long freeBytes) {
        verifyNs = nowNs + VERIFY_RETRY_NS;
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

    /** What the volume of the snapshots gets back when a snapshot becomes the fallback; 0 for null, or for one that is gone. */
    long freedBytes(final SnapshotManifest fallback) {
        if (fallback == null || !store.list().contains(fallback)) {
            return 0;
        }
        final long logBytes = isLogApart ? 0 : log.sizeBytesBefore(fallback.index()) - log.sizeBytesBefore(store.releasableIndex());
        final long olderBytes = store.listWithParts().stream().filter(each -> each.name().compareTo(fallback.name()) <= 0)
            .mapToLong(SnapshotManifest::storedBytes).sum();
        return Math.max(0, logBytes) + olderBytes - store.chainBytes(fallback);
    }

    /** Whether the log no longer continues any snapshot that is independent of the newest. */
    boolean lacksFallback() {
        return store.releasableIndex() + 1 < log.firstIndex();
    }

    boolean hasFailedToVerify(final long nowNs) {
        return nowNs - verifyNs < 0;
    }

    void setFallbackDropped(final boolean value, final long freeBytes) {
        isFallbackDropped = value;
        store.upkeep().dropFallback(value);
        statistics.onFallback(value, freeBytes);
    }
}
