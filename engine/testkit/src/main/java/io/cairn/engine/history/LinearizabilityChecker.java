package io.cairn.engine.history;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/**
 * Checks whether a history of key-value operations is linearizable. It is linearizable if each operation can be assigned an instant between its
 * invocation and its response, such that a sequential map would return the same results in that order.
 *
 * <p>Each key is checked separately, which suffices because linearizability is local (Herlihy and Wing, 1990). An operation with an unknown outcome
 * may take effect once at any later time, or never. The search for each key has a budget of configurations (search states) of about 50 bytes each. If
 * the budget runs out, the key is reported as undecided.
 *
 * <p>Thread-safe; no state is kept between calls.
 */
public final class LinearizabilityChecker {
    /** The default number of configurations (search states) to explore for each key. */
    public static final long BUDGET_DEFAULT = 4_000_000;

    private static final long PENDING_MAX = 1L << 25;
    private static final int SHOWN_MAX = 16;

    private final long budget;

    /**
     * Creates a checker with a search budget.
     *
     * @param budget how many configurations (search states) to explore for each key before giving up; at least 1.
     */
    public LinearizabilityChecker(final long budget) {
        if (budget < 1) {
            throw new IllegalArgumentException("the budget must be at least 1 configuration, not " + budget);
        }
        this.budget = budget;
    }

    /** Checks whether a history is linearizable. The operations may be listed in any order. */
    public Verdict check(final List<Operation> history) {
        final Map<String, List<Operation>> byKey = new TreeMap<>();
        long operations = 0;
        for (final Operation operation : history) {
            if (operation.outcome() != Operation.Outcome.REFUSED) {
                byKey.computeIfAbsent(operation.key(), key -> new ArrayList<>()).add(operation);
                operations++;
            }
        }
        final List<String> undecided = new ArrayList<>();
        Verdict.Violation first = null;
        long configurations = 0;
        for (final Map.Entry<String, List<Operation>> entry : byKey.entrySet()) {
            final KeyHistory key = KeyHistory.build(entry.getValue(), PENDING_MAX);
            if (key == null) {
                undecided.add(entry.getKey());
                continue;
            }
            final Search search = new Search(key, budget);
            final Search.Outcome end = search.run();
            configurations += search.configurationCount();
            if (end == Search.Outcome.OVER_BUDGET) {
                undecided.add(entry.getKey());
            } else if (end == Search.Outcome.IMPOSSIBLE) {
                final Verdict.Violation violation = violation(entry.getKey(), key, search.furthestResponse());
                if (first == null || violation.operation().end() < first.operation().end()) {
                    first = violation;
                }
            }
        }
        final Verdict.Answer answer = first != null ? Verdict.Answer.NOT_LINEARIZABLE :
            undecided.isEmpty() ? Verdict.Answer.LINEARIZABLE : Verdict.Answer.UNDECIDED;
        return new Verdict(answer, operations, byKey.size(), configurations, first, List.copyOf(undecided));
    }

    /**
     * Finds the shortest prefix that is not linearizable. Binary search works because every prefix of a linearizable history is linearizable. The
     * first guess is the furthest response that the search reached, which is nearly always right.
     */
    private Verdict.Violation violation(final String name, final KeyHistory key, final int furthest) {
        int failing = key.closedCount - 1;
        int low = furthest;
        boolean isSmallest = true;
        for (int guess = furthest; low < failing; guess = low + failing >>> 1) {
            final KeyHistory prefix = key.prefixUntil(guess, PENDING_MAX);
            final Search.Outcome end = prefix == null ? Search.Outcome.OVER_BUDGET : new Search(prefix, budget).run();
            if (end == Search.Outcome.IMPOSSIBLE) {
                failing = guess;
            } else {
                isSmallest &= end == Search.Outcome.FOUND;
                low = guess + 1;
            }
        }
        return explain(name, key, failing, isSmallest);
    }

    private Verdict.Violation explain(final String name, final KeyHistory key, final int answer, final boolean isSmallest) {
        final Operation last = key.operations[answer];
        final long begun = Arrays.stream(key.operations).filter(one -> one.start() <= last.end()).count();
        final KeyHistory prefix = key.prefixUntil(answer, PENDING_MAX);
        final List<String> possible = new ArrayList<>();
        final Set<Operation> writers = new LinkedHashSet<>();
        if (prefix != null) {
            final Search search = new Search(prefix, budget);
            search.run();
            final int[] states = search.states(answer);
            for (int i = 0; i < states.length && possible.size() < SHOWN_MAX; i++) {
                possible.add(prefix.model.text(states[i]));
                addWriters(prefix, answer, states[i], writers);
            }
        }
        final List<Operation> concurrent = new ArrayList<>();
        for (final int operation : key.pending[answer]) {
            if (operation != answer && concurrent.size() < SHOWN_MAX) {
                concurrent.add(key.operations[operation]);
            }
        }
        for (int open = 0; open < key.openInvokedCounts[answer] && concurrent.size() < SHOWN_MAX; open++) {
            concurrent.add(key.operations[key.closedCount + open]);
        }
        return new Verdict.Violation(
            isSmallest, name, begun, key.operations.length, last, possible, List.copyOf(writers), List.copyOf(concurrent));
    }

    private static void addWriters(final KeyHistory prefix, final int answer, final int state, final Set<Operation> writers) {
        for (int i = prefix.operations.length - 1; i >= 0 && writers.size() < SHOWN_MAX; i--) {
            if (i != answer && prefix.model.writes(i, state)) {
                writers.add(prefix.operations[i]);
            }
        }
    }
}
