package io.cairn.engine;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.PositionedAnswer;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.EmbeddedMachineClient;
import io.cairn.engine.embedded.SessionOpening;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.engine.node.LibraryVersions;
import io.cairn.engine.node.events.LifecycleEvents;
import io.cairn.engine.pipeline.report.HeapWait;
import io.cairn.engine.rpc.client.ClusterSurvey;
import io.cairn.engine.rpc.client.LinkKind;
import io.cairn.engine.rpc.client.RemoteAgent;
import io.cairn.engine.rpc.client.RemotePositions;
import io.cairn.engine.rpc.client.RemoteSettings;
import io.cairn.engine.rpc.protocol.AdminCodec;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.KeyFilter;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import io.cairn.threads.Threads;
import org.agrona.CloseHelper;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * A client of a remote cluster. It provides the same interfaces as an embedded engine:
 *
 * <pre>{@code
 * try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster("10.0.0.1:9000,10.0.0.2:9000,10.0.0.3:9000"));
 *      KeyValueStore store = client.keyValueStore()) {
 *     store.put("key".getBytes(UTF_8), "value".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>The client finds the leader, follows redirects, and retries each request until {@link CairnClientContext#timeout} expires. Requests therefore
 * survive elections, the loss of a minority of members and a restart of the whole cluster. Commands sent through stores, machine clients and session
 * clients take effect exactly once despite the retries. On timeout, a request fails with {@link ReplyStatus#UNAVAILABLE} if no member accepted it,
 * and with {@link ReplyStatus#UNKNOWN} if it may have taken effect.
 *
 * <p>Any thread may create stores and clients; each documents its own thread safety. In invoker mode a single thread must do everything.
 */
public final class CairnClient implements AutoCloseable {
    private static final long WAIT_NS = 50_000;
    private static final long PAUSE_NS = 20_000_000;
    private static final long ROUND_PAUSE_NS = 100_000_000;
    private static final long PROBE_NS = 4_000_000_000L;
    private static final long DIGEST_ROUND_NS = 250_000_000;

    private final RemoteSettings settings;
    /** Null if the media driver is external. */
    private final DriverDirectory driverDirectory;
    private final RemoteAgent agent;
    private final AgentRunner runner;
    private final boolean isInvoker;
    private final StoreGroup stores;
    private final StoreGroup urgentCalls;
    /** Held during a duty cycle in invoker mode, and for good once the client is closed. */
    private final ReentrantLock cycleLock = new ReentrantLock();
    private final HeapWait heapWait = new HeapWait();
    private final long sessionTimeoutNs;
    private final long timeoutNs;
    private volatile Throwable lastError;
    private volatile boolean isClosed;

    private CairnClient(final CairnClientContext context) {
        settings = context.conclude();
        isInvoker = context.isInvoker();
        sessionTimeoutNs = context.sessionTimeoutNs();
        timeoutNs = context.timeoutNs();
        final Path given = context.aeronDirectory();
        driverDirectory = given == null ? DriverDirectory.temporary("client", DriverDirectory.CLIENT_FREE_BYTES) : null;
        agent = newAgent(context.driverMode(), given == null ? driverDirectory : () -> given);
        stores = StoreGroup.remote(() -> newLink(LinkKind.STORES), sessionTimeoutNs, isInvoker, agent.stateVersions(timeoutNs, this::runCycle))
            .inCluster(agent::historyId);
        urgentCalls = StoreGroup.remote(() -> newLink(LinkKind.URGENT), sessionTimeoutNs, isInvoker, null).inCluster(agent::historyId);
        stores.waitingWith(SystemNanoClock.INSTANCE, timeoutNs, context.failsWhenFull(), agent::leaderContactCount);
        urgentCalls.waitingWith(stores);
        final IdleStrategy idle = context.idleStrategy() != null ? context.idleStrategy() : agent.newIdleStrategy();
        runner = isInvoker ? null : new AgentRunner(idle, this::onError, null, agent);
        if (runner != null) {
            AgentRunner.startOnThread(runner, task -> Threads.daemon(() -> run(task), "cairn-client"));
        }
        LifecycleEvents.logFallbacks();
    }

    private RemoteAgent newAgent(final DriverMode mode, final Supplier<Path> directory) {
        try {
            return new RemoteAgent(settings, mode, directory, this::onError, SystemNanoClock.INSTANCE);
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(driverDirectory);
            throw ex;
        }
    }

    /** Closes the agent after an {@link Error}. The runner exits without doing so, which would leave calls in flight waiting forever. */
    private void run(final Runnable task) {
        try {
            task.run();
        } catch (final Error ex) {
            agent.onClose();
            throw ex;
        }
    }

    private void onError(final Throwable error) {
        lastError = error;
        heapWait.awaitAfter(error);
    }

    /**
     * Connects to the cluster and waits until a member accepts this client.
     *
     * @param context the connection settings; cannot be reused.
     * @throws EngineException if no member responds in time, a member rejects the client permanently (wrong secret or cluster id), or the endpoints
     *     belong to different clusters.
     */
    public static CairnClient connect(final CairnClientContext context) {
        final CairnClient client = create(context);
        try {
            client.awaitMember();
            return client.startListener(context);
        } catch (final RuntimeException ex) {
            client.close();
            throw ex;
        }
    }

    /**
     * Creates a client without waiting for a member to accept it. Intended for tools that report which members are reachable.
     *
     * @param context the connection settings; cannot be reused.
     */
    public static CairnClient unconnected(final CairnClientContext context) {
        return create(context).startListener(context);
    }

    private CairnClient startListener(final CairnClientContext context) {
        if (context.leaderListener() != null) {
            agent.monitorLeader(context.leaderListener(), isInvoker);
        }
        return this;
    }

    private static CairnClient create(final CairnClientContext context) {
        LibraryVersions.check(true);
        JvmFlags.check();
        return new CairnClient(context);
    }

    /**
     * Sends an administrative request to one member.
     *
     * @param memberEndpoint the member's HOST:PORT, or its id when using shared memory.
     * @param patience the timeout of the request.
     * @return a future that completes with the reply, or fails with an {@link EngineException}.
     */
    public CompletableFuture<AdminReply> administer(final String memberEndpoint, final AdminRequest request, final Duration patience) {
        return relayToCallbackThread(
            agent.sendAdmin(memberEndpoint, ClientMessage.TO_ENGINE, AdminCodec.encode(request), patience.toNanos()).thenApply(bytes -> {
            final AdminReply reply = AdminCodec.decodeReply(bytes);
            if (reply == null) {
                throw new EngineException("member " + memberEndpoint + " is starting, or of another version");
            }
            return reply;
        }));
    }

    /** Moves the future's callbacks off the client's network thread, where application code would delay every request. */
    private <T> CompletableFuture<T> relayToCallbackThread(final CompletableFuture<T> future) {
        return isInvoker ? future : stores.callbacks().relay(future);
    }

    /** Asks a member to pin a state that includes the entry at {@code leastIndex}. */
    Version pinVersion(final long leastIndex) {
        return agent.version(VersionRequest.STATE, leastIndex, timeoutNs, this::runCycle);
    }

    private void awaitMember() {
        final long deadlineNs = System.nanoTime() + timeoutNs;
        String explanation = "";
        do {
            final CompletableFuture<ClusterSurvey.Result> survey =
                agent.surveyEndpoints(Math.max(Math.min(timeoutNs, PROBE_NS), deadlineNs - System.nanoTime()));
            await(survey);
            final ClusterSurvey.Result result = survey.join();
            if (result.conflict() != null) {
                throw new EngineException(result.conflict());
            }
            if (result.isAdmitted()) {
                return;
            }
            // A certificate may be wrong on one member only, so wait for the others.
            if (agent.refusal() != null && !(settings.tls() != null && result.isAnyDown())) {
                throw new EngineException(agent.refusal());
            }
            // Keep an earlier explicit reason: a member may stop responding to repeated attempts.
            if (explanation.isEmpty() || !result.explanation().endsWith(RemoteAgent.NO_RESPONSE_TEXT)) {
                explanation = result.explanation();
            }
            backOff();
        } while (System.nanoTime() - deadlineNs < 0);
        throw new EngineException(
            "no member of the cluster lets this client in (the last one tried: " + explanation + "): start the members, or name others");
    }

    /** Backs off between connection attempts, because each attempt occupies a slot on the member for several seconds. */
    private void backOff() {
        final long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < ROUND_PAUSE_NS) {
            if (doWork() == 0) {
                LockSupport.parkNanos(isInvoker ? WAIT_NS : PAUSE_NS);
            }
        }
    }

    private void await(final CompletableFuture<?> future) {
        await(future, () -> false);
    }

    private void await(final CompletableFuture<?> future, final BooleanSupplier isOver) {
        while (!future.isDone() && !isOver.getAsBoolean()) {
            requireOpen();
            if (doWork() == 0) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new EngineException("the thread was interrupted while it waited for a member");
                }
                awaitBriefly(future);
            }
        }
    }

    private void awaitBriefly(final CompletableFuture<?> future) {
        try {
            future.get(isInvoker ? WAIT_NS : PAUSE_NS, TimeUnit.NANOSECONDS);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        } catch (final ExecutionException | TimeoutException ex) {
            // The caller checks the future.
        }
    }

    /**
     * Returns a thread-safe key-value store, which the caller must close. Stores are cheap: all stores of a client share one connection and one
     * session.
     */
    public KeyValueStore keyValueStore() {
        requireOpen();
        return stores.keyValueStore();
    }

    private void requireOpen() {
        if (isClosed) {
            throw new EngineException("the client is closed");
        }
        if (agent.isClosed()) {
            throw new EngineException(
                isClosed ? "the client is closed" : "the client has stopped after " + lastError + ": close it and connect again",
                lastError);
        }
    }

    /** Returns a thread-safe client of a custom state machine, which the caller must close. */
    public MachineClient machineClient() {
        requireOpen();
        return stores.machineClient();
    }

    MachineClient urgentMachineClient() {
        requireOpen();
        return urgentCalls.machineClient();
    }

    /**
     * Returns an allocation-free client without a session, for one thread at a time. A command in flight when the connection is lost may or may not
     * take effect, and completes with {@link ReplyStatus#UNKNOWN}.
     */
    public AsyncKeyValue newClient() {
        return newLink(LinkKind.EXCLUSIVE);
    }

    /**
     * Returns an allocation-free client with a session, for one thread at a time. Its commands take effect exactly once and in order, across
     * reconnects and failovers.
     *
     * @param name the name of the session to open or resume; empty for an anonymous session.
     * @throws KeyValueException if the session cannot be opened.
     */
    public EmbeddedClient newSessionClient(final String name) {
        final EmbeddedClient client = newLink(LinkKind.EXCLUSIVE);
        try {
            client.session(SessionOpening.open(client, name, sessionTimeoutNs, () -> !agent.isClosed()));
            return client;
        } catch (final RuntimeException ex) {
            client.close();
            throw ex;
        }
    }

    /**
     * Returns a position that includes every write acknowledged before this call, so that a stream from it starts "now". It pins nothing.
     *
     * @throws KeyValueException with {@code UNAVAILABLE} if no quorum confirms it in time.
     */
    public StreamPosition position() {
        requireOpen();
        return new RemotePositions(agent, this::runCycle, timeoutNs).current();
    }

    /** Like {@link MachineClient#query}, but also returns the position of the answer. It costs two calls of {@link #position()} more. */
    public PositionedAnswer queryWithPosition(final byte[] query) {
        try (EmbeddedMachineClient machine = (EmbeddedMachineClient)machineClient()) {
            return new RemotePositions(agent, this::runCycle, timeoutNs).of(leftNs -> machine.withTimeout(leftNs).query(query));
        }
    }

    /** Subscribes to the entries after a position. Polls deliver exactly those, or throw {@link io.cairn.engine.client.PositionLostException}. */
    public ChangeStream subscribe(final StreamPosition after) {
        return subscribe(after.index() + 1).after(after);
    }

    /** Like {@link #subscribe(StreamPosition)}, with the filter of {@link #subscribe(long, int, byte[])}. */
    public ChangeStream subscribe(final StreamPosition after, final int tableId, final byte[] keyPrefix) {
        return subscribe(after.index() + 1, tableId, keyPrefix).after(after);
    }

    /** Like {@link #subscribe(StreamPosition)}, but delivers a custom state machine's events whose keys start with the prefix, which may be empty. */
    public EventStream subscribeEvents(final StreamPosition after, final byte[] keyPrefix) {
        return subscribeEvents(after.index() + 1, keyPrefix).after(after);
    }

    /**
     * Subscribes to the committed log, which any reachable member may serve. The stream is for one thread at a time. Polls refuse an index of unknown
     * history; see {@link StorageEngine#subscribe(long)}.
     *
     * @param fromIndex the first index to deliver, at least 1; may be beyond the commit index.
     */
    public ChangeStream subscribe(final long fromIndex) {
        return subscribe(fromIndex, KeyValueChanges.ALL_TABLES, new byte[0]);
    }

    /**
     * Like {@link #subscribe(long)}, but delivers only key-value commands that affect the given keys or an entire table. A matching batch arrives
     * with all its operations; use {@link KeyValueChanges} with the same table and prefix to filter them.
     *
     * @param fromIndex the first index to deliver, at least 1.
     * @param tableId a table id, or {@link KeyValueChanges#ALL_TABLES}.
     * @param keyPrefix the prefix to match; empty for all keys.
     */
    public ChangeStream subscribe(final long fromIndex, final int tableId, final byte[] keyPrefix) {
        if (fromIndex < 1) {
            throw new IllegalArgumentException("entries are numbered from 1: " + fromIndex);
        }
        requireOpen();
        return new ChangeStream(agent.watch(fromIndex, tableId, keyPrefix.clone(), this::doWork), stream -> { })
            .checking(new WatchedTables(this, agent.tables(), tableId));
    }

    /**
     * Like {@link #subscribe(long)}, but delivers the events of a custom state machine.
     *
     * @param fromIndex the first entry whose events are delivered, at least 1.
     * @param keyPrefix the prefix to match; empty for all events.
     */
    public EventStream subscribeEvents(final long fromIndex, final byte[] keyPrefix) {
        return new EventStream(subscribe(fromIndex, KeyFilter.EVENTS, keyPrefix), keyPrefix);
    }

    /** Opens a session through which a backup reads a member's snapshots and log. */
    Version backupSession(final long leastIndex) {
        return agent.version(VersionRequest.SNAPSHOTS, leastIndex, timeoutNs, this::runCycle);
    }

    boolean isInvoker() {
        return isInvoker;
    }

    ReadFrom readFrom() {
        return settings.readFrom();
    }

    private EmbeddedClient newLink(final LinkKind kind) {
        requireOpen();
        // The stores complete their futures themselves while they wait.
        final Runnable driver = kind == LinkKind.EXCLUSIVE ? this::doWork : this::runCycle;
        return stores.guard(new EmbeddedClient(agent.newLink(kind, isInvoker ? driver : CairnClient::noOp, isInvoker), null));
    }

    private static void noOp() {
    }

    /**
     * Sends a request to the application's {@link ClusterContext#adminHandler} on one member, which need not be the leader, and returns the reply.
     *
     * @param memberEndpoint the member's HOST:PORT, or its id when using shared memory.
     * @throws EngineException if the request times out or the member rejects it.
     */
    public byte[] admin(final String memberEndpoint, final byte[] request) {
        final CompletableFuture<byte[]> answer = sendAdminRequest(memberEndpoint, request);
        await(answer);
        try {
            return answer.get();
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new EngineException("the thread was interrupted while it waited for a member", ex);
        } catch (final ExecutionException ex) {
            throw new EngineException(ex.getCause().getMessage(), ex.getCause());
        }
    }

    /** Asynchronous form of {@link #admin}. The future fails with an {@link EngineException} if the request times out or is rejected. */
    public CompletableFuture<byte[]> adminAsync(final String memberEndpoint, final byte[] request) {
        return relayToCallbackThread(sendAdminRequest(memberEndpoint, request));
    }

    /** Returns the endpoints that this client was given. */
    List<String> endpoints() {
        return settings.targets();
    }

    private CompletableFuture<byte[]> sendAdminRequest(final String memberEndpoint, final byte[] request) {
        return agent.sendAdmin(memberEndpoint, ClientMessage.TO_APPLICATION, request.clone(), timeoutNs);
    }

    /**
     * Returns the digest of the leader's state, and the index at which it was computed.
     *
     * @param includeSystem true to include sessions and the cluster configuration.
     * @throws KeyValueException with {@code UNAVAILABLE} if no leader responds in time.
     */
    public StorageEngine.Digest digest(final boolean includeSystem) {
        final long deadlineNs = System.nanoTime() + timeoutNs;
        final byte[] request = {(byte)(includeSystem ? 1 : 0)};
        final CompletableFuture<byte[]> found = new CompletableFuture<>();
        final Map<String, CompletableFuture<?>> asked = new HashMap<>();
        do {
            // Each request may take as long as all before it and more, so that a slow leader gets to answer.
            final long leftNs = deadlineNs - System.nanoTime();
            final long requestNs = Math.min(leftNs, PROBE_NS + timeoutNs - leftNs);
            // A member that has answered is asked again without waiting for the others, because it may have replaced a leader that is lost.
            asked.values().removeIf(CompletableFuture::isDone);
            for (final String member : agent.targets()) {
                asked.computeIfAbsent(member, target -> agent.sendAdminToOwnCluster(target, request, requestNs).thenAccept(answer -> {
                    if (answer.length == AdminFrames.DIGEST_ANSWER_LENGTH && answer[0] != 0) {
                        found.complete(answer);
                    }
                }));
            }
            final long roundEndNs = System.nanoTime() + Math.min(leftNs, DIGEST_ROUND_NS);
            await(found, () -> System.nanoTime() - roundEndNs >= 0);
            if (found.isDone()) {
                final UnsafeBuffer answer = new UnsafeBuffer(found.join());
                return new StorageEngine.Digest(
                    answer.getLong(1, ByteOrder.LITTLE_ENDIAN), answer.getLong(1 + Long.BYTES, ByteOrder.LITTLE_ENDIAN));
            }
        } while (System.nanoTime() - deadlineNs < 0);
        final String conflict = agent.conflict();
        throw conflict == null ? new KeyValueException(ReplyStatus.UNAVAILABLE) : new KeyValueException(ReplyStatus.UNAVAILABLE, conflict);
    }

    /**
     * Runs one duty cycle on the calling thread in invoker mode, and then completes the futures of stores and machine clients whose replies have
     * arrived. Does nothing in other modes.
     *
     * @return the amount of work done.
     */
    public int doWork() {
        return cycleLock.isHeldByCurrentThread() ? 0 : runCycle() + stores.completeCalls();
    }

    private int runCycle() {
        if (!isInvoker || cycleLock.isHeldByCurrentThread() || !cycleLock.tryLock()) {
            return 0;
        }
        try {
            return agent.doWork();
        } catch (final Error ex) {
            onError(ex);
            agent.onClose();
            throw ex;
        } finally {
            cycleLock.unlock();
        }
    }

    /**
     * Returns the id of the history that log indices refer to, or 0 if it is unknown. The id changes when the cluster is restored or recovered, so
     * store it with any index that you keep. It comes from the latest reply to a command or query or, before any reply, from the first member
     * reached.
     */
    public long historyId() {
        return agent.historyId();
    }

    /** Returns true until the client is closed or stops after an {@link Error}. */
    public boolean isOpen() {
        return !isClosed && !agent.isClosed();
    }

    /** Returns why a member permanently rejected this client after it had connected (wrong secret or cluster id), or null if none did. */
    public String refusal() {
        return agent.refusal();
    }

    /** Returns the last error of the media driver or the Aeron client, or null. Only an {@link Error} stops this client. */
    public Throwable lastError() {
        return lastError;
    }

    /**
     * Disconnects from the cluster. Close stores and clients first, because requests still in flight complete with {@link ReplyStatus#UNKNOWN}. If
     * called during a duty cycle, for example from a callback of {@link #adminAsync} in invoker mode, this method returns immediately and another
     * thread closes the client.
     */
    @Override
    public void close() {
        if (!isClosed && isCalledFromDutyCycle()) {
            new Thread(this::close, "cairn-close").start();
            return;
        }
        synchronized (this) {
            if (isClosed) {
                return;
            }
            isClosed = true;
        }
        heapWait.await();
        if (runner != null) {
            // On an interrupted thread the runner would not wait for the driver, whose directory is deleted next.
            final boolean isInterrupted = Thread.interrupted();
            runner.close();
            Threads.keepInterrupt(isInterrupted);
        } else {
            cycleLock.lock();
            agent.onClose();
        }
        CloseHelper.quietCloseAll(stores, urgentCalls, driverDirectory);
        stores.completeCalls();
    }

    private boolean isCalledFromDutyCycle() {
        return cycleLock.isHeldByCurrentThread() || runner != null && Thread.currentThread() == runner.thread();
    }
}
