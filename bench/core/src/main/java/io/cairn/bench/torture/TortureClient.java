package io.cairn.bench.torture;

import io.cairn.bench.report.Figures;
import io.cairn.engine.CairnClient;
import io.cairn.engine.CairnClientContext;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.history.Operation;
import io.cairn.engine.history.Operation.Kind;
import io.cairn.engine.history.Operation.Outcome;
import io.cairn.engine.net.tls.TlsRole;

import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * One client thread of a torture run. It issues seeded random operations one at a time through a blocking store and records each.
 *
 * <p>All clients put, compare-and-set, delete and read shared registers, and increment and read shared counters. Each client also increments private
 * keys exactly once each, so a lost or duplicated write shows in the key's value. How long the client lives depends on its {@link Type}.
 */
final class TortureClient implements Runnable, ProgressCheck.Survivor {
    enum Type {
        /** Periodically disconnects, and connects again with the current members. */
        SHORT_LIVED,

        /** Connects once, with the original members. */
        WRITER,

        /** Connects once, with the original members, and only reads, from any member. */
        READER
    }

    static final int REGISTERS = 12;
    static final int COUNTERS = 4;
    private static final int OPERATIONS_PER_CLIENT = 2_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(8);
    private static final long PAUSE_NS = 1_000_000;

    private final int number;
    private final int clients;
    private final Type type;
    private final TortureCluster cluster;
    private final long intervalNs;
    private final SplittableRandom random;
    private final BooleanSupplier isFinished;
    private final List<Operation> operations = new ArrayList<>();
    private long lastAnswerNs = System.nanoTime();
    private long longestOutageNs;
    private long process;
    private int uniqueKeyCount;
    private int valueVersion;
    private String lastSeen;
    private volatile long successCount;
    private volatile Throwable failure;

    /** @param number 0 for the writer, the plan's number of clients for the reader, and anything in between for a short-lived client. */
    TortureClient(final int number, final Torture.Plan plan, final TortureCluster cluster, final BooleanSupplier isFinished) {
        this.number = number;
        this.cluster = cluster;
        this.isFinished = isFinished;
        clients = plan.clients() + 1;
        type = number == 0 ? Type.WRITER : number == plan.clients() ? Type.READER : Type.SHORT_LIVED;
        intervalNs = plan.rate() == 0 ? 0 : TimeUnit.SECONDS.toNanos(1) / plan.rate();
        random = new SplittableRandom(plan.seed() * 31 + number);
        process = number;
    }

    @Override
    public void run() {
        try {
            if (type != Type.SHORT_LIVED) {
                session(Long.MAX_VALUE);
            }
            while (!isFinished.getAsBoolean()) {
                shortSession();
                process += clients;
            }
        } catch (final Throwable ex) {
            failure = ex;
        }
    }

    private void shortSession() {
        try {
            session(OPERATIONS_PER_CLIENT);
        } catch (final EngineException | KeyValueException ex) {
            // Connecting timed out or closing the session failed. Retry with a new session.
            LockSupport.parkNanos(PAUSE_NS);
        }
    }

    private void session(final long operationCount) {
        try (CairnClient client = connect(); KeyValueStore store = client.keyValueStore()) {
            for (long i = 0; i < operationCount && !isFinished.getAsBoolean(); i++) {
                if (operate(store) == Outcome.OK) {
                    successCount++;
                    LockSupport.parkNanos(intervalNs);
                } else {
                    // The failed operation may still take effect later, so continue under a new process id in the history.
                    process += clients;
                    LockSupport.parkNanos(PAUSE_NS);
                }
            }
        }
    }

    private CairnClient connect() {
        final CairnClientContext context =
            type == Type.READER ? cluster.context(TlsRole.READ).readFrom(ReadFrom.ANY) : cluster.context(TlsRole.WRITE);
        return CairnClient.connect(context.timeout(TIMEOUT));
    }

    private Outcome operate(final KeyValueStore store) {
        final int drawn = random.nextInt(100);
        final String register = "register-" + random.nextInt(REGISTERS);
        if (drawn < 25 || type == Type.READER) {
            return record(store, Kind.GET, register, null, null);
        }
        if (drawn < 45) {
            return record(store, Kind.PUT, register, null, value());
        }
        if (drawn < 55) {
            return record(store, Kind.CAS, register, lastSeen, value());
        }
        if (drawn < 60) {
            return record(store, Kind.DELETE, register, null, null);
        }
        if (drawn < 75) {
            return record(store, Kind.INCR, "counter-" + random.nextInt(COUNTERS), null, null);
        }
        if (drawn < 80) {
            return record(store, Kind.GET, "counter-" + random.nextInt(COUNTERS), null, null);
        }
        return record(store, Kind.INCR, "once-" + number + "-" + uniqueKeyCount++, null, null);
    }

    private String value() {
        return number + "." + ++valueVersion;
    }

    private Outcome record(final KeyValueStore store, final Kind kind, final String key, final String expected, final String value) {
        final long start = System.nanoTime();
        Outcome outcome = Outcome.OK;
        String result = null;
        Boolean success = null;
        try {
            switch (kind) {
                case GET -> {
                    result = text(store.get(bytes(key)));
                    lastSeen = result;
                }
                case PUT -> store.put(bytes(key), bytes(value));
                case CAS -> success = expected == null ? store.putIfAbsent(bytes(key), bytes(value)) :
                    store.compareAndSet(bytes(key), bytes(expected), bytes(value));
                case DELETE -> success = store.delete(bytes(key));
                case INCR -> result = Long.toString(store.increment(bytes(key), 1));
                default -> throw new IllegalStateException("unknown kind " + kind);
            }
        } catch (final KeyValueException ex) {
            outcome = outcome(ex.status());
        }
        final long end = System.nanoTime();
        operations.add(new Operation(process, kind, key, expected, value, kind == Kind.INCR ? 1 : 0, start, end, outcome, result, success));
        if (outcome == Outcome.OK) {
            longestOutageNs = Math.max(longestOutageNs, end - lastAnswerNs);
            lastAnswerNs = end;
        }
        return outcome;
    }

    /** Maps an error status to an outcome. Only a status that guarantees that the operation had no effect counts as refused. */
    private static Outcome outcome(final int status) {
        return switch (status) {
            case ReplyStatus.UNAVAILABLE, ReplyStatus.BACK_PRESSURED, ReplyStatus.NOT_LEADER -> Outcome.REFUSED;
            default -> Outcome.UNKNOWN;
        };
    }

    static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    static String text(final byte[] bytes) {
        return bytes == null ? null : new String(bytes, StandardCharsets.UTF_8);
    }

    /** Returns the client's history. Call this after its thread has ended. */
    List<Operation> operations() {
        return operations;
    }

    /** Returns the longest time without a successful operation. Call this after the client's thread has ended. */
    long longestOutageNs() {
        return longestOutageNs;
    }

    @Override
    public String name() {
        return type == Type.SHORT_LIVED ? "client " + number : "the long-lived " + Figures.name(type);
    }

    @Override
    public long successCount() {
        return successCount;
    }

    @Override
    public Throwable failure() {
        return failure;
    }
}
