package io.cairn.engine.embedded;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.load.LoadTarget;
import io.cairn.engine.load.StoreLoader;
import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.link.StoreWriter;
import io.cairn.engine.transaction.RunningBodies;
import io.cairn.engine.transaction.TransactionGroup;
import io.cairn.engine.versions.Version;
import org.agrona.CloseHelper;
import org.agrona.concurrent.NanoClock;

import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The resources that all stores of one engine or remote client share, so that each store costs only a few objects. These are the command connection
 * and its session, a query connection on an embedded engine, the reader of the live state, the transaction queues and the callback threads. Internal
 * and thread-safe.
 *
 * @hidden
 */
public final class StoreGroup implements AutoCloseable {
    /** Limits the versions pinned for transactions and multi-gets, because a member allows only a few per client and iterators need some too. */
    private static final int REMOTE_PINS_MAX = 4;

    final PendingWrites.Sets writeMarks = new PendingWrites.Sets();
    final PutCalls putCalls = new PutCalls();
    final PinnedStores pinnedStores = new PinnedStores();

    final LongReads longReads = new LongReads();
    private final CallbackExecutor callbacks = new CallbackExecutor();
    private final AtomicInteger sessionUsers = new AtomicInteger();
    private final Supplier<EmbeddedClient> clients;
    private final long sessionTimeoutNs;
    private final boolean isInvoker;
    private final boolean areRepliesSlow;
    private final Kind kind;
    private final LocalReads localReads;
    private final Version.Source versions;
    private final Semaphore pins;
    /** Open transactions have a limit of their own, so that no other call waits for their versions. */
    private final VersionPool openTransactionVersions = new VersionPool();
    /** The open loaders, each with its store. */
    private final Map<BulkLoader, KeyValueStore> loaders = new ConcurrentHashMap<>();
    private volatile LoadTarget loadTarget = LoadTarget.REMOTE;
    private volatile LongSupplier historyId = () -> 0;
    private volatile TransactionGroup transactions;
    /** Null unless the group is a remote client's. */
    private volatile Silence silence;
    private volatile Call.AtLimit atLimit = Call.AtLimit.WAIT;
    private StoreWriter localWriter;
    private LocalCommands localCommands;
    private MachineReader machineReader;
    private volatile LocalQueries localQueries;
    private volatile StoreConnection commands;
    private volatile StoreConnection queries;

    private enum Kind {
        /** The stores of an engine in this process. */
        LOCAL,
        /** The stores of a remote client. Queries and commands share one connection. */
        REMOTE,
        /** A single store that owns and closes its client. */
        SINGLE
    }

    /**
     * Creates the group of an embedded engine.
     *
     * @param clients creates a client without a session.
     * @param sessionTimeoutNs the log time after which an idle session expires.
     * @param isInvoker true if waiting callers must drive the engine.
     * @param areRepliesSlow true if commands wait for an fsync or the network.
     * @param localReads the reader of the live state; null to send every read through the pipeline.
     * @param versions pins versions of the state.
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
        transactions = new TransactionGroup(new ThreadScheduler(), this::historyId, isInvoker, areRepliesSlow);
        pins = new Semaphore(kind == Kind.REMOTE ? REMOTE_PINS_MAX : Integer.MAX_VALUE, true);
    }

    /** Creates a group for a single store that owns the client. The store must then call {@link #newMachineCalls}. */
    static StoreGroup single(final EmbeddedClient client, final long sessionTimeoutNs, final boolean isInvoker, final Version.Source versions) {
        return new StoreGroup(Kind.SINGLE, () -> client, sessionTimeoutNs, isInvoker, true, null, versions);
    }

    /**
     * Creates the group of a remote client.
     *
     * @param clients creates a client of the cluster; called once, for the first store.
     * @param sessionTimeoutNs the log time after which an idle session expires.
     * @param isInvoker true if waiting callers must drive the network.
     * @param versions pins versions of the state.
     */
    public static StoreGroup remote(
        final Supplier<EmbeddedClient> clients, final long sessionTimeoutNs, final boolean isInvoker, final Version.Source versions) {
        return new StoreGroup(Kind.REMOTE, clients, sessionTimeoutNs, isInvoker, true, null, versions);
    }

    /**
     * Sets how the calls of a remote group wait. Call it before the first store is created.
     *
     * @param failsWhenFull true if an asynchronous call fails instead of waiting for room.
     * @param leaderContacts returns a number that grows while the client hears from a leader.
     */
    public StoreGroup waitingWith(final NanoClock clock, final long timeoutNs, final boolean failsWhenFull, final LongSupplier leaderContacts) {
        silence = new Silence(clock, timeoutNs, leaderContacts);
        atLimit = failsWhenFull ? Call.AtLimit.FAIL : Call.AtLimit.WAIT;
        return this;
    }

    /** Makes this group's closes share their wait with those of another group of the same client. */
    public void waitingWith(final StoreGroup other) {
        silence = other.silence;
    }

    Call.AtLimit atLimit() {
        return atLimit;
    }

    /**
     * Identifies the cluster, so that transactions can use tables opened through another member or client of the same cluster.
     *
     * @param clusterHistoryId supplies the cluster's history id, or 0 while it is unknown.
     */
    public StoreGroup inCluster(final LongSupplier clusterHistoryId) {
        historyId = clusterHistoryId;
        return this;
    }

    /**
     * Makes the stores run their commands through this writer, without a session. Call it before the first store is created.
     *
     * @param writer null to send commands through the connection.
     */
    public synchronized StoreGroup writingWith(final StoreWriter writer) {
        localWriter = writer;
        return this;
    }

    /**
     * Makes machine clients run their queries through this reader, and their commands through the {@linkplain #writingWith writer}.
     *
     * @param reader null to send both through the connection.
     */
    public synchronized StoreGroup queryingWith(final MachineReader reader) {
        machineReader = reader;
        return this;
    }

    /** Waits for the queries that are accepted but unknown to the engine. Call it before the engine stops. */
    public void drainQueries() {
        if (localQueries != null) {
            localQueries.drain();
        }
    }

    LocalQueries localQueries() {
        return localQueries;
    }

    /** Tells the stores' loaders about the engine's limits and disk. */
    public StoreGroup loadingInto(final LoadTarget target) {
        loadTarget = target;
        return this;
    }

    BulkLoader newLoader(final KeyValueStore store, final BulkLoader.Options options) {
        final BulkLoader loader = new StoreLoader(store, loadTarget, options, isInvoker, loaders::remove);
        loaders.put(loader, store);
        return loader;
    }

    /** Closes the loaders of one store, or of all stores if it is null. */
    void closeLoaders(final KeyValueStore store) {
        if (!loaders.isEmpty()) {
            loaders.forEach((loader, owner) -> {
                if (store == null || owner == store) {
                    loader.close();
                }
            });
        }
    }

    /** Returns a new store. */
    public KeyValueStore keyValueStore() {
        return new EmbeddedKeyValueStore(this);
    }

    /** Returns a new client of a custom state machine. */
    public MachineClient machineClient() {
        return new EmbeddedMachineClient(newMachineCalls());
    }

    /** Returns the executor that completes the futures given to the application. */
    public CallbackExecutor callbacks() {
        return callbacks;
    }

    /** Returns the calls of a new machine client. Those of the key-value machine carry leases, which rely on the order of one connection. */
    synchronized StoreCalls newMachineCalls() {
        return machineReader != null ? newStoreCalls() : new StoreCalls(this, commands(), null, localReads, isInvoker);
    }

    synchronized StoreCalls newStoreCalls() {
        if (localWriter != null && localCommands == null) {
            localCommands = new LocalCommands(localWriter, commands().client());
            localQueries = machineReader == null ? null : new LocalQueries(machineReader, localCommands.slots, callbacks, areRepliesSlow);
        }
        return new StoreCalls(this, commands(), localCommands, localReads, isInvoker);
    }

    private StoreConnection commands() {
        if (commands == null) {
            commands = connect();
        }
        return commands;
    }

    /** Called on a store's first command. The session is closed when the last store that has used it is closed. */
    void useSession() {
        sessionUsers.incrementAndGet();
    }

    void onStoreClosed(final boolean usedSession) {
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

    /** Returns true if the key-value machine runs in this process, and its state may be read by any thread. */
    boolean hasLiveState() {
        return localReads != null && localReads.isAvailable();
    }

    /** Returns the position of a local read, or null if it is unknown. */
    StreamPosition positionOf(final long index) {
        return versions == null ? null : versions.positionOf(index);
    }

    /** @param readIndex waits for and returns the index that the version must include. */
    PinnedReads tryPin(final LongSupplier readIndex) {
        return PinnedReads.tryOpen(pins, readIndex, this::version);
    }

    /** Like {@link #tryPin}, for a version that is {@linkplain Version.Source#openBriefly opened briefly}. */
    PinnedReads tryPinBriefly(final long readIndex) {
        return versions == null ? null : PinnedReads.tryOpen(pins, () -> readIndex, versions::openBriefly);
    }

    PinnedReads tryPinForOpenTransaction(final LongSupplier readIndex, final boolean mayWait) {
        return PinnedReads.tryOpenWithoutPermit(readIndex, kind != Kind.REMOTE ? this::version :
            index -> openTransactionVersions.borrow(this::version, historyId(), index, mayWait && !isInvoker ? silence.timeoutNs() : 0));
    }

    /** Gives transactions another scheduler or other time limits. Call it while none runs. */
    void transactWith(final TransactionGroup replacement) {
        transactions = replacement;
    }

    TransactionGroup transactions() {
        return transactions;
    }

    /**
     * Passes an iterator to a reader that can begin again, so that a remote table need not wait for a member that is lost.
     *
     * @param reader may run several times, and must not return null.
     */
    public static <T> T readRange(final KeyValueTable table, final KeyRange range, final Function<RowIterator, T> reader) {
        if (table instanceof EmbeddedTable own && own.group().kind == Kind.REMOTE) {
            final T result = own.readBriefly(pinned -> reader.apply(new VersionRows(pinned, own.id(), range)));
            if (result != null) {
                return result;
            }
        }
        try (RowIterator rows = table.iterate(range)) {
            return reader.apply(rows);
        }
    }

    /** Must precede a read that bypasses the stores, so that it sees all that a transaction's body on this thread has seen. */
    public static void beforeDirectRead() {
        RunningBodies.beforeRead();
    }

    /** Returns the cluster's history id; 0 on a single node, and before the cluster's first reply. */
    long historyId() {
        return historyId.getAsLong();
    }

    private StoreConnection connect() {
        return new StoreConnection(clients.get(), sessionTimeoutNs, callbacks, isInvoker, areRepliesSlow, silence);
    }

    /** Completes the calls in flight, and releases rings and threads even if stores are still open. Call after the engine has stopped. */
    @Override
    public void close() {
        closeConnections();
        pinnedStores.close();
        // A loader that waited for a reply has failed by now.
        closeLoaders(null);
    }

    private synchronized void closeConnections() {
        if (localCommands != null) {
            localCommands.slots.clear();
        }
        CloseHelper.close(commands);
        CloseHelper.close(queries);
        queries = commands;
        callbacks.close();
    }
}
