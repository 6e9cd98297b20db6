package io.cairn.engine.pipeline;

import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.cluster.replication.MemberControl;
import io.cairn.engine.cluster.replication.MemberCore;
import io.cairn.engine.cluster.replication.MemberSettings;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeState;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.applier.ApplierAgent;
import io.cairn.engine.pipeline.link.AgentReports;
import io.cairn.engine.pipeline.link.ApplierRequests;
import io.cairn.engine.pipeline.link.BlockedCallers;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.DirectCommand;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.EngineStatistics;
import io.cairn.engine.pipeline.link.PendingCommands;
import io.cairn.engine.pipeline.link.PipelineCounts;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.link.StackGuard;
import io.cairn.engine.pipeline.link.SyncerRequests;
import io.cairn.engine.pipeline.link.Wakeup;
import io.cairn.engine.pipeline.ring.RingMemory;
import io.cairn.engine.pipeline.sequencer.SequencerAgent;
import io.cairn.engine.pipeline.snapshotter.SnapshotterAgent;
import io.cairn.engine.pipeline.syncer.SyncerAgent;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateAdmission;
import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.SnapshotException;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.BitUtil;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.NanoClock;
import org.agrona.concurrent.UnsafeBuffer;
import org.agrona.concurrent.ringbuffer.ManyToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.OneToOneRingBuffer;
import org.agrona.concurrent.ringbuffer.RingBufferDescriptor;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The four agents over one node's storage, wired by rings and positions, and the threads that run them.
 *
 * <p>Owner: the thread that launches and closes the engine; {@link #doWork()} belongs to the application's thread in invoker mode. Clients
 * reach it through {@link #ingress()} and {@link #clients()}.
 */
public final class Pipeline implements AutoCloseable {
    private static final int CLIENTS_MAX = 512;
    private static final int PENDING_MAX = 1 << 16;
    private static final long WAIT_NS = TimeUnit.MICROSECONDS.toNanos(50);

    private final EffectiveConfiguration configuration;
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
    /** What the application's thread runs, null where the engine has threads for everything. */
    private final FailStopAgent invoked;
    /** What callers run while they wait, null where they only wait. */
    private final FailStopAgent lent;
    private final CombinerLock combinerLock;
    private final IdlePark park;
    private final Shutdown shutdown;
    private volatile boolean isOpen = true;
    private volatile boolean isStarted;
    private volatile boolean hasEnded;

    /**
     * @param settings      of the node.
     * @param storage       opened; closed by its owner, after this.
     * @param failure       where an agent's exception goes.
     * @param statistics    takes what the agents report.
     * @param member        who this node is among others; its transport is closed with the pipeline.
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
        backgroundThreads = settings.backgroundThreads();
        nanoClock = settings.nanoClock();
        reports = new AgentReports(new PipelineCounts(), statistics, failure);
        threading = new Threading(settings, member.transport(), reports);
        sequencerWakeup = threading.sequencerWakeup;
        combinerLock = threading.combinerLock;
        final MemberCore core = MemberCore.start(member, storage, nanoClock.nanoTime());
        path = newPath(settings.hooks().pendingCommandsMax(PENDING_MAX));
        applierRequests = new ApplierRequests(threading.applierWakeup);
        final SyncerRequests syncerRequests = new SyncerRequests(threading.syncerWakeup);
        snapshotter = new SnapshotterAgent(
            settings, storage, member.transport(), member.selfId(), path.positions(), syncerRequests, applierRequests, reports);
        sequencer = new SequencerAgent(settings, core, path, syncerRequests, applierRequests, snapshotter.transferMailbox(), reports);
        park = new IdlePark(settings, path, reports.counts(), combinerLock);
        final FailStopAgent callerAgent = threading.compose(
            path,
            park,
            sequencer,
            new ApplierAgent(settings, storage, core.stateConfiguration(), path, applierRequests, syncerRequests, reports),
            new SyncerAgent(settings, storage, syncerRequests, sequencerWakeup, statistics, !threading.isSyncerThreaded(), path.clients()),
            snapshotter,
            storage.log().allocator());
        final boolean isLent = backgroundThreads && threading.mode == ThreadingMode.CALLERS;
        invoked = isLent ? null : callerAgent;
        lent = isLent ? callerAgent : null;
        final long timeoutNs = configuration.durationNs(ConfigKeys.SNAPSHOT_CLOSE_TIMEOUT);
        shutdown = new Shutdown(path, storage.log(), snapshotter, failure, member.transport() != null, timeoutNs, this::doWork);
    }

    private CommandPath newPath(final int pendingMax) {
        final int ingressBytes = (int)configuration.sizeBytes(ConfigKeys.INGRESS_RING_SIZE);
        final int replyBytes = (int)configuration.sizeBytes(ConfigKeys.REPLY_RING_SIZE);
        final PageArena arena = storage.state().tables().arena();
        final int admittedPages = storage.admittedPages();
        final ClientRegistry clients = new ClientRegistry(CLIENTS_MAX, replyBytes, threading.isOneWriter());
        final PipelinePositions positions = new PipelinePositions(storage.log().lastIndex(), storage.appliedIndex());
        positions.committed.set(storage.committedFloor());
        return new CommandPath(
            new ManyToOneRingBuffer(newRingMemory(ingressBytes)),
            member.remoteClients() == null ? null : member.remoteClients().open(clients, reports.counts()),
            new OneToOneRingBuffer(newRingMemory(ingressBytes)),
            new PendingCommands(pendingMax),
            new StateAdmission(arena, StateAdmission.headroomFor(admittedPages), arena.pagesMax() - admittedPages),
            clients,
            positions);
    }

    private static UnsafeBuffer newRingMemory(final int capacity) {
        return RingMemory.allocate(
            BitUtil.findNextPositivePowerOfTwo(capacity) + RingBufferDescriptor.TRAILER_LENGTH, ConfigKeys.INGRESS_RING_SIZE.name());
    }

    /**
     * Start the threads, lead, and apply everything that is in the log.
     *
     * @throws EngineException when an agent failed meanwhile.
     */
    public void start() {
        if (member.transport() == null) {
            sequencer.stand();
        }
        if (!backgroundThreads && threading.mode != ThreadingMode.INVOKER) {
            throw new EngineException("without background threads the threading mode must be invoker, not " + threading.mode);
        }
        threading.start();
        if (invoked != null) {
            invoked.onStart();
        }
        if (member.transport() == null) {
            awaitServing();
        }
        isStarted = true;
    }

    /**
     * Any thread.
     *
     * @throws EngineException when the engine was closed, or stopped by itself.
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
        while (path.positions().serving.get() == 0 || path.positions().applied.get() < path.positions().serving.get()) {
            awaitStep();
        }
    }

    private void awaitStep() {
        checkRunning();
        if (doWork() == 0 && lend() == 0) {
            pause();
        }
    }

    /** There is nothing to do until another thread has done something: where there is no other, waiting would change nothing. */
    private void pause() {
        if (backgroundThreads) {
            LockSupport.parkNanos(WAIT_NS);
        }
    }

    /**
     * In invoker mode: one duty cycle of Sequencer, Syncer and Applier on the caller's thread. Otherwise nothing. An interrupt of that thread is the
     * application's: it is kept from whatever opens or maps a file meanwhile, which would fail, and given back.
     *
     * @return amount of work done.
     */
    public int doWork() {
        if (invoked == null || hasEnded() || !combinerLock.take()) {
            return 0;
        }
        try {
            return cycle(invoked);
        } catch (final AgentTerminationException ex) {
            // The failure is on record by now: isOpen() is false, and whoever waits is told.
            control().end();
            return 0;
        } finally {
            combinerLock.leave();
        }
    }

    /** @return true where a caller who waits does the engine's work, by {@link #lend()}. */
    public boolean isLent() {
        return lent != null;
    }

    /**
     * A thread that waits for the engine does its work meanwhile, for one duty cycle, where threads are lent; any thread. Nothing happens while
     * another one drives, or where the caller's stack has no room: then the engine's own thread is called.
     *
     * @return amount of work done.
     */
    public int lend() {
        return lend(null);
    }

    /** @return the channel of a new client in this process. */
    public ClientChannel register(final int inFlightMax) {
        final ClientChannel channel = path.clients().register(inFlightMax);
        channel.loadGauge(threading.callerGauge());
        if (lent != null) {
            channel.direct(new DirectCommand(channel.id(), this::lend));
            channel.blockedCallers(threading.gathersCallers() ? new BlockedCallers() : null);
        }
        return channel;
    }

    private int lend(final DirectCommand command) {
        if (lent == null || !combinerLock.isFree() || !isStarted || hasEnded()) {
            return 0;
        }
        if (command == null && !StackGuard.isEnough(combinerLock.lentCount())) {
            sequencerWakeup.signal();
            return 0;
        }
        if (!combinerLock.borrow()) {
            return 0;
        }
        try {
            park.onLent(command != null);
            path.pending().direct(command);
            return cycle(lent);
        } catch (final AgentTerminationException ex) {
            // On record: the engine's thread finds it and ends.
            return 0;
        } finally {
            path.pending().direct(null);
            if (combinerLock.giveBack() && !(path.isEveryRequestTaken() && path.isEverythingApplied()) || park.isLong() || hasEnded()) {
                sequencerWakeup.signal();
            }
            path.clients().signalReplies();
        }
    }

    /** With the lock: one duty cycle on the caller's thread, whose interrupts are the application's. */
    private int cycle(final FailStopAgent agent) {
        final boolean interrupted = Thread.interrupted();
        try {
            // Looked at again: the engine may have been closed, and its memory be gone, before the lock was had.
            return hasEnded ? 0 : agent.doWork();
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** @return true until close begins or an agent fails. */
    public boolean isOpen() {
        return isOpen && !failure.isFailed();
    }

    /** @return true once the agents have stopped, so that nothing more is answered. */
    public boolean hasEnded() {
        return hasEnded || failure.isFailed();
    }

    /** @return how agents are run. */
    public ThreadingMode threadingMode() {
        return threading.mode;
    }

    /** @return where requests go. */
    public ManyToOneRingBuffer ingress() {
        return path.ingress();
    }

    /** @return who is connected. */
    public ClientRegistry clients() {
        return path.clients();
    }

    /** After a request was written into the ingress ring: wakes a parked Sequencer. */
    public void signalIngress() {
        sequencerWakeup.signal();
    }

    /** @return true while this member leads and serves. */
    public boolean isLeader() {
        return path.positions().leading.get() != 0 && !hasEnded();
    }

    /** @return true on a thread that {@link #close()} waits for: another one has to close then. */
    public boolean isOnAgentsThread() {
        return threading.isCurrent() || combinerLock.isMine();
    }

    /** @return mask of the members that this one, as leader, does not hear. */
    public long unheard() {
        return snapshotter.transferMailbox().unheard();
    }

    /** @return last entry published in the log. */
    public long appendedIndex() {
        return path.positions().appended.get();
    }

    /** @return how far each agent is. */
    public PipelinePositions positions() {
        return path.positions();
    }

    /** @return last entry that is committed. */
    public long committedIndex() {
        return path.positions().committed.get();
    }

    /** @return last entry applied. */
    public long appliedIndex() {
        return path.positions().applied.get();
    }

    /** @return log time of the snapshot from which the state in use was restored. */
    public long restoredTimestampMs() {
        return storage.state().timestampMs();
    }

    /** @return bytes waiting in the ingress ring. */
    public long ingressDepthBytes() {
        return path.ingress().size();
    }

    /** @return bytes waiting in the ring of queries from Sequencer to Applier. */
    public long queryDepthBytes() {
        return path.queries().size();
    }

    /** @return what the agents counted. */
    public PipelineCounts counts() {
        return reports.counts();
    }

    /**
     * Any thread (the driving one in invoker mode): a snapshot now.
     *
     * @return completes with what was published.
     */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        if (hasEnded()) {
            return CompletableFuture.failedFuture(new SnapshotException(
                "the engine " + (failure.isFailed() ? "has failed" : "is closed") + ": no snapshot can be taken"));
        }
        return snapshotter.demand();
    }

    /**
     * Any thread (the driving one in invoker mode): a compaction now.
     *
     * @return completes when it is done.
     */
    public CompletableFuture<CompactionStatus> compact() {
        return snapshotter.compact();
    }

    /** @return progress of the compaction that runs, or the result of the last one. */
    public CompactionStatus compactionStatus() {
        return snapshotter.compactionStatus();
    }

    /** @return how long a restart would replay now. */
    public long expectedReplayNs() {
        return snapshotter.expectedReplayNs();
    }

    /**
     * A pinned version of the key-value state that includes every command acknowledged before this call. Any thread, but the driving one in
     * invoker mode.
     *
     * @return the view; close it soon, it keeps pages from being reused.
     * @throws EngineException when the engine is closed or has failed.
     */
    public ReadView readView() {
        checkRunning();
        ReadView view = null;
        NodeState state = null;
        // A state that is being replaced cannot be viewed any more; the one that takes its place can.
        while (isOpen && view == null && state != storage.state()) {
            state = storage.state();
            state.views().expectReaders(1);
            try {
                awaitFreeze();
                view = isOpen && state == storage.state() ? state.views().open() : null;
            } finally {
                state.views().expectReaders(-1);
            }
        }
        if (view == null) {
            throw new EngineException("the engine is closed: no state can be viewed any more");
        }
        return view;
    }

    private void awaitFreeze() {
        final long ticket = applierRequests.views().request();
        while (isOpen && !applierRequests.views().isServed(ticket)) {
            if (member.transport() != null && path.positions().rebuiltIndex.get() >= 0) {
                throw new EngineException("this member is rebuilding its state after a damaged page: try again, or ask another member");
            }
            // Each time: the Applier parks again if read.view.interval has not passed yet.
            applierRequests.wakeup().signal();
            awaitStep();
        }
    }

    /**
     * A member stops campaigning. A leader also gives up leadership, and waits for that. Before {@link #close}; on the thread that drives in invoker
     * mode.
     */
    public void handOver() {
        if (member.transport() == null || !backgroundThreads) {
            return;
        }
        control().retire();
        sequencerWakeup.signal();
        final long startNs = nanoClock.nanoTime();
        final long patienceNs = 2 * configuration.durationNs(ConfigKeys.CLUSTER_ELECTION_TIMEOUT_MAX);
        while (isOpen() && isLeader() && !control().isRetired() && nanoClock.nanoTime() - startNs < patienceNs) {
            if (doWork() == 0) {
                pause();
            }
        }
    }

    /** @return what may be asked of this member besides commands. */
    public MemberControl control() {
        return sequencer.control();
    }

    /** Take no more requests, finish those taken, take a last snapshot, stop the threads. */
    @Override
    public void close() {
        isOpen = false;
        path.positions().writeLimit.isLifted = true;
        sequencerWakeup.signal();
        if (path.remote() != null) {
            path.remote().stop();
        }
        try {
            while (!failure.isFailed() && !shutdown.isDrained(isLeader())) {
                if (doWork() == 0) {
                    pause();
                }
            }
            if (backgroundThreads && isStarted) {
                shutdown.takeLastSnapshot();
            }
        } finally {
            try {
                snapshotter.hurry();
                storage.log().allocator().hurry();
            } finally {
                stop();
            }
        }
    }

    private void stop() {
        threading.stop();
        try {
            if (invoked != null) {
                combinerLock.keep();
                invoked.onClose();
            }
            control().end();
            applierRequests.digests().close();
            snapshotter.abandon();
            shutdown.refuseLate();
        } finally {
            hasEnded = true;
            path.clients().signalEnd();
            RingMemory.release(path.ingress().buffer());
            RingMemory.release(path.queries().buffer());
        }
    }
}
