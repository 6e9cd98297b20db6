package io.cairn.engine.history;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * The sequential specification of one key. It maps a state and an operation to the next state, or reports that the recorded response is impossible.
 * Values are interned as integers, so that a search configuration takes only a few words.
 *
 * <p>Used by a single check.
 */
final class RegisterModel {
    /** The state in which the key does not exist. */
    static final int ABSENT = 0;
    /**
     * One shared state for all values that only unanswered writes store and that no response or condition mentions. Such values are interchangeable.
     */
    static final int UNOBSERVED = 1;
    /** Returned by {@link #step} if the operation's recorded response is impossible in the given state. */
    static final int IMPOSSIBLE = -1;

    private final Map<String, Integer> idByValue = new HashMap<>();
    private final List<String> values = new ArrayList<>();
    private final Operation[] operations;
    private final int[] valueIds;
    private final int[] comparedValueIds;

    RegisterModel(final Operation[] operations) {
        this.operations = operations;
        values.add(null);
        values.add("(stored by a write of unknown outcome, and never read)");
        valueIds = new int[operations.length];
        comparedValueIds = new int[operations.length];
        for (int i = 0; i < operations.length; i++) {
            final Operation operation = operations[i];
            if (operation.kind() == Operation.Kind.CAS) {
                comparedValueIds[i] = idOf(operation.expected());
            }
            if (operation.outcome() == Operation.Outcome.OK) {
                valueIds[i] = switch (operation.kind()) {
                    case GET, INCR -> idOf(operation.result());
                    case PUT, CAS -> idOf(operation.value());
                    case DELETE -> ABSENT;
                };
            }
        }
        for (int i = 0; i < operations.length; i++) {
            if (operations[i].outcome() != Operation.Outcome.OK && operations[i].value() != null) {
                valueIds[i] = idByValue.containsKey(operations[i].value()) || isDecimal(operations[i].value()) ?
                    idOf(operations[i].value()) : UNOBSERVED;
            }
        }
    }

    private static boolean isDecimal(final String text) {
        try {
            Long.parseLong(text);
            return true;
        } catch (final NumberFormatException ex) {
            return false;
        }
    }

    /** Returns a key that is equal for unanswered operations that have the same effect in every state. */
    Object equivalenceKey(final int operation) {
        return List.of(operations[operation].kind(), valueIds[operation], comparedValueIds[operation], operations[operation].delta());
    }

    private int idOf(final String text) {
        if (text == null) {
            return ABSENT;
        }
        final Integer known = idByValue.get(text);
        if (known != null) {
            return known;
        }
        idByValue.put(text, values.size());
        values.add(text);
        return values.size() - 1;
    }

    /** Applies the operation with the given index to a state. Returns the next state, or {@link #IMPOSSIBLE}. */
    int step(final int state, final int operation) {
        final Operation it = operations[operation];
        final boolean isAnswered = it.outcome() == Operation.Outcome.OK;
        return switch (it.kind()) {
            case GET -> !isAnswered || state == valueIds[operation] ? state : IMPOSSIBLE;
            case PUT -> valueIds[operation];
            case CAS -> {
                final boolean matches = state == comparedValueIds[operation];
                yield isAnswered && it.success() != matches ? IMPOSSIBLE : matches ? valueIds[operation] : state;
            }
            case DELETE -> isAnswered && it.success() != null && it.success() != (state != ABSENT) ? IMPOSSIBLE : ABSENT;
            case INCR -> increment(state, operation, isAnswered);
            default -> throw new IllegalStateException("unknown kind " + it.kind());
        };
    }

    private int increment(final int state, final int operation, final boolean isAnswered) {
        final String before = values.get(state);
        final long sum;
        try {
            sum = Math.addExact(before == null ? 0 : Long.parseLong(before), operations[operation].delta());
        } catch (final NumberFormatException | ArithmeticException ex) {
            // The store rejects this increment and keeps the value. That is consistent only if the client got no response.
            return isAnswered ? IMPOSSIBLE : state;
        }
        if (isAnswered) {
            return sum == Long.parseLong(operations[operation].result()) ? valueIds[operation] : IMPOSSIBLE;
        }
        return idOf(Long.toString(sum));
    }

    /** Returns true if the operation with the given index could have written this state, regardless of the state before it. */
    boolean writes(final int operation, final int state) {
        final Operation it = operations[operation];
        return switch (it.kind()) {
            case GET -> false;
            case PUT, DELETE -> state == valueIds[operation];
            case CAS -> state == valueIds[operation] && !Boolean.FALSE.equals(it.success());
            case INCR -> it.outcome() == Operation.Outcome.UNKNOWN ? state != ABSENT : state == valueIds[operation];
            default -> throw new IllegalStateException("unknown kind " + it.kind());
        };
    }

    /** Returns the value that a state number stands for, or null if the key is absent. */
    String text(final int state) {
        return values.get(state);
    }
}
