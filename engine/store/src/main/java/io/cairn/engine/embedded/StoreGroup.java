package io.cairn.engine.embedded;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.embedded.call.CallbackThreads;
import io.cairn.engine.embedded.call.Connections;
import io.cairn.engine.embedded.call.Silence;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.pinned.PinnedStores;
import io.cairn.engine.embedded.pinned.VersionPool;
import io.cairn.engine.embedded.pinned.VersionRows;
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
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * The resources that all stores of one engine or remote client share, so that each store costs only a few objects. These are their
 * {@link Connections}, pinned versions, loaders and transaction queues. Internal and thread-safe.
 *
 * @hidden
 */
public final class StoreGroup implements AutoCloseable {
    /** Limits the versions pinned for transactions and multi-gets, because a member allows only a few per client and iterators need some too. */
    private static final int REMOTE_PINS_MAX = 4;

    final Connections connections;
    final PinnedStores pinnedStores = new PinnedStores();
    final boolean isInvoker;
    /** Null if the stores have no versions. Only {@link TableVersions} pins them, within the two limits below. */
    final Version.Source versions;
    final Semaphore pinPermits;
    final VersionPool openTransactionVersions = new VersionPool();
    /** True if the last stream that asked found only members in invoker mode. It is a hint, which any thread may write. */
    volatile boolean lackedVersions;

    private final CallbackThreads callbacks = new CallbackThreads();
    /** The queries and commands of a remote client share one connection. */
    private final boolean isRemote;
    /** The open loaders, each with its store. */
    private final Map<StoreLoader, KeyValueStore> loaders = new ConcurrentHashMap<>();
    private volatile LoadTarget loadTarget = LoadTarget.REMOTE;
    private volatile LongSupplier historyId = () -> 0;
    private volatile TransactionGroup transactions;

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
        final LiveReader localReads,
        final Version.Source versions) {
        this(false, clients, sessionTimeoutNs, isInvoker, areRepliesSlow, localReads, versions);
    }

    private StoreGroup(
        final boolean isRemote,
        final Supplier<EmbeddedClient> clients,
        final long sessionTimeoutNs,
        final boolean isInvoker,
        final boolean areRepliesSlow,
        final LiveReader localReads,
        final Version.Source versions) {
        this.isRemote = isRemote;
        this.isInvoker = isInvoker;
        this.versions = versions;
        connections = new Connections(() -> transactions.beforeWrite(), callbacks, new Connections.Settings(
            () -> new StoreClient(clients.get()), sessionTimeoutNs, isInvoker, areRepliesSlow, isRemote, localReads));
        transactions = new TransactionGroup(new ThreadScheduler(), this::historyId, isInvoker, areRepliesSlow);
        pinPermits = new Semaphore(isRemote ? REMOTE_PINS_MAX : Integer.MAX_VALUE, true);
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
        return new StoreGroup(true, clients, sessionTimeoutNs, isInvoker, true, null, versions);
    }

    /**
     * Sets how the calls of a remote group wait. Call it before the first store is created.
     *
     * @param failsWhenFull true if an asynchronous call fails instead of waiting for room.
     * @param leaderContacts returns a number that grows while the client hears from a leader.
     */
    public StoreGroup waitingWith(final NanoClock clock, final long timeoutNs, final boolean failsWhenFull, final LongSupplier leaderContacts) {
        connections.waitWith(new Silence(clock, timeoutNs, leaderContacts), failsWhenFull);
        return this;
    }

    /** Makes this group's closes share their wait with those of another group of the same client. */
    public void waitingWith(final StoreGroup other) {
        connections.waitWith(other.connections.silence(), false);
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
    public StoreGroup writingWith(final StoreWriter writer) {
        connections.writeWith(writer);
        return this;
    }

    /**
     * Makes machine clients run their queries through this reader, and their commands through the {@linkplain #writingWith writer}.
     *
     * @param reader null to send both through the connection.
     */
    public StoreGroup queryingWith(final MachineReader reader) {
        connections.queryWith(reader);
        return this;
    }

    /** Waits for the queries that are accepted but unknown to the engine. Call it before the engine stops. */
    public void drainQueries() {
        connections.drainQueries();
    }

    /** Tells the stores' loaders about the engine's limits and disk. */
    public StoreGroup loadingInto(final LoadTarget target) {
        loadTarget = target;
        return this;
    }

    BulkLoader newLoader(final KeyValueStore store, final BulkLoader.Options options) {
        final StoreLoader loader = new StoreLoader(store, loadTarget, options, isInvoker, transactions::beforeWrite, loaders::remove);
        loaders.put(loader, store);
        return loader;
    }

    /** Closes the loaders of a store, and then throws if one of them was unfinished. */
    void closeLoaders(final KeyValueStore store) {
        if (!loaders.isEmpty()) {
            CloseHelper.closeAll(loaders.keySet().stream().filter(loader -> loaders.get(loader) == store).toList());
        }
    }

    /** Makes a client refuse a command from the body of a transaction of these stores, and returns it. */
    public EmbeddedClient guard(final EmbeddedClient client) {
        client.beforeWrite(() -> transactions.beforeWrite());
        return client;
    }

    /** Returns a new store. */
    public KeyValueStore keyValueStore() {
        return new EmbeddedKeyValueStore(this);
    }

    /** Returns a new client of a custom state machine. */
    public MachineClient machineClient() {
        return new EmbeddedMachineClient(connections.newStoreCalls());
    }

    /** Returns the executor that completes the futures given to the application. */
    public CallbackThreads callbacks() {
        return callbacks;
    }

    /** See {@link Connections#completeCalls}. It runs application code, so call it outside a duty cycle. */
    public int completeCalls() {
        return connections.completeCalls();
    }

    boolean isRemote() {
        return isRemote;
    }

    /** Returns the position of a local read, or null if it is unknown. */
    StreamPosition positionOf(final long index) {
        return versions == null ? null : versions.positionOf(index);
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
        if (table instanceof EmbeddedTable own && own.group().isRemote) {
            final T result = own.reads.versions.read(
                PinPurpose.BRIEF_READ, own.reads.readIndexes::toPin, pinned -> reader.apply(VersionRows.borrowing(pinned, own.id(), range)));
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

    /** Completes the calls in flight, and releases rings and threads even if stores are still open. Call after the engine has stopped. */
    @Override
    public void close() {
        connections.close();
        pinnedStores.close();
        if (versions != null) {
            versions.closeStreams();
        }
        // A loader that waited for a reply has failed by now.
        loaders.keySet().forEach(StoreLoader::release);
    }
}
