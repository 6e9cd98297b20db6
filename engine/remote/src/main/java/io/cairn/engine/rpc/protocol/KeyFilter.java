package io.cairn.engine.rpc.protocol;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.command.CommandChanges;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/** Selects the keys of one watch: those that start with a prefix, in one table, in all tables or among events. Immutable. */
public final class KeyFilter {
    /** The table id that selects a custom state machine's events. */
    public static final int EVENTS = Integer.MIN_VALUE + 1;

    private final int tableId;
    private final byte[] prefix;
    private final Bytes prefixBytes;

    /**
     * @param tableId the table, {@link #EVENTS}, or {@link CommandChanges#NO_TABLE} for all tables.
     * @param prefix the key prefix, which the caller must not modify afterwards.
     */
    public KeyFilter(final int tableId, final byte[] prefix) {
        this.tableId = tableId;
        this.prefix = prefix;
        prefixBytes = new Bytes().wrap(new UnsafeBuffer(prefix), 0, prefix.length);
    }

    int tableId() {
        return tableId;
    }

    byte[] prefix() {
        return prefix;
    }

    /** Returns true if the filter restricts the table or the key. */
    public boolean isSelective() {
        return tableId != CommandChanges.NO_TABLE || prefix.length > 0;
    }

    /** Returns true if the filter selects the cursor's current operation. */
    public boolean matches(final CommandChanges operation) {
        return !isForEvents() && operation.concerns(tableId, prefixBytes);
    }

    public boolean isForEvents() {
        return tableId == EVENTS;
    }

    /** Returns true if the filter selects an event in an entry's details, or one that they have lost. */
    public boolean matchesEvents(final Bytes details) {
        return isForEvents() && ChangeDetails.concernsEvents(details, prefixBytes);
    }

    /** Returns the narrowest filter that selects everything that either filter selects. */
    KeyFilter union(final KeyFilter other) {
        final int mismatch = Arrays.mismatch(prefix, other.prefix);
        return new KeyFilter(tableId == other.tableId ? tableId : CommandChanges.NO_TABLE, mismatch < 0 ? prefix : Arrays.copyOf(prefix, mismatch));
    }

    @Override
    public boolean equals(final Object other) {
        return other instanceof KeyFilter filter && tableId == filter.tableId && Arrays.equals(prefix, filter.prefix);
    }

    @Override
    public int hashCode() {
        return 31 * tableId + Arrays.hashCode(prefix);
    }
}
