package io.cairn.engine.client.typed;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TypedTable;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentNavigableMap;

/**
 * The parts of typed tables that {@code io.cairn.engine.table} implements. Every table of Cairn supplies them, so no class is loaded by name or
 * registered. The methods are those of {@link TypedTable}, unless they say otherwise. Thread-safe.
 */
public interface TypedTables {
    /** A table that Cairn implements. */
    interface Source {
        TypedTables typedTables();
    }

    /** @param indexes null if the table has none. */
    record Opened<K, V>(TypedRows<K, V> rows, TableIndexes<K, V> indexes) {
    }

    /** A wrapper leads to a table of Cairn through {@link KeyValueTable#call}, or else through the tables that its store opens. */
    static TypedTables of(final KeyValueTable table) {
        if (unwrap(table) instanceof Source source) {
            return source.typedTables();
        }
        if (unwrap(table.store().table(KeyValueStore.DEFAULT_TABLE)) instanceof Source source) {
            return source.typedTables();
        }
        throw new IllegalArgumentException("table '" + table.name() + "' is a wrapper that hides Cairn's table; forward its method call");
    }

    private static KeyValueTable unwrap(final KeyValueTable table) {
        return table instanceof Source ? table : table.call(CompletableFuture::completedFuture);
    }

    /** Implements {@link KeyValueStore#table(String, KeyCodec, Codec, List)}. */
    <K, V> Opened<K, V> open(KeyValueStore store, String name, KeyCodec<K> keys, Codec<V> values, List<IndexDefinition<V, ?>> indexes);

    <K, V> ConcurrentNavigableMap<K, V> asMap(TypedRows<K, V> rows, RowWrites writes);

    List<String> indexNames(KeyValueTable table);

    boolean dropIndex(KeyValueTable table, String name);

    void invalidateIndexes(KeyValueTable table);
}
