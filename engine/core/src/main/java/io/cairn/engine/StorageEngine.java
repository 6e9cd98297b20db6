package io.cairn.engine;

import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.CompactionStatus;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.cluster.replication.MemberControl;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.Durability;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.config.ThreadingMode;
import io.cairn.engine.embedded.ClientLink;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.LocalReads;
import io.cairn.engine.embedded.SessionOpening;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.gateway.AdminHandler;
import io.cairn.engine.node.EngineMonitor;
import io.cairn.engine.node.LibraryVersions;
import io.cairn.engine.node.backup.BackupSession;
import io.cairn.engine.node.backup.NodeSource;
import io.cairn.engine.node.changes.LogChanges;
import io.cairn.engine.node.events.EventLog;
import io.cairn.engine.node.events.LifeEvents;
import io.cairn.engine.node.events.SecurityEvents;
import io.cairn.engine.node.storage.NodeSettings;
import io.cairn.engine.node.storage.NodeStorage;
import io.cairn.engine.pipeline.Pipeline;
import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.EngineFailure;
import io.cairn.engine.pipeline.link.HeapWait;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import io.cairn.engine.rpc.server.AdminServer;
import io.cairn.engine.rpc.server.ChangeService;
import io.cairn.engine.rpc.server.CompactionService;
import io.cairn.engine.rpc.server.DigestService;
import io.cairn.engine.rpc.server.MemberProperties;
import io.cairn.engine.rpc.server.VersionService;
import io.cairn.engine.status.NodeStatus;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.ViewVersion;
import io.cairn.fsm.ReadView;
import io.cairn.snapshot.SnapshotManifest;
import org.agrona.CloseHelper;
import org.agrona.DirectBuffer;
import org.agrona.LangUtil;

import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * An embedded node: one data directory, opened.
 *
 * <pre>{@code
 * try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(Path.of("data")));
 *      KeyValueStore store = engine.keyValueStore()) {
 *     store.put("key".getBytes(UTF_8), "value".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>Threads: any thread may create clients, views and streams; each documents its own thread safety. In invoker mode one thread of the
 * application drives the engine with {@link #doWork()} and uses all of its clients.
 *
 * <p>Errors: {@link EngineException} from {@link #launch} when the directory cannot be opened. A broken invariant or a failed fsync later
 * stops the engine: requests answer {@link ReplyStatus#CLOSED}, {@link #failure()} gives the cause, and acknowledged writes are safe.
 */
public final class StorageEngine implements AutoCloseable {
    private static final long CATCH_UP_NS = TimeUnit.SECONDS.toNanos(30);
    private static final long CATCH_UP_PAUSE_NS = TimeUnit.MICROSECONDS.toNanos(100);

    private final EffectiveConfiguration configuration;
    private final NodeStorage storage;
    private final Pipeline pipeline;
    private final EngineMonitor monitor;
    private final EventLog events;
    private final ClusterNetwork network;
    private final EngineFailure failure;
    private final AdminServer administration;
    private final NodeSource backupSource;
    private final LocalReads localReads;
    private final StoreGroup stores;
    private final Set<ChangeStream> streams = ConcurrentHashMap.newKeySet();
    private final HeapWait heap = new HeapWait();
    /** What {@link #close} does, in order. Allocated ahead, because the heap may be full then. */
    private final AutoCloseable[] shutdown;
    private volatile boolean launched;
    private volatile boolean closed;
    /** Counted down when close has released everything. */
    private final CountDownLatch open = new CountDownLatch(1);

    private StorageEngine(final NodeSettings settings, final ClusterContext cluster) {
        configuration = settings.configuration();
        failure = new EngineFailure(settings.failureHandler());
        ClusterNetwork.check(cluster, configuration);
        final long startNs = System.nanoTime();
        storage = NodeStorage.open(settings);
        final int memberId = cluster == null ? EventLog.NO_MEMBER : cluster.memberId();
        EventLog openedEvents = null;
        EngineMonitor openedMonitor = null;
        Pipeline startedPipeline = null;
        ClusterNetwork openedNetwork = null;
        try {
            openedEvents = settings.backgroundThreads() ? EventLog.open(memberId) : EventLog.silent();
            new LifeEvents(openedEvents).onOpened(settings.dataDirectory(), storage, System.nanoTime() - startNs);
            settings.threads().warning().ifPresent(new LifeEvents(openedEvents)::onDegraded);
            configuration.ignoredProperties().forEach(new LifeEvents(openedEvents)::onDegraded);
            openedMonitor = EngineMonitor.open(settings, cluster == null ? 0 : cluster.memberId(), openedEvents);
            openedNetwork = cluster == null ? ClusterNetwork.alone() :
                ClusterNetwork.open(
                    cluster, configuration, storage, settings.dataDirectory(), openedMonitor::onError, this::onEngineRequest,
                    new SecurityEvents(openedEvents));
            openedMonitor.observe(openedNetwork.tls());
            startedPipeline = new Pipeline(settings, storage, failure, openedMonitor.statistics(), openedNetwork.member());
            openedMonitor.observe(startedPipeline, storage, failure, memberId);
            final long replayNs = System.nanoTime();
            startedPipeline.start();
            if (cluster == null) {
                new LifeEvents(openedEvents).onReplayed(
                    storage.appliedIndex() + 1, storage.log().recovery().lastIndex(), System.nanoTime() - replayNs);
            }
        } catch (final Throwable ex) {
            failure.report(ex);
            if (openedMonitor != null && startedPipeline == null) {
                openedMonitor.onStartFailed(ex);
            }
            closeQuietly(startedPipeline, ex);
            closeQuietly(openedNetwork, ex);
            closeQuietly(openedMonitor, ex);
            closeQuietly(storage, ex);
            closeQuietly(openedEvents, ex);
            throw ex;
        }
        pipeline = startedPipeline;
        monitor = openedMonitor;
        events = openedEvents;
        network = openedNetwork;
        backupSource = new NodeSource(settings, pipeline);
        administration = new AdminServer(
            pipeline.control(),
            pipeline::takeSnapshot,
            new CompactionService(pipeline::compact, pipeline::compactionStatus),
            new DigestService(threadingMode() == ThreadingMode.INVOKER ? null : pipeline::readView, storage::digest, pipeline::isLeader),
            new ChangeService(storage.log()::newCursor, pipeline.positions(), EngineContext.KEY_VALUE.equals(storage.machineName()),
                configuration.sizeBytes(ConfigKeys.CLUSTER_LOG_TERM)),
            new VersionService(this::viewForOthers, index -> BackupSession.open(backupSource, index, NodeSource::park), pipeline::appliedIndex),
            new MemberProperties(storage, configuration, pipeline.counts(), pipeline.positions()));
        localReads = newLocalReads(cluster != null);
        stores = newStoreGroup(cluster != null);
        shutdown = new AutoCloseable[] {
            pipeline::handOver, administration, pipeline, stores, network, this::closeStreams, monitor, this::closeStorage, events};
        launched = true;
    }

    private LocalReads newLocalReads(final boolean isMember) {
        final int replyBytesMax = (int)configuration.sizeBytes(ConfigKeys.REPLY_RING_SIZE) / 8 - ReplyDescriptor.HEADER_LENGTH;
        return new LocalReads(() -> isServing() ? storage.state().views().live() : null, isMember, replyBytesMax, pipeline.counts().localReads);
    }

    private StoreGroup newStoreGroup(final boolean isMember) {
        return new StoreGroup(
            () -> new EmbeddedClient(newLink(), null),
            configuration.durationNs(ConfigKeys.SESSION_TIMEOUT),
            threadingMode() == ThreadingMode.INVOKER,
            isMember || configuration.choice(ConfigKeys.DURABILITY, Durability.class) == Durability.GROUP,
            // In invoker mode reads must drive the engine, or log time would stand still and no key would expire.
            threadingMode() == ThreadingMode.INVOKER ? null : localReads,
            this::version).inCluster(() -> isMember ? historyId() : 0);
    }

    /** Keeps the callbacks of a future off the engine's threads. */
    private <T> CompletableFuture<T> forApplication(final CompletableFuture<T> future) {
        return threadingMode() == ThreadingMode.INVOKER ? future : stores.callbacks().relay(future);
    }

    private static void closeQuietly(final AutoCloseable closeable, final Throwable cause) {
        if (closeable != null) {
            try {
                closeable.close();
            } catch (final Exception ex) {
                cause.addSuppressed(ex);
            }
        }
    }

    /**
     * Opens or creates a data directory, restores the newest snapshot, replays the log after it, and starts serving.
     *
     * @param context what to run and where; cannot be reused.
     * @return the engine, ready for commands.
     * @throws EngineException                           when it cannot start; the message names the remedy.
     * @throws io.cairn.engine.config.ConfigException    when a setting is wrong.
     * @throws io.cairn.wal.WalException                 when the log refuses to open.
     */
    public static StorageEngine launch(final EngineContext context) {
        LibraryVersions.check(context.cluster() != null);
        JvmFlags.check();
        final NodeSettings settings = context.conclude();
        final boolean interrupted = Thread.interrupted();
        try {
            return new StorageEngine(settings, context.cluster());
        } catch (final OutOfMemoryError ex) {
            throw new EngineException(
                "this process has too little memory to start an engine (" + ex.getMessage() +
                    "): allow it more with -Xmx, or lower the largest of " + sizes(settings.configuration()), ex);
        } finally {
            keepInterrupt(interrupted);
        }
    }

    private static String sizes(final EffectiveConfiguration configuration) {
        return Stream.of(
                ConfigKeys.INGRESS_RING_SIZE, ConfigKeys.REPLY_RING_SIZE, ConfigKeys.WAL_RECORD_MAX, ConfigKeys.WAL_SEGMENT_SIZE,
                ConfigKeys.STATE_EXTENT_SIZE, ConfigKeys.ERROR_LOG_SIZE)
            .map(key -> key.name() + "=" + configuration.setting(key).value())
            .collect(Collectors.joining(", "));
    }

    /** An interrupt closes file channels, so the flag is cleared while files are opened or closed, and restored here. */
    private static void keepInterrupt(final boolean interrupted) {
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    /**
     * Returns a thread-safe key-value store. Stores are cheap: all stores of an engine share their rings and their session.
     *
     * @return a store; close it when done.
     */
    public KeyValueStore keyValueStore() {
        return stores.keyValueStore();
    }

    /** In invoker mode, waiting for a view drives the engine, which only the application's thread may do. */
    private ReadView viewForOthers() {
        if (threadingMode() == ThreadingMode.INVOKER) {
            throw new EngineException("this member is driven by its application, and holds no state for clients of other processes");
        }
        return readView();
    }

    /** Waits until this member has applied the entry; a partitioned one times out. */
    private Version version(final long leastIndex) {
        final long startNs = System.nanoTime();
        while (pipeline.appliedIndex() < leastIndex) {
            if (!isServing() || System.nanoTime() - startNs > CATCH_UP_NS) {
                throw new KeyValueException(ReplyStatus.UNAVAILABLE);
            }
            if (threadingMode() != ThreadingMode.INVOKER || doWork() == 0) {
                LockSupport.parkNanos(CATCH_UP_PAUSE_NS);
            }
        }
        return ViewVersion.local(readView());
    }

    /**
     * Returns a thread-safe client of a custom state machine: commands and queries as bytes, blocking and with futures, each command
     * exactly once in a session of the client.
     *
     * @return a client; close it when done.
     */
    public MachineClient machineClient() {
        return stores.machineClient();
    }

    /**
     * Returns an allocation-free client without a session: a command whose answer is lost may or may not have taken effect.
     *
     * @return a client; one thread at a time.
     */
    public AsyncKeyValue newClient() {
        return new EmbeddedClient(newLink(), null, localReads);
    }

    /**
     * Returns an allocation-free client with a session: commands take effect exactly once and in order.
     *
     * @param name resumes the session of that name if it exists (its last sequence number is then known: see
     *             {@link EmbeddedClient#session()}); empty for a session of this client alone.
     * @return a client; one thread at a time.
     */
    public EmbeddedClient newSessionClient(final String name) {
        final EmbeddedClient client = new EmbeddedClient(newLink(), null, localReads);
        try {
            client.session(SessionOpening.open(
                client, name, configuration.durationNs(ConfigKeys.SESSION_TIMEOUT), () -> !pipeline.hasEnded()));
            return client;
        } catch (final RuntimeException ex) {
            client.close();
            throw failure.isFailed() ? new EngineException("the engine failed: " + failure.cause().getMessage(), failure.cause()) : ex;
        }
    }

    private ClientLink newLink() {
        final int inFlightMax = (int)configuration.integer(ConfigKeys.CLIENT_INFLIGHT_MAX);
        final ClientChannel channel = pipeline.register(inFlightMax);
        final boolean isInvoker = pipeline.threadingMode() == ThreadingMode.INVOKER;
        return new ClientLink(
            pipeline.ingress(),
            channel,
            inFlightMax,
            this::isServing,
            pipeline::hasEnded,
            isInvoker ? StorageEngine::nothing : pipeline::signalIngress,
            isInvoker ? pipeline::doWork : StorageEngine::nothing,
            pipeline.isLent() ? pipeline::lend : null,
            () -> pipeline.clients().unregister(channel));
    }

    private static void nothing() {
    }

    /**
     * A pinned version of the state that includes every command acknowledged before this call, readable from any one thread without blocking writers.
     * Close it soon: it keeps pages from being reused.
     *
     * @return the view.
     * @throws EngineException when the engine is closed or failed.
     */
    public ReadView readView() {
        return pipeline.readView();
    }

    /**
     * Read the committed log as a stream of changes.
     *
     * @param fromIndex first entry wanted, from 1; it may lie ahead of what is committed.
     * @return a stream; one thread.
     * @throws EngineException when the engine is closed.
     */
    public ChangeStream subscribe(final long fromIndex) {
        if (fromIndex < 1) {
            throw new IllegalArgumentException("entries are numbered from 1: " + fromIndex);
        }
        synchronized (streams) {
            if (closed) {
                throw new EngineException("the engine is closed");
            }
            final ChangeStream stream = new ChangeStream(
                new LogChanges(storage.log().newCursor(), pipeline.positions(), fromIndex), streams::remove);
            streams.add(stream);
            return stream;
        }
    }

    /**
     * Take a snapshot now, in the background.
     *
     * @return completes with what was published.
     */
    public CompletableFuture<SnapshotManifest> takeSnapshot() {
        return forApplication(pipeline.takeSnapshot());
    }

    /**
     * Gives back the disk that deleted and overwritten data take: takes a snapshot, rewrites it and its fallback with live pages only, and deletes
     * the log before them. Runs in the background at {@code snapshot.rate} while commands go on, and needs room for one more copy of the state. An
     * idle node does the same by itself where at least the size of the state is to be gained. On a member it concerns this member only.
     *
     * @return completes with the result; {@link #compactionStatus()} has the progress.
     */
    public CompletableFuture<CompactionStatus> compact() {
        return forApplication(pipeline.compact());
    }

    /**
     * Progress of {@link #compact()}.
     *
     * @return of the compaction that runs, or the result of the last one; all zero before the first.
     */
    public CompactionStatus compactionStatus() {
        return pipeline.compactionStatus();
    }

    /**
     * Copy the state as it is now into another directory, while commands go on and no faster than {@code snapshot.rate}. The copy has every
     * write acknowledged before this call; on a member that cannot confirm that with a quorum within 30 seconds, the backup fails.
     *
     * @param directory with earlier copies of this node, or a new one.
     * @return completes with the copy, fsynced and verified.
     */
    public CompletableFuture<SnapshotManifest> backup(final Path directory) {
        return backup(new Backup(storage.storageIo(), directory).rateBytesPerSecond(configuration.sizeBytes(ConfigKeys.SNAPSHOT_RATE)));
    }

    /**
     * As {@link #backup(Path)}: a snapshot is taken, and a thread of its own copies what the backup lacks of it.
     *
     * @param backup where to, how fast, and how many copies are kept; used by that thread until the copy is done.
     * @return completes with the copy, fsynced and verified.
     */
    public CompletableFuture<SnapshotManifest> backup(final Backup backup) {
        final Supplier<SnapshotManifest> copy = () -> {
            try {
                return backup.takeFromNode(backupSource, storage.log().ioBudget(), NodeSource::park).manifest();
            } catch (final OutOfMemoryError ex) {
                // Failing the future allocates too.
                heap.await();
                throw ex;
            }
        };
        return forApplication(CompletableFuture.supplyAsync(copy, task -> {
            final Thread thread = new Thread(task, "cairn-backup");
            thread.setDaemon(true);
            thread.start();
        }));
    }

    /**
     * The logical digest of the state: equal wherever the same log was applied.
     *
     * @param includeSystem with sessions and configuration.
     * @return index and digest.
     */
    public Digest digest(final boolean includeSystem) {
        try (ReadView view = readView()) {
            return new Digest(view.index(), storage.digest(view, includeSystem));
        }
    }

    /** The network is open before the constructor ends: until then a request gets the empty answer that makes its client try again. */
    private void onEngineRequest(final DirectBuffer buffer, final int offset, final int length, final AdminHandler.Answer answer) {
        if (launched) {
            administration.onRequest(buffer, offset, length, answer);
        } else {
            answer.complete(new byte[0]);
        }
    }

    /**
     * A digest and what it is of.
     *
     * @param index last entry applied.
     * @param value 64 bits.
     */
    public record Digest(long index, long value) {
    }

    /**
     * In invoker mode: do what there is to do, on the caller's thread. In the other modes nothing.
     *
     * @return amount of work done.
     * @throws EngineException when the engine is closed or has failed, with the cause.
     */
    public int doWork() {
        final int work = pipeline.doWork();
        if (work == 0) {
            pipeline.checkRunning();
        }
        return work;
    }

    /** @return true until the engine is closed or has failed. */
    public boolean isServing() {
        return pipeline.isOpen();
    }

    /** @return the fatal error that stopped the engine, or null. */
    public Throwable failure() {
        return failure.cause();
    }

    /** @return the engine's counters, health and readiness; after {@link #close}, their last values. */
    public NodeStatus status() {
        return monitor.status();
    }

    /** @return errors observed since the start that did not stop the engine: failed snapshots, damage found by the scrubber. */
    public long errorCount() {
        return monitor.errorCount();
    }

    /** @return true while this member leads and what it answers is up to date. A single node always does. */
    public boolean isLeader() {
        return pipeline.isLeader();
    }

    /** @return lowest entry that is still in the log, one past the last when there is none. */
    public long firstIndex() {
        return storage.log().firstIndex();
    }

    /**
     * Describes a problem that an operator should know of: unreachable members, a member that has not been added yet, an engine that
     * is closed or has failed; or a wall clock that is far from log time. In invoker mode it completes while the engine is driven.
     *
     * @return completes with a sentence, empty if there is no problem.
     */
    public CompletableFuture<String> notice() {
        final CompletableFuture<String> notice = new CompletableFuture<>();
        pipeline.control().submit(() -> notice.complete(pipeline.control().notice()));
        pipeline.signalIngress();
        return forApplication(notice);
    }

    /** @return identifies the history that log indices refer to; a restore starts a new one. 0 on a member that has not joined its cluster yet. */
    public long historyId() {
        return pipeline.positions().historyId();
    }

    /** @return last entry published in the log. */
    public long appendedIndex() {
        return pipeline.appendedIndex();
    }

    /** @return last entry committed. */
    public long committedIndex() {
        return pipeline.committedIndex();
    }

    /** @return last entry applied. */
    public long appliedIndex() {
        return pipeline.appliedIndex();
    }

    /** @return ranges of damaged entries in this member's log that are to be repaired from the other members. */
    public long faultyRanges() {
        return pipeline.counts().faultyRanges.get();
    }

    /** @return damaged records that were repaired from other members since the start. */
    public long repairedRecords() {
        return pipeline.counts().repairedRecords.get();
    }

    /** @return how agents are run. */
    public ThreadingMode threadingMode() {
        return pipeline.threadingMode();
    }

    /** @return every setting with its origin. */
    public EffectiveConfiguration configuration() {
        return configuration;
    }

    /** @return the problems that recovery found and tolerated at startup, and ignored system properties, one line each. */
    public List<String> warnings() {
        return Stream.concat(storage.warnings().stream(), configuration.ignoredProperties().stream()).toList();
    }

    /**
     * Shuts down cleanly. A leader first transfers leadership. The engine then stops accepting requests, completes those in progress, takes a last
     * snapshot if that shortens the next start (for at most {@code snapshot.close.timeout}), stops its threads, ends the change streams, fsyncs the
     * log and unlocks the directory, even if the calling thread is interrupted. Later requests are answered {@link ReplyStatus#CLOSED}; clients can
     * still poll for their answers afterwards. Read views stay readable until they are closed. In invoker mode, call it on the thread that drives the
     * engine. Called on one of the engine's own threads (in a failure handler or a callback of a snapshot's future), it returns at once and another
     * thread closes the engine.
     */
    @Override
    public void close() {
        if (open.getCount() == 0) {
            return;
        }
        if (pipeline.isOnAgentsThread()) {
            new Thread(this::close, "cairn-close").start();
            return;
        }
        final boolean isFirst;
        synchronized (streams) {
            isFirst = !closed;
            closed = true;
        }
        boolean interrupted = Thread.interrupted();
        try {
            if (isFirst) {
                shutDown();
            } else {
                interrupted |= awaitEnd();
            }
        } finally {
            if (isFirst) {
                open.countDown();
            }
            keepInterrupt(interrupted);
        }
    }

    /** Takes every step, even after an {@link Error}, and then throws the first failure. */
    private void shutDown() {
        heap.await();
        Throwable first = null;
        for (final AutoCloseable step : shutdown) {
            try {
                step.close();
            } catch (final Throwable ex) {
                heap.awaitAfter(ex);
                if (first == null) {
                    first = ex;
                } else if (!(ex instanceof OutOfMemoryError) && ex != first) {
                    first.addSuppressed(ex);
                }
            }
        }
        if (first != null) {
            LangUtil.rethrowUnchecked(first);
        }
    }

    /** Waits for the thread that is closing the engine, unless this thread is in a change handler, which that thread waits for. */
    private boolean awaitEnd() {
        boolean interrupted = false;
        while (open.getCount() != 0 && streams.stream().noneMatch(Thread::holdsLock)) {
            try {
                open.await();
            } catch (final InterruptedException ex) {
                interrupted = true;
            }
        }
        return interrupted;
    }

    /** For tests that drive the engine themselves. */
    List<String> errors() {
        return monitor.errors();
    }

    /** For tests that drive the engine themselves. */
    MemberControl control() {
        return pipeline.control();
    }

    /** For tests that look at what is on the disk and in the state. */
    NodeStorage storage() {
        return storage;
    }

    /** For the simulator, which links clients of its own. */
    Pipeline pipeline() {
        return pipeline;
    }

    /** For tests that take the place of a client. */
    ClientRegistry clients() {
        return pipeline.clients();
    }

    PipelinePositions positions() {
        return pipeline.positions();
    }

    /** For simulations that run a backup on their own thread. */
    NodeSource backupSource() {
        return backupSource;
    }

    private void closeStorage() {
        storage.close();
        if (!failure.isFailed()) {
            new LifeEvents(events).onStopped(appendedIndex());
        }
    }

    private void closeStreams() {
        CloseHelper.closeAll(List.copyOf(streams));
    }
}
