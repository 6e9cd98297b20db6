package io.cairn.engine.pipeline;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.local.BlockedCallers;
import io.cairn.engine.pipeline.local.CycleArbiter;
import io.cairn.engine.pipeline.local.LocalWrites;
import io.cairn.engine.pipeline.local.WriteWindow;
import io.cairn.engine.pipeline.mailbox.ApplierRequests;
import io.cairn.engine.pipeline.mailbox.SyncerRequests;
import io.cairn.engine.pipeline.replication.MemberControl;
import io.cairn.engine.pipeline.replication.MemberCore;
import io.cairn.engine.pipeline.replication.MemberSettings;
import io.cairn.engine.pipeline.report.AgentReports;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.report.EngineStatistics;
import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.pipeline.ring.RingRewind;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.pipeline.snapshotter.SnapshotterAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import io.cairn.engine.storage.NodeSettings;
import io.cairn.engine.storage.NodeStorage;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.state.StateAdmission;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.BitUtil;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.LongConsumer;

/**
 * Connects a node's Sequencer, Syncer, Applier and Snapshotter with rings and positions, and runs them. Clients submit requests through
 * {@link #ingress()} and receive replies through {@link #clients()}.
 *
 * <p>Owner: the thread that starts and closes the engine. In invoker mode an application thread calls {@link #doWork()}.
 */
public final class Pipeline implements AutoCloseable {
    private static final int CLIENTS_MAX = 512;
    /** Asynchronous local writes wait on the heap, so their window does not grow with a ring that allows for very long records. */
    private static final int WINDOW_BYTES_MAX = 32 << 20;
    private static final int PENDING_MAX = 1 << 16;
    private static final long WAIT_NS = TimeUnit.MICROSECONDS.toNanos(50);
    private static final long SERVING_WAIT_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private final EffectiveConfiguration configuration;
    private final int commitBytesMax;
    private final boolean takesLongValues;
    private final boolean backgroundThreads;
    private final NanoClock nanoClock;
    private final NodeStorage storage;
    private final MemberSettings member;
    private final EngineFailure failure;
    private final AgentReports reports;
    private final Threading threading;
    private final Wakeup sequencerWakeup;
    private final CommandPath path;
    private final ApplierRequests applierRequests;
    private final SnapshotterAgent snapshotter;
    private final SequencerAgent sequencer;
    /** The agent that the application runs in invoker mode; null in other modes. */
    private final FailStopAgent invokerAgent;
    private final DutyCycle cycle;
    private final CycleArbiter arbiter;
    private final ViewOpener views;
    private final Shutdown shutdown;
    private final long recoveredConfigurationIndex;
    /** False from the moment that {@link #close} begins. */
    private volatile boolean isOpen = true;
    /** True once {@link #start} has succeeded. Until then no caller runs the engine through {@link #runOnCaller}. */
    private volatile boolean isStarted;
    /** True once all agents have stopped; {@link #isOpen} is then false. It is set before the memory of the rings is freed. */
    private volatile boolean hasEnded;
    /** In invoker mode, the thread that last ran the engine, or else the one that launched it. */
    private volatile Thread invoker = Thread.currentThread();

    /**
     * Creates the agents without starting them.
     *
     * @param storage must be open. The caller closes it after closing the pipeline.
     * @param failure records the first exception of any agent.
     * @param member this node's cluster settings. The pipeline closes its transport.
     */
    public Pipeline(
        final NodeSettings settings,
        final NodeStorage storage,
        final EngineFailure failure,
        final EngineStatistics statistics,
        final MemberSettings member) {
        this.storage = storage;
        this.failure = failure;
        this.member = member;
        configuration = settings.configuration();
        commitBytesMax = settings.commitBytesMax();
        takesLongValues = settings.takesLongValues();
        backgroundThreads = settings.backgroundThreads();
        nanoClock = settings.nanoClock();
        reports = new AgentReports(new PipelineCounts(), statistics, failure);
        threading = new Threading(settings, member.transport(), reports);
        sequencerWakeup = threading.sequencerWakeup;
        final MemberCore core = MemberCore.start(member, storage, nanoClock.nanoTime());
        recoveredConfigurationIndex = core.configurations.index();
        path = newPath(settings.hooks().pendingCommandsMax(PENDING_MAX));
        applierRequests = new ApplierRequests(threading.applierWakeup);
        final SyncerRequests syncerRequests = new SyncerRequests(threading.syncerWakeup);
        snapshotter = new SnapshotterAgent(
            settings, storage, member.transport(), member.selfId(), path.positions(), syncerRequests, applierRequests, reports);
        sequencer = new SequencerAgent(settings, core, path, syncerRequests, applierRequests, snapshotter.transferMailbox(), reports);
        final ApplierAgent applier = new ApplierAgent(settings, storage, core.stateConfiguration(), path, applierRequests, syncerRequests, reports);
        final BlockedCallers callers = threading.waitsForCallers() && backgroundThreads ? new BlockedCallers() : null;
        final boolean syncsInline = !threading.isSyncerThreaded();
        final SyncerAgent syncer = new SyncerAgent(
            settings, storage, syncerRequests, sequencerWakeup, statistics, syncsInline, callers == null ? () -> 0 : callers::count);
        cycle = new DutyCycle(
            threading.mode == ThreadingMode.SHARED ? "cairn-sequencer-applier" : "cairn-engine", sequencer,
            syncsInline ? syncer : null, applier, new SequencerTurns(settings, storage, sequencer, failure), path.localWrites(), failure,
            runsOnCallers() || !backgroundThreads);
        arbiter = new CycleArbiter(cycle, path, failure, sequencerWakeup, callers, commitsWaitForFsync());
        views = new ViewOpener(this, storage, applierRequests, cycle, arbiter, member.transport() != null);
        invokerAgent = threading.compose(path, cycle, arbiter, syncer, snapshotter, storage.log().allocator());
        final long timeoutNs = configuration.durationNs(ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT);
        shutdown = new Shutdown(path, storage.log(), snapshotter, failure, member.transport() != null, timeoutNs, this::doWork);
    }

    private boolean commitsWaitForFsync() {
        return configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP;
    }

    private CommandPath newPath(final int pendingMax) {
        final int ingressBytes = (int)configuration.sizeBytes(ConfigKeys.INGRESS_RING_SIZE);
        final int replyBytes = (int)configuration.sizeBytes(ConfigKeys.REPLY_RING_SIZE);
        final PageArena arena = storage.state().tables().arena();
        final ClientRegistry clients = new ClientRegistry(
            CLIENTS_MAX, replyBytes, threading.isApplierInline(), configuration.setting(ConfigKeys.REPLY_RING_SIZE).isSetByUser());
        final PipelinePositions positions = new PipelinePositions(storage.log().lastIndex(), storage.appliedIndex());
        positions.committed.set(storage.knownCommitIndex());
        return new CommandPath(
            new ManyToOneRingBuffer(newRingMemory(ingressBytes)),
            new LocalWrites(),
            member.remoteClients() == null ? null : member.remoteClients().open(clients, reports.counts()),
            RingRewind.newRing(newRingMemory(ingressBytes), true),
            new PendingCommands(pendingMax, positions.applied::get),
            StateAdmission.limitedBy(arena, storage.stateLimit()),
            clients,
            positions);
    }

    private UnsafeBuffer newRingMemory(final int capacity) {
        return RingMemory.allocate(
            BitUtil.findNextPositivePowerOfTwo(capacity) + RingBufferDescriptor.TRAILER_LENGTH, ConfigKeys.INGRESS_RING_SIZE.name(),
            configuration.setting(ConfigKeys.INGRESS_RING_SIZE).isSetByUser());
    }

    /**
     * Starts the threads. A single node also elects itself and replays its log before this returns.
     *
     * @throws EngineException if an agent fails during startup.
     */
    public void start() {
        if (member.transport() == null) {
            sequencer.campaign();
        }
        if (!backgroundThreads && threading.mode != ThreadingMode.INVOKER) {
            throw new EngineException("without background threads the threading mode must be invoker, not " + threading.mode);
        }
        threading.start();
        if (invokerAgent != null) {
            invokerAgent.onStart();
        }
        if (member.transport() == null) {
            awaitServing();
        }
        isStarted = true;
    }

    /**
     * Checks that the engine is running. Any thread may call this.
     *
     * @throws EngineException if the engine is closed or has failed.
     */
    public void checkRunning() {
        if (failure.isFailed()) {
            throw new EngineException("the engine failed: " + describe(failure.cause()), failure.cause());
        }
        if (hasEnded) {
            throw new EngineException("the engine is closed");
        }
    }

    private static String describe(final Throwable cause) {
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    private void awaitServing() {
        final long startNs = System.nanoTime();
        while (path.positions().servingIndex.get() == 0 || path.positions().applied.get() < path.positions().servingIndex.get()) {
            if (invokerAgent == null) {
                // A replay can take seconds, and frequent polling would take processor time from it.
                checkRunning();
                LockSupport.parkNanos(Math.min(SERVING_WAIT_NS, WAIT_NS + (System.nanoTime() - startNs) / 16));
            } else {
                awaitStep();
            }
        }
    }

    private void awaitStep() {
        checkRunning();
        if (doWork() == 0 && runOnCaller() == 0) {
            pause();
        }
    }

    /** Parks briefly while another thread makes progress. Without background threads there is nothing to wait for. */
    private void pause() {
        if (backgroundThreads) {
            LockSupport.parkNanos(WAIT_NS);
        }
    }

    /** In invoker mode, runs one duty cycle on the calling thread; otherwise does nothing. Returns the amount of work done. */
    public int doWork() {
        if (invokerAgent == null || hasEnded()) {
            return 0;
        }
        if (!isOnInvokersThread()) {
            invoker = Thread.currentThread();
        }
        final int work = arbiter.run(invokerAgent);
        if (failure.isFailed()) {
            // Fail the pending control requests.
            control().end();
        }
        return work;
    }

    /** Returns true in invoker mode on the thread that drives the engine. A call that other threads may make too runs the engine only then. */
    public boolean isOnInvokersThread() {
        return invokerAgent != null && invoker == Thread.currentThread();
    }

    /** Returns true if waiting callers run the engine themselves, through {@link #runOnCaller()}. */
    public boolean runsOnCallers() {
        return threading.mode == ThreadingMode.CALLERS;
    }

    /** In {@code callers} mode, runs one duty cycle on a waiting thread if the {@link CycleArbiter} allows it. Returns the amount of work done. */
    public int runOnCaller() {
        return runsOnCallers() && isStarted ? arbiter.tryRunCycle() : 0;
    }

    /**
     * Returns a writer for the stores of a single node, in {@code callers} mode or without background threads.
     *
     * @param isServing returns false once writes must be refused.
     */
    public LocalWriter localWriter(final BooleanSupplier isServing, final CycleArbiter.Scheduler scheduler) {
        final WriteWindow window = new WriteWindow(
            (int)configuration.integer(ConfigKeys.CLIENT_INFLIGHT_MAX), Math.min(WINDOW_BYTES_MAX, path.ingress().capacity()));
        return new LocalWriter(cycle, arbiter, window, isServing, commitsWaitForFsync(), scheduler);
    }

    /** Returns a reader of a custom state machine in {@code callers} mode. */
    public MachineReader localReader() {
        return new LocalReader(cycle, arbiter, this::isOpen);
    }

    /** Registers a client in this process and returns its channel. */
    public ClientChannel register(final int inFlightMax) {
        final ClientChannel channel = path.clients().register(inFlightMax);
        channel.recordBytesMax(commitBytesMax);
        channel.allowLongMessages(takesLongValues);
        channel.loadGauge(threading.callerGauge());
        channel.groupCommitArbiter(runsOnCallers() && threading.waitsForCallers() ? arbiter : null);
        return channel;
    }

    /** Returns true until closing begins or an agent fails. */
    public boolean isOpen() {
        return isOpen && !failure.isFailed();
    }

    /** Returns true once the agents have stopped or failed, after which no more replies arrive. */
    public boolean hasEnded() {
        return hasEnded || failure.isFailed();
    }

    public ThreadingMode threadingMode() {
        return threading.mode;
    }

    public ManyToOneRingBuffer ingress() {
        return path.ingress();
    }

    public ClientRegistry clients() {
        return path.clients();
    }

    /** Wakes the Sequencer. Call it after writing a request into the ingress ring. */
    public void signalIngress() {
        sequencerWakeup.signal();
    }

    /** Returns true while this node is the leader and has committed an entry in its term. */
    public boolean isLeader() {
        return path.positions().leading.get() != 0 && !hasEnded();
    }

    /** Returns true if {@link #close()} would wait for the current thread, so that another thread must close the engine. */
    public boolean isOnAgentsThread() {
        return threading.isCurrent() || snapshotter.isMachineThread() || arbiter.isCurrentThreadInEngine() || failure.isHandlerThread();
    }

    /** Returns a bit mask of the members that this leader has not heard from recently. */
    public long unreachableMembers() {
        return snapshotter.transferMailbox().unreachableMembers();
    }

    public long appendedIndex() {
        return path.positions().appended.get();
    }

    public PipelinePositions positions() {
        return path.positions();
    }

    public long committedIndex() {
        return path.positions().committed.get();
    }

    public long appliedIndex() {
        return path.positions().applied.get();
    }

    /** Returns the index of the last configuration entry that the log had at the start, or else that of the restored snapshot. */
    public long recoveredConfigurationIndex() {
        return recoveredConfigurationIndex;
    }

    /** Returns the log time of the snapshot from which the current state was restored. */
    public long restoredTimestampMs() {
        return storage.state().timestampMs();
    }

    /** Returns the number of local writes accepted so far. It is exact only while no other thread writes. */
    public long localWriteCount() {
        return path.localWrites().finishedCount() + path.localWrites().unfinishedCount();
    }

    /** Returns the index of the last appended entry, published or not, in an engine without threads. */
    public long lastAssignedIndex() {
        return sequencer.lastAssignedIndex();
    }

    public long queryDepthBytes() {
        return path.queries().size();
    }

    public PipelineCounts counts() {
        return reports.counts();
    }

    /**
     * Requests a snapshot. Any thread may call this, except in invoker mode, where only the thread that runs the engine may.
     *
     * @return a future for the manifest of the published snapshot.
     */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        return takeSnapshot(null);
    }

    /** Like {@link #takeSnapshot()}. The listener, if any, gets the snapshot's index on the Snapshotter, once the state is frozen. */
    public CompletableFuture<SnapshotManifest> takeSnapshot(final LongConsumer onFrozen) {
        if (hasEnded()) {
            return CompletableFuture.failedFuture(new SnapshotException(
                "the engine " + (failure.isFailed() ? "has failed" : "is closed") + ": no snapshot can be taken"));
        }
        return snapshotter.takeSnapshot(onFrozen);
    }

    /** Requests a compaction. Any thread may call this, except in invoker mode, where only the thread that runs the engine may. */
    public CompletableFuture<CompactionStatus> compact() {
        return snapshotter.compact();
    }

    /** Returns the progress of the running compaction, or the result of the last one. */
    public CompactionStatus compactionStatus() {
        return snapshotter.compactionStatus();
    }

    /** Estimates how long log replay would take if the node restarted now. */
    public long expectedReplayNs() {
        return snapshotter.expectedReplayNs();
    }

    /**
     * Pins a version of the key-value state that includes every command acknowledged before this call. Any thread may call this, except in invoker
     * mode, where only the thread that runs the engine may.
     *
     * @return the view. Close it promptly, because it prevents pages from being reused.
     * @throws EngineException if the engine is closed or has failed.
     */
    public ReadView readView() {
        return views.open();
    }

    /** Like {@link #readView}, for any thread: in invoker mode it may wait for the application's next duty cycle, while {@code mayWait} holds. */
    public ReadView readViewWithoutDriving(final BooleanSupplier mayWait) {
        return views.open(false, mayWait);
    }

    /**
     * Stops this member from campaigning. A leader also transfers its leadership, and waits up to two election timeouts for that. Call it before
     * {@link #close}; in invoker mode, on the thread that runs the engine.
     */
    public void giveUpLeadership() {
        if (member.transport() == null || !backgroundThreads) {
            return;
        }
        // Commands that still wait for their turn would be refused from here on.
        final long acceptedPosition = path.ingress().producerPosition();
        awaitAsLeader(acceptedPosition, false);
        control().retire();
        sequencerWakeup.signal();
        awaitAsLeader(0, true);
    }

    /** Waits briefly until the ingress ring is consumed up to a position and, if asked, this member has retired. The heap may be full. */
    private void awaitAsLeader(final long ingressPosition, final boolean awaitsRetirement) {
        final long startNs = nanoClock.nanoTime();
        final long waitMaxNs = 2 * configuration.durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX);
        while (isOpen() && isLeader() && nanoClock.nanoTime() - startNs < waitMaxNs) {
            final boolean isRetiring = awaitsRetirement && !control().isRetired();
            if (!isRetiring && path.positions().ingressConsumed.get() >= ingressPosition) {
                return;
            }
            if (doWork() == 0) {
                pause();
            }
        }
    }

    /** Returns the interface for administrative requests to this member. */
    public MemberControl control() {
        return sequencer.control();
    }

    /** Stops accepting requests, finishes the accepted ones, takes a last snapshot and stops the threads. */
    @Override
    public void close() {
        isOpen = false;
        path.positions().isClosing = true;
        path.positions().writeLimit.isDisabled = true;
        sequencerWakeup.signal();
        if (path.remote() != null) {
            path.remote().stop();
        }
        try {
            while (!failure.isFailed() && !shutdown.isDrained(isLeader(), control().isChangeBlocked())) {
                if (doWork() == 0) {
                    pause();
                }
            }
            if (backgroundThreads && isStarted) {
                shutdown.takeLastSnapshot();
            }
        } finally {
            try {
                snapshotter.unthrottle();
                storage.log().allocator().unthrottle();
            } finally {
                stop();
            }
        }
    }

    /** Returns the steps of a close, for tests: the close of a hand-driven engine takes no last snapshot. */
    Shutdown shutdown() {
        return shutdown;
    }

    private void stop() {
        threading.stop();
        try {
            if (invokerAgent != null) {
                arbiter.close(invokerAgent);
            }
            control().end();
            applierRequests.digests().close();
            snapshotter.releaseHandovers();
            shutdown.refuseLateRequests();
            path.pending().release();
        } finally {
            hasEnded = true;
            path.clients().signalEnd();
            RingMemory.release(path.ingress().buffer());
            path.clients().longCommands().release();
            RingMemory.release(path.queries().buffer());
        }
    }
}
