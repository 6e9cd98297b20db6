package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.cluster.transfer.TransferSettings;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.net.peer.Transport;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.BackgroundPark;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.OutcomeWriter;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.SnapshotHandover;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.link.TransferMailbox;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.wal.WriteAheadLog;
import org.agrona.CloseHelper;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Runs the background work on snapshots, as the {@link Plan} directs. At most one of {@link LocalSnapshots}, {@link ReceivedSnapshots} and
 * {@link StateRebuild} is active at a time. Compaction, retention and scrubbing run while none is.
 */
public final class SnapshotterAgent implements Agent {
    private static final long TIDY_INTERVAL_NS = TimeUnit.MILLISECONDS.toNanos(100);
    /** A received snapshot is verified and restored at this multiple of the transfer rate, which leaves CPU for the log and other members. */
    private static final int INSTALL_RATE_FACTOR = 4;
    private static final long PARK_BUSY_NS = TimeUnit.MILLISECONDS.toNanos(1);
    /** The park time while the log is growing but nothing is due. Each wake-up takes a core away from the agents on the write path. */
    private static final long PARK_LOADED_NS = TimeUnit.MILLISECONDS.toNanos(5);
    private static final long PARK_IDLE_NS = TimeUnit.MILLISECONDS.toNanos(125);

    private final SnapshotStore store;
    private final SnapshotHistory history;
    private final SnapshotHandover handover;
    /** Captures the state for incremental snapshots that are sent to peers. */
    private final SnapshotHandover incrementHandover;
    private final WriteAheadLog log;
    private final PipelinePositions positions;
    private final NodeStorage storage;
    private final EngineFailure failure;
    private final boolean hasCustomMachine;
    /**
     * True if a snapshot may exceed its rate limit to save memory. False if commits wait for fsyncs, or if the user or a profile has set the rate.
     */
    private final boolean exceedsRateToSaveMemory;
    private final NanoClock nanoClock;
    private final EngineStatistics statistics;
    private final Scrubber scrubber;
    private final OutcomeWriter outcomes;
    private final VolumeUpkeep volume;
    private final PlannedCompaction plannedCompaction;
    private final SnapshotSchedule schedule;
    private final ReplayReadAhead readAhead;
    private final Plan plan;
    private final LogRelease release;
    private final Compaction compaction;
    private final LocalSnapshots local;
    private final BooleanSupplier isCaptured;
    private final StateRebuild rebuild;
    private final Pacer pause;
    private final ReaderPriority readers;
    private final BackgroundPark park;
    private final Wakeup wakeup = new Wakeup(true);

    /** Null on a single node. */
    private final Transfers transfers;
    private final TransferMailbox transferMailbox = new TransferMailbox();
    private final ReceivedSnapshots received;

    /** Null unless the node runs on the system clock. */
    private final SleepWatch sleepWatch;

    /** True from offering a rebuilt state until the Applier and the Sequencer have both switched to it. */
    private boolean isRebuilding;
    /** True if a transfer has done work since the last {@link #parkNs}. */
    private boolean hasTransferred;
    /** When compaction and retention are polled next. */
    private long nextTidyNs;
    /** True while the log does not continue the state, so that a snapshot from a peer is needed. */
    private volatile boolean isIncomplete;
    /** Set by {@link #demandLast}, {@link #hurry} and {@link #onClose}, respectively. None of the three is ever cleared. */
    private volatile boolean isClosing;
    private volatile boolean isStopping;
    private volatile boolean closed;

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
        handover = applier.snapshot();
        incrementHandover = applier.increment();
        final PipelineCounts counts = reports.counts();
        statistics = reports.statistics();
        failure = reports.failure();
        store = storage.snapshots();
        log = storage.log();
        nanoClock = settings.nanoClock();
        hasCustomMachine = !(storage.state().machine() instanceof KeyValueStateMachine);
        exceedsRateToSaveMemory = configuration.setting(ConfigKeys.SNAPSHOT_RATE).layer() == EffectiveConfiguration.Layer.DEFAULT &&
            configuration.choice(ConfigKeys.DURABILITY, Durability.class) != Durability.GROUP;
        final long transferBytesPerSecond = configuration.sizeBytes(ConfigKeys.CLUSTER_SNAPSHOT_RATE);
        outcomes = new OutcomeWriter(settings.storageIo(), settings.dataDirectory(), positions.outcomes, statistics::onError);
        isIncomplete = storage.needsSnapshot();
        nextTidyNs = nanoClock.nanoTime();
        scrubber = new Scrubber(
            log, store, statistics, configuration.durationNs(ConfigKeys.SCRUB_INTERVAL), transport != null, nanoClock.nanoTime());
        sleepWatch = nanoClock instanceof SystemNanoClock ? new SleepWatch(SleepWatch.UPTIME, counts.sleptNs) : null;
        received = new ReceivedSnapshots(settings, storage, positions, syncer, applier, reports, new InstallOwner());
        transfers = transport == null ? null : new Transfers(
            settings, TransferSettings.of(selfId, transferBytesPerSecond), transport.transferChannel(), storage, transferMailbox, applier,
            positions, reports, received, received::incrementBase);
        final LongSupplier logNeededFrom = transfers == null ? () -> Long.MAX_VALUE : transfers::logNeededFrom;
        release = new LogRelease(configuration, log, store, syncer, logNeededFrom);
        volume = new VolumeUpkeep(settings, storage, release, syncer, logNeededFrom, positions, statistics);
        schedule = new SnapshotSchedule(settings, storage, volume, positions, counts);
        readAhead = new ReplayReadAhead(settings, storage, positions, schedule.replay, statistics::onError);
        history = schedule.history;
        plan = schedule.plan;
        plannedCompaction = new PlannedCompaction(store, statistics);
        store.damage().reportTo(this::onDamage, message -> statistics.onError(new SnapshotException(message)));
        rebuild = new StateRebuild(storage, positions, syncer, applier, statistics);
        compaction = new Compaction(storage, history, release);
        local = new LocalSnapshots(
            settings, storage, positions, syncer, applier, statistics, schedule, outcomes, release, compaction, this::onPublished);
        readers = new ReaderPriority(nanoClock);
        park = new BackgroundPark(log, PARK_LOADED_NS, PARK_IDLE_NS);
        final boolean isYielding = settings.backgroundThreads() && configuration.sizeBytes(ConfigKeys.SNAPSHOT_RATE) != 0 &&
            configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP;
        pause = new Pacer(0, isYielding ? log.ioBudget() : null, nanoClock);
        if (isYielding) {
            store.ioBudget(log.ioBudget());
        }
        if (transfers != null && settings.backgroundThreads() && transferBytesPerSecond != 0) {
            final Pacer pacer = new Pacer(transferBytesPerSecond * INSTALL_RATE_FACTOR, null, nanoClock);
            final LongPredicate keepWaiting = nowNs -> {
                transfers.receiver().whileBusy(nowNs);
                return !isStopping;
            };
            store.installPace(bytes -> pacer.await(bytes, PARK_BUSY_NS, keepWaiting));
        }
        isCaptured = local::isCaptured;
        positions.space.connect(applier.wakeup(), wakeup, storage.state().tables().arena().livePages());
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
    public CompletableFuture<SnapshotManifest> demand() {
        return submit(local.demands);
    }

    /**
     * Requests a compaction. The future completes once the disk space has been freed, or exceptionally if the compaction fails. Any thread may call
     * this.
     */
    public CompletableFuture<CompactionStatus> compact() {
        return submit(compaction.requests);
    }

    private <T> CompletableFuture<T> submit(final PendingRequests<T> requests) {
        final CompletableFuture<T> future = requests.add();
        wakeup.signal();
        if (closed) {
            refuseDemands();
        }
        return future;
    }

    /** Returns the progress of the running compaction, or the result of the last one. Any thread may call this. */
    public CompactionStatus compactionStatus() {
        return compaction.status();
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
        return !isIncomplete && (hasCustomMachine ? positions.applied.get() > store.newestIndex() : schedule.isWorthASnapshot());
    }

    /**
     * Like {@link #demand()}, for the final snapshot of a closing engine. Compactions stop, and the rate limit is lifted. Any thread may call this.
     */
    public CompletableFuture<SnapshotManifest> demandLast() {
        isClosing = true;
        if (hasCustomMachine) {
            handover.expectLast();
        }
        return demand();
    }

    /** Returns the signal that unparks this agent's thread. */
    public Wakeup wakeup() {
        return wakeup;
    }

    /** Returns how long this agent's thread may park after a duty cycle without work. */
    public long parkNs() {
        final boolean isBusy = !isIdle() || isExchangingSnapshots() || isReclaimingSpace();
        hasTransferred = false;
        final long parkNs = park.nextNs(isBusy);
        final long pauseNs = pause.delayNs(nanoClock.nanoTime());
        return Math.min(isBusy ? PARK_BUSY_NS : parkNs, pauseNs > 0 ? pauseNs : Long.MAX_VALUE);
    }

    private boolean isExchangingSnapshots() {
        if (received.isActive() || isIncomplete || hasTransferred) {
            return true;
        }
        return transfers != null && transfers.isActive();
    }

    private boolean isReclaimingSpace() {
        final boolean isNearlyFull = plan.isShortOfSpace && !plan.isFull;
        return storage.snapshotRemoval().isFreeing() || store.upkeep().isRewriting() || isNearlyFull || compaction.isRunning();
    }

    @Override
    public void onStart() {
        release.request();
    }

    @Override
    public int doWork() {
        final long nowNs = nanoClock.nanoTime();
        if (sleepWatch != null) {
            sleepWatch.doWork(nowNs);
        }
        final int work = transfers == null ? 0 : transfers.doWork(nowNs, isIncomplete || positions.snapshotWanted.get() != 0);
        hasTransferred |= work > 0;
        compaction.updateStatus();
        replan(nowNs);
        // Retention pauses while a snapshot is being received, but the space of files that it has already deleted can still be freed.
        final boolean mayRelease = (isReceiving() || received.isActive()) && pause.allows(nowNs);
        final int released = mayRelease ? pause.charge(nowNs, store.releaseRemovedFiles(nowNs)) : 0;
        return work + released + readAhead.doWork() + outcomes.doWork(log.firstIndex()) +
            storage.snapshotRemoval().doWork(nowNs, log.ioBudget()) + step(nowNs);
    }

    private int step(final long nowNs) {
        if (local.isActive()) {
            return local.doWork(nowNs, pause);
        }
        if (isRebuilding) {
            return awaitRebuild(nowNs);
        }
        if (received.isActive()) {
            return received.doWork(nowNs, pause);
        }
        return rebuild.begin(nowNs) ? awaitRebuild(nowNs) : decide(nowNs);
    }

    private boolean isIdle() {
        return !local.isActive() && !isRebuilding;
    }

    private void replan(final long nowNs) {
        if (isIdle()) {
            takeDemands();
            // Snapshots no longer count as failing once there is nothing left to write.
            if (positions.snapshotsFailing.get() != 0 && positions.applied.get() <= store.newestIndex()) {
                positions.snapshotsFailing.set(0);
            }
        }
        final Measurements now = schedule.now;
        now.isClosing = isClosing;
        now.isFollowing = transfers != null && !transferMailbox.isLeading() && transferMailbox.leaderId() >= 0;
        now.isFallbackNeeded = isClosing || isReceiving() || store.newestIndex() > positions.applied.get() || volume.hasFailedToVerify(nowNs);
        now.writingNs = nowNs - local.begunNs();
        now.hasTooManyCopies = local.writer() != null && exceedsRateToSaveMemory && local.hasTooManyCopies();
        plannedCompaction.measure(nowNs, now, plan.continuesCompaction, compaction.isRunning());
        schedule.replan(nowNs, rebuild.snapshotIndex(), isCaptured, local.writer());
        schedule.applyLimits(nowNs, compaction);
        if (transfers != null) {
            transfers.limitIncrements(plan.temporaryBytesMax);
            if (plan.isExhausted && now.hasUnfreedFiles && store.upkeep().hasOutdatedLease()) {
                transfers.abortSnapshots("this member needs the disk space of the snapshot, and will send a newer one");
            }
        }
        if (plan.isUnthrottled) {
            pause.reset();
            storage.snapshotRemoval().hurry();
        }
        if (now.isClosing) {
            store.upkeep().onClosing();
        }
    }

    private void takeDemands() {
        local.demands.accept();
        // Renew the request while callers are waiting. The history drops it if there is nothing to write, for example while a received snapshot is
        // ahead of the state.
        if (transfers != null && transfers.takeSnapshotWanted() || local.demands.isWaiting()) {
            history.demand();
        }
    }

    private void onDamage(final SnapshotFinding finding) {
        Scrubber.report(finding, statistics);
        history.demand();
    }

    private int awaitRebuild(final long nowNs) {
        final boolean isOver = rebuild.end();
        if (isOver) {
            schedule.onRestored(storage.state(), nowNs);
        }
        isRebuilding = !isOver;
        isIncomplete = rebuild.isIncomplete();
        return isOver ? 1 : 0;
    }

    private int decide(final long nowNs) {
        final long applied = positions.applied.get();
        if (local.demands.isWaiting() && applied == store.newestIndex()) {
            store.newest().ifPresentOrElse(local.demands::complete,
                () -> local.demands.fail(new SnapshotException("no entry was applied here yet: there is nothing to take a snapshot of")));
            return 1;
        }
        if (!isReceiving() && volume.removeDamaged(nowNs) > 0) {
            return 1;
        }
        final int compacted = isReceiving() ? 0 : compaction.doWork(applied);
        if (plan.action == Plan.Action.SNAPSHOT) {
            if (!isReceiving()) {
                // Run retention now, because back-to-back snapshots leave no other time for it.
                store.removeExpendable();
            }
            local.begin(plan.reason, nowNs);
            return 1;
        }
        final int reclaimed = isReceiving() || isClosing ? 0 : reclaim(nowNs);
        readers.update(nowNs, storage.cache().missCount(), isUpkeepOptional());
        final boolean mayTidy = !isReceiving() && !isClosing && pause.allows(nowNs) && readers.allows(nowNs);
        return compacted + reclaimed + (mayTidy ? readers.charge(nowNs, pause.charge(nowNs, tidy(nowNs))) : 0);
    }

    /** Returns true if nobody waits for compaction or retention. A state that fits in the cache is excluded, because warming it ends its misses. */
    private boolean isUpkeepOptional() {
        return schedule.now.isIdle && !plan.isShortOfSpace && !compaction.isRunning() && storage.state().tables().arena().memory().exceedsCache();
    }

    private int reclaim(final long nowNs) {
        final boolean isLogCurrent = store.newestIndex() <= positions.applied.get();
        if (plan.isShortOfSpace && isLogCurrent) {
            volume.releaseTrailingLog(nowNs);
        }
        if (plan.action == Plan.Action.COMPACT && !compaction.isRunning()) {
            return plannedCompaction.begin(plan.reason);
        }
        if (plan.action == Plan.Action.KEEP_FALLBACK) {
            volume.setFallbackDropped(false, schedule.now.freeBytes);
            return 1;
        }
        if (plan.action == Plan.Action.DROP_FALLBACK && volume.tryDropFallback(nowNs, schedule.now.freeBytes)) {
            store.removeExpendable();
            volume.releaseTrailingLog(nowNs);
            volume.onReleased(nanoClock.nanoTime());
            return 1;
        }
        return 0;
    }

    /** Returns true while a snapshot is being received. Retention must pause then, or it could delete that snapshot's base. */
    private boolean isReceiving() {
        return transfers != null && transfers.receiver().isActive();
    }

    /** Runs compaction and retention continuously while they have work, and otherwise polls them every 100 ms and scrubs in between. */
    private int tidy(final long nowNs) {
        final boolean isUrgent = plan.isShortOfSpace && !store.upkeep().isSettled();
        if (nowNs - nextTidyNs < 0 && !isUrgent) {
            final int scrubbed = scrubber.doWork(nowNs);
            if (scrubber.takeDamaged()) {
                history.demand();
            }
            return scrubbed;
        }
        final int work = store.doWork(nowNs);
        nextTidyNs = work > 0 || store.upkeep().isRewriting() ? nowNs : nowNs + TIDY_INTERVAL_NS;
        if (store.newestIndex() <= positions.applied.get()) {
            release.request();
        }
        return work;
    }

    /** Frees the log and the older snapshots that a newly published snapshot has made unnecessary. */
    private void onPublished(final long nowNs) {
        release.request();
        if (plan.isShortOfSpace && !isReceiving()) {
            store.removeExpendable();
            volume.releaseTrailingLog(nowNs);
        }
        volume.onReleased(nowNs);
    }

    /** Stops throttling the reads of a snapshot installation, so that they do not delay shutdown. Any thread may call this. */
    public void hurry() {
        isStopping = true;
    }

    @Override
    public void onClose() {
        closed = true;
        try {
            readAhead.close();
            scrubber.close();
            outcomes.close();
            CloseHelper.close(sleepWatch);
            received.dropAssembly();
            if (transfers != null) {
                transfers.close();
            }
            local.cancel();
        } finally {
            local.demands.fail(endCause("the snapshot was published"));
            refuseDemands();
            compaction.fail(endCause("the compaction was done"));
        }
    }

    /** Releases any state that the Applier captured after this agent had stopped. Call it after all agents have stopped. */
    public void abandon() {
        rebuild.abandon();
        IncrementPreparer.release(handover);
        IncrementPreparer.release(incrementHandover);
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

    private void refuseDemands() {
        compaction.requests.refuseQueued(endCause("the compaction began"));
        local.demands.refuseQueued(endCause("the snapshot was published"));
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
        public long term() {
            return transferMailbox.term();
        }

        @Override
        public void demandSnapshot() {
            history.demand();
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
            isIncomplete = false;
        }

        @Override
        public void onInstalled() {
            transfers.receiver().onInstalled();
            release.request();
        }

        @Override
        public void onInstallFailed(final SnapshotException cause) {
            transfers.receiver().onInstallFailed(cause);
        }
    }
}
