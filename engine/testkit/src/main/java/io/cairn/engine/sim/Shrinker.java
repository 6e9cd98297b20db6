package io.cairn.engine.sim;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/**
 * Shrinks a failing run to a minimal one that violates the same invariant. It removes kinds of fault, then clients, then time, then individual
 * faults. It uses delta debugging: remove many items at once, and try each half if the failure disappears. Single-threaded.
 */
final class Shrinker {
    private static final long MS = 1_000_000L;
    private static final int KEY_LENGTH = 24;

    private final Function<Reduction, Outcome> runs;
    private final LongSupplier clock;
    private final long deadlineNs;
    private Reduction smallest = Reduction.NONE;
    private Outcome failure;
    private int runCount;

    /**
     * The result of one simulation run.
     *
     * @param failure the failure message; null if the run passed.
     * @param atNs the simulated time at which the run ended.
     * @param events the number of scheduled faults that fell due.
     * @param clients the number of clients in the run.
     */
    record Outcome(String failure, long atNs, int events, int clients) {
    }

    /**
     * @param runs runs the failing seed with a given reduction.
     * @param clock the real time in nanoseconds.
     * @param budgetNs the time after which no further run is started.
     */
    Shrinker(final Function<Reduction, Outcome> runs, final LongSupplier clock, final long budgetNs) {
        this.runs = runs;
        this.clock = clock;
        deadlineNs = clock.getAsLong() + budgetNs;
    }

    /**
     * Returns the smallest reduction found that fails in the same way. Returns {@code from} itself if no smaller one fails, or if {@code from} does
     * not fail.
     */
    Reduction shrink(final Reduction from) {
        smallest = from;
        failure = null;
        final Outcome first = run(from);
        if (first.failure == null) {
            return from;
        }
        failure = first;
        shrinkTo(smallest.withTimeRange(smallest.fromNs(), Math.min(smallest.untilNs(), roundUpToMs(first.atNs))));
        shrinkKinds();
        shrinkClients();
        shrinkTime();
        shrinkEvents();
        return smallest;
    }

    /** Returns the failure message of the smallest failing run, or null if the original run passed. */
    String failure() {
        return failure == null ? null : failure.failure;
    }

    int runCount() {
        return runCount;
    }

    private static long roundUpToMs(final long ns) {
        return (ns / MS + 1) * MS;
    }

    private Outcome run(final Reduction reduction) {
        runCount++;
        return runs.apply(reduction);
    }

    private boolean isTimedOut() {
        return clock.getAsLong() - deadlineNs >= 0;
    }

    /** Extracts the start of a failure message, which identifies the invariant. The rest of the message varies between runs. */
    static String invariant(final String failure) {
        final String plain = failure.replaceAll("seed -?\\d+, step \\d+, at \\d+ ms: ", "").replaceAll("\\d+", "#");
        return plain.substring(0, Math.min(KEY_LENGTH, plain.length()));
    }

    private boolean shrinkTo(final Reduction reduction) {
        if (reduction.equals(smallest) || isTimedOut()) {
            return false;
        }
        final Outcome outcome = run(reduction);
        if (outcome.failure == null || !invariant(outcome.failure).equals(invariant(failure.failure))) {
            return false;
        }
        smallest = reduction;
        failure = outcome;
        return true;
    }

    private void shrinkKinds() {
        final List<String> there = new ArrayList<>(Reduction.kinds());
        there.removeAll(smallest.without());
        reduce(there, removed -> {
            final Set<String> without = new LinkedHashSet<>(smallest.without());
            without.addAll(removed);
            return shrinkTo(smallest.withoutKinds(without));
        });
    }

    private void shrinkClients() {
        int clients = 1;
        while (clients < failure.clients && !shrinkTo(smallest.clients(clients))) {
            clients *= 2;
        }
    }

    private void shrinkTime() {
        for (long stepNs = Math.max(MS, failure.atNs / 2); stepNs >= 20 * MS && !isTimedOut(); stepNs /= 2) {
            shrinkTo(smallest.withTimeRange(smallest.fromNs() + stepNs, smallest.untilNs()));
            if (smallest.untilNs() < Long.MAX_VALUE && smallest.untilNs() - stepNs > smallest.fromNs()) {
                shrinkTo(smallest.withTimeRange(smallest.fromNs(), smallest.untilNs() - stepNs));
            }
        }
    }

    private void shrinkEvents() {
        final List<Integer> there = IntStream.rangeClosed(1, failure.events).filter(number -> !smallest.skipped().contains(number)).boxed().toList();
        reduce(there, removed -> {
            final Set<Integer> skipped = new LinkedHashSet<>(smallest.skipped());
            skipped.addAll(removed);
            return shrinkTo(smallest.withSkipped(skipped));
        });
    }

    /** Tries to remove all parts at once. If that loses the failure, recurses into each half, down to single parts. */
    private <T> void reduce(final List<T> parts, final Function<List<T>, Boolean> isRemoved) {
        if (parts.isEmpty() || isTimedOut() || isRemoved.apply(parts) || parts.size() == 1) {
            return;
        }
        reduce(parts.subList(0, parts.size() / 2), isRemoved);
        reduce(parts.subList(parts.size() / 2, parts.size()), isRemoved);
    }
}
