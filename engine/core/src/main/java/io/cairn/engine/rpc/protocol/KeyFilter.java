package io.cairn.engine.rpc.protocol;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.CommandChanges;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

/** The keys that one watch selects: those of a table, or of all tables, that begin with a prefix. Immutable. */
public final class KeyFilter {
    private final int tableId;
    private final byte[] prefix;
    private final Bytes prefixBytes;

    /**
     * @param tableId {@link CommandChanges#NO_TABLE} for all tables.
     * @param prefix  not changed afterwards.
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

    /** @return whether some commands are left out. */
    public boolean isSelective() {
        return tableId != CommandChanges.NO_TABLE || prefix.length > 0;
    }

    /** @return whether the current operation is selected. */
    public boolean matches(final CommandChanges operation) {
        return operation.concerns(tableId, prefixBytes);
    }

    /** @return the narrowest filter that selects all that this one and the other do. */
    KeyFilter cover(final KeyFilter other) {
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
