package io.cairn.engine.sim;

import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.sim.TransactionLog.Event;

import java.nio.file.Path;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** Runs rounds of concurrent callers, each round on a new table and with one fault, and checks their histories. */
public final class ThreadedTransactions {
    private static final int CALLERS = 9;
    private static final int WRITES_PER_PHASE = 80;
    private static final int REFUSALS = 20;
    private static final int TIMEOUTS_PER_ROUND = 3;
    private static final int ROUNDS_MAX = 200;

    private final ThreadedNodes nodes;
    private final SplittableRandom random;
    private final TransactionLog log = new TransactionLog();
    private final AtomicReference<Throwable> failure = new AtomicReference<>();
    private volatile boolean isRunning;

    private ThreadedTransactions(final ThreadedNodes nodes, final long seed) {
        this.nodes = nodes;
        random = new SplittableRandom(seed);
        nodes.start(random);
    }

    /** Runs with faults until every kind of event has happened. Returns the first violation, or null. */
    static String runWithFaults(final Path directory, final int members, final long seed) throws InterruptedException {
        final Set<Event> missing = members > 1 ? EnumSet.allOf(Event.class) : EnumSet.complementOf(EnumSet.of(Event.FAILOVER));
        try (ThreadedNodes nodes = new ThreadedNodes(directory, members)) {
            final ThreadedTransactions run = new ThreadedTransactions(nodes, seed);
            String violation = null;
            for (int round = 0; violation == null && !missing.isEmpty(); round++) {
                assertTrue(round < ROUNDS_MAX, missing + " never happened: " + run.log);
                violation = run.runRound("round-" + round, round == 2 ? run::fillDisks : run::kill);
                missing.removeIf(event -> run.log.count(event) > 0);
            }
            System.out.println("members " + members + ", seed " + seed + ": " + run.log);
            return violation;
        }
    }

    /** Runs a single node without faults until the first violation, and returns that or null. Public for a class loader with a {@link Defect}. */
    public static String findViolation(final Path directory) throws InterruptedException {
        try (ThreadedNodes nodes = new ThreadedNodes(directory, 1)) {
            final ThreadedTransactions run = new ThreadedTransactions(nodes, 1);
            for (int round = 0; round < ROUNDS_MAX; round++) {
                final String violation = run.runRound("round-" + round, () -> { });
                if (violation != null) {
                    System.out.println("round " + round + ": " + violation.lines().findFirst().orElseThrow());
                    return violation;
                }
            }
            return null;
        }
    }

    private String runRound(final String table, final Runnable fault) throws InterruptedException {
        log.history.clear();
        log.timeoutsLeft.set(TIMEOUTS_PER_ROUND);
        ThreadedNodes.await("a table", () -> tryWithStore(0, store -> store.createTable(table)));
        isRunning = true;
        final List<Thread> callers = IntStream.range(0, CALLERS).mapToObj(caller -> startCaller(caller, table, random.split())).toList();
        try {
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
            fault.run();
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
        } finally {
            isRunning = false;
            for (final Thread caller : callers) {
                caller.join();
            }
        }
        checkRunning();
        ThreadedNodes.await("the last read", () -> tryWithStore(0, store -> new TransactionCaller(store, table, log, random).readPinned()));
        log.countOutcomes();
        return SerializabilityChecker.check(log.history);
    }

    private Thread startCaller(final int number, final String table, final SplittableRandom choices) {
        final Thread thread = new Thread(() -> {
            while (isRunning) {
                tryWithStore(number, store -> {
                    final TransactionCaller caller = new TransactionCaller(store, table, log, choices);
                    while (isRunning) {
                        caller.call();
                    }
                });
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(5));
            }
        }, "caller-" + number);
        thread.setUncaughtExceptionHandler((failed, thrown) -> failure.compareAndSet(null, thrown));
        thread.start();
        return thread;
    }

    /** Returns false if a fault ended the task. */
    private boolean tryWithStore(final int caller, final Consumer<KeyValueStore> task) {
        final KeyValueStore store;
        try {
            store = nodes.connect(caller);
        } catch (final EngineException justKilled) {
            return false;
        }
        try (store) {
            task.accept(store);
            return true;
        } catch (final KeyValueException ex) {
            TransactionCaller.requireExpected(ex);
            return false;
        }
    }

    private void awaitMore(final Event event, final int count) {
        final long goal = log.count(event) + count;
        ThreadedNodes.await(event.name(), () -> {
            checkRunning();
            return log.count(event) >= goal;
        });
    }

    private void checkRunning() {
        nodes.checkRunning();
        if (failure.get() != null) {
            throw new AssertionError("a caller failed", failure.get());
        }
    }

    private void kill() {
        if (nodes.killLeader(random)) {
            log.add(Event.FAILOVER);
        }
        log.add(Event.KILL);
    }

    private void fillDisks() {
        nodes.setFull(true);
        awaitMore(Event.NO_SPACE, REFUSALS);
        nodes.setFull(false);
    }
}
