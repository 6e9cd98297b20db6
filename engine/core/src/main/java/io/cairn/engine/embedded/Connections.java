package io.cairn.engine.embedded;

import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.link.StoreWriter;
import org.agrona.CloseHelper;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * What the calls of all stores of one engine or remote client share: the command connection and its session, a query connection on an embedded
 * engine, the local writer, pools and threads. It chooses each store's {@link Route}. Thread-safe.
 */
final class Connections implements AutoCloseable {
    final PendingWrites.Sets writeMarks = new PendingWrites.Sets();
    final KeyCalls keyCalls = new KeyCalls();
    final LongReads longReads = new LongReads();
    final CallbackExecutor callbacks = new CallbackExecutor();

    private final Owner owner;
    private final Settings settings;
    private final AtomicInteger sessionUsers = new AtomicInteger();
    /** Null unless the stores are a remote client's. */
    private volatile Silence silence;
    private volatile Call.AtLimit atLimit = Call.AtLimit.WAIT;
    private StoreWriter localWriter;
    private LocalCommands localCommands;
    private MachineReader machineReader;
    private volatile LocalQueries localQueries;
    private volatile StoreConnection commands;
    private volatile StoreConnection queries;

    /** What the group of the stores does around their calls. */
    interface Owner {
        void beforeWrite();

        void onStoreClosed();
    }

    /**
     * @param clients creates a client without a session.
     * @param sessionTimeoutNs the log time after which an idle session expires.
     * @param isInvoker true if waiting callers must drive the engine or the network.
     * @param areRepliesSlow true if commands wait for an fsync or the network.
     * @param hasOneClient true if queries and commands must share one connection.
     * @param localReads the reader of the live state; null to send every read through the pipeline.
     */
    record Settings(
        Supplier<EmbeddedClient> clients, long sessionTimeoutNs, boolean isInvoker, boolean areRepliesSlow, boolean hasOneClient,
        LocalReads localReads) {
    }

    Connections(final Owner owner, final Settings settings) {
        this.owner = owner;
        this.settings = settings;
    }

    /** Makes the routes remote. Call it before the first store is created. */
    void waitWith(final Silence shared, final boolean failsWhenFull) {
        silence = shared;
        atLimit = failsWhenFull ? Call.AtLimit.FAIL : Call.AtLimit.WAIT;
    }

    /** Returns null unless the stores are a remote client's. */
    Silence silence() {
        return silence;
    }

    /** Makes the routes local, unless the writer is null. Call it before the first store is created. */
    synchronized void writeWith(final StoreWriter writer) {
        localWriter = writer;
    }

    synchronized void queryWith(final MachineReader reader) {
        machineReader = reader;
    }

    /** Returns the calls of a new machine client. Those of the key-value machine carry leases, which rely on the order of one connection. */
    synchronized StoreCalls newMachineCalls() {
        return machineReader != null ? newStoreCalls() : new StoreCalls(this, connectedRoute());
    }

    synchronized StoreCalls newStoreCalls() {
        return new StoreCalls(this, localWriter == null ? connectedRoute() : localRoute());
    }

    private Route connectedRoute() {
        final RingRoute ring = new RingRoute(this, settings.localReads);
        return silence == null ? ring : new RemoteRoute(ring, atLimit, new AtomicInteger());
    }

    private Route localRoute() {
        if (localCommands == null) {
            localCommands = new LocalCommands(localWriter, commands().client());
            localQueries = machineReader == null ? null : new LocalQueries(machineReader, localCommands.slots, callbacks, settings.areRepliesSlow);
        }
        return new LocalRoute(new RingRoute(this, settings.localReads), localCommands, localQueries);
    }

    synchronized StoreConnection commands() {
        if (commands == null) {
            commands = connect();
        }
        return commands;
    }

    StoreConnection queries() {
        if (queries == null) {
            synchronized (this) {
                if (queries == null) {
                    queries = settings.hasOneClient || settings.isInvoker ? commands : connect();
                }
            }
        }
        return queries;
    }

    private StoreConnection connect() {
        return new StoreConnection(
            settings.clients.get(), settings.sessionTimeoutNs, callbacks, settings.isInvoker, settings.areRepliesSlow, silence);
    }

    void beforeWrite() {
        owner.beforeWrite();
    }

    /** Called on a store's first command. The session is closed when the last store that has used it is closed. */
    void useSession() {
        sessionUsers.incrementAndGet();
    }

    void onStoreClosed(final boolean usedSession) {
        if (usedSession && sessionUsers.decrementAndGet() == 0) {
            commands.closeSession();
        }
        owner.onStoreClosed();
    }

    /** Waits for the queries that are accepted but unknown to the engine. */
    void drainQueries() {
        if (localQueries != null) {
            localQueries.drain();
        }
    }

    @Override
    public synchronized void close() {
        if (localCommands != null) {
            localCommands.slots.clear();
        }
        keyCalls.clear();
        CloseHelper.close(commands);
        CloseHelper.close(queries);
        queries = commands;
        callbacks.close();
    }
}
