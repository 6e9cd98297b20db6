package io.cairn.engine.history;

import java.util.Locale;

/**
 * One client operation on one key, from invocation to response. All clients take their times from one monotonic clock, in any unit.
 *
 * @param process the id of the calling client; used only in reports.
 * @param kind the type of operation.
 * @param key the key that the operation accesses. Each key is checked independently.
 * @param expected the value that a compare-and-set expects; null if it expects the key to be absent.
 * @param value the value that a put or compare-and-set stores; otherwise null.
 * @param delta the amount that an increment adds.
 * @param start a time no later than when the request was sent.
 * @param end a time no earlier than when the response arrived; ignored if the outcome is unknown.
 * @param outcome whether the operation completed, was refused, or has an unknown outcome.
 * @param result the value that a get read (null if absent), or the decimal result of an increment.
 * @param success whether a compare-and-set matched or a delete found its key; null if the response does not report this.
 */
public record Operation(
    long process,
    Kind kind,
    String key,
    String expected,
    String value,
    long delta,
    long start,
    long end,
    Outcome outcome,
    String result,
    Boolean success) {

    /** The operations that a client can invoke on a key. */
    public enum Kind {
        /** Reads the key's value. */
        GET,
        /** Stores a value unconditionally. */
        PUT,
        /** Compare-and-set: stores a value if the current value equals the expected one. */
        CAS,
        /** Removes the key. */
        DELETE,
        /** Adds to the value, which is a decimal number. An absent key counts as 0. */
        INCR
    }

    /** What the client knows about the effect of its operation. */
    public enum Outcome {
        /** The operation took effect between its start and end times, and its result is recorded. */
        OK,
        /** The operation may take effect once at any time after its start, or never. */
        UNKNOWN,
        /** The operation was rejected and will never take effect. */
        REFUSED
    }

    /**
     * Validates the operation.
     *
     * @throws IllegalArgumentException if a required field is missing or the fields contradict each other.
     */
    public Operation {
        require(kind != null && key != null && outcome != null, "kind, key and outcome must be there");
        require(outcome != Outcome.OK || start <= end, "end " + end + " lies before start " + start);
        require(value != null || kind != Kind.PUT && kind != Kind.CAS, "a " + name(kind) + " needs a value");
        require(outcome != Outcome.OK || kind != Kind.CAS || success != null, "a cas that was answered needs success");
        if (outcome == Outcome.OK && kind == Kind.INCR) {
            require(result != null && result.equals(decimal(result)), "an incr that was answered needs a decimal result, not " + result);
        }
    }

    /** Returns a copy of this operation with an unknown outcome, as it looked before its response arrived. */
    Operation unanswered() {
        return new Operation(process, kind, key, expected, value, delta, start, start, Outcome.UNKNOWN, null, null);
    }

    private static void require(final boolean isRight, final String otherwise) {
        if (!isRight) {
            throw new IllegalArgumentException(otherwise);
        }
    }

    private static String decimal(final String text) {
        try {
            return Long.toString(Long.parseLong(text));
        } catch (final NumberFormatException ex) {
            return null;
        }
    }

    private static String name(final Kind kind) {
        return kind.name().toLowerCase(Locale.ROOT);
    }

    /** Returns a one-line, human-readable description, such as {@code process 3: put k = v7, from 120 to 180}. */
    public String describe() {
        final StringBuilder text = new StringBuilder(96).append("process ").append(process).append(": ").append(name(kind)).append(' ').append(key);
        switch (kind) {
            case PUT -> text.append(" = ").append(value);
            case CAS -> text.append(" from ").append(shown(expected)).append(" to ").append(value);
            case INCR -> text.append(" by ").append(delta);
            case GET, DELETE -> { }
            default -> throw new IllegalStateException("unknown kind " + kind);
        }
        if (outcome != Outcome.OK) {
            return text.append(outcome == Outcome.UNKNOWN ? ", outcome unknown, from " : ", refused, from ").append(start).toString();
        }
        switch (kind) {
            case GET, INCR -> text.append(" gave ").append(shown(result));
            case CAS -> text.append(success ? " matched" : " did not match");
            case DELETE -> text.append(success == null ? "" : success ? " found it" : " found nothing");
            case PUT -> { }
            default -> throw new IllegalStateException("unknown kind " + kind);
        }
        return text.append(", from ").append(start).append(" to ").append(end).toString();
    }

    private static String shown(final String text) {
        return text == null ? "(absent)" : text;
    }
}
