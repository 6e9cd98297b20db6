package io.cairn.engine.client.typed;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TypedTable;

import java.util.List;
import java.util.ServiceLoader;
import java.util.concurrent.ConcurrentNavigableMap;

/**
 * The parts of typed tables that {@code io.cairn.engine.table} implements. Every table of Cairn supplies them. The methods are those of
 * {@link TypedTable}, unless they say otherwise. Thread-safe.
 */
public interface TypedTables {
    /** A table that Cairn implements. */
    interface Source {
        TypedTables typedTables();
    }

    /** @param indexes null if the table has none. */
    record Opened<K, V>(TypedRows<K, V> rows, TableIndexes<K, V> indexes) {
    }

    /** An application's wrapper may hide Cairn's table completely, so it gets the implementation as a service. */
    static TypedTables of(final KeyValueTable table) {
        return table instanceof Source source ? source.typedTables() : Service.INSTANCE;
    }

    /** Loads the service when the first wrapper needs it. */
    final class Service {
        private static final TypedTables INSTANCE = ServiceLoader.load(TypedTables.class, TypedTables.class.getClassLoader()).findFirst().orElseThrow(
            () -> new IllegalStateException("Cairn's files in META-INF/services are missing; merge them when you shade its jars"));

        private Service() {
        }
    }

    /** Implements {@link KeyValueStore#table(String, KeyCodec, Codec, List)}. */
    <K, V> Opened<K, V> open(KeyValueStore store, String name, KeyCodec<K> keys, Codec<V> values, List<IndexDefinition<V, ?>> indexes);

    <K, V> ConcurrentNavigableMap<K, V> asMap(TypedRows<K, V> rows, RowWrites writes);

    List<String> indexNames(KeyValueTable table);

    boolean dropIndex(KeyValueTable table, String name);

    void invalidateIndexes(KeyValueTable table);
}
