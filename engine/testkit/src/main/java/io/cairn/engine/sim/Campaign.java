package io.cairn.engine.sim;

import io.cairn.threads.Threads;

import java.io.PrintWriter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs a range of seeds on several worker threads. Each worker runs one simulation at a time, and simulations share no state.
 *
 * <p>One thread calls {@link #run}. The results are guarded by this object's monitor.
 */
final class Campaign {
    /** A campaign with at least this many runs must reach every kind of fault and every required code path. */
    private static final int FULL_COVERAGE_RUNS = 1_000;

    private final long lastSeed;
    private final long deadlineNs;
    private final int workers;
    private final int failuresMax;
    private final AtomicLong nextSeed;
    private final Coverage coverage = new Coverage();
    private final TreeMap<Long, AssertionError> failures = new TreeMap<>();
    private final TreeMap<Long, Long> traces = new TreeMap<>();
    private final Set<AssertionError> printedFailures = new HashSet<>();
    private final long startNs = System.nanoTime();
    private Reduction reduction = Reduction.NONE;
    private boolean isTracing;
    private boolean isVolumesOnly;
    private Throwable internalError;
    private long runs;
    private long operations;
    private long steps;
    private long simulatedNs;
    private long undecidedCount;
    private long endNs;

    /**
     * Creates a campaign for the seeds from {@code first} to {@code lastSeed}, inclusive.
     *
     * @param minutes the time after which no new seed starts; 0 for no limit.
     * @param failuresMax the number of failed seeds after which no new seed starts.
     */
    Campaign(final long first, final long lastSeed, final int workers, final double minutes, final int failuresMax) {
        this.nextSeed = new AtomicLong(first);
        this.lastSeed = lastSeed;
        this.workers = workers;
        this.failuresMax = failuresMax;
        deadlineNs = minutes > 0 ? startNs + (long)(minutes * 60e9) : Long.MAX_VALUE;
    }

    Campaign reduction(final Reduction value) {
        reduction = value;
        return this;
    }

    /** Makes the campaign skip the seeds that fill no volume. */
    Campaign volumesOnly(final boolean value) {
        isVolumesOnly = value;
        return this;
    }

    /** Makes the campaign record the trace hash of each successful run. */
    Campaign tracing() {
        isTracing = true;
        return this;
    }

    /** Runs all seeds and waits for the workers, calling {@code progress} about twice a second. */
    Campaign run(final Runnable progress) throws InterruptedException {
        final List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            final Thread thread = Threads.daemon(this::work, "simulation-" + i);
            threads.add(thread);
            thread.start();
        }
        for (final Thread thread : threads) {
            while (thread.isAlive()) {
                thread.join(500);
                progress.run();
            }
        }
        endNs = System.nanoTime();
        if (internalError != null) {
            throw new IllegalStateException("a simulation could not be run: " + internalError, internalError);
        }
        return this;
    }

    private boolean mayRun(final long seed) {
        return seed <= lastSeed && System.nanoTime() - deadlineNs < 0 && !isFailed();
    }

    private void work() {
        try {
            for (long seed = nextSeed.getAndIncrement(); mayRun(seed); seed = nextSeed.getAndIncrement()) {
                if (!isVolumesOnly || FaultMix.forSeed(seed, reduction).variant().hasVolume()) {
                    final Simulation simulation = new Simulation(seed, reduction);
                    onRunFinished(seed, simulation, simulation.tryRun());
                }
            }
        } catch (final Throwable ex) {
            onInternalError(ex);
        }
    }

    private synchronized void onInternalError(final Throwable ex) {
        internalError = internalError == null ? ex : internalError;
    }

    private synchronized boolean isFailed() {
        return failures.size() >= failuresMax || internalError != null;
    }

    private synchronized void onRunFinished(final long seed, final Simulation simulation, final AssertionError failure) {
        runs++;
        operations += simulation.operationCount();
        steps += simulation.stepCount();
        simulatedNs += simulation.simulatedNs();
        undecidedCount += simulation.undecidedCount();
        coverage.addAll(simulation.coverage());
        if (failure != null) {
            failures.put(seed, failure);
        } else if (isTracing) {
            traces.put(seed, simulation.trace());
        }
    }

    /** Prints the failures that earlier calls have not printed. Only the thread that calls {@link #run} may call it. */
    void printNewFailures(final PrintWriter err) {
        failures().values().stream().filter(printedFailures::add).forEach(failure -> print(failure, err));
    }

    static void print(final AssertionError failure, final PrintWriter err) {
        err.println(failure.getMessage());
        for (Throwable cause = failure.getCause(); cause != null; cause = cause.getCause()) {
            err.println(cause.getClass().getName());
            for (final StackTraceElement element : cause.getStackTrace()) {
                err.println("    at " + element);
            }
        }
        err.flush();
    }

    /** Prints the recorded trace hashes, the totals and the coverage. */
    synchronized void printResult(final PrintWriter out) {
        traces.forEach((seed, hash) -> out.println("seed " + seed + " trace " + Long.toHexString(hash)));
        out.println(this + (undecidedCount == 0 ? "" : "; histories of " + undecidedCount + " keys were too long to be judged"));
        out.println(coverage);
        out.flush();
    }

    /** Returns the faults and code paths that no run reached. The list is empty if the runs were too few or too alike to reach all. */
    synchronized List<Coverage.Event> uncoveredEvents() {
        return runs < FULL_COVERAGE_RUNS || isVolumesOnly || reduction.timers() ? List.of() : coverage.missing();
    }

    synchronized Coverage coverage() {
        return coverage;
    }

    synchronized TreeMap<Long, AssertionError> failures() {
        return new TreeMap<>(failures);
    }

    synchronized TreeMap<Long, Long> traces() {
        return traces;
    }

    synchronized long runs() {
        return runs;
    }

    private double seconds() {
        return ((endNs == 0 ? System.nanoTime() : endNs) - startNs) / 1e9;
    }

    synchronized double seedsPerSecond() {
        return runs / seconds();
    }

    synchronized double simulatedSecondsPerSecond() {
        return simulatedNs / 1e9 / seconds();
    }

    synchronized double operationsPerSecond() {
        return operations / seconds();
    }

    @Override
    public synchronized String toString() {
        return String.format(
            Locale.ROOT,
            "%d seeds, %d failed, in %.1f s on %d threads: %.2f seeds/s, %.1f simulated seconds per second, %.0f operations/s, %.0f steps/s",
            runs, failures.size(), seconds(), workers, seedsPerSecond(), simulatedSecondsPerSecond(), operationsPerSecond(), steps / seconds());
    }
}
