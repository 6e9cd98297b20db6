package io.cairn.engine.client;

import java.util.Arrays;
import java.util.Objects;

/**
 * A committed change to the key-value store.
 *
 * @param index the log index of the command; all operations of a batch have the same index.
 * @param timestampMs the log time of the command.
 * @param kind the type of change.
 * @param tableId the id of the affected table.
 * @param key the changed key, the lower bound of a range, or the name of a table.
 * @param value the value of a put, or the exclusive upper bound of a range (empty for none); otherwise empty.
 * @param number the time to live of a put in milliseconds (0 for none), or the delta of an increment; otherwise 0.
 */
public record KeyValueChange(long index, long timestampMs, Kind kind, int tableId, byte[] key, byte[] value, long number) {
    /** The type of a change. */
    public enum Kind {
        /** The key was set to the value. */
        PUT,
        /** The key was deleted. */
        DELETE,
        /** The keys in a range were deleted. In an unfiltered logged command, a positive {@code number} is the maximum number of keys to delete. */
        DELETE_RANGE,
        /** A delta was added to the key's numeric value. */
        INCREMENT,
        /** A table was created. */
        CREATE_TABLE,
        /** A table and all its keys were dropped. */
        DROP_TABLE,
        /** The key was removed because its time to live had passed, or its lease had ended. */
        EXPIRE
    }

    /** Returns the log time at which a put's key expires; {@link Long#MAX_VALUE} if it never expires or this is not a put. */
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
