package io.cairn.engine.sim;

import io.cairn.engine.lease.port.Scheduler;
import io.cairn.threads.Threads;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.function.BooleanSupplier;

/**
 * A client's process that runs blocking library code on virtual time. Its clock is up to a tenth too fast or too slow, and it can be paused.
 *
 * <p>Its threads are real, but only one of them or the simulation's thread runs at any time, and {@link #step} decides which. So a seed repeats a
 * run, and no field needs further synchronization. Scheduled tasks and the conditions of {@link #await} run on the simulation's thread, which is the
 * only one that may touch an engine.
 */
final class SimulatedProcess implements Scheduler {
    static final long FOREVER = Long.MAX_VALUE / 4;

    private final Timeline timeline;
    private final SplittableRandom random;
    private final double clockRate;
    private final long clockOffsetNs;
    private final Queue<Timer> timers = new PriorityQueue<>(Comparator.comparingLong(Timer::dueNs).thenComparingLong(Timer::order));
    private final List<Coroutine> coroutines = new ArrayList<>();
    private final Semaphore simulationTurn = new Semaphore(0);
    /** Null while the simulation's thread runs. */
    private Coroutine running;
    private long timerCount;
    private long pausedUntilNs;
    private boolean isKilled;
    private Throwable failure;

    private record Timer(long dueNs, long order, Runnable task, Future<?> handle) {
    }

    private static final class Coroutine {
        private final Semaphore turn = new Semaphore(0);
        private BooleanSupplier mayResume = () -> true;
    }

    /** Unwinds the threads of a killed process. */
    private static final class Killed extends Error {
        private static final long serialVersionUID = 1L;
    }

    SimulatedProcess(final Timeline timeline, final SplittableRandom random) {
        this.timeline = timeline;
        this.random = random;
        clockRate = random.nextDouble(0.9, 1.1);
        clockOffsetNs = random.nextLong(1_000 * Timeline.MS);
    }

    /** Runs the tasks that are due, and each thread that can continue until it waits again. */
    void step() {
        while (isAwake() && !timers.isEmpty() && timers.peek().dueNs() <= nanoTime()) {
            final Timer timer = timers.remove();
            if (!timer.handle().isCancelled()) {
                timer.task().run();
            }
        }
        for (int i = 0; i < coroutines.size() && isAwake(); i++) {
            if (coroutines.get(i).mayResume.getAsBoolean()) {
                resume(coroutines.get(i));
            }
        }
        if (failure != null) {
            throw new AssertionError(failure instanceof AssertionError ? failure.getMessage() : "a client failed: " + failure, failure);
        }
    }

    private void resume(final Coroutine coroutine) {
        running = coroutine;
        coroutine.turn.release();
        simulationTurn.acquireUninterruptibly();
        running = null;
    }

    /** Blocks a thread of this process until the condition holds, or the timeout has passed on its clock. */
    void await(final BooleanSupplier condition, final long timeoutNs) {
        final Coroutine self = Objects.requireNonNull(running, "a scheduled task or a callback must not block");
        final long untilNs = nanoTime() + Math.min(timeoutNs, FOREVER);
        requireAlive();
        self.mayResume = () -> condition.getAsBoolean() || nanoTime() >= untilNs;
        simulationTurn.release();
        self.turn.acquireUninterruptibly();
        requireAlive();
    }

    private void requireAlive() {
        if (isKilled) {
            throw new Killed();
        }
    }

    private boolean isAwake() {
        return !isKilled && timeline.nowNs() >= pausedUntilNs;
    }

    /** Stops all threads and timers, while the clock runs on. */
    void pause(final long durationNs) {
        pausedUntilNs = timeline.nowNs() + durationNs;
    }

    void kill() {
        isKilled = true;
        List.copyOf(coroutines).forEach(this::resume);
    }

    /** Returns what this process's clock shows at a time of the simulation. */
    long clockAt(final long trueNs) {
        return clockOffsetNs + (long)(trueNs * clockRate);
    }

    @Override
    public long nanoTime() {
        return clockAt(timeline.nowNs());
    }

    @Override
    public long epochMicros() {
        return nanoTime() / 1_000;
    }

    @Override
    public long randomLong() {
        return random.nextLong();
    }

    @Override
    public void park(final long timeoutNs) {
        await(() -> false, timeoutNs);
    }

    @Override
    public Future<?> send(final Runnable task, final long delayNs) {
        final Timer timer = new Timer(nanoTime() + Math.max(1, delayNs), timerCount++, task, new CompletableFuture<>());
        timers.add(timer);
        return timer.handle();
    }

    @Override
    public Future<?> report(final Runnable task, final long delayNs) {
        return send(task, delayNs);
    }

    /** Interrupts are not simulated, so the returned action only waits. */
    @Override
    public Runnable start(final Runnable task, final String name) {
        final Coroutine coroutine = new Coroutine();
        Threads.daemon(() -> run(coroutine, task), name).start();
        coroutines.add(coroutine);
        return () -> await(() -> !coroutines.contains(coroutine), FOREVER);
    }

    private void run(final Coroutine coroutine, final Runnable task) {
        coroutine.turn.acquireUninterruptibly();
        try {
            requireAlive();
            task.run();
        } catch (final RuntimeException | Error ex) {
            if (!isKilled) {
                failure = ex;
            }
        } finally {
            coroutines.remove(coroutine);
            simulationTurn.release();
        }
    }
}
