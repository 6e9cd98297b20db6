package io.cairn.engine.sim;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.embedded.StoreGroup;
import io.cairn.engine.sim.TransactionLog.Event;
import io.cairn.wal.io.SimulatedStorageIo;

import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;

/**
 * Runs the callers of {@link ThreadedTransactions} on virtual time, so that a seed repeats a run. They form two groups with queues and chains of
 * their own, like two processes. Each run has a stall, a full disk and a crash.
 */
public final class VirtualTransactions {
    private static final String TABLE = "rows";
    private static final int CALLERS = 9;
    private static final int WRITES_PER_PHASE = 30;
    private static final int REFUSALS = 10;
    private static final int STEP_MAX_NS = 200_000;
    private static final long PHASE_MAX_NS = 60_000 * Timeline.MS;

    final TransactionLog log = new TransactionLog();
    final VirtualScheduler scheduler;

    private final Timeline timeline = new Timeline();
    private final SplittableRandom random;
    private final SimulatedProcess process;
    private VirtualNode node;
    private boolean isRunning;
    private int threadCount;

    VirtualTransactions(final long seed) {
        random = new SplittableRandom(seed);
        process = new SimulatedProcess(timeline, random.split());
        scheduler = new VirtualScheduler(process);
    }

    /** Returns the violation of the first seed that has one, or null. Public for a class loader with a {@link Defect}. */
    public static String findViolation(final int seeds) {
        for (int seed = 1; seed <= seeds; seed++) {
            final String violation = new VirtualTransactions(seed).run();
            if (violation != null) {
                return violation + " (seed " + seed + ")";
            }
        }
        return null;
    }

    /** Returns the violation, or null. */
    String run() {
        node = new VirtualNode(timeline, process, new SimulatedStorageIo(random.nextLong()), random.split());
        try {
            runAlone(store -> store.createTable(TABLE));
            startCallers();
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
            stall();
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
            crash();
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
            node.setFull(true);
            skip(random.nextLong(2_000 * Timeline.MS));
            awaitMore(Event.NO_SPACE, REFUSALS);
            node.setFull(false);
            skip(random.nextLong(2_000 * Timeline.MS));
            awaitMore(Event.WRITE, WRITES_PER_PHASE);
            isRunning = false;
            runUntil("the callers to end", () -> threadCount == 0);
            runAlone(store -> new TransactionCaller(store, TABLE, log, random).readPinned());
        } finally {
            process.kill();
            node.close();
        }
        log.countOutcomes();
        return SerializabilityChecker.check(log.history);
    }

    /** Describes everything that the callers saw, and when the run ended. */
    String trace() {
        return log.history + " " + log + " " + scheduler.keyWaitCount + " " + scheduler.chainWaitCount + " " + timeline.nowNs();
    }

    private void runAlone(final Consumer<KeyValueStore> task) {
        final StoreGroup group = node.newGroup(false, true, scheduler);
        start(() -> task.accept(group.keyValueStore()));
        runUntil("a lone call", () -> threadCount == 0);
    }

    private void startCallers() {
        isRunning = true;
        final StoreGroup first = node.newGroup(random.nextInt(3) > 0, random.nextInt(5) > 0, scheduler);
        final StoreGroup second = node.newGroup(random.nextInt(3) == 0, true, scheduler);
        final int firstCount = random.nextInt(CALLERS / 2, CALLERS + 1);
        for (int caller = 0; caller < CALLERS; caller++) {
            final KeyValueStore store = (caller < firstCount ? first : second).keyValueStore();
            final SplittableRandom choices = random.split();
            start(() -> call(store, choices));
        }
    }

    private void start(final Runnable task) {
        threadCount++;
        process.start(() -> {
            task.run();
            threadCount--;
        }, "caller");
    }

    private void call(final KeyValueStore store, final SplittableRandom choices) {
        TransactionCaller caller = null;
        while (isRunning) {
            try {
                caller = caller == null ? new TransactionCaller(store, TABLE, log, choices) : caller;
                caller.call();
            } catch (final KeyValueException ex) {
                TransactionCaller.requireExpected(ex);
            }
            process.park(choices.nextLong(STEP_MAX_NS));
        }
    }

    /** Often outlasts a turn, and a wait for a chain. */
    private void stall() {
        node.isStalled = true;
        for (int steps = random.nextInt(60); steps > 0; steps--) {
            skip(50 * Timeline.MS);
        }
        node.isStalled = false;
    }

    private void crash() {
        final SimulatedStorageIo image = node.crash();
        isRunning = false;
        runUntil("the callers to notice the crash", () -> threadCount == 0);
        node.close();
        log.add(Event.KILL);
        node = new VirtualNode(timeline, process, image, random.split());
        startCallers();
    }

    private void awaitMore(final Event event, final int count) {
        final long goal = log.count(event) + count;
        runUntil(event.name(), () -> log.count(event) >= goal);
    }

    private void runUntil(final String what, final BooleanSupplier condition) {
        final long startNs = timeline.nowNs();
        while (!condition.getAsBoolean()) {
            if (timeline.nowNs() - startNs > PHASE_MAX_NS) {
                throw new AssertionError("waited too long for " + what + ": " + log);
            }
            skip(random.nextInt(STEP_MAX_NS));
        }
    }

    private void skip(final long durationNs) {
        timeline.step(durationNs);
        node.step();
        process.step();
    }
}
