package io.cairn.bench.workload;

import io.cairn.bench.embedded.EngineSettings;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.MachineClient;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.config.EffectiveConfiguration;
import io.cairn.engine.status.CountersView;
import io.cairn.fsm.StateMachine;
import org.agrona.CloseHelper;

import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A custom state machine, embedded or in a running cluster, that all workload threads call through one shared {@link MachineClient}. */
public final class SharedMachine implements SharedStore {
    private static final int LOAD_WINDOW = 64;

    private final Requests requests;
    /** With {@link #machine}, null for a cluster. */
    private final EngineSettings settings;
    private final Supplier<StateMachine> machine;
    /** Null for an embedded machine. */
    private final Supplier<CairnClientContext> cluster;
    private final AtomicLong nextCommand = new AtomicLong();
    private final AtomicLong nextQuery = new AtomicLong();
    private StorageEngine engine;
    private Path countersFile;
    private CairnClient connection;
    private MachineClient client;

    /**
     * Creates the generators of each thread. A generator turns a number into a request, and the numbers of all threads count up from 0.
     *
     * @param queries null if the workload has none.
     * @param loadCount the number of commands that set up the state before anything is measured.
     */
    public record Requests(Supplier<LongFunction<byte[]>> commands, Supplier<LongFunction<byte[]>> queries, long loadCount) {
    }

    /** Creates an embedded machine, whose settings must have a durability. */
    public SharedMachine(final Requests requests, final EngineSettings settings, final Supplier<StateMachine> machine) {
        this.requests = requests;
        this.settings = settings;
        this.machine = machine;
        cluster = null;
    }

    /** Creates a client of the machine that a cluster runs. */
    public SharedMachine(final Requests requests, final Supplier<CairnClientContext> cluster) {
        this.requests = requests;
        this.cluster = cluster;
        settings = null;
        machine = null;
    }

    @Override
    public String configuration() {
        return "one shared MachineClient, " + (isRemote() ? "a running cluster with its own settings" : SharedCairn.describe(settings));
    }

    @Override
    public boolean isRemote() {
        return cluster != null;
    }

    /** Starts the machine or connects to it, and sends the commands that set up its state. */
    @Override
    public void open(final Path directory, final boolean isSynced) {
        if (isRemote()) {
            connection = CairnClient.connect(cluster.get());
            client = connection.machineClient();
        } else {
            engine = StorageEngine.launch(settings.context(directory).stateMachine("cairn-bench", machine));
            final EffectiveConfiguration effective = settings.conclude();
            countersFile = effective.directory(ConfigKeys.COUNTERS_DIR, directory).resolve(effective.text(ConfigKeys.COUNTERS_FILE));
            client = engine.machineClient();
            nextCommand.set(0);
            nextQuery.set(0);
        }
        try {
            load();
        } catch (final KeyValueException | EngineException ex) {
            throw explain(ex);
        }
    }

    /** A client learns only a status. What the machine has thrown is in the engine, whose directory is about to be deleted. */
    private RuntimeException explain(final RuntimeException failure) {
        if (isRemote()) {
            return failure;
        }
        final Throwable fatal = engine.failure();
        if (fatal != null) {
            final Throwable thrown = Objects.requireNonNullElse(fatal.getCause(), fatal);
            final String place = Stream.of(thrown.getStackTrace()).findFirst().map(frame -> " at " + frame).orElse("");
            return new IllegalStateException("the engine has stopped: " + thrown + place);
        }
        if (failure instanceof KeyValueException refused && refused.status() == ReplyStatus.MACHINE_FAILED) {
            try (CountersView counters = CountersView.open(countersFile)) {
                return counters.errors().stream().max(Comparator.comparingLong(CountersView.ErrorSample::lastMs))
                    .map(error -> error.trace().lines().limit(2).map(String::strip).collect(Collectors.joining(" ")))
                    .<RuntimeException>map(thrown -> new IllegalStateException("the state machine threw " + thrown)).orElse(failure);
            }
        }
        return failure;
    }

    private void load() {
        final LongFunction<byte[]> commands = requests.commands.get();
        final Queue<CompletableFuture<MachineClient.Answer>> inFlight = new ArrayDeque<>();
        while (nextCommand.get() < requests.loadCount) {
            inFlight.add(client.commandAsync(commands.apply(nextCommand.getAndIncrement())));
            if (inFlight.size() == LOAD_WINDOW) {
                client.await(inFlight.remove());
            }
        }
        inFlight.forEach(client::await);
    }

    @Override
    public Client newClient() {
        return new Calls();
    }

    @Override
    public Map<String, Long> backgroundWork() {
        return isRemote() ? Map.of() : SharedCairn.backgroundWork(engine);
    }

    @Override
    public void close() {
        CloseHelper.closeAll(client, connection, engine);
        client = null;
        connection = null;
        engine = null;
    }

    private final class Calls implements Client {
        private static final String NO_KEYS = "a custom state machine takes only its own requests";

        private final LongFunction<byte[]> commands = requests.commands.get();
        private final LongFunction<byte[]> queries = requests.queries == null ? null : requests.queries.get();

        @Override
        public byte[] nextRequest(final boolean isQuery) {
            return isQuery ? queries.apply(nextQuery.getAndIncrement()) : commands.apply(nextCommand.getAndIncrement());
        }

        @Override
        public boolean send(final boolean isQuery, final byte[] request) {
            try {
                return (isQuery ? client.query(request) : client.command(request)).status() >= 0;
            } catch (final KeyValueException | EngineException ex) {
                throw explain(ex);
            }
        }

        @Override
        public byte[] get(final byte[] key) {
            throw new UnsupportedOperationException(NO_KEYS);
        }

        @Override
        public void put(final byte[] key, final byte[] value) {
            throw new UnsupportedOperationException(NO_KEYS);
        }

        @Override
        public void putAll(final List<KeyValueTable.Row> rows) {
            throw new UnsupportedOperationException(NO_KEYS);
        }
    }
}
