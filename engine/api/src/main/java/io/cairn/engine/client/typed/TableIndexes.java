package io.cairn.engine.client.typed;

import io.cairn.engine.client.TypedTable;

/** The indexes of one opened {@link TypedTable}. Thread-safe. */
public interface TableIndexes<K, V> {
    /** Returns the writes that also change the indexes. */
    RowWrites writes();

    /** Returns null if the table was opened without this index. */
    IndexAccess<K, V> find(IndexDefinition<V, ?> index);
}
