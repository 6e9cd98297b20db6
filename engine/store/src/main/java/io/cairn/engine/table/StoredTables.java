package io.cairn.engine.table;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.attempt.CurrentAttempt;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.RowWrites;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.client.typed.TypedTables;

import java.util.List;
import java.util.concurrent.ConcurrentNavigableMap;

/** The entry to this package, which every table of the engine supplies. It has no state: all that it knows of a table is in the store. */
public final class StoredTables implements TypedTables {
    public static final StoredTables INSTANCE = new StoredTables();

    @Override
    public <K, V> Opened<K, V> open(
        final KeyValueStore store, final String name, final KeyCodec<K> keys, final Codec<V> values, final List<IndexDefinition<V, ?>> indexes) {
        return CurrentAttempt.repeatably(() -> TableOpening.open(store, name, keys, values, indexes));
    }

    @Override
    public <K, V> ConcurrentNavigableMap<K, V> asMap(final TypedRows<K, V> rows, final RowWrites writes) {
        return new TableMap<>(rows, writes);
    }

    @Override
    public List<String> indexNames(final KeyValueTable table) {
        final IndexCatalog<?> catalog = IndexCatalog.find(table);
        return catalog == null ? List.of() : catalog.read().indexes().stream().map(IndexRecord.Recorded::name).toList();
    }

    @Override
    public boolean dropIndex(final KeyValueTable table, final String name) {
        final IndexCatalog<?> catalog = IndexCatalog.find(table);
        return catalog != null && catalog.change(record -> record.without(name)).find(name) != null;
    }

    @Override
    public void invalidateIndexes(final KeyValueTable table) {
        final IndexCatalog<?> catalog = IndexCatalog.find(table);
        if (catalog != null) {
            catalog.invalidate();
        }
    }

    /** An import calls this for each table, before its first row and after its last. */
    public static void onImport(final KeyValueTable table) {
        final IndexCatalog<?> catalog = IndexCatalog.find(table);
        if (catalog != null) {
            catalog.onImport();
        }
    }
}
