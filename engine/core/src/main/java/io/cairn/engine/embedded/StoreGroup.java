package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.versions.Version;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * What the stores of one engine or remote client share, so that a store costs a few objects: a connection with a session for commands, on an engine
 * a second one for queries, the reader of the live state, the queues of transactions, and the callback threads. Internal. Any thread.
 */
public final class StoreGroup implements AutoCloseable {
    /** A member holds few versions for each client, and iterators need some too. */
    private static final int REMOTE_PINS_MAX = 4;

    private final CallbackExecutor callbacks = new CallbackExecutor();
    private final KeyQueues keyQueues;
    private final AtomicInteger sessionUsers = new AtomicInteger();
    private final Supplier<EmbeddedClient> clients;
    private final long sessionTimeoutNs;
    private final boolean isInvoker;
    private final boolean areRepliesSlow;
    private final Kind kind;
    private final LocalReads localReads;
    private final Version.Source versions;
    private final Semaphore pins;
    private volatile LongSupplier historyId = () -> 0;
    private volatile StoreConnection commands;
    private volatile StoreConnection queries;

    private enum Kind {
        /** The stores of an engine in this process. */
        LOCAL,
        /** The stores of a remote client. Queries share the connection of the commands. */
        REMOTE,
        /** One store that owns its client, and closes it. */
        SINGLE
    }

    /**
     * @param clients          makes a client outside any session.
     * @param sessionTimeoutNs log time after which an idle session expires.
     * @param isInvoker        true if a waiting caller does the engine's work.
     * @param areRepliesSlow   true if commands wait for an fsync or the network.
     * @param localReads       of the engine; null if every read is a query.
     * @param versions         for iterators.
     */
    public StoreGroup(
        final Supplier<EmbeddedClient> clients,
        final long sessionTimeoutNs,
        final boolean isInvoker,
        final boolean areRepliesSlow,
        final LocalReads localReads,
        final Version.Source versions) {
        this(Kind.LOCAL, clients, sessionTimeoutNs, isInvoker, areRepliesSlow, localReads, versions);
    }

    private StoreGroup(
        final Kind kind,
        final Supplier<EmbeddedClient> clients,
        final long sessionTimeoutNs,
        final boolean isInvoker,
        final boolean areRepliesSlow,
        final LocalReads localReads,
        final Version.Source versions) {
        this.kind = kind;
        this.clients = clients;
        this.sessionTimeoutNs = sessionTimeoutNs;
        this.isInvoker = isInvoker;
        this.areRepliesSlow = areRepliesSlow;
        this.localReads = localReads;
        this.versions = versions;
        keyQueues = isInvoker ? KeyQueues.forOneThread() : new KeyQueues();
        pins = new Semaphore(kind == Kind.REMOTE ? REMOTE_PINS_MAX : Integer.MAX_VALUE, true);
    }

    /** @return the calls of a store that has a client to itself, and closes it. */
    static StoreCalls alone(final EmbeddedClient client, final long sessionTimeoutNs, final boolean isInvoker, final Version.Source versions) {
        return single(client, sessionTimeoutNs, isInvoker, versions).join();
    }

    /** @return the group of such a store, which has to join it. */
    static StoreGroup single(final EmbeddedClient client, final long sessionTimeoutNs, final boolean isInvoker, final Version.Source versions) {
        return new StoreGroup(Kind.SINGLE, () -> client, sessionTimeoutNs, isInvoker, true, null, versions);
    }

    /**
     * @param clients          makes a client of a cluster; called once, for the first store.
     * @param sessionTimeoutNs log time after which an idle session expires.
     * @param isInvoker        true if a waiting caller does the network's work.
     * @param versions         for iterators.
     * @return the stores of a remote client.
     */
    public static StoreGroup remote(
        final Supplier<EmbeddedClient> clients, final long sessionTimeoutNs, final boolean isInvoker, final Version.Source versions) {
        return new StoreGroup(Kind.REMOTE, clients, sessionTimeoutNs, isInvoker, true, null, versions);
    }

    /**
     * For a member or a remote client: lets its transactions use tables that were opened through another one of the same cluster.
     *
     * @param clusterHistoryId gives the history of the cluster, 0 while it is unknown.
     * @return this.
     */
    public StoreGroup inCluster(final LongSupplier clusterHistoryId) {
        historyId = clusterHistoryId;
        return this;
    }

    /** @return a new store. */
    public KeyValueStore keyValueStore() {
        return new EmbeddedKeyValueStore(this);
    }

    /** @return a new client for a custom state machine. */
    public MachineClient machineClient() {
        return new EmbeddedMachineClient(join());
    }

    /** @return where the engine's futures are completed. */
    public CallbackExecutor callbacks() {
        return callbacks;
    }

    synchronized StoreCalls join() {
        if (commands == null) {
            commands = connect();
        }
        return new StoreCalls(this, commands, localReads, isInvoker);
    }

    /** A store makes its first command. The session ends when the last such store is closed. */
    void useSession() {
        sessionUsers.incrementAndGet();
    }

    void leave(final boolean usedSession) {
        if (usedSession && sessionUsers.decrementAndGet() == 0) {
            commands.closeSession();
        }
        if (kind == Kind.SINGLE) {
            close();
        }
    }

    StoreConnection queries() {
        if (queries == null) {
            synchronized (this) {
                if (queries == null) {
                    queries = kind != Kind.LOCAL || isInvoker ? commands : connect();
                }
            }
        }
        return queries;
    }

    Version version(final long leastIndex) {
        if (versions == null) {
            throw new UnsupportedOperationException("this store holds no versions of its state");
        }
        return versions.open(leastIndex);
    }

    /** @param readIndex waits for the index that the version must include. */
    PinnedReads tryPin(final LongSupplier readIndex) {
        return PinnedReads.tryOpen(pins, readIndex, this::version);
    }

    KeyQueues keyQueues() {
        return keyQueues;
    }

    /** @return 0 outside a cluster, and before its first reply. */
    long historyId() {
        return historyId.getAsLong();
    }

    private StoreConnection connect() {
        return new StoreConnection(clients.get(), sessionTimeoutNs, callbacks, isInvoker, areRepliesSlow, kind == Kind.REMOTE);
    }

    /** After the engine has stopped: ends the calls in flight, and frees rings and threads even if stores are still open. */
    @Override
    public synchronized void close() {
        if (commands != null) {
            commands.close();
        }
        if (queries != null) {
            queries.close();
        }
        queries = commands;
        callbacks.close();
    }
}
