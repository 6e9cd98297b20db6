package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SnapshotHandover;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.mailbox.TransferMailbox;
import io.cairn.engine.pipeline.outcome.OutcomeWriter;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.signal.BackgroundPark;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.plan.DiskUse;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.Planner;
import io.cairn.snapshot.store.SnapshotStore;
import io.cairn.wal.WriteAheadLog;
import org.agrona.CloseHelper;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.LongUnaryOperator;

/**
 * Runs the background work on snapshots, as the {@link Plan} directs. At most one of {@link LocalSnapshots}, {@link ReceivedSnapshots} and
 * {@link StateRebuild} is active at a time. Compaction, retention and scrubbing run while none is.
 */
public final class SnapshotterAgent implements Agent {
    private static final long MAINTENANCE_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** A received snapshot is verified and restored at this multiple of the transfer rate, which leaves CPU for the log and other members. */
    private static final int INSTALL_RATE_FACTOR = 4;
    private static final long PARK_BUSY_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The park time while the log is growing or work is paced, but nothing is due. Each wake-up takes a core away from the write path. */
    private static final long PARK_LOADED_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long PARK_IDLE_NS = TimeUnit.MILLISECONDS.toNanos(125);

    private final SnapshotStore store;
    private final Planner planner;
    private final SnapshotHandover handover;
    /** Captures the state for incremental snapshots that are sent to peers. */
    private final SnapshotHandover incrementalHandover;
    private final WriteAheadLog log;
    private final PipelinePositions positions;
    private final NodeStorage storage;
    private final EngineFailure failure;
    private final boolean hasCustomMachine;
    private final NanoClock nanoClock;
    private final EngineStatistics statistics;
    private final Scrubber scrubber;
    private final DeletionWatch deletions;
    private final SuspectWatch suspects;
    private final OutcomeWriter outcomes;
    private final DiskSpace space;
    private final SnapshotSchedule schedule;
    private final ReplayReadAhead readAhead;
    private final Plan plan;
    private final Compaction compaction;
    private final LocalSnapshots localSnapshots;
    private final StateRebuild rebuild;
    private final DamageRetry damageRetry;
    private final Pacer backgroundPacer;
    private final ReaderPriority readerPriority;
    private final BackgroundPark park;
    private final SleepSchedule sleep;
    private final Wakeup wakeup;
    private final Wakeup applierWakeup;

    /** Null on a single node. */
    private final Transfers transfers;
    private final TransferMailbox transferMailbox = new TransferMailbox();
    private final ReceivedSnapshots received;

    /** Null unless the node runs on the system clock. */
    private final SuspendDetector suspendDetector;

    /** True if a transfer has done work since the last {@link #parkNs}. */
    private boolean hasTransferred;
    /** When compaction and retention are polled next. */
    private long nextMaintenanceNs;
    /** True while the log does not continue the state, so that a snapshot from a peer is needed. */
    private volatile boolean hasLogGap;
    /** Set by {@link #requestFinal}, {@link #unthrottle} and {@link #onClose}, respectively. None of the three is ever cleared. */
    private volatile boolean isClosing;
    private volatile boolean isStopping;
    private volatile boolean isClosed;
    /** True if the node is closing, and has nothing left to delete from its log. */
    private volatile boolean isLogShrunk;

    /**
     * @param transport the connection to the other members, or null on a single node.
     * @param syncer takes requests to fsync and compact the log.
     * @param applier takes requests to capture and replace the state.
     * @param reports receives counters, events and failures.
     */
    public SnapshotterAgent(
        final NodeSettings settings,
        final NodeStorage storage,
        final Transport transport,
        final int selfId,
        final PipelinePositions positions,
        final SyncerRequests syncer,
        final ApplierRequests applier,
        final AgentReports reports) {
        final EffectiveConfiguration configuration = settings.configuration();
        this.storage = storage;
        this.positions = positions;
        wakeup = positions.space.snapshotterWakeup;
        applierWakeup = applier.wakeup();
        handover = applier.snapshot();
        incrementalHandover = applier.incremental();
        statistics = reports.statistics();
        failure = reports.failure();
        store = storage.snapshots();
        log = storage.log();
        nanoClock = settings.nanoClock();
        hasCustomMachine = !storage.state().isKeyValue();
        final long transferBytesPerSecond = configuration.sizeBytes(ConfigKeys.CLUSTER_SNAPSHOT_RATE);
        outcomes = new OutcomeWriter(storage.storageIo(), settings.dataDirectory(), positions.outcomes, statistics::onError);
        hasLogGap = storage.needsSnapshot();
        nextMaintenanceNs = nanoClock.nanoTime();
        scrubber = new Scrubber(log, store, statistics, configuration.durationNs(ConfigKeys.SCRUB_INTERVAL), transport != null,
            nanoClock.nanoTime(), settings.epochClock().time());
        deletions = new DeletionWatch(storage, statistics, nextMaintenanceNs);
        suspendDetector = nanoClock instanceof SystemNanoClock ? new SuspendDetector(SuspendDetector.UPTIME, reports.counts().sleptNs) : null;
        received = new ReceivedSnapshots(settings, storage, positions, syncer, applier, reports, new InstallOwner());
        transfers = transport == null ? null : new Transfers(
            settings, TransferSettings.of(selfId, transferBytesPerSecond), transport.transferChannel(), storage, transferMailbox, applier,
            positions, reports, received, received::incrementalBase);
        final LongUnaryOperator logNeededFrom = transfers == null ? indexMin -> Long.MAX_VALUE : transfers::logNeededFrom;
        compaction = new Compaction(settings, storage, new LogCompaction(settings, storage, syncer, logNeededFrom));
        schedule = new SnapshotSchedule(settings, storage, compaction, positions, reports);
        space = schedule.space;
        readAhead = new ReplayReadAhead(settings, storage, positions, schedule.replay, statistics::onError);
        planner = schedule.planner;
        plan = planner.plan;
        suspects = new SuspectWatch(settings, storage, positions, planner.history, statistics, nextMaintenanceNs);
        store.damage().reportTo(this::onDamage, message -> statistics.onError(new SnapshotException(message)));
        store.damage().reportRepairsTo(statistics::onRepair, statistics::onSnapshotNotice);
        store.damage().reportDeadDataTo(this::onDeadDataDamaged);
        rebuild = new StateRebuild(storage, positions, syncer, applier, statistics);
        damageRetry = new DamageRetry(store, rebuild, statistics, nanoClock);
        localSnapshots = new LocalSnapshots(
            settings, storage, positions, syncer, applier, statistics, schedule, outcomes, compaction, this::onPublished);
        readerPriority = new ReaderPriority(nanoClock);
        park = new BackgroundPark(log, PARK_LOADED_NS, PARK_IDLE_NS);
        sleep = new SleepSchedule(positions, reports.counts(), storage, nextMaintenanceNs);
        final boolean isYielding = settings.backgroundThreads() && configuration.sizeBytes(ConfigKeys.SNAPSHOT_RATE) != 0 &&
            configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP;
        backgroundPacer = new Pacer(0, isYielding ? log.ioBudget() : null, nanoClock);
        if (isYielding) {
            store.ioBudget(log.ioBudget());
        }
        if (transfers != null && settings.backgroundThreads() && transferBytesPerSecond != 0) {
            final Pacer pacer = new Pacer(transferBytesPerSecond * INSTALL_RATE_FACTOR, null, nanoClock);
            final LongPredicate keepWaiting = nowNs -> {
                transfers.receiver().sendKeepAlive(nowNs);
                return !isStopping;
            };
            store.installPace(bytes -> pacer.await(bytes, PARK_BUSY_NS, keepWaiting));
        }
        positions.space.connect(applier.wakeup(), storage.state().tables().arena().livePages());
        // The limits on disk space must hold from the first entry on.
        replan(nanoClock.nanoTime());
    }

    /** Returns the mailbox through which the Sequencer reports which peers need a snapshot. */
    public TransferMailbox transferMailbox() {
        return transferMailbox;
    }

    /**
     * Requests a snapshot now. The future completes with the published manifest, or exceptionally if the snapshot fails. Any thread may call this.
     */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        return submit(localSnapshots.requests);
    }

    /** Like {@link #takeSnapshot()}, and tells the snapshot's index before it is written; again if that snapshot is given up for a later one. */
    public CompletableFuture<SnapshotManifest> takeSnapshot(final LongConsumer onFrozen) {
        return submit(localSnapshots.requests, onFrozen);
    }

    /**
     * Requests a compaction. The future completes once the disk space has been freed, or exceptionally if the compaction fails. Any thread may call
     * this.
     */
    public CompletableFuture<CompactionStatus> compact() {
        return submit(compaction.requests);
    }

    private <T> CompletableFuture<T> submit(final PendingRequests<T> requests) {
        return submit(requests, null);
    }

    private <T> CompletableFuture<T> submit(final PendingRequests<T> requests, final LongConsumer onIndex) {
        final CompletableFuture<T> future = requests.add(onIndex);
        wakeup.signal();
        if (isClosed) {
            refuseRequests();
        }
        return future;
    }

    /** Returns the progress of the running compaction, or the result of the last one. Any thread may call this. */
    public CompactionStatus compactionStatus() {
        return compaction.status;
    }

    /** Returns the estimated log replay time if the node restarted now. Any thread may call this. */
    public long expectedReplayNs() {
        return schedule.replay.replayNs();
    }

    /**
     * Returns true if the node should take a final snapshot when it closes. A custom state machine gets one after any change, because it may restart
     * with different code and should have nothing to replay. Any thread may call this.
     */
    public boolean isWorthASnapshot() {
        if (hasLostPages()) {
            return false;
        }
        return !hasLogGap && (hasCustomMachine ? positions.applied.get() > store.newestIndex() : schedule.isWorthASnapshot());
    }

    /**
     * Like {@link #takeSnapshot()}, for the final snapshot of a closing engine. Compactions stop, and the rate limit is lifted. Any thread may call
     * this.
     */
    public CompletableFuture<SnapshotManifest> requestFinal() {
        isClosing = true;
        if (hasCustomMachine) {
            handover.expectFinal();
        }
        return takeSnapshot();
    }

    /** Has a closing single node delete the log that it would delete when idle, and returns true once it has. Any thread may call this. */
    public boolean shrinkLog() {
        isClosing = true;
        wakeup.signal();
        return isLogShrunk || hasLostPages();
    }

    /** Has a closing node deal with the snapshot files that are deleted, or that a reader suspects. Any thread may call this. */
    public CompletableFuture<Void> checkFiles() {
        final boolean areFilesSound = !suspects.isAnyUnchecked() && !deletions.isAnythingMissing();
        if (hasLostPages() || areFilesSound) {
            return CompletableFuture.completedFuture(null);
        }
        isClosing = true;
        return CompletableFuture.allOf(submit(deletions.requests), submit(suspects.requests));
    }

    /** Returns true if the state is whole, but a restart could not restore it from the snapshots and the log. Any thread may call this. */
    public boolean isStateUnsaved() {
        final boolean lacksEntries = log.firstIndex() > store.newestIndex() + 1 || suspects.needsDamagedEntries();
        return lacksEntries && !hasLogGap && !storage.state().tables().arena().memory().isDamaged() &&
            !hasLostPages() && !storage.snapshotLocation().isStoreGone();
    }

    /** Returns the bytes of snapshot files that were written or checked since the start. Any thread may call this. */
    public long progressBytes() {
        return store.upkeep().writtenBytes() + store.damage().scrubbedBytes();
    }

    /** Returns true on the thread that writes the state machine's own files, for which a close waits. */
    public boolean isMachineThread() {
        return localSnapshots.machineThread.isCurrent();
    }

    /** Returns the signal that unparks this agent's thread. */
    public Wakeup wakeup() {
        return wakeup;
    }

    /** Returns how long this agent's thread may park after a duty cycle without work. */
    public long parkNs() {
        final long nowNs = nanoClock.nanoTime();
        if (hasLostPages()) {
            return sleep.parkNs(nowNs, PARK_IDLE_NS, 0, false);
        }
        final boolean isWorking = !isIdle() && !localSnapshots.isAhead();
        final boolean isBusy = isWorking || isExchangingSnapshots() || isReclaimingSpace() || store.damage().isScrubbing();
        hasTransferred = false;
        final long parkNs = park.nextNs(isBusy || !isIdle() || storage.snapshotRemoval().isFreeing());
        final long pauseNs = backgroundPacer.delayNs(nowNs);
        final long awakeNs = Math.min(isBusy ? PARK_BUSY_NS : parkNs, pauseNs > 0 ? pauseNs : Long.MAX_VALUE);
        final long dueNs = awakeNs <= PARK_LOADED_NS ? 0 : Math.min(schedule.untilDueNs(nowNs), scrubber.untilDueNs(nowNs));
        return sleep.parkNs(nowNs, awakeNs, dueNs, planner.input.isIdle);
    }

    private boolean isExchangingSnapshots() {
        final boolean isTransferring = transfers != null && transfers.isActive();
        return isTransferring || received.isActive() || hasLogGap || hasTransferred;
    }

    private boolean isReclaimingSpace() {
        final boolean isNearlyFull = planner.budget.state().isShort() && !planner.budget.state().refusesGrowth();
        final boolean isFreeingFast = plan.freeWithinNs == 0 && storage.snapshotRemoval().isFreeing();
        return isFreeingFast || store.upkeep().isRewriting() || isNearlyFull || compaction.isRequested() || space.isEffectAwaited();
    }

    @Override
    public void onStart() {
        if (hasLostPages()) {
            statistics.onDamage(new EngineException(storage.state().describeLoss()));
        } else {
            compaction.ofLog.compact(store.newestIndex());
        }
    }

    private boolean hasLostPages() {
        return storage.state().hasLostPages();
    }

    /** Leaves the snapshots and the log as they are, because a salvage needs them. */
    private int workWithLostPages(final String loss, final long nowNs) {
        readAhead.suspend();
        deletions.requests.accept();
        deletions.requests.complete(null);
        suspects.requests.accept();
        suspects.requests.complete(null);
        localSnapshots.requests.accept();
        compaction.requests.accept();
        if (localSnapshots.requests.isWaiting() || compaction.requests.isWaiting()) {
            final SnapshotException refusal = new SnapshotException(loss);
            localSnapshots.requests.fail(refusal);
            compaction.fail(refusal);
            compaction.requests.fail(refusal);
        }
        return outcomes.doWork(log.firstIndex()) + (rebuild.isActive() ? awaitRebuild(nowNs) : retryDamaged(nowNs));
    }

    @Override
    public int doWork() {
        final long nowNs = nanoClock.nanoTime();
        final int work = doWork(nowNs);
        sleep.onCycle(nowNs, work);
        return work;
    }

    private int doWork(final long nowNs) {
        if (suspendDetector != null) {
            suspendDetector.doWork(nowNs);
        }
        final NodeState state = storage.state();
        if (state.hasLostPages()) {
            return workWithLostPages(state.describeLoss(), nowNs);
        }
        final boolean needsPeerSnapshot = hasLogGap || positions.snapshotWanted.get() != 0 || rebuild.isBlockedByDamage();
        final int work = transfers == null ? 0 : transfers.doWork(nowNs, needsPeerSnapshot);
        hasTransferred |= work > 0;
        final boolean maySetAside = isIdle() && !isReceiving() && !received.isActive();
        deletions.doWork(nowNs, maySetAside);
        final int checked = suspects.doWork(nowNs, maySetAside);
        replan(nowNs);
        // Retention pauses while a snapshot is being received, but the space of files that it has already deleted can still be freed.
        final boolean mayRelease = (isReceiving() || received.isActive()) && backgroundPacer.allows(nowNs);
        final int released = mayRelease ? backgroundPacer.chargeBudget(nowNs, store.releaseRemovedFiles(nowNs)) : 0;
        return work + checked + released + readAhead.doWork() + readDroppedChains() + outcomes.doWork(log.firstIndex()) +
            storage.snapshotRemoval().doWork(System.nanoTime(), log.ioBudget()) + step(nowNs);
    }

    /** Does the disk reads that freeing a deleted value needs, so that the Applier does not wait for them. */
    private int readDroppedChains() {
        final int work = storage.state().tables().arena().readDroppedChains();
        if (work > 0) {
            applierWakeup.signal();
        }
        return work;
    }

    private int step(final long nowNs) {
        if (localSnapshots.isActive()) {
            return localSnapshots.doWork(nowNs, backgroundPacer);
        }
        if (rebuild.isActive()) {
            return awaitRebuild(nowNs);
        }
        if (received.isActive()) {
            return received.doWork(nowNs, backgroundPacer);
        }
        final int retried = rebuild.begin(nowNs) ? 0 : retryDamaged(nowNs);
        return retried + (rebuild.isActive() ? awaitRebuild(nowNs) : executePlan(nowNs));
    }

    private int retryDamaged(final long nowNs) {
        final boolean lacksSnapshot = hasLostPages() || hasLogGap || log.firstIndex() > store.newestIndex() + 1;
        if (lacksSnapshot && !isClosing && !isReceiving()) {
            return damageRetry.doWork(nowNs);
        }
        damageRetry.close();
        return 0;
    }

    private boolean isIdle() {
        return !localSnapshots.isActive() && !rebuild.isActive();
    }

    private void replan(final long nowNs) {
        if (isIdle()) {
            acceptRequests();
            // Snapshots no longer count as failing once there is nothing left to write.
            if (positions.snapshotsFailing.get() != 0 && positions.applied.get() <= store.newestIndex()) {
                positions.snapshotsFailing.set(0);
            }
        } else if (deletions.isPending() || isAwaitedByPeer()) {
            localSnapshots.onAwaited();
        } else if (!planner.budget.state().isShort() && !planner.input.lacksPages && !isClosing) {
            localSnapshots.yieldToBlockedCaller();
        }
        final boolean isFollowing = transfers != null && !transferMailbox.isLeading() && transferMailbox.leaderId() >= 0;
        schedule.replan(nowNs, rebuild.snapshotIndex(), localSnapshots, isClosing, isFollowing, isReceiving());
        outcomes.spareBytes(plan.headroomBytes);
        if (transfers != null) {
            transfers.limitIncrementalFile(space.temporaryBytesMax());
            if (space.mustAbortTransfers()) {
                transfers.abortSnapshots("this member needs the disk space of the snapshot, and will send a newer one");
            }
        }
        if (plan.isUnthrottled || plan.isBehind) {
            backgroundPacer.reset();
        }
        if (plan.isUnthrottled) {
            storage.snapshotRemoval().unthrottle();
        }
        if (isClosing) {
            store.upkeep().onClosing();
            isLogShrunk = transfers != null || isIdle() && compaction.ofLog.shrinkForClose();
        }
    }

    private boolean isAwaitedByPeer() {
        return transfers != null && transfers.awaitsSnapshot();
    }

    private void acceptRequests() {
        localSnapshots.requests.accept();
        // Renew the request while callers are waiting. The planner drops it if there is nothing to write, for example while a received snapshot is
        // ahead of the state.
        if (transfers != null && transfers.takeSnapshotWanted() || localSnapshots.requests.isWaiting()) {
            planner.history.requestSnapshot();
        }
    }

    private void onDamage(final SnapshotFinding finding) {
        Scrubber.report(finding, statistics);
        planner.history.requestSnapshot();
    }

    private void onDeadDataDamaged(final SnapshotFinding finding) {
        statistics.onDamage(new SnapshotException("snapshot damaged: " + finding + "; no live data is affected, and a compaction removes the file"));
        compaction.requestForDamage();
    }

    private int awaitRebuild(final long nowNs) {
        final boolean isOver = rebuild.tryFinish();
        if (isOver) {
            schedule.onRestored(storage.state(), nowNs);
        }
        hasLogGap = rebuild.hasLogGap();
        return isOver ? 1 : 0;
    }

    private int executePlan(final long nowNs) {
        final long applied = positions.applied.get();
        if (localSnapshots.requests.isWaiting() && applied == store.newestIndex()) {
            localSnapshots.requests.announce(applied);
            store.newest().ifPresentOrElse(localSnapshots.requests::complete,
                () -> localSnapshots.requests.fail(new SnapshotException("no entry was applied here yet: there is nothing to take a snapshot of")));
            return 1;
        }
        if (!isReceiving() && space.tryRemoveDamaged(nowNs)) {
            return 1;
        }
        final int compacted = isReceiving() ? 0 : compaction.serveRequests(applied, planner.history);
        if (plan.action == Plan.Action.SNAPSHOT) {
            if (!isReceiving()) {
                deletions.check(nowNs, true);
                // Run retention now, because back-to-back snapshots leave no other time for it.
                store.removeExpendable();
            }
            localSnapshots.begin(plan, nowNs);
            return 1;
        }
        final int reclaimed = isReceiving() || isClosing ? 0 : reclaimSpace(nowNs);
        readerPriority.update(nowNs, storage.cache().missCount(), isMaintenanceOptional());
        final boolean mayMaintain = !isReceiving() && !isClosing && backgroundPacer.allows(nowNs) && readerPriority.mayWork(nowNs);
        return compacted + reclaimed + (mayMaintain ? readerPriority.charge(nowNs, backgroundPacer.chargeBudget(nowNs, runMaintenance(nowNs))) : 0);
    }

    /** Returns true if nobody waits for compaction or retention. A state that fits in the cache is excluded, because warming it ends its misses. */
    private boolean isMaintenanceOptional() {
        return planner.input.isIdle && !planner.budget.state().isShort() && !compaction.isRequested() &&
            storage.state().tables().arena().memory().exceedsCache();
    }

    private int reclaimSpace(final long nowNs) {
        if (store.newestIndex() <= positions.applied.get()) {
            space.compactTrailingLog(nowNs);
        }
        if (plan.action == Plan.Action.COMPACT && !compaction.isRunning()) {
            compaction.beginPlanned();
            statistics.onCompactionBegun(plan.reason);
            return 1;
        }
        if (plan.action == Plan.Action.KEEP_FALLBACK) {
            space.setFallbackDropped(false);
            return 1;
        }
        if (plan.action == Plan.Action.DROP_FALLBACK && space.tryDropFallback(nowNs)) {
            space.onFilesDeleted(nanoClock.nanoTime());
            return 1;
        }
        return 0;
    }

    /** Returns true while a snapshot is being received. Retention must pause then, or it could delete that snapshot's base. */
    private boolean isReceiving() {
        return transfers != null && transfers.receiver().isActive();
    }

    /** Runs compaction and retention continuously while they have work, and otherwise polls them every 100 ms and scrubs in between. */
    private int runMaintenance(final long nowNs) {
        final boolean isUrgent = planner.budget.state().isShort() && !store.upkeep().isSettled();
        if (nowNs - nextMaintenanceNs < 0 && !isUrgent) {
            final int scrubbed = scrubber.doWork(nowNs);
            if (scrubber.takeDamaged()) {
                planner.history.requestSnapshot();
            }
            return scrubbed;
        }
        final int work = store.doWork(nowNs);
        final boolean isPaced = store.upkeep().isRewriting() || store.damage().isScrubbing();
        nextMaintenanceNs = work > 0 || isPaced ? nowNs : nowNs + MAINTENANCE_INTERVAL_NS;
        if (store.newestIndex() <= positions.applied.get()) {
            compaction.ofLog.compact(store.newestIndex());
        }
        return work;
    }

    /** Frees the log and the older snapshots that a newly published snapshot has made unnecessary. */
    private void onPublished(final long nowNs) {
        compaction.ofLog.compact(store.newestIndex());
        if ((planner.budget.state().isShort() || isClosing) && !isReceiving()) {
            store.removeExpendable();
            space.compactTrailingLog(nowNs);
        }
        space.onFilesDeleted(nowNs);
    }

    /** Stops throttling the reads of a snapshot installation, so that they do not delay shutdown. Any thread may call this. */
    public void unthrottle() {
        isStopping = true;
    }

    @Override
    public void onClose() {
        isClosed = true;
        try {
            readAhead.close();
            damageRetry.close();
            scrubber.close();
            outcomes.close();
            CloseHelper.close(suspendDetector);
            received.dropAssembly();
            CloseHelper.close(transfers);
            localSnapshots.cancel();
            if (failure.cause() == null && !hasLostPages()) {
                store.damage().finishRepairs();
            }
        } finally {
            localSnapshots.requests.fail(endCause("the snapshot was published"));
            refuseRequests();
            compaction.fail(endCause("the compaction was done"));
        }
    }

    /** Releases any state that the Applier captured after this agent had stopped. Call it after all agents have stopped. */
    public void releaseHandovers() {
        rebuild.abandon();
        IncrementalSnapshotPreparer.releaseCapture(handover);
        IncrementalSnapshotPreparer.releaseCapture(incrementalHandover);
        received.abandon();
    }

    /**
     * Builds the exception for pending requests. If another agent's failure stopped the engine, callers are told that cause rather than that it was
     * closed.
     */
    private SnapshotException endCause(final String what) {
        final Throwable fatal = failure.cause();
        return fatal == null ?
            new SnapshotException("the engine was closed before " + what) :
            new SnapshotException("the engine failed before " + what + ": " + fatal, fatal);
    }

    private void refuseRequests() {
        compaction.requests.refuseQueued(endCause("the compaction began"));
        localSnapshots.requests.refuseQueued(endCause("the snapshot was published"));
    }

    @Override
    public String roleName() {
        return "cairn-snapshotter";
    }

    private final class InstallOwner implements ReceivedSnapshots.Owner {
        @Override
        public boolean isIdle() {
            return SnapshotterAgent.this.isIdle();
        }

        @Override
        public LocalSnapshots localSnapshots() {
            return localSnapshots;
        }

        @Override
        public long discardableLogBytes() {
            return hasLogGap && !planner.budget.use.isLogOnOtherVolume ? log.diskBytes() : 0;
        }

        @Override
        public long incomingBytesMax() {
            return DiskUse.withoutParity(plan.incomingBytes);
        }

        @Override
        public long term() {
            return transferMailbox.term();
        }

        @Override
        public void requestSnapshot() {
            planner.history.requestSnapshot();
        }

        @Override
        public void syncOutcomes() {
            outcomes.sync();
        }

        @Override
        public void onArrived() {
            scrubber.restart();
        }

        @Override
        public void onStateReplaced(final NodeState next, final long nowNs) {
            schedule.onRestored(next, nowNs);
            hasLogGap = false;
        }

        @Override
        public void onInstalled() {
            transfers.receiver().onInstalled();
            rebuild.onInstalled(store.newestIndex());
            compaction.ofLog.compact(store.newestIndex());
        }

        @Override
        public void onInstallFailed(final SnapshotException cause) {
            transfers.receiver().onInstallFailed(cause);
        }
    }
}
