package io.cairn.engine.client;

import java.util.Arrays;
import java.util.Objects;

/**
 * A committed change of the key-value machine.
 *
 * @param index       of the command in the log; operations of one batch share it.
 * @param timestampMs log time of the command.
 * @param kind        what happened.
 * @param tableId     where; −1 for a table that is created or dropped, unless all events were requested.
 * @param key         whose value changed; the first key of a range; the name of a table.
 * @param value       of a put; the key behind a range, empty for none; empty otherwise.
 * @param number      time to live of a put in milliseconds, 0 for none; what an increment added; 0 otherwise.
 */
public record KeyValueChange(long index, long timestampMs, Kind kind, int tableId, byte[] key, byte[] value, long number) {
    /** What happened. */
    public enum Kind {
        /** The key has the value now. */
        PUT,
        /** The key is gone. */
        DELETE,
        /** All keys of the range are gone. Only a command as it was logged has a limit, in {@code number}: then that many at most. */
        DELETE_RANGE,
        /** A number was added to the one under the key. */
        INCREMENT,
        /** A table came into being. */
        CREATE_TABLE,
        /** A table is gone, with all that was in it. */
        DROP_TABLE,
        /** The key was removed because its time to live had passed. Reported only if all events were requested. */
        EXPIRE
    }

    /** @return log time at which the key of a put expires; {@link Long#MAX_VALUE} if it never does, and for other kinds. */
    public long expiryMs() {
        if (kind != Kind.PUT || number == 0) {
            return Long.MAX_VALUE;
        }
        return number >= Long.MAX_VALUE - timestampMs ? Long.MAX_VALUE - 1 : timestampMs + number;
    }

    @Override
    public boolean equals(final Object other) {
        return other instanceof KeyValueChange that && index == that.index && timestampMs == that.timestampMs && kind == that.kind &&
            tableId == that.tableId && number == that.number && Arrays.equals(key, that.key) && Arrays.equals(value, that.value);
    }

    @Override
    public int hashCode() {
        return Objects.hash(index, timestampMs, kind, tableId, number, Arrays.hashCode(key), Arrays.hashCode(value));
    }
}
