package io.cairn.engine;

import io.cairn.engine.admin.AdminReply;
import io.cairn.engine.admin.AdminRequest;
import io.cairn.engine.client.AsyncKeyValue;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.DriverMode;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.embedded.SessionOpening;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.net.driver.DriverDirectory;
import io.cairn.engine.node.LibraryVersions;
import io.cairn.engine.node.events.LifeEvents;
import io.cairn.engine.pipeline.link.CombinerLock;
import io.cairn.engine.pipeline.link.HeapWait;
import io.cairn.engine.rpc.client.ClusterSurvey;
import io.cairn.engine.rpc.client.RemoteAgent;
import io.cairn.engine.rpc.client.RemoteSettings;
import io.cairn.engine.rpc.protocol.AdminCodec;
import io.cairn.engine.rpc.protocol.AdminFrames;
import io.cairn.engine.rpc.protocol.ClientMessage;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.Version;
import org.agrona.CloseHelper;
import org.agrona.concurrent.AgentRunner;
import org.agrona.concurrent.IdleStrategy;
import org.agrona.concurrent.SystemNanoClock;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;

/**
 * A client of a cluster in other processes. It offers what an embedded engine offers, by the same interfaces, wherever the leader is:
 *
 * <pre>{@code
 * try (CairnClient client = CairnClient.connect(new CairnClientContext().cluster("10.0.0.1:9000,10.0.0.2:9000,10.0.0.3:9000"));
 *      KeyValueStore store = client.keyValueStore()) {
 *     store.put("key".getBytes(UTF_8), "value".getBytes(UTF_8));
 * }
 * }</pre>
 *
 * <p>It finds the leader, follows redirects, and retries until {@link CairnClientContext#timeout}: across the loss of a minority of the members,
 * elections, and a restart of the whole cluster. Commands of stores, machine clients and session clients still take effect exactly once. A request
 * whose outcome is not known in time is answered {@link ReplyStatus#UNKNOWN}; one that no member accepted is answered {@link
 * ReplyStatus#UNAVAILABLE}.
 *
 * <p>Threads: any thread may create clients; each documents its own thread safety. In invoker mode one thread does everything.
 */
public final class CairnClient implements AutoCloseable {
    private static final long WAIT_NS = 50_000;
    private static final long PAUSE_NS = 20_000_000;
    private static final long ROUND_PAUSE_NS = 100_000_000;
    private static final long PROBE_NS = 4_000_000_000L;

    private final RemoteSettings settings;
    /** Null where a driver runs already. */
    private final DriverDirectory driverDirectory;
    private final RemoteAgent agent;
    private final AgentRunner runner;
    private final boolean isInvoker;
    private final StoreGroup stores;
    private final CombinerLock combinerLock = new CombinerLock();
    private final HeapWait heap = new HeapWait();
    private final long sessionTimeoutNs;
    private final long timeoutNs;
    private volatile Throwable lastError;
    private volatile boolean closed;

    private CairnClient(final CairnClientContext context) {
        settings = context.conclude();
        isInvoker = context.isInvoker();
        sessionTimeoutNs = context.sessionTimeoutNs();
        timeoutNs = context.timeoutNs();
        final Path given = context.aeronDirectory();
        driverDirectory = given == null ? DriverDirectory.temporary("client", DriverDirectory.CLIENT_ROOM_BYTES) : null;
        agent = newAgent(context.driverMode(), given == null ? driverDirectory : () -> given);
        stores = StoreGroup.remote(this::newLink, sessionTimeoutNs, isInvoker, this::version).inCluster(agent::historyId);
        final IdleStrategy idle = context.idleStrategy() != null ? context.idleStrategy() : agent.newIdleStrategy();
        runner = isInvoker ? null : new AgentRunner(idle, this::onError, null, agent);
        if (runner != null) {
            AgentRunner.startOnThread(runner, this::newThread);
        }
        LifeEvents.logFallbacks();
    }

    private RemoteAgent newAgent(final DriverMode mode, final Supplier<Path> directory) {
        try {
            return new RemoteAgent(settings, mode, directory, this::onError, SystemNanoClock.INSTANCE);
        } catch (final RuntimeException ex) {
            CloseHelper.quietClose(driverDirectory);
            throw ex;
        }
    }

    private Thread newThread(final Runnable task) {
        final Thread thread = new Thread(() -> run(task), "cairn-client");
        thread.setDaemon(true);
        return thread;
    }

    /** An {@link Error} ends the runner without closing its agent, and every call in flight would wait forever. */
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
        heap.awaitAfter(error);
    }

    /**
     * Connects to the cluster and waits until a member accepts this client.
     *
     * @param context connection settings; cannot be reused.
     * @return the client.
     * @throws EngineException when none answers in time, or one rejects the client permanently: a wrong secret, another cluster; or when the
     *                         endpoints belong to different clusters.
     */
    public static CairnClient connect(final CairnClientContext context) {
        LibraryVersions.check(true);
        JvmFlags.check();
        final CairnClient client = new CairnClient(context);
        try {
            client.awaitMember();
            return client;
        } catch (final RuntimeException ex) {
            client.close();
            throw ex;
        }
    }

    /**
     * As {@link #connect}, without waiting for a member: for tools that report which members are reachable.
     *
     * @param context connection settings; cannot be reused.
     * @return the client.
     */
    public static CairnClient unconnected(final CairnClientContext context) {
        LibraryVersions.check(true);
        JvmFlags.check();
        return new CairnClient(context);
    }

    /**
     * Sends an administrative request to one member.
     *
     * @param memberEndpoint HOST:PORT of the member; its number over shared memory.
     * @param request        what.
     * @param patience       how long it may take.
     * @return completes with the answer, or with an {@link EngineException}.
     */
    public CompletableFuture<AdminReply> administer(final String memberEndpoint, final AdminRequest request, final Duration patience) {
        return relay(agent.ask(memberEndpoint, ClientMessage.TO_ENGINE, AdminCodec.encode(request), patience.toNanos()).thenApply(bytes -> {
            final AdminReply reply = AdminCodec.decodeReply(bytes);
            if (reply == null) {
                throw new EngineException("member " + memberEndpoint + " is starting, or of another version");
            }
            return reply;
        }));
    }

    /** Application callbacks must not run on the thread that carries every request of this client. */
    private <T> CompletableFuture<T> relay(final CompletableFuture<T> future) {
        return isInvoker ? future : stores.callbacks().relay(future);
    }

    /** @return a state that a member has pinned, and that includes the given entry. */
    Version version(final long leastIndex) {
        return agent.version(VersionRequest.STATE, leastIndex, timeoutNs, this::doWork);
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
            if (agent.refusal() != null) {
                throw new EngineException(agent.refusal());
            }
            // A member that gave a reason may fall silent when it is asked again and again.
            if (explanation.isEmpty() || !result.explanation().endsWith(RemoteAgent.SILENCE)) {
                explanation = result.explanation();
            }
            pause();
        } while (System.nanoTime() - deadlineNs < 0);
        throw new EngineException(
            "no member of the cluster lets this client in (the last one tried: " + explanation + "): start the members, or name others");
    }

    /** Each try takes room at the member for some seconds. */
    private void pause() {
        final long startNs = System.nanoTime();
        while (System.nanoTime() - startNs < ROUND_PAUSE_NS) {
            if (doWork() == 0) {
                LockSupport.parkNanos(isInvoker ? WAIT_NS : PAUSE_NS);
            }
        }
    }

    private void await(final CompletableFuture<?> future) {
        final Thread waiter = Thread.currentThread();
        future.whenComplete((result, failure) -> LockSupport.unpark(waiter));
        while (!future.isDone()) {
            requireOpen();
            if (doWork() == 0) {
                if (Thread.currentThread().isInterrupted()) {
                    throw new EngineException("the thread was interrupted while it waited for a member");
                }
                LockSupport.parkNanos(isInvoker ? WAIT_NS : PAUSE_NS);
            }
        }
    }

    /**
     * Returns a thread-safe key-value store. Stores are cheap: all stores of a client share one connection and one session.
     *
     * @return a store; close it when done.
     */
    public KeyValueStore keyValueStore() {
        requireOpen();
        return stores.keyValueStore();
    }

    private void requireOpen() {
        if (closed) {
            throw new EngineException("the client is closed");
        }
        if (agent.isClosed()) {
            throw new EngineException(closed ? "the client is closed" : "the client has stopped after " + lastError + ": close it and connect again",
                lastError);
        }
    }

    /**
     * Returns a thread-safe client of a custom state machine.
     *
     * @return a client; close it when done.
     */
    public MachineClient machineClient() {
        requireOpen();
        return stores.machineClient();
    }

    /**
     * Returns an allocation-free client without a session: a command in flight when a connection was lost may or may not have taken effect, and is
     * answered {@link ReplyStatus#UNKNOWN}.
     *
     * @return a client; one thread at a time.
     */
    public AsyncKeyValue newClient() {
        return newLink();
    }

    /**
     * Returns an allocation-free client with a session: commands take effect exactly once and in order, across reconnects and failovers.
     *
     * @param name resumes the session of that name where there is one; empty for a session of this client alone.
     * @return a client; one thread at a time.
     * @throws KeyValueException when the session cannot be opened.
     */
    public EmbeddedClient newSessionClient(final String name) {
        final EmbeddedClient client = newLink();
        try {
            client.session(SessionOpening.open(client, name, sessionTimeoutNs, () -> !agent.isClosed()));
            return client;
        } catch (final RuntimeException ex) {
            client.close();
            throw ex;
        }
    }

    /**
     * Read the committed log as a stream of changes, from any reachable member.
     *
     * @param fromIndex first entry wanted, from 1; it may lie ahead of what is committed.
     * @return a stream; one thread.
     */
    public ChangeStream subscribe(final long fromIndex) {
        return subscribe(fromIndex, KeyValueChanges.ALL_TABLES, new byte[0]);
    }

    /**
     * As {@link #subscribe(long)}, only commands of the key-value machine that concern some keys, or a table as a whole. A batch comes with all its
     * operations: {@link KeyValueChanges} with the same table and prefix leaves out the others.
     *
     * @param fromIndex first entry wanted, from 1.
     * @param tableId   id of a table, or {@link KeyValueChanges#ALL_TABLES}.
     * @param keyPrefix with which the keys begin; empty for all.
     * @return a stream; one thread.
     */
    public ChangeStream subscribe(final long fromIndex, final int tableId, final byte[] keyPrefix) {
        if (fromIndex < 1) {
            throw new IllegalArgumentException("entries are numbered from 1: " + fromIndex);
        }
        requireOpen();
        return new ChangeStream(agent.watch(fromIndex, tableId, keyPrefix.clone(), this::doWork), stream -> { });
    }

    /** What a backup reads from a member. */
    Version backupSession(final long leastIndex) {
        return agent.version(VersionRequest.SNAPSHOTS, leastIndex, timeoutNs, this::doWork);
    }

    ReadFrom readFrom() {
        return settings.readFrom();
    }

    private EmbeddedClient newLink() {
        requireOpen();
        return new EmbeddedClient(agent.newLink(isInvoker ? this::doWork : CairnClient::nothing, isInvoker), null);
    }

    private static void nothing() {
    }

    /**
     * Sends a request to the application's handler on one member, leader or not (see {@link ClusterContext#adminHandler}).
     *
     * @param memberEndpoint HOST:PORT of the member; its number over shared memory.
     * @param request        bytes.
     * @return the answer.
     * @throws EngineException when there is none in time, or the member refuses.
     */
    public byte[] admin(final String memberEndpoint, final byte[] request) {
        final CompletableFuture<byte[]> answer = askApplication(memberEndpoint, request);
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

    /**
     * As {@link #admin}.
     *
     * @param memberEndpoint HOST:PORT of the member; its number over shared memory.
     * @param request        bytes.
     * @return completes with the answer, or with an {@link EngineException}.
     */
    public CompletableFuture<byte[]> adminAsync(final String memberEndpoint, final byte[] request) {
        return relay(askApplication(memberEndpoint, request));
    }

    private CompletableFuture<byte[]> askApplication(final String memberEndpoint, final byte[] request) {
        return agent.ask(memberEndpoint, ClientMessage.TO_APPLICATION, request.clone(), timeoutNs);
    }

    /**
     * The logical digest of the state, as the member that leads has it.
     *
     * @param includeSystem with sessions and configuration.
     * @return index and digest.
     * @throws KeyValueException {@code UNAVAILABLE} when no member that leads answers in time.
     */
    public StorageEngine.Digest digest(final boolean includeSystem) {
        final long deadlineNs = System.nanoTime() + timeoutNs;
        final byte[] request = {(byte)(includeSystem ? 1 : 0)};
        do {
            final CompletableFuture<byte[]> found = new CompletableFuture<>();
            final CompletableFuture<?>[] asked = agent.targets().stream()
                .map(target -> agent.askOwnCluster(target, request, Math.min(timeoutNs, PROBE_NS)).handle((answer, failure) -> {
                    if (answer != null && answer.length == AdminFrames.DIGEST_ANSWER_LENGTH && answer[0] != 0) {
                        found.complete(answer);
                    }
                    return null;
                }))
                .toArray(CompletableFuture[]::new);
            await(CompletableFuture.anyOf(found, CompletableFuture.allOf(asked)));
            if (found.isDone()) {
                final UnsafeBuffer answer = new UnsafeBuffer(found.join());
                return new StorageEngine.Digest(
                    answer.getLong(1, ByteOrder.LITTLE_ENDIAN), answer.getLong(1 + Long.BYTES, ByteOrder.LITTLE_ENDIAN));
            }
            LockSupport.parkNanos(PAUSE_NS);
        } while (System.nanoTime() - deadlineNs < 0);
        final String conflict = agent.conflict();
        throw conflict == null ? new KeyValueException(ReplyStatus.UNAVAILABLE) : new KeyValueException(ReplyStatus.UNAVAILABLE, conflict);
    }

    /**
     * In invoker mode: do what there is to do, on the caller's thread. Otherwise nothing.
     *
     * @return amount of work done.
     */
    public int doWork() {
        if (!isInvoker || !combinerLock.take()) {
            return 0;
        }
        try {
            return agent.doWork();
        } catch (final Error ex) {
            onError(ex);
            agent.onClose();
            throw ex;
        } finally {
            combinerLock.leave();
        }
    }

    /**
     * The history that log indices belong to. It changes when the cluster is restored or recovered, so store it with any index that you keep.
     *
     * @return id of the history that last answered a command or query of this client, before that of the first member reached; 0 if unknown.
     */
    public long historyId() {
        return agent.historyId();
    }

    /** @return true until the client is closed, or has stopped after an {@link Error}. */
    public boolean isOpen() {
        return !closed && !agent.isClosed();
    }

    /** @return why a member rejected this client permanently (a wrong secret, another cluster) after it was connected once, or null. */
    public String refusal() {
        return agent.refusal();
    }

    /** @return the last error of the media driver or of Aeron's client, or null. Only an {@link Error} ends this client. */
    public Throwable lastError() {
        return lastError;
    }

    /**
     * Disconnects. Close stores and clients first: requests in flight are answered {@link ReplyStatus#UNKNOWN}. Called during a duty cycle, such as
     * from a callback of {@link #adminAsync} in invoker mode, it returns at once and another thread closes the client.
     */
    @Override
    public void close() {
        if (!closed && (combinerLock.isMine() || runner != null && Thread.currentThread() == runner.thread())) {
            new Thread(this::close, "cairn-close").start();
            return;
        }
        synchronized (this) {
            if (closed) {
                return;
            }
            closed = true;
        }
        heap.await();
        if (runner != null) {
            runner.close();
        } else {
            combinerLock.keep();
            agent.onClose();
        }
        CloseHelper.quietCloseAll(stores, driverDirectory);
    }
}
