package io.cairn.engine.history;

import java.util.Arrays;
import java.util.Set;
import java.util.TreeSet;

/**
 * Searches for a linearization of the operations on one key. This is the algorithm of Wing and Gong (1993), with the just-in-time linearization and
 * memoization of Lowe (<i>Testing for linearizability</i>, 2017).
 *
 * <p>Responses are processed in time order. If the operation of the next response is not linearized yet, in-flight operations are linearized one at a
 * time until it is; the others are deferred. This misses no solution, because an operation can always be delayed until just before the first response
 * that depends on it. An operation that is valid in the current state and does not change it is linearized immediately, which is always safe.
 *
 * <p>If the search fails, the shortest failing prefix ends at or after the furthest response reached. It may end later, because the search uses the
 * results of in-flight operations, which are unknown within the prefix.
 *
 * <p>Used by a single check.
 */
final class Search {
    /** The result of a search for a linearization. */
    enum Outcome {
        /** A linearization exists. */
        FOUND,
        /** No linearization exists. */
        IMPOSSIBLE,
        /** The search gave up because it exceeded its budget of configurations. */
        OVER_BUDGET
    }

    private final KeyHistory history;
    private final RegisterModel model;
    private final long budget;
    private final VisitedConfigurations configurations;
    private final int wordCount;
    private final int openBase;

    private int depth;
    private int[] responseIndexes = new int[64];
    private int[] states = new int[64];
    private int[] candidates = new int[64];
    private long[] bits;
    private int furthestResponse;

    Search(final KeyHistory history, final long budget) {
        this.history = history;
        model = history.model;
        this.budget = budget;
        openBase = Math.max(1, history.slotCount + Long.SIZE - 1 >>> 6);
        wordCount = openBase + (history.openCount() + Long.SIZE - 1 >>> 6);
        configurations = new VisitedConfigurations(openBase, wordCount - openBase);
        bits = new long[64 * wordCount];
    }

    Outcome run() {
        depth = 0;
        responseIndexes[0] = 0;
        states[0] = RegisterModel.ABSENT;
        if (advance()) {
            return Outcome.FOUND;
        }
        while (depth >= 0) {
            final int next = nextCandidate();
            if (next < 0) {
                depth--;
                continue;
            }
            push(next);
            if (advance()) {
                return Outcome.FOUND;
            }
            if (configurations.count() > budget) {
                return Outcome.OVER_BUDGET;
            }
        }
        return Outcome.IMPOSSIBLE;
    }

    /** Returns the index of the furthest response that the search reached but could not linearize. */
    int furthestResponse() {
        return furthestResponse;
    }

    long configurationCount() {
        return configurations.count();
    }

    /** Returns the distinct register states in which the search reached the given response. */
    int[] states(final int answer) {
        final Set<Integer> found = new TreeSet<>();
        configurations.forEachState(answer, found::add);
        return found.stream().mapToInt(Integer::intValue).toArray();
    }

    /**
     * Advances past all responses whose operations are already linearized. Then records the configuration, and backtracks if it was visited before.
     *
     * @return true if all responses are linearized.
     */
    private boolean advance() {
        final int base = depth * wordCount;
        int answer = responseIndexes[depth];
        while (answer < history.closedCount) {
            linearizeReads(answer, base);
            final int slot = history.slots[answer];
            if (!isSet(base, slot)) {
                break;
            }
            bits[base + (slot >>> 6)] &= ~(1L << slot);
            answer++;
        }
        responseIndexes[depth] = answer;
        candidates[depth] = 0;
        if (answer == history.closedCount) {
            return true;
        }
        furthestResponse = Math.max(furthestResponse, answer);
        if (!configurations.add(answer, states[depth], bits, base)) {
            depth--;
        }
        return false;
    }

    private void linearizeReads(final int answer, final int base) {
        final int state = states[depth];
        for (final int operation : history.pending[answer]) {
            final int slot = history.slots[operation];
            if (!isSet(base, slot) && state == model.step(state, operation)) {
                bits[base + (slot >>> 6)] |= 1L << slot;
            }
        }
    }

    /** Returns the next operation to try linearizing, or -1 if none is left. Answered operations come first, in response order. */
    private int nextCandidate() {
        final int answer = responseIndexes[depth];
        final int base = depth * wordCount;
        final int[] pending = history.pending[answer];
        while (candidates[depth] < pending.length) {
            final int operation = pending[candidates[depth]++];
            if (!isSet(base, history.slots[operation]) && model.step(states[depth], operation) != RegisterModel.IMPOSSIBLE) {
                return operation;
            }
        }
        while (candidates[depth] - pending.length < history.openInvokedCounts[answer]) {
            final int open = candidates[depth]++ - pending.length;
            if (isOpenUsable(base, open) && states[depth] != model.step(states[depth], history.closedCount + open)) {
                return history.closedCount + open;
            }
        }
        return -1;
    }

    private boolean isOpenUsable(final int base, final int open) {
        final int alike = history.previousEquivalent[open];
        return !isSet(base + openBase, open) && (alike < 0 || isSet(base + openBase, alike));
    }

    private void push(final int operation) {
        if (depth + 1 == responseIndexes.length) {
            responseIndexes = Arrays.copyOf(responseIndexes, responseIndexes.length * 2);
            states = Arrays.copyOf(states, responseIndexes.length);
            candidates = Arrays.copyOf(candidates, responseIndexes.length);
            bits = Arrays.copyOf(bits, bits.length * 2);
        }
        final int from = depth * wordCount;
        depth++;
        System.arraycopy(bits, from, bits, depth * wordCount, wordCount);
        responseIndexes[depth] = responseIndexes[depth - 1];
        states[depth] = model.step(states[depth - 1], operation);
        final int base = operation < history.closedCount ? depth * wordCount : depth * wordCount + openBase;
        final int bit = operation < history.closedCount ? history.slots[operation] : operation - history.closedCount;
        bits[base + (bit >>> 6)] |= 1L << bit;
    }

    private boolean isSet(final int base, final int bit) {
        return (bits[base + (bit >>> 6)] & 1L << bit) != 0;
    }
}
