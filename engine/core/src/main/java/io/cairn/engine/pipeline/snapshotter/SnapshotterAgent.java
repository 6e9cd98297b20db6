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
import io.cairn.engine.pipeline.link.WriteLimit;
import io.cairn.engine.raft.FeatureLevel;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeState;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.engine.storage.SimulationHooks;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotFinding;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.SnapshotRequest;
import io.cairn.snapshot.SnapshotStore;
import io.cairn.snapshot.SnapshotWriter;
import io.cairn.snapshot.pace.Pacer;
import io.cairn.snapshot.plan.Measurements;
import io.cairn.snapshot.plan.Plan;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.plan.SnapshotHistory;
import io.cairn.telemetry.Operation;
import io.cairn.telemetry.Span;
import io.cairn.wal.WriteAheadLog;
import org.agrona.CloseHelper;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.SystemNanoClock;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;

/**
 * Carries out the {@link Plan}: asks the Applier to capture the state, writes the snapshot in the background, and asks the Syncer to compact the log.
 *
 * <p>Crash safety: the log is fsynced up to the snapshot's index before writing starts, at every durability level, so a snapshot is never ahead of
 * its log. A single rename publishes the snapshot. Only then is the log compacted, up to the index that the store no longer needs. A crash between
 * these two steps leaves extra log, which the next start compacts.
 *
 * <p>A failed snapshot does not stop the node. The log is kept, the error is counted, and the snapshot is retried after a backoff.
 */
public final class SnapshotterAgent implements Agent {
    private enum State {
        IDLE, CAPTURING, FORCING, WRITING, REBUILDING
    }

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
    private final SyncerRequests syncerRequests;
    private final WriteAheadLog log;
    private final PipelinePositions positions;
    private final NodeStorage storage;
    private final EngineFailure failure;
    private final boolean isIncremental;
    private final boolean hasCustomMachine;
    /**
     * True if a snapshot may exceed its rate limit to save memory. False if commits wait for fsyncs, or if the user or a profile has set the rate.
     */
    private final boolean exceedsRateToSaveMemory;
    private final Wakeup applierWakeup;
    private final EpochClock epochClock;
    private final NanoClock nanoClock;
    private final EngineStatistics statistics;
    private final SimulationHooks hooks;
    private final Scrubber scrubber;
    private final OutcomeWriter outcomes;
    private final VolumeUpkeep volume;
    private final PlannedCompaction plannedCompaction;
    private final SnapshotSchedule schedule;
    private final LogRelease release;
    private final Compaction compaction;
    private final CacheUpkeep cache;
    private final Pacer pause;
    private final BackgroundPark park;
    private final Wakeup wakeup = new Wakeup(true);
    private final SnapshotDemands demands = new SnapshotDemands();

    /** Null on a single node. */
    private final Transfers transfers;
    private final TransferMailbox transferMailbox = new TransferMailbox();
    private final ReceivedSnapshots received;

    /** Null unless the node runs on the system clock. */
    private final SleepWatch sleepWatch;

    private final Span span = new Span(Operation.SNAPSHOT);

    private State state = State.IDLE;
    private Reason reason = Reason.NONE;
    private SnapshotWriter writer;
    private boolean hasTransferred;
    private Plan plan = new Plan();
    private long begunNs;
    private int formatVersionMax;
    private long nextTidyNs;
    /** True while the log does not continue the state, so that a snapshot from a peer is needed. */
    private volatile boolean isIncomplete;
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
        syncerRequests = syncer;
        handover = applier.snapshot();
        incrementHandover = applier.increment();
        applierWakeup = applier.wakeup();
        final PipelineCounts counts = reports.counts();
        statistics = reports.statistics();
        failure = reports.failure();
        hooks = settings.hooks();
        store = storage.snapshots();
        log = storage.log();
        epochClock = settings.epochClock();
        nanoClock = settings.nanoClock();
        isIncremental = configuration.bool(ConfigKeys.SNAPSHOT_INCREMENTAL);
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
        release = new LogRelease(configuration, log, store, syncerRequests, logNeededFrom);
        volume = new VolumeUpkeep(settings, storage, release, syncerRequests, logNeededFrom, positions, statistics);
        schedule = new SnapshotSchedule(settings, storage, volume, positions, counts);
        history = schedule.history;
        plannedCompaction = new PlannedCompaction(store, statistics);
        store.damage().reportTo(this::onDamage, message -> statistics.onError(new SnapshotException(message)));
        cache = new CacheUpkeep(storage, positions, syncer, applier, statistics);
        compaction = new Compaction(storage, history, release);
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
    }

    /** Returns the mailbox through which the Sequencer reports which peers need a snapshot. */
    public TransferMailbox transferMailbox() {
        return transferMailbox;
    }

    /**
     * Requests a snapshot now. The future completes with the published manifest, or exceptionally if the snapshot fails. Any thread may call this.
     */
    public CompletableFuture<SnapshotManifest> demand() {
        final CompletableFuture<SnapshotManifest> future = demands.add();
        wakeup.signal();
        if (closed) {
            refuseDemands();
        }
        return future;
    }

    /**
     * Requests a compaction. The future completes once the disk space has been freed, or exceptionally if the compaction fails. Any thread may call
     * this.
     */
    public CompletableFuture<CompactionStatus> compact() {
        final CompletableFuture<CompactionStatus> future = compaction.request();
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
        final boolean isBusy = state != State.IDLE || received.isActive() || isIncomplete || hasTransferred ||
            transfers != null && transfers.isActive() ||
            storage.snapshotRemoval().isFreeing() || store.upkeep().isRewriting() || plan.isShortOfSpace && !plan.isFull || compaction.isRunning();
        hasTransferred = false;
        final long parkNs = park.nextNs(isBusy);
        final long pauseNs = pause.delayNs(nanoClock.nanoTime());
        return Math.min(isBusy ? PARK_BUSY_NS : parkNs, pauseNs > 0 ? pauseNs : Long.MAX_VALUE);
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
        return work + released + outcomes.doWork(log.firstIndex()) + storage.snapshotRemoval().doWork(nowNs, log.ioBudget()) + switch (state) {
            case IDLE -> received.isActive() ? received.doWork(nowNs, pause) : cache.beginRebuild(nowNs) ? rebuild(nowNs) : decide(nowNs);
            case REBUILDING -> rebuild(nowNs);
            case CAPTURING -> awaitCapture();
            case FORCING -> awaitDurable();
            case WRITING -> pause.allows(nowNs) ? pause.charge(nowNs, write(nowNs)) : 0;
        };
    }

    private void replan(final long nowNs) {
        if (state == State.IDLE) {
            takeDemands();
            cache.forgetFailure(positions.applied.get());
        }
        final Measurements now = schedule.now;
        now.isClosing = isClosing;
        now.isFollowing = transfers != null && !transferMailbox.isLeading() && transferMailbox.leaderId() >= 0;
        now.isFallbackNeeded = isClosing || isReceiving() || store.newestIndex() > positions.applied.get() || volume.hasFailedToVerify(nowNs);
        now.writingNs = nowNs - begunNs;
        now.hasTooManyCopies = state == State.WRITING && exceedsRateToSaveMemory && cache.hasTooManyCopies();
        plannedCompaction.measure(nowNs, now, plan.continuesCompaction, compaction.isRunning());
        plan = schedule.plan(nowNs, cache.snapshotIndex(), writer);
        applyLimits(now);
    }

    private void applyLimits(final Measurements now) {
        volume.apply(now, plan);
        store.upkeep().unthrottle(plan.isUnthrottled);
        store.warming(schedule.replay.isWorthWarming());
        final WriteLimit limit = positions.writeLimit;
        limit.reason = plan.slowReason;
        limit.horizonNs = plan.horizonNs;
        limit.roomBytesMin = plan.slowRoomBytesMin;
        limit.untilBytes = schedule.logBytes + plan.slowUntilBytes;
        limit.fromBytes = schedule.logBytes + plan.slowAfterBytes;
        log.allocator().trim(now.isIdle || plan.isShortOfSpace || compaction.isReleasing());
        log.allocator().spareMemory(store.exceedsMemory());
        if (transfers != null) {
            transfers.limitIncrements(plan.temporaryBytesMax);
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
        demands.accept();
        // Renew the request while callers are waiting. The history drops it if there is nothing to write, for example while a received snapshot is
        // ahead of the state.
        if (transfers != null && transfers.takeSnapshotWanted() || demands.isWaiting()) {
            history.demand();
        }
    }

    private void onDamage(final SnapshotFinding finding) {
        Scrubber.report(finding, statistics);
        history.demand();
    }

    private int rebuild(final long nowNs) {
        final boolean isOver = cache.endRebuild();
        if (isOver) {
            schedule.onRestored(storage.state(), nowNs);
        }
        state = isOver ? State.IDLE : State.REBUILDING;
        isIncomplete = cache.isIncomplete();
        return isOver ? 1 : 0;
    }

    private int decide(final long nowNs) {
        final long applied = positions.applied.get();
        if (demands.isWaiting() && applied == store.newestIndex()) {
            store.newest().ifPresentOrElse(demands::complete,
                () -> demands.fail(new SnapshotException("no entry was applied here yet: there is nothing to take a snapshot of")));
            return 1;
        }
        if (!isReceiving() && volume.removeDamaged(nowNs) > 0) {
            return 1;
        }
        final int compacted = isReceiving() ? 0 : compaction.doWork(applied);
        if (plan.action == Plan.Action.SNAPSHOT) {
            begin(nowNs);
            return 1;
        }
        final int reclaimed = isReceiving() || isClosing ? 0 : reclaim(nowNs);
        return compacted + reclaimed + (isReceiving() || isClosing || !pause.allows(nowNs) ? 0 : pause.charge(nowNs, tidy(nowNs)));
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

    private void begin(final long nowNs) {
        if (!isReceiving()) {
            // Run retention now, because back-to-back snapshots leave no other time for it.
            store.removeExpendable();
        }
        history.begun();
        cache.onSnapshotBegun();
        begunNs = nowNs;
        reason = plan.reason;
        span.begin();
        // This format is safe for all members: the state records a feature level only once it is committed, and the snapshot captures this state or a
        // later one.
        formatVersionMax = FeatureLevel.snapshotFormat(positions.stateFeatureLevel.get());
        statistics.onSnapshotBegun(plan.reason);
        hooks.onSnapshotBegun(plan.reason);
        handover.request();
        applierWakeup.signal();
        state = State.CAPTURING;
    }

    /** Returns true while a snapshot is being received. Retention must pause then, or it could delete that snapshot's base. */
    private boolean isReceiving() {
        return transfers != null && transfers.receiver().isActive();
    }

    /** Runs compaction and retention continuously while they have work, and otherwise polls them every 100 ms and scrubs in between. */
    private int tidy(final long nowNs) {
        if (nowNs - nextTidyNs < 0) {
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

    private int awaitCapture() {
        if (handover.isFailed()) {
            final RuntimeException cause = handover.failure();
            failed(new SnapshotException("the state could not be captured for a snapshot: " + cause.getMessage(), cause));
            return 1;
        }
        if (!handover.isCaptured()) {
            return 0;
        }
        schedule.replay.onFrozen(handover.index(), handover.logBytes());
        syncerRequests.requestForce(handover.index());
        state = State.FORCING;
        return 1;
    }

    private int awaitDurable() {
        if (WriteAheadLog.index(log.durablePosition()) < handover.index()) {
            return 0;
        }
        outcomes.sync();
        final SnapshotRequest request = new SnapshotRequest(handover.index(), handover.term(), handover.timestampMs())
            .pages(storage.state().tables(), handover.pin())
            .machineSnapshot(handover.machineSnapshot())
            .createdMs(epochClock.time())
            .walChain(handover.chain())
            .configuration(handover.configuration())
            .formatVersionMax(formatVersionMax)
            .incremental(isIncremental);
        try {
            writer = store.begin(request);
            state = State.WRITING;
            release.request(handover.index());
        } catch (final SnapshotException ex) {
            failed(ex);
        }
        return 1;
    }

    private int write(final long nowNs) {
        final long damagedBefore = store.damage().damagedCount();
        final int work = store.doWork(nowNs) + writer.doWork(nowNs);
        if (writer.isDone()) {
            final SnapshotWriter done = writer;
            if (done.state() == SnapshotWriter.State.PUBLISHED) {
                published(done.manifest().orElseThrow(), nanoClock.nanoTime());
            } else if (store.damage().damagedCount() != damagedBefore) {
                // Cleaning found damage, which has been reported. The next snapshot avoids those files and answers the waiting callers.
                history.cancelled();
                finish();
            } else {
                failed(done.failure() == null ? new SnapshotException("the snapshot was cancelled") : done.failure());
            }
            return 1;
        }
        return work;
    }

    private void published(final SnapshotManifest manifest, final long nowNs) {
        history.published(manifest.index(), handover.logBytes(), store.chainBytes(manifest), nowNs);
        statistics.onSnapshot(nowNs - begunNs, manifest, store.allBytes());
        schedule.replay.onPublished();
        cache.onPublished(nowNs - begunNs);
        final boolean isCurrent = handover.isCurrent();
        finish();
        release.request();
        if (plan.isShortOfSpace && !isReceiving()) {
            store.removeExpendable();
            volume.releaseTrailingLog(nowNs);
        }
        volume.onReleased(nowNs);
        if (isCurrent) {
            demands.complete(manifest);
        }
    }

    private void failed(final SnapshotException cause) {
        history.failed(nanoClock.nanoTime());
        cache.onFailed();
        statistics.onSnapshotFailure(cause);
        compaction.fail(cause);
        finish();
        demands.fail(cause);
    }

    private void finish() {
        if (span.end()) {
            final SnapshotManifest manifest = writer == null ? null : writer.manifest().orElse(null);
            span.commit((manifest == null ? "not published, begun" : (manifest.isIncremental() ? "incremental" : "full") + " at entry " +
                manifest.index() + ", " + writer.bytesWritten() + " bytes,") + " because " + reason.text());
        }
        writer = null;
        handover.done();
        state = State.IDLE;
    }

    /** Stops throttling the reads of a snapshot installation, so that they do not delay shutdown. Any thread may call this. */
    public void hurry() {
        isStopping = true;
    }

    @Override
    public void onClose() {
        closed = true;
        try {
            scrubber.close();
            outcomes.close();
            CloseHelper.close(sleepWatch);
            received.dropAssembly();
            if (transfers != null) {
                transfers.close();
            }
            if (writer != null) {
                writer.cancel();
                finish();
            }
        } finally {
            demands.fail(endCause("the snapshot was published"));
            refuseDemands();
            compaction.fail(endCause("the compaction was done"));
        }
    }

    /** Releases any state that the Applier captured after this agent had stopped. Call it after all agents have stopped. */
    public void abandon() {
        cache.abandon();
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
        compaction.refuseRequests(endCause("the compaction began"));
        demands.refuseQueued(endCause("the snapshot was published"));
    }

    @Override
    public String roleName() {
        return "cairn-snapshotter";
    }

    private final class InstallOwner implements ReceivedSnapshots.Owner {
        @Override
        public boolean isIdle() {
            return state == State.IDLE;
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
