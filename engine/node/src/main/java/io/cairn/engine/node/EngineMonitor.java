package io.cairn.engine.node;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.net.tls.MemberTls;
import io.cairn.engine.node.events.ErrorWatch;
import io.cairn.engine.node.events.EventLog;
import io.cairn.engine.node.events.LifecycleEvents;
import io.cairn.engine.node.events.NodeWatch;
import io.cairn.engine.node.events.SnapshotEvents;
import io.cairn.engine.node.events.StateWatch;
import io.cairn.engine.node.events.VolumeWatch;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.clock.ClockNotice;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.status.AgentKind;
import io.cairn.engine.status.EngineCounter;
import io.cairn.engine.status.EngineCounters;
import io.cairn.engine.status.EngineHistogram;
import io.cairn.engine.status.NodeStatus;
import io.cairn.engine.status.PrometheusEndpoint;
import io.cairn.engine.status.StatusException;
import io.cairn.engine.status.layout.HistogramRegion;
import io.cairn.engine.storage.ClockFile;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.catalog.SnapshotFinding;
import io.cairn.snapshot.plan.Reason;
import io.cairn.snapshot.store.PageCache;
import io.cairn.snapshot.store.SnapshotUpkeep;
import io.cairn.telemetry.FlightRecording;
import io.cairn.telemetry.LatencyHistogram;
import io.cairn.telemetry.MissTimes;
import io.cairn.threads.SharedTask;
import io.cairn.wal.WriteAheadLog;
import io.cairn.wal.io.system.Fallbacks;
import org.agrona.CloseHelper;
import org.agrona.concurrent.EpochClock;
import org.agrona.concurrent.errors.ErrorLogReader;
import org.agrona.concurrent.status.AtomicCounter;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * Keeps the node's counters file up to date. The agents count occurrences, such as fsyncs, as they happen. The monitor's task samples positions and
 * sizes, so that monitoring costs the data path nothing, and detects changes that should be logged as events.
 *
 * <p>The {@link ActivityScan} wakes that task ten times a second while the node is active. After that the pauses double, up to
 * {@link #IDLE_INTERVAL_NS}. The task is the node's own, because writing the file can block on the disk.
 */
public final class EngineMonitor implements AutoCloseable {
    /** The pause between the samples of an idle node. They find what changes without it, such as the volume's free space. */
    private static final long IDLE_INTERVAL_NS = TimeUnit.SECONDS.toNanos(10);
    /** Reads do not wake a node, so the monitor counts it as awake for this long after any activity. */
    private static final long QUIET_NS = TimeUnit.SECONDS.toNanos(2);

    private final NodeSettings settings;
    private final EngineCounters counters;
    private final PrometheusEndpoint prometheus;
    private final Statistics statistics;
    private final HistogramRegion histograms;
    private final EventLog events;
    private final ErrorWatch errorWatch;
    private final StateWatch stateWatch;
    private final VolumeWatch volumeWatch;
    private int fallbacksLogged;
    private NodeWatch nodeWatch;
    private SharedTask sampler;
    private ActivityScan.Node scanned;
    /** When the scan last found the node active. */
    private volatile long activeNs;
    /** True if the last sample needs another soon, even if the node stays idle. */
    private volatile boolean isSampleDue;
    private Pipeline pipeline;
    private NodeStorage storage;
    private DiskSampler disk;
    private StorageMetrics storageMetrics;
    private EngineFailure failure;
    private boolean isFailureRecorded;
    private long unrepairableRecorded;
    private boolean isClockFar;
    private MemberTls tls = MemberTls.disabled();
    /**
     * Guarded by this object's monitor. Threads that are not joined before the counters are unmapped must also hold that lock whenever they use the
     * counters.
     */
    private boolean isClosed;
    private long lastErrorCount;
    private NodeStatus lastStatus;

    private EngineMonitor(
        final EngineCounters counters,
        final PrometheusEndpoint prometheus,
        final NodeSettings settings,
        final EventLog events,
        final ErrorWatch errorWatch) {
        this.settings = settings;
        this.counters = counters;
        this.prometheus = prometheus;
        this.events = events;
        this.errorWatch = errorWatch;
        this.histograms = HistogramRegion.of(counters.reader());
        this.stateWatch = new StateWatch(events);
        this.volumeWatch = new VolumeWatch(events);
        this.statistics = new Statistics(counters, new SnapshotEvents(events), errorWatch, volumeWatch);
    }

    /**
     * Creates the counters, and starts the Prometheus endpoint if a port is configured.
     *
     * @param nodeId the member id, or 0 for a single node.
     */
    public static EngineMonitor open(final NodeSettings settings, final int nodeId, final EventLog events) {
        final EffectiveConfiguration configuration = settings.configuration();
        final int errorLogLength = (int)configuration.sizeBytes(ConfigKeys.ERROR_LOG_SIZE);
        final ErrorWatch errorWatch = new ErrorWatch(events);
        final EngineCounters counters = settings.backgroundThreads() ?
            countersIn(NodeStorage.countersFile(settings), errorLogLength, nodeId, settings.epochClock(), errorWatch) :
            EngineCounters.inMemory(errorLogLength, nodeId, settings.epochClock());
        if (settings.backgroundThreads()) {
            pollRecording(counters, errorWatch);
        }
        final int port = (int)configuration.integer(ConfigKeys.PROMETHEUS_PORT);
        try {
            return new EngineMonitor(counters, port == 0 ? null : PrometheusEndpoint.launch(
                counters.reader(), configuration.text(ConfigKeys.PROMETHEUS_BIND), port), settings, events, errorWatch);
        } catch (final RuntimeException ex) {
            counters.close();
            throw ex;
        }
    }

    private static void pollRecording(final EngineCounters counters, final ErrorWatch errorWatch) {
        try {
            FlightRecording.poll();
        } catch (final IllegalStateException ex) {
            counters.onError(ex);
            errorWatch.onError(ex);
        }
    }

    /**
     * Creates the counters file. If the disk is full, the counters are kept in memory instead, so that the node can still start and serve reads. The
     * Prometheus endpoint still exports them.
     */
    private static EngineCounters countersIn(
        final Path file, final int errorLogLength, final int nodeId, final EpochClock clock, final ErrorWatch errorWatch) {
        try {
            return EngineCounters.create(file, errorLogLength, nodeId, clock);
        } catch (final StatusException ex) {
            if (!ex.isNoSpace()) {
                throw ex;
            }
            final EngineCounters counters = EngineCounters.inMemory(errorLogLength, nodeId, clock);
            counters.onError(ex);
            errorWatch.onError(ex);
            return counters;
        }
    }

    public EngineStatistics statistics() {
        return statistics;
    }

    /** Sets the TLS state to report. Must be called before the pipeline is observed. */
    public void observe(final MemberTls observedTls) {
        tls = observedTls;
    }

    /**
     * Starts sampling the pipeline and the storage, unless background threads are disabled.
     *
     * @param memberId the member id, or {@link EventLog#NO_MEMBER} for a single node.
     */
    public void observe(final Pipeline observedPipeline, final NodeStorage observedStorage, final EngineFailure observedFailure, final int memberId) {
        pipeline = observedPipeline;
        storage = observedStorage;
        failure = observedFailure;
        statistics.maintenance = storage.snapshots().upkeep();
        set(EngineCounter.THREADING, pipeline.threadingMode().ordinal());
        set(EngineCounter.CORES, Runtime.getRuntime().availableProcessors());
        counters.flush();
        if (!settings.backgroundThreads()) {
            return;
        }
        LibraryVersions.warnings().forEach(new LifecycleEvents(events)::onDegraded);
        nodeWatch = new NodeWatch(events, pipeline, storage, memberId, System.nanoTime());
        disk = new DiskSampler(settings, storage, NodeStorage.countersFile(settings), pipeline.positions().space.holders, failure);
        storageMetrics = new StorageMetrics(counters, storage, pipeline.positions(), disk, events);
        activeNs = System.nanoTime();
        scanned = new Scanned(new NodeActivity(pipeline, storage, disk::measuredBytes));
        sampler = new SharedTask("cairn-monitor", this::sample, this::onError);
        sampler.start();
        disk.start();
        pipeline.positions().sleep.onEnd(ActivityScan::wake);
        ActivityScan.add(scanned);
    }

    private final class Scanned implements ActivityScan.Node {
        private final NodeActivity activity;

        Scanned(final NodeActivity activity) {
            this.activity = activity;
        }

        @Override
        public boolean isAsleep(final long nowNs) {
            return pipeline.positions().sleep.isAsleep() && nowNs - activeNs > QUIET_NS;
        }

        @Override
        public void onSuspend() {
            pipeline.positions().sleep.end();
        }

        @Override
        public void scan() {
            pipeline.positions().sleep.endIfUsed();
            final boolean isActive = activity.hasChanged();
            if (isActive) {
                activeNs = System.nanoTime();
                disk.onActivity(activeNs);
            }
            if (isActive || isSampleDue || errorWatch.hasErrors()) {
                sampler.wake();
            }
        }

        @Override
        public void onError(final Throwable error) {
            EngineMonitor.this.onError(error);
        }
    }

    /** Records in the counters that the node failed during startup, before sampling began. */
    public void onStartFailed(final Throwable cause) {
        sampleFallbacks();
        counters.onError(cause);
        set(EngineCounter.NODE_STATE, EngineCounter.STATE_FAILED);
        counters.flush();
    }

    private long sample() {
        try {
            sampleOnce();
            counters.flush();
            pollEvents();
            isSampleDue = nodeWatch != null && nodeWatch.needsEveryTick();
        } catch (final OutOfMemoryError ex) {
            // Survive a temporary lack of heap. The next sample tries again.
            isSampleDue = true;
        }
        // Longer than the scan's interval, so that an active node is not sampled twice in one.
        return Math.max(2 * ActivityScan.INTERVAL_NS, Math.min(IDLE_INTERVAL_NS, System.nanoTime() - activeNs));
    }

    private void pollEvents() {
        final long nowNs = System.nanoTime();
        errorWatch.tick(nowNs);
        if (nodeWatch != null) {
            try {
                nodeWatch.tick(nowNs);
            } catch (final RuntimeException ex) {
                // The counters matter more than the events, so report the error, stop watching for events, and keep sampling.
                nodeWatch = null;
                onError(ex);
            }
        }
    }

    private void sampleOnce() {
        final long appended = pipeline.appendedIndex();
        final long committed = pipeline.committedIndex();
        final long applied = pipeline.appliedIndex();
        final long durable = WriteAheadLog.index(storage.log().durablePosition());
        set(EngineCounter.FIRST_INDEX, storage.log().firstIndex());
        set(EngineCounter.APPENDED_INDEX, appended);
        set(EngineCounter.COMMITTED_INDEX, committed);
        set(EngineCounter.APPLIED_INDEX, applied);
        set(EngineCounter.DURABLE_INDEX, durable);
        set(EngineCounter.SYNC_QUEUE_ENTRIES, Math.max(0, appended - durable));
        set(EngineCounter.APPLY_QUEUE_ENTRIES, Math.max(0, committed - applied));
        set(EngineCounter.INGRESS_QUEUE_BYTES, pipeline.ingress().size());
        set(EngineCounter.QUERY_QUEUE_BYTES, pipeline.queryDepthBytes());
        set(EngineCounter.STATE_PINS, storage.state().tables().arena().pinsHeld());
        set(EngineCounter.REPLY_QUEUE_BYTES, pipeline.clients().replyDepthBytes());
        set(EngineCounter.CLIENTS, pipeline.clients().count());
        set(EngineCounter.INGRESS_BACK_PRESSURE, pipeline.clients().backPressuredCount());
        set(EngineCounter.REPLAY_EXPECTED, pipeline.expectedReplayNs());
        set(EngineCounter.CLUSTER_INFO, pipeline.positions().clusterId.get());
        set(EngineCounter.MEMBER_CONDITION, pipeline.control().condition().ordinal());
        sampleCounts(pipeline.counts());
        sampleHistograms(pipeline.counts());
        sampleStateUsage();
        sampleCache(storage.cache());
        set(EngineCounter.PAGES_LOST, storage.state().hasLostPages() ? 1 : 0);
        storageMetrics.sample(counters.counter(EngineCounter.STATE_LIVE).get(), System.nanoTime());
        volumeWatch.tick(System.nanoTime(), pipeline.positions().space);
        sampleFallbacks();
        if (failure.isFailed() && !isFailureRecorded) {
            set(EngineCounter.NODE_STATE, EngineCounter.STATE_FAILED);
            counters.onError(failure.cause());
            new LifecycleEvents(events).onFailed(failure.cause());
            // Set last, so that the failure is recorded again if an OutOfMemoryError interrupted the calls above.
            isFailureRecorded = true;
        } else if (!isFailureRecorded) {
            set(EngineCounter.NODE_STATE, EngineCounter.STATE_RUNNING);
        }
    }

    private void sampleHistograms(final PipelineCounts counts) {
        histograms.write(EngineHistogram.COMMIT.ordinal(), counts.commitTimes);
        histograms.write(EngineHistogram.FSYNC.ordinal(), statistics.fsyncTimes);
        histograms.write(EngineHistogram.APPLY.ordinal(), counts.applyTimes);
        if (storage.state().tables().arena().memory() instanceof MissTimes cached) {
            histograms.write(EngineHistogram.PAGE_MISS.ordinal(), cached.missTimes());
        }
    }

    private void sampleStateUsage() {
        final PageArena arena = storage.state().tables().arena();
        final int admittedPages = storage.admittedPages();
        final long usedBytes = (arena.pagesMax() - arena.availablePages()) * arena.pageSize();
        final long limitBytes = Math.max(0, admittedPages - StateAdmission.headroomFor(admittedPages)) * arena.pageSize();
        final long refusals = pipeline.counts().stateFullRefusals.get();
        set(EngineCounter.STATE_USED, usedBytes);
        set(EngineCounter.STATE_LIMIT, limitBytes);
        set(EngineCounter.STATE_FULL_REFUSALS, refusals);
        stateWatch.tick(usedBytes, limitBytes, refusals, System.nanoTime());
    }

    private void sampleCache(final PageCache cache) {
        final long misses = cache.missCount();
        final long hits = Math.max(cache.hitCount(), counters.counter(EngineCounter.CACHE_HITS).get());
        set(EngineCounter.CACHE_LIMIT, cache.capacityBytes());
        set(EngineCounter.CACHE_USED, cache.usedBytes());
        set(EngineCounter.CACHE_DIRTY, cache.dirtyBytes());
        set(EngineCounter.CACHE_HITS, hits);
        set(EngineCounter.CACHE_MISSES, misses);
        set(EngineCounter.CACHE_HIT_PERCENT, misses == 0 ? 100 : StorageMetrics.percent(hits, hits + misses));
    }

    private void sampleFallbacks() {
        while (fallbacksLogged < Fallbacks.taken().size()) {
            new LifecycleEvents(events).onDegraded(Fallbacks.taken().get(fallbacksLogged++).message());
        }
        set(EngineCounter.FALLBACKS, fallbacksLogged);
    }

    /** Records an error for an entry that no member can supply, once per entry. An operator must intervene. */
    private void recordUnrepairable(final long entry) {
        if (entry != unrepairableRecorded) {
            unrepairableRecorded = entry;
            if (entry > 0) {
                counters.onError(new EngineException(MemberControl.unrepairableText(storage.log().repairs(), entry)));
            }
        }
    }

    /** Publishes the clock offset, and records an error each time the wall clock moves far away from log time. */
    private void recordClock(final long offsetMs) {
        final boolean isFar = ClockNotice.isFar(offsetMs);
        if (isFar && !isClockFar) {
            counters.onError(new EngineException(ClockNotice.describe(offsetMs)));
        }
        isClockFar = isFar;
        set(EngineCounter.CLOCK_OFFSET, offsetMs == ClockFile.UNKNOWN ? 0 : TimeUnit.MILLISECONDS.toNanos(offsetMs));
    }

    private void sampleCounts(final PipelineCounts counts) {
        final long pageSize = storage.state().tables().arena().pageSize();
        set(EngineCounter.TERM, counts.term.get());
        set(EngineCounter.ROLE, counts.role.get());
        set(EngineCounter.LEADER, counts.leader.get());
        set(EngineCounter.LEADER_SINCE, TimeUnit.MILLISECONDS.toNanos(counts.leaderSinceMs.get()));
        set(EngineCounter.COMMANDS, counts.commands.get());
        set(EngineCounter.LOG_APPENDED, counts.commandBytes.get());
        set(EngineCounter.REFUSED, counts.refusedRequests.get());
        set(EngineCounter.LOG_BACK_PRESSURE, counts.stalledAppends.get());
        set(EngineCounter.FAULTY_RANGES, counts.faultyRanges.get());
        recordUnrepairable(counts.unrepairableEntry.get());
        recordClock(counts.clockOffsetMs.get());
        set(EngineCounter.REPAIRED_RECORDS, counts.repairedRecords.get());
        set(EngineCounter.APPLIED_ENTRIES, counts.appliedEntries.get());
        set(EngineCounter.QUERIES, counts.queries.get() + counts.localReads.sum());
        set(EngineCounter.DUPLICATES, counts.duplicates.get());
        set(EngineCounter.REPLY_BACK_PRESSURE, counts.repliesDropped.get());
        set(EngineCounter.APPLY_TIME, counts.applyTimeNs.get());
        set(EngineCounter.APPLY_TIME_MAX, counts.applyTimeMaxNs.get());
        set(EngineCounter.STATE_LIVE, counts.livePages.get() * pageSize);
        set(EngineCounter.STATE_ALLOCATED, counts.allocatedPages.get() * pageSize);
        set(EngineCounter.DIVERGENCES, counts.divergences.get());
        set(EngineCounter.MACHINE_VERSION, pipeline.positions().machineVersion.get());
        set(EngineCounter.SESSIONS, counts.sessions.get());
        set(EngineCounter.LEASES, counts.leases.get());
        set(EngineCounter.REMOTE_CLIENTS, counts.remoteClients.get());
        set(EngineCounter.CLIENT_MESSAGES_DROPPED, counts.clientMessagesDropped.get());
        set(EngineCounter.CLIENT_CONNECTIONS_REFUSED, counts.clientConnectionsRefused.get());
        set(EngineCounter.MEMBER_MESSAGES_REFUSED, counts.memberMessagesRefused.get());
        set(EngineCounter.RAFT_MESSAGES_DAMAGED, counts.raftMessagesDamaged.get());
        set(EngineCounter.RAFT_MESSAGES_MALFORMED, counts.raftMessagesMalformed.get());
        set(EngineCounter.RAFT_MESSAGES_FOREIGN, counts.raftMessagesForeign.get());
        set(EngineCounter.RAFT_MESSAGES_REJECTED, counts.raftMessagesRejected.get());
        set(EngineCounter.DATAGRAMS_REFUSED, counts.datagramsRefused.get());
        publishTls();
        set(EngineCounter.SNAPSHOT_SENT_BYTES, counts.snapshotBytesSent.get());
        set(EngineCounter.INCREMENTS_SENT, counts.incrementalsSent.get());
        set(EngineCounter.INCREMENT_SENT_BYTES, counts.incrementalBytesSent.get());
        set(EngineCounter.INCREMENTS_INSTALLED, counts.incrementalsInstalled.get());
        set(EngineCounter.INCREMENT_RECEIVED_BYTES, counts.incrementalBytesReceived.get());
        set(EngineCounter.SNAPSHOT_RECEIVED_BYTES, counts.snapshotBytesReceived.get());
        set(EngineCounter.SNAPSHOTS_SENT, counts.snapshotsSent.get());
        set(EngineCounter.SNAPSHOTS_INSTALLED, counts.snapshotsInstalled.get());
        set(EngineCounter.TRANSFER_DROPPED, counts.transferMessagesDropped.get());
    }

    /**
     * Records an error that does not stop the node. Errors reported after close, as a media driver may do, are ignored. May be called from any
     * thread.
     */
    public synchronized void onError(final Throwable error) {
        if (!isClosed) {
            counters.onError(error);
            errorWatch.onError(error);
        }
    }

    /** Returns the number of recorded errors, or the final count after close. May be called from any thread. */
    public synchronized long errorCount() {
        return isClosed ? lastErrorCount : counters.counter(EngineCounter.ERRORS).get();
    }

    /** Returns the current values of the counters, or their final values after close. */
    public synchronized NodeStatus status() {
        return isClosed ? lastStatus : counters.status();
    }

    public synchronized List<String> errors() {
        final List<String> errors = new ArrayList<>();
        if (!isClosed) {
            ErrorLogReader.read(counters.errorLog().buffer(), (count, first, last, text) -> errors.add(text.lines().findFirst().orElse("")));
        }
        return errors;
    }

    private void publishTls() {
        set(EngineCounter.ACCESS_REFUSALS, tls.refusals().total());
        if (tls.service() != null) {
            set(EngineCounter.TLS_MODE, tls.isRequired() ? 2 : 1);
            set(EngineCounter.TLS_EXPIRY, tls.service().timeToExpiryNs());
            set(EngineCounter.TLS_CERTIFICATE_PROBLEM, tls.service().hasCertificateProblem() ? 1 : 0);
            set(EngineCounter.TLS_HANDSHAKES, tls.service().handshakeCount());
            set(EngineCounter.TLS_KEY_UPDATES, tls.service().keyUpdateCount());
            set(EngineCounter.CLEAR_TEXT_PEERS, tls.clearTextPeers());
        }
    }

    private void set(final EngineCounter counter, final long value) {
        counters.publish(counter, value);
    }

    @Override
    public void close() {
        try {
            stopSampler();
        } finally {
            CloseHelper.closeAll(prometheus, this::closeCounters);
        }
    }

    private void stopSampler() {
        if (sampler != null) {
            ActivityScan.remove(scanned);
            sampler.close();
            // This keeps a second close from writing to the unmapped counters.
            sampler = null;
            disk.stop();
            sampleOnce();
            errorWatch.tick(System.nanoTime());
            if (!isFailureRecorded) {
                set(EngineCounter.NODE_STATE, EngineCounter.STATE_CLOSED);
            }
        }
    }

    private synchronized void closeCounters() {
        if (!isClosed) {
            lastErrorCount = counters.counter(EngineCounter.ERRORS).get();
            isClosed = true;
            try {
                lastStatus = counters.status();
            } finally {
                counters.close();
            }
        }
    }

    /** Updates counters directly on the agents' threads. Each has a single writer. Only the rare events flush them. */
    private static final class Statistics implements EngineStatistics {
        private final EngineCounters counters;
        private final SnapshotEvents snapshots;
        private final ErrorWatch errors;
        private final VolumeWatch volume;
        private final AtomicCounter fsyncs;
        private final AtomicCounter syncedEntries;
        private final AtomicCounter fsyncTime;
        private final AtomicCounter fsyncTimeMax;
        private final LatencyHistogram fsyncTimes = new LatencyHistogram();
        private final AtomicCounter[] dutyCycleMax = new AtomicCounter[AgentKind.values().length];
        /** Assigned before the agents start, which makes it visible to their threads. */
        private SnapshotUpkeep maintenance;
        /** The reason for the snapshot in progress. Owned by the Snapshotter's thread. */
        private Reason snapshotReason = Reason.NONE;
        private long copiedBytesBefore;

        private Statistics(final EngineCounters counters, final SnapshotEvents snapshots, final ErrorWatch errors, final VolumeWatch volume) {
            this.volume = volume;
            this.counters = counters;
            this.snapshots = snapshots;
            this.errors = errors;
            fsyncs = counters.counter(EngineCounter.FORCES);
            syncedEntries = counters.counter(EngineCounter.FORCED_ENTRIES);
            fsyncTime = counters.counter(EngineCounter.FORCE_TIME);
            fsyncTimeMax = counters.counter(EngineCounter.FORCE_TIME_MAX);
            for (final AgentKind agent : AgentKind.values()) {
                dutyCycleMax[agent.ordinal()] = counters.dutyCycleMax(agent);
            }
        }

        @Override
        public void onSync(final long durationNs, final int entries) {
            fsyncs.incrementRelease();
            syncedEntries.getAndAddRelease(entries);
            fsyncTime.getAndAddRelease(durationNs);
            fsyncTimeMax.proposeMaxRelease(durationNs);
            fsyncTimes.record(durationNs, 1);
        }

        @Override
        public void onSnapshotBegun(final Reason reason) {
            counters.counter(EngineCounter.SNAPSHOT_RUNNING).setRelease(1);
            counters.flush();
            snapshotReason = reason;
            copiedBytesBefore = maintenance.copiedBytes();
        }

        @Override
        public void onCacheTooSmall(final long changedBytes, final long cacheBytes) {
            snapshots.onCacheTooSmall(changedBytes, cacheBytes);
        }

        @Override
        public void onCompactionBegun(final Reason reason) {
            snapshots.onCompactionBegun(reason, maintenance.wasteBytes());
        }

        @Override
        public void onFallback(final boolean isDropped, final long freeBytes) {
            counters.counter(EngineCounter.SNAPSHOT_FALLBACK_DROPPED).setRelease(isDropped ? 1 : 0);
            counters.flush();
            snapshots.onFallback(isDropped, freeBytes);
        }

        @Override
        public void onVolume(final boolean isFull, final long freeBytes, final long reservedBytes) {
            volume.onVolume(isFull, freeBytes, reservedBytes);
        }

        @Override
        public void onSnapshot(final long durationNs, final SnapshotManifest manifest, final long diskBytes) {
            counters.counter(EngineCounter.SNAPSHOT_RUNNING).setRelease(0);
            counters.counter(EngineCounter.SNAPSHOTS).incrementRelease();
            if (manifest.isIncremental()) {
                counters.counter(EngineCounter.SNAPSHOTS_INCREMENTAL).incrementRelease();
            }
            counters.counter(EngineCounter.SNAPSHOT_DURATION).setRelease(durationNs);
            counters.counter(EngineCounter.SNAPSHOT_REASON).setRelease(snapshotReason.ordinal());
            if (snapshotReason != Reason.NONE) {
                counters.counter(StorageMetrics.snapshotsBy(snapshotReason)).incrementRelease();
            }
            counters.flush();
            snapshots.onTaken(durationNs, manifest, snapshotReason, maintenance.copiedBytes() - copiedBytesBefore, System.nanoTime());
        }

        @Override
        public void onSnapshotFailure(final Throwable cause) {
            counters.counter(EngineCounter.SNAPSHOT_RUNNING).setRelease(0);
            counters.counter(EngineCounter.SNAPSHOT_FAILURES).incrementRelease();
            counters.onError(cause);
            counters.flush();
            snapshots.onFailed(cause);
        }

        @Override
        public void onTransferEnded(
            final int peer, final long index, final long sentBytes, final boolean isIncrement, final String transferFailure) {
            if (transferFailure != null) {
                snapshots.onNotSent(peer, transferFailure);
            } else if (sentBytes > 0) {
                snapshots.onSent(peer, index, sentBytes, isIncrement);
            }
        }

        @Override
        public void onSnapshotInstalled(final long index) {
            snapshots.onInstalled(index);
        }

        @Override
        public void onDamage(final Throwable finding) {
            counters.onError(finding);
            counters.flush();
            snapshots.onDamage(finding);
        }

        @Override
        public void onRepair(final SnapshotFinding finding) {
            counters.counter(EngineCounter.SNAPSHOT_REPAIRS).incrementRelease();
            counters.flush();
            snapshots.onRepair(finding);
        }

        @Override
        public void onSnapshotNotice(final String text) {
            snapshots.onNotice(text);
        }

        @Override
        public void onScrubbed() {
            counters.counter(EngineCounter.SCRUBS).incrementRelease();
            counters.flush();
        }

        @Override
        public void onError(final Throwable cause) {
            counters.onError(cause);
            errors.onError(cause);
        }

        @Override
        public void onDutyCycleMax(final AgentKind agent, final long durationNs) {
            dutyCycleMax[agent.ordinal()].proposeMaxRelease(durationNs);
        }
    }
}
