package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;

import java.util.List;

/**
 * Gives rows their entries in one index, in transactions that have the rows as conditions. A row that keeps changing gets a note instead. The methods
 * return false if the index's record has changed.
 *
 * @param throwsIfUnfit false to give a duplicate, or another row that cannot have an entry, a note.
 */
record RowIndexing<V>(IndexCatalog<V> catalog, Recorded index, boolean throwsIfUnfit) {
    boolean addAll() {
        return new KeyPass(catalog.store(), catalog.table(), KeyRange.all()).run(this::addBatch, this::onSkipped);
    }

    boolean add(final List<byte[]> keys) {
        return KeyPass.runOn(catalog.store(), keys, this::addBatch, this::onSkipped);
    }

    /** Writes nothing if the record has changed, because nobody would delete the entries of an index that is gone. */
    private int addBatch(final Transaction transaction, final List<byte[]> listed) {
        if (!isUnchanged(transaction)) {
            return 0;
        }
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final List<byte[]> keys = state.readLeading(listed);
        state.add(index, keys, (key, reason) -> {
            if (throwsIfUnfit) {
                throw reason;
            }
            state.note(index, key);
        });
        return keys.size();
    }

    private void onSkipped(final byte[] key, final KeyValueException reason) {
        if (throwsIfUnfit && reason.status() != ApplyStatus.NOT_MATCHED) {
            throw reason;
        }
        catalog.store().runTransaction(transaction -> {
            if (isUnchanged(transaction)) {
                new IndexEntries<>(catalog, transaction).noteUnread(index, key);
            }
        });
    }

    private boolean isUnchanged(final Transaction transaction) {
        return index.equals(catalog.read(transaction).find(index.name()));
    }
}
