package io.cairn.engine.embedded.call;

import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.pipeline.link.MachineReader;
import io.cairn.engine.pipeline.link.StoreWriter;
import org.agrona.CloseHelper;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

/**
 * What the calls of all stores of one engine or remote client share: the command connection and its session, a query connection on an embedded
 * engine, the local writer, pools and threads. It chooses each store's {@link Route}. Thread-safe.
 */
public final class Connections implements AutoCloseable {
    final PendingWrites.Sets writeMarks = new PendingWrites.Sets();
    final KeyCalls keyCalls = new KeyCalls();
    public final LongReads longReads = new LongReads();
    final CallbackThreads callbacks;

    private final Runnable beforeWrite;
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

    /**
     * @param clients creates a client without a session.
     * @param sessionTimeoutNs the log time after which an idle session expires.
     * @param isInvoker true if waiting callers must drive the engine or the network.
     * @param areRepliesSlow true if commands wait for an fsync or the network.
     * @param hasOneClient true if queries and commands must share one connection.
     * @param localReads the reader of the live state; null to send every read through the pipeline.
     */
    public record Settings(
        Supplier<RingClient> clients, long sessionTimeoutNs, boolean isInvoker, boolean areRepliesSlow, boolean hasOneClient,
        LiveReader localReads) {
    }

    /** @param beforeWrite runs on the caller's thread before each command, and may refuse it. */
    public Connections(final Runnable beforeWrite, final CallbackThreads callbacks, final Settings settings) {
        this.callbacks = callbacks;
        this.beforeWrite = beforeWrite;
        this.settings = settings;
    }

    /** Makes the routes remote. Call it before the first store is created. */
    public void waitWith(final Silence shared, final boolean failsWhenFull) {
        silence = shared;
        atLimit = failsWhenFull ? Call.AtLimit.FAIL : Call.AtLimit.WAIT;
    }

    /** Returns null unless the stores are a remote client's. */
    public Silence silence() {
        return silence;
    }

    /** Makes the routes local, unless the writer is null. Call it before the first store is created. */
    public synchronized void writeWith(final StoreWriter writer) {
        localWriter = writer;
    }

    public synchronized void queryWith(final MachineReader reader) {
        machineReader = reader;
    }

    /** Returns the calls of a new store or machine client. The commands of all of them share one queue, which keeps each thread's order. */
    public synchronized StoreCalls newStoreCalls() {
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
        return new LocalRoute(new RingRoute(this, settings.localReads), localCommands, localQueries, Call.AtLimit.WAIT);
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
        beforeWrite.run();
    }

    /** Called on a store's first command. The session is closed when the last store that has used it is closed. */
    void useSession() {
        sessionUsers.incrementAndGet();
    }

    void onStoreClosed(final boolean usedSession) {
        if (usedSession && sessionUsers.decrementAndGet() == 0) {
            commands.closeSession();
        }
    }

    /** Completes the futures whose replies have arrived, and returns the amount of work done. Outside invoker mode, other threads do that. */
    public int completeCalls() {
        final StoreConnection connection = commands;
        return settings.isInvoker && connection != null ? connection.completeCalls() : 0;
    }

    /** Waits for the queries that are accepted but unknown to the engine. */
    public void drainQueries() {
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
        try {
            CloseHelper.close(commands);
            CloseHelper.close(queries);
            queries = commands;
        } finally {
            callbacks.close();
        }
    }
}
