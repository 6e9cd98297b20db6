package io.cairn.engine.sim;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Many seeds, on several threads: each runs one simulation after the other, which shares nothing with those of other threads.
 *
 * <p>Threads: {@link #run} by one; what it counts is guarded by this object.
 */
final class Campaign {
    /** So many runs must meet every kind of fault and reach every path. */
    private static final int COMPLETE_RUNS = 1_000;

    private final long last;
    private final long deadlineNs;
    private final int workers;
    private final int failuresMax;
    private final AtomicLong next;
    private final Coverage coverage = new Coverage();
    private final TreeMap<Long, AssertionError> failures = new TreeMap<>();
    private final TreeMap<Long, Long> traces = new TreeMap<>();
    private final long startNs = System.nanoTime();
    private Reduction reduction = Reduction.NONE;
    private boolean isTracing;
    private boolean isUntilCovered;
    private Throwable broken;
    private long runs;
    private long operations;
    private long steps;
    private long simulatedNs;
    private long endNs;

    /**
     * @param first       seed.
     * @param last        seed.
     * @param workers     threads.
     * @param minutes     no seed is begun after, 0 for as long as it takes.
     * @param failuresMax no seed is begun when so many have failed.
     */
    Campaign(final long first, final long last, final int workers, final double minutes, final int failuresMax) {
        this.next = new AtomicLong(first);
        this.last = last;
        this.workers = workers;
        this.failuresMax = failuresMax;
        deadlineNs = minutes > 0 ? startNs + (long)(minutes * 60e9) : Long.MAX_VALUE;
    }

    Campaign reduction(final Reduction value) {
        reduction = value;
        return this;
    }

    /** Keep the trace of each run. */
    Campaign tracing() {
        isTracing = true;
        return this;
    }

    /** Go on after the last seed while something has not been reached, until that is a failure. */
    Campaign untilCovered() {
        isUntilCovered = true;
        return this;
    }

    /**
     * Run them all.
     *
     * @param progress is told every now and then.
     * @return this.
     */
    Campaign run(final Runnable progress) throws InterruptedException {
        final List<Thread> threads = new ArrayList<>();
        for (int i = 0; i < workers; i++) {
            final Thread thread = new Thread(this::work, "simulation-" + i);
            thread.setDaemon(true);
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
        if (broken != null) {
            throw new IllegalStateException("a simulation could not be run: " + broken, broken);
        }
        return this;
    }

    private void work() {
        try {
            long seed = next.getAndIncrement();
            while ((seed <= last || needsMoreRuns()) && System.nanoTime() - deadlineNs < 0 && !isFailed()) {
                final Simulation simulation = new Simulation(seed, reduction);
                AssertionError failure = null;
                try {
                    simulation.run();
                } catch (final AssertionError ex) {
                    failure = ex;
                }
                done(seed, simulation, failure);
                seed = next.getAndIncrement();
            }
        } catch (final Throwable ex) {
            broken(ex);
        }
    }

    private synchronized void broken(final Throwable ex) {
        broken = broken == null ? ex : broken;
    }

    private synchronized boolean needsMoreRuns() {
        return isUntilCovered && runs < COMPLETE_RUNS && !coverage.missing().isEmpty();
    }

    private synchronized boolean isFailed() {
        return failures.size() >= failuresMax || broken != null;
    }

    private synchronized void done(final long seed, final Simulation simulation, final AssertionError failure) {
        runs++;
        operations += simulation.operationCount();
        steps += simulation.stepCount();
        simulatedNs += simulation.simulatedNs();
        coverage.addAll(simulation.coverage());
        if (failure != null) {
            failures.put(seed, failure);
        } else if (isTracing) {
            traces.put(seed, simulation.trace());
        }
    }

    /** @return the faults and paths that were never reached; none if there were too few runs to expect all. */
    synchronized List<Coverage.Event> unreached() {
        return runs < COMPLETE_RUNS ? List.of() : coverage.missing();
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
            "%d seeds, %d failed, in %.1f s on %d threads: %.2f seeds/s, %.1f simulated seconds per second, %.0f operations/s, %.0f steps/s",
            runs, failures.size(), seconds(), workers, seedsPerSecond(), simulatedSecondsPerSecond(), operationsPerSecond(), steps / seconds());
    }
}
