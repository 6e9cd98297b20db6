package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.attempt.CommitCheck;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;

import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;

/**
 * Checks that no noted row would change the lookups that one attempt has made in one index. Their entries and results are conditions of the attempt
 * itself, and every other row that could match has a note. Owned by the body's thread.
 */
final class NotedRowsCheck<V> implements CommitCheck {
    /** A note and its row are two conditions. */
    private static final int NOTES_MAX = Limits.BATCH_OPERATIONS_MAX / 2;

    private final IndexCatalog<V> catalog;
    private final Recorded index;
    private final List<IndexReader<?, V>> lookups = new ArrayList<>();

    NotedRowsCheck(final IndexCatalog<V> catalog, final Recorded index) {
        this.catalog = catalog;
        this.index = index;
    }

    boolean isEmpty() {
        return lookups.isEmpty();
    }

    void add(final IndexReader<?, V> lookup) {
        lookups.add(lookup);
    }

    @Override
    public boolean holds(final AttemptTable stored) {
        final IndexEntries<V> state = new IndexEntries<>(catalog, (Transaction)stored);
        // The table's list changes most often, so it is read last.
        for (final byte[] header : List.of(index.notesHeader(), catalog.notes().tableHeader())) {
            final List<Transaction.Entry> notes = state.entries().scan(NoteLists.notesOf(header).atMost(NOTES_MAX));
            if (notes.size() == NOTES_MAX) {
                throw new KeyValueException(ApplyStatus.BATCH_TOO_LARGE, catalog.describe(index.name()) +
                    " has too many rows without an entry for a transaction that looks up and writes; let the load end, or remove the duplicates");
            }
            final List<byte[]> keys = notes.stream().flatMap(note -> state.rowKeysOf(note.key()).stream()).toList();
            final List<byte[]> values = state.rows().multiGet(keys);
            if (IntStream.range(0, keys.size()).anyMatch(i -> isMissed(keys.get(i), values.get(i)))) {
                return false;
            }
        }
        return true;
    }

    private boolean isMissed(final byte[] key, final byte[] stored) {
        final List<IndexReader<?, V>> unaware = lookups.stream().filter(lookup -> !lookup.accountsFor(key)).toList();
        if (unaware.isEmpty()) {
            return false;
        }
        final byte[] indexKey;
        try {
            final V value = catalog.rows().decodeValue(key, stored);
            indexKey = value == null ? null : catalog.declared().get(index.name()).keyOf(value);
        } catch (final RuntimeException unfit) {
            // The lookup of the next attempt throws, and names the row.
            return true;
        }
        return indexKey != null && unaware.stream().anyMatch(lookup -> lookup.covers(indexKey, key));
    }

    @Override
    public void prepareRetry() {
        try {
            CodecRecord.tryWrite(() -> new IndexMaintenance<>(catalog, index.name()).catchUp(IndexCatchUp.Goal.FEWER_NOTES_FOR_COMMIT));
        } catch (final IllegalStateException | IllegalArgumentException dropped) {
            // The record is a condition of the attempt, so the next try ends it.
        }
    }
}
