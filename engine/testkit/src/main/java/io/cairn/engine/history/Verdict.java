package io.cairn.engine.history;

import java.util.List;

/**
 * The result of a linearizability check.
 *
 * @param answer the overall result for all keys.
 * @param operations the number of operations checked, excluding refused ones.
 * @param keys the number of distinct keys checked.
 * @param configurations the number of configurations (search states) explored.
 * @param violation the earliest violation; null unless the answer is {@link Answer#NOT_LINEARIZABLE}.
 * @param undecided the keys whose search exceeded its budget, in sorted order.
 */
public record Verdict(Answer answer, long operations, int keys, long configurations, Violation violation, List<String> undecided) {

    /** Whether the history is linearizable. */
    public enum Answer {
        /** Some sequential order of the operations, each between its invocation and its response, produces all recorded results. */
        LINEARIZABLE,
        /** No valid sequential order of the operations produces the recorded results. */
        NOT_LINEARIZABLE,
        /** No violation was found, but the search exceeded its budget for at least one key. */
        UNDECIDED
    }

    /**
     * Describes the shortest prefix of a key's history that is not linearizable.
     *
     * @param isSmallest false if the budget ran out before all shorter prefixes were shown to be linearizable.
     * @param key the key whose history is not linearizable.
     * @param prefixOperations the number of operations on the key that were invoked by the time of the impossible response.
     * @param keyOperations the total number of operations on the key.
     * @param operation the operation whose impossible response ends the prefix.
     * @param possible the values that the key could have had at that response, over all linearizations of the earlier responses. A null element means
     *     absent. The list is empty if the contradiction arises earlier.
     * @param writers the operations that may have written one of the possible values.
     * @param concurrent the operations that were in flight when the response arrived.
     */
    public record Violation(
        boolean isSmallest,
        String key,
        long prefixOperations,
        long keyOperations,
        Operation operation,
        List<String> possible,
        List<Operation> writers,
        List<Operation> concurrent) {
    }
}
