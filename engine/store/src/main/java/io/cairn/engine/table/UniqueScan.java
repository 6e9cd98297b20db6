package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.table.IndexRecord.Recorded;
import org.agrona.collections.IntHashSet;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Finds the holders of unique keys by reading all rows, while their index is emptied. These reads are no conditions: a typed write that comes later
 * stores its entry, which is one. Used for one attempt, by its thread.
 */
final class UniqueScan<V> {
    private final IndexEntries<V> state;
    private final Recorded index;
    /** The hashes of the entries of all rows, so that a batch of new keys reads the table once; null before that. */
    private IntHashSet hashes;

    UniqueScan(final IndexEntries<V> state, final Recorded index) {
        this.state = state;
        this.index = index;
    }

    /** Returns the keys of the stored rows that belong under an entry. */
    List<byte[]> rowsUnder(final byte[] entry) {
        final List<byte[]> keys = new ArrayList<>();
        if (hashes == null || hashes.contains(Arrays.hashCode(entry))) {
            Transactions.runBeside(state.rows(), () -> scan(entry, keys));
        }
        return keys;
    }

    private void scan(final byte[] wanted, final List<byte[]> keys) {
        final IntHashSet seen = new IntHashSet();
        PagedIterator.ofRows(KeyRange.all(), state.catalog().table()::page).forEachRemaining(row -> {
            final byte[] entry = state.catalog().entryKeyIfAny(index, row.key(), row.value());
            seen.add(Arrays.hashCode(entry));
            if (Arrays.equals(entry, wanted)) {
                keys.add(row.key());
            }
        });
        hashes = seen;
    }
}
