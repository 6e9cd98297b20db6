package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.space.EntryCost;
import io.cairn.engine.pipeline.space.SpaceLedger;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.Limits;
import io.cairn.fsm.census.TreeCensus;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.plan.DiskBudget;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.PlanLimits;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.snapshot.store.SnapshotUpkeep;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.disk.FileRefusal;

import java.util.concurrent.TimeUnit;

import static io.cairn.snapshot.plan.DiskUse.withParity;
import static io.cairn.snapshot.plan.DiskUse.withoutParity;

/**
 * Connects the {@link DiskBudget} to the node: gives it the ledger's requests and the {@link DiskMeter}'s measurements, passes its grants to the
 * holders, and deletes what it gives up. Runs on the Snapshotter.
 *
 * <p>Crash safety: a usable fallback is dropped only after every byte of the newest snapshot has been verified. The node then behaves as with
 * {@code snapshot.fallback=false}. This decision is not persisted, so after a restart the node keeps a fallback until space is short again.
 *
 * <p>On a leader that is short of space, the log is kept for followers that are up to 10 s behind, and writers are slowed meanwhile, unless the log
 * itself has no room. The log for a member that is catching up is given up once it exceeds the headroom, a command or an entry waits for space, or
 * the leader is exhausted. That member then gets a snapshot.
 *
 * <p>A follower stops applying before it would lose the room to clean. It compacts, waits for space, and asks the leader for a snapshot that fits
 * into what is free. The leader sends its newest once that is small enough, even if it still has the follower's entries, because those may pass
 * through a state that the follower cannot hold. A member refuses an incremental snapshot whose file or pages would take its reserve. The leader then
 * offers a full one, and alternates between the two until one fits.
 *
 * <p>If another program has taken the reserve, a snapshot that failed is retried as soon as it fits, before the log can take that room.
 */
final class DiskSpace {
    private static final long VERIFY_RETRY_NS = TimeUnit.SECONDS.toNanos(1);
    /** A backup or a checkpoint that keeps writers waiting for this long is told to let go of its files. */
    private static final long BACKUP_WAIT_NS = TimeUnit.SECONDS.toNanos(2);

    private final DiskBudget budget;
    private final DiskUse use;
    private final Plan plan;
    private final Measurements input;
    private final DiskMeter meter;
    private final NodeStorage storage;
    private final SnapshotStore store;
    private final SnapshotUpkeep maintenance;
    private final WriteAheadLog log;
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
    /** The applied index and the pins on the state at that time. A finding that the volume is full refers to these. */
    private long appliedIndex;
    private int pins;
    /** The fallback is not dropped before this time, which follows the last attempt by {@link #VERIFY_RETRY_NS}. */
    private long nextVerifyNs;
    /** When writers were last seen not to wait for files that a backup holds. */
    private long unblockedNs;
    /** The bytes ever reserved for spill files before the volume was last measured. */
    private long spilledTotalBytes;

    DiskSpace(
        final Planner planner, final PlanLimits limits, final NodeSettings settings, final NodeStorage storage, final Compaction compaction,
        final PipelinePositions positions, final AgentReports reports) {
        this.storage = storage;
        this.compaction = compaction;
        this.positions = positions;
        this.reports = reports;
        meter = new DiskMeter(planner, limits, settings, storage, compaction.ofLog, positions);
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
        nextVerifyNs = settings.nanoClock().nanoTime();
        unblockedNs = nextVerifyNs;
        isMember = settings.member();
    }

    /**
     * Reads the ledger's charges and requests. Call it before measuring anything else: an entry that is applied in between is then counted twice,
     * which is safe, instead of being missed.
     */
    void readLedger() {
        chargedBytes = ledger.charges.totalBytes.get();
        if (spilledTotalBytes != ledger.holders.spilledTotalBytes() || use.spilledBytes != ledger.holders.spillBytes()) {
            meter.requestSample();
        }
        spilledTotalBytes = ledger.holders.spilledTotalBytes();
        use.spilledBytes = ledger.holders.spillBytes();
        request = ledger.openRequest();
        readDeletes();
        use.commandBytes = withParity(request.bytes());
        use.isCommandGrowth = request.isGrowth();
        use.storedPerLogByte = ledger.storedPerLogByte();
        use.entryBytes = withParity(ledger.charges.awaitedEntryBytes);
        use.isLargestDeleteGuessed = ledger.charges.census == TreeCensus.UNKNOWN;
        use.largestDeleteBytes = withParity(cost.deletesBytes(deletesMax));
    }

    /** Each value is read before those that its writer publishes earlier: the request, the awaited and the applied index, the state's pages. */
    private void readDeletes() {
        final long awaitedIndex = ledger.demands.awaitedIndex;
        final long previousIndex = appliedIndex;
        appliedIndex = positions.applied.get();
        pins = storage.state().tables().arena().pinsHeld();
        use.isEffectAwaited = awaitedIndex != 0;
        // The room that is kept for deletes follows the census, so it shrinks only with a new one.
        final boolean hasDroppedPages = ledger.charges.hasDroppedPages;
        final boolean needsCensus = budget.state().refusesGrowth() && isEffectAwaited() && !ledger.charges.isCensusCurrent;
        if (needsCensus && !hasDroppedPages) {
            ledger.requestCensus();
        }
        use.isEffectPending = appliedIndex < awaitedIndex || hasDroppedPages || needsCensus;
        final boolean mayHaveChanged = appliedIndex != previousIndex || pins < ledger.grants.fullWithPins || isEffectAwaited();
        if (budget.state().refusesGrowth() && mayHaveChanged) {
            meter.requestSample();
        }
    }

    /** Returns true while a command, here or on the leader, may be waiting to learn whether earlier entries have made room. */
    boolean isEffectAwaited() {
        return use.isEffectAwaited || plan.mayGainRoom;
    }

    /** Fills in the {@link DiskUse}, after the planner's other measurements. */
    void measure(final long nowNs, final LocalSnapshots snapshots, final boolean isReceiving) {
        use.isFallbackNeeded = input.isClosing || isReceiving || store.newestIndex() > positions.applied.get() || nowNs - nextVerifyNs < 0;
        meter.volumes.learnQuota(snapshots.takeFailure(), nowNs);
        if (budget.state().isShort() && !maintenance.isRewriting() && !input.isWriting) {
            meter.volumes.probeQuota(nowNs);
        }
        if (isReceiving || use.commandBytes > 0 || use.entryBytes > 0) {
            meter.requestSample();
        }
        // This precedes the plan, so that a command waits for that space instead of being refused.
        if (budget.state().isShort() && compaction.ofLog.limitCatchUp(catchUpBytesMax())) {
            onFilesDeleted(nowNs);
        }
        meter.measure(nowNs, snapshots, budget.state().isShort() || use.isFallbackDropped);
    }

    /** Returns how much log is kept for a peer while space is short. Some is, or nobody could join a leader that is always short. */
    private long catchUpBytesMax() {
        final boolean isNeeded = budget.state().isExhausted() || use.commandBytes > 0 || use.entryBytes > 0 || log.allocator().isOutOfSpace();
        return isNeeded ? 0 : Math.max(0, plan.headroomBytes);
    }

    /** Passes the budget's state and grants to the store, the log and the other agents. */
    void publish(final long nowNs) {
        meter.volumes.allowExcess(plan.excessBytes);
        publishToStore(nowNs);
        publishToLog();
        publishToWriters();
        if (!plan.awaitsBackups && !(budget.state().isExhausted() && store.holds().hasOutdated())) {
            unblockedNs = nowNs;
        } else if (nowNs - unblockedNs >= BACKUP_WAIT_NS) {
            unblockedNs = nowNs;
            meter.deletedHolds().forEach(hold -> hold.release.run());
            store.holds().revokeOutdated();
        }
    }

    private void publishToStore(final long nowNs) {
        if (budget.state().isShort() && !maintenance.isShortOfSpace()) {
            // The trailing log, spare segments and older snapshots are deleted now.
            onFilesDeleted(nowNs);
        }
        maintenance.limitCleaning(withoutParity(plan.cleaningBytes));
        maintenance.limitScratch(plan.scratchBytes);
        maintenance.shortOfSpace(budget.state().isShort());
        // Pause a compaction that has no space for its next step. A user's compaction is left to fail instead, unless space is being freed.
        maintenance.pauseCompaction(plan.cleaningBytes == 0 && (plan.awaitsFreeing || !compaction.isRequested()));
    }

    private void publishToLog() {
        compaction.ofLog.onFreeSpace(use.logFreeBytes);
        // A follower is probably as short of space as its leader and could not store a snapshot. So keep the log that it needs, and let writers wait.
        compaction.ofLog.retainForFollowers(budget.state().isShort() && !use.isLogFull);
        // The log may be under a quota, or on a smaller volume that was not recognized as another one. It still gets its share of the spare space.
        log.allocator().leaveFree(plan.logMustLeaveBytes - Math.max(0, plan.freeBytes - use.logFreeBytes));
        final boolean awaitsSnapshot = positions.stateIndex() + 1 < log.firstIndex();
        final boolean isShrinking = compaction.isFreeingLog() || (input.isClosing && !isMember);
        log.allocator().trim(input.isIdle || budget.state().isShort() || awaitsSnapshot || isShrinking);
    }

    private void publishToWriters() {
        positions.headroomBytes.set(plan.growthHeadroomBytes);
        final long roomBytes = Math.max(0, use.roomBytes() + meter.machineSpace.withheldBytes());
        final long freeBytes = use.isLogOnOtherVolume ? Math.min(roomBytes, use.logFreeBytes) : roomBytes;
        ledger.grants.freeBytes = freeBytes;
        ledger.grants.reservedBytes = freeBytes - plan.growthHeadroomBytes;
        ledger.grants.quotaBytes = meter.volumes.bindingBytes(use);
        ledger.grants.remedy = remedy();
        ledger.grants.deleteReserveBytes = withoutParity(plan.deleteReserveBytes);
        ledger.grants.hasMargin = plan.hasMargin;
        final boolean isReclaiming = plan.awaitsFreeing || input.isWriting || input.isCompacting;
        ledger.holders.limitSpills(spilledTotalBytes + plan.spillBytes, plan.spilledBytesMax, isReclaiming);
        ledger.grants.applyLimit = chargedBytes + withoutParity(plan.applyBytes);
        ledger.grants.deleteLimit = chargedBytes + withoutParity(plan.deleteBytes);
        ledger.grants.growthLimit = chargedBytes + withoutParity(plan.growthBytes);
        final boolean waitsInVain = input.isFollowing && use.entryBytes > plan.applyBytes && !isReclaiming && plan.action == Plan.Action.NONE;
        ledger.grants.wantedSnapshotBytesMax = waitsInVain ? plan.freeBytes : 0;
        ledger.grants.answerCount += use.commandBytes > 0 ? 1 : 0;
        publishFullness(freeBytes);
        if (plan.refusesCommand) {
            ledger.grants.refusedRequest = request;
        }
        if (budget.state().isShort() && use.isLargestDeleteGuessed) {
            ledger.requestCensus();
        }
    }

    /** Follows the grants, so that a command that has waited finds the new limits, or the sizes for its refusal. */
    private void publishFullness(final long freeBytes) {
        final boolean isFull = budget.state().refusesGrowth();
        final long fullIndex = plan.isApplierStuck ? Long.MAX_VALUE : appliedIndex;
        ledger.grants.fullAsOfIndex = isFull && !plan.mayGainRoom ? fullIndex : 0;
        ledger.grants.fullWithPins = isFull && use.pinnedBytes > 0 ? pins : 0;
        if (isFull != (positions.volumeFull.get() != 0)) {
            positions.volumeFull.set(isFull ? 1 : 0);
            reports.statistics().onVolume(isFull, freeBytes, freeBytes - plan.growthHeadroomBytes);
        }
    }

    /** Returns what helps a refused writer apart from deleting data, or null. */
    private String remedy() {
        if (plan.isPinnedByViews) {
            return "close the iterators and views that hold deleted data";
        }
        if (plan.isPinnedByLinks) {
            return "delete the checkpoints that share this store's files";
        }
        if (plan.excessBytes > 0 && input.isCompacting) {
            return "or retry once the node has compacted its files to fit disk.max";
        }
        return use.isLogFull ? FileRefusal.describeLackOfInodes(log.allocator().spaceFailure()) : null;
    }

    /** Returns the space that the temporary file of a transfer may take. A quota does not count that file, so it must fit into the margin. */
    long temporaryBytesMax() {
        return ledger.grants.quotaBytes == 0 ? plan.temporaryBytes : Math.min(plan.temporaryBytes, plan.deleteReserveBytes - use.largestDeleteBytes);
    }

    /** Returns true if transfers must give up the outdated snapshots that they read. */
    boolean mustAbortTransfers() {
        return budget.state().isExhausted() && use.isHeldByTransfers && maintenance.hasOutdatedLease();
    }

    /** Deletes the trailing log if space is short. Call it only between snapshots, and not while a received snapshot is ahead of the log. */
    void compactTrailingLog(final long nowNs) {
        if (budget.state().isShort() && compaction.ofLog.compactTrailing()) {
            onFilesDeleted(nowNs);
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
        meter.onFilesDeleted(nowNs);
    }

    /**
     * Drops the fallback after verifying the newest snapshot. Returns false if that verification fails. Must not be called while a snapshot is being
     * written or received.
     */
    boolean tryDropFallback(final long nowNs) {
        nextVerifyNs = nowNs + VERIFY_RETRY_NS;
        try {
            final SnapshotManifest newest = store.newest().orElse(null);
            if (newest != null && !meter.lacksFallback() && !store.isIntact(newest)) {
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

    void setFallbackDropped(final boolean value) {
        use.isFallbackDropped = value;
        maintenance.dropFallback(value);
        compaction.onFallbackChanged();
        reports.statistics().onFallback(value, plan.freeBytes);
    }
}
