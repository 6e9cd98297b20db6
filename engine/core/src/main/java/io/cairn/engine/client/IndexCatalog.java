package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.RangeBounds;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;

/**
 * The indexes of one typed table: those that the store records, and the definitions that the table was opened with. Immutable. The record is read
 * anew in every transaction, so a change to it makes transactions in flight run again.
 *
 * @param rows the table without its indexes.
 * @param entries the table {@link KeyValueStore#INDEXES_TABLE}.
 * @param declared the definitions, by name.
 */
record IndexCatalog<V>(KeyValueStore store, TypedTable<?, V> rows, KeyValueTable entries, Map<String, Index<V, ?>> declared) {
    /** Each further attempt means that another client changed the record meanwhile. */
    private static final int ATTEMPTS_MAX = 64;

    /** Returns a catalog without definitions, or null if no table of the store has ever had an index. */
    static <V> IndexCatalog<V> find(final TypedTable<?, V> table) {
        final KeyValueStore store = table.raw().store();
        final KeyValueTable entries = CodecRecord.find(store, KeyValueStore.INDEXES_TABLE);
        return entries == null ? null : new IndexCatalog<>(store, table, entries, Map.of());
    }

    KeyValueTable table() {
        return rows.raw();
    }

    /** Returns the start of a message about an index. */
    String describe(final String indexName) {
        return "index '" + indexName + "' of table '" + table().name() + "'";
    }

    IndexRecord read() {
        return parse(entries.get(IndexRecord.key(table().id())));
    }

    IndexRecord read(final Transaction transaction) {
        return parse(transaction.table(entries).get(IndexRecord.key(table().id())));
    }

    private IndexRecord parse(final byte[] stored) {
        final IndexRecord record = IndexRecord.parse(table().id(), table().name(), stored);
        // An export of an older release includes the indexes. After its import, their table ids may be those of other tables.
        return record.tableName().equals(table().name()) ? record : new IndexRecord(table().id(), table().name(), record.nextNumber(), List.of());
    }

    /** Returns the definition of a recorded index. Throws if the table was opened without it, because a write would then leave it behind. */
    Index<V, ?> definitionOf(final Recorded recorded) {
        final Index<V, ?> index = declared.get(recorded.name());
        if (index == null) {
            throw new IllegalStateException("table '" + table().name() + "' was opened without its index '" + recorded.name() +
                "', and so takes no writes; open it with all its indexes, or call dropIndex");
        }
        if (!recorded.isDefinedAs(index)) {
            throw new IllegalArgumentException(describe(recorded.name()) + " is " + (recorded.isUnique() ? "" : "not ") + "unique and has keys of " +
                recorded.codecName() + "; define it so, give the new one another name, or call dropIndex");
        }
        return index;
    }

    /** Returns the recorded form of a declared index. Throws if there is none. */
    Recorded require(final IndexRecord record, final String name) {
        final Recorded recorded = record.find(name);
        if (recorded == null) {
            throw new IllegalStateException(describe(name) + " was dropped or never built; open the table with it on a store that takes writes");
        }
        definitionOf(recorded);
        return recorded;
    }

    /** Returns the key of the entry that a row has in an index, or null if it has none. */
    byte[] entryKey(final Recorded recorded, final byte[] rowKey, final V value) {
        final byte[] indexKey = value == null ? null : definitionOf(recorded).keyOf(value);
        return indexKey == null ? null : recorded.entryKey(indexKey, rowKey);
    }

    /**
     * Changes the record, and returns the one before. The entries of an index that leaves the record are deleted in the same batch, so no crash can
     * leave them behind.
     */
    IndexRecord change(final UnaryOperator<IndexRecord> change) {
        final byte[] key = IndexRecord.key(table().id());
        for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
            final byte[] stored = entries.get(key);
            final IndexRecord before = parse(stored);
            final IndexRecord after = change.apply(before);
            if (after.equals(before)) {
                return before;
            }
            final WriteBatch batch = new WriteBatch().ifEqual(entries.id(), key, stored).put(entries.id(), key, after.encode());
            for (final Recorded old : before.indexes()) {
                final Recorded now = after.find(old.name());
                if (now == null || now.number() != old.number()) {
                    batch.deleteRange(entries.id(), old.progressKey(), RangeBounds.prefixEnd(old.progressKey()));
                } else if (now.isComplete() && !old.isComplete()) {
                    batch.delete(entries.id(), old.progressKey());
                }
            }
            if (store.write(batch).isApplied()) {
                return before;
            }
        }
        throw new KeyValueException(ApplyStatus.NOT_MATCHED, "table '" + table().name() + "': other clients keep changing its indexes; try again");
    }

    /** Deletes the indexes of tables that were dropped without them. Table ids are never used again, so no table can need these entries. */
    void removeOrphans() {
        List<Row> next = entries.page(KeyRange.all().atMost(1)).rows();
        while (!next.isEmpty() && next.get(0).key().length == Integer.BYTES) {
            final byte[] key = next.get(0).key();
            final int tableId = ByteBuffer.wrap(key).getInt();
            final KeyValueTable owner = CodecRecord.find(store, IndexRecord.parse(tableId, "#" + tableId, next.get(0).value()).tableName());
            if (owner == null || owner.id() != tableId) {
                entries.deleteRange(key, RangeBounds.prefixEnd(key));
            }
            next = entries.page(KeyRange.all().from(RangeBounds.prefixEnd(key)).atMost(1)).rows();
        }
    }
}
