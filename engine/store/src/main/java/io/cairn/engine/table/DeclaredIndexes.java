package io.cairn.engine.table;

import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.typed.IndexAccess;
import io.cairn.engine.client.typed.IndexDefinition;
import io.cairn.engine.client.typed.RowWrites;
import io.cairn.engine.client.typed.TableIndexes;
import io.cairn.engine.client.typed.TypedRows;

/** The indexes of a table, as one {@link TypedTable} was opened with them. */
record DeclaredIndexes<K, V>(TypedRows<K, V> rows, IndexCatalog<V> catalog) implements TableIndexes<K, V> {
    @Override
    public RowWrites writes() {
        return new IndexedWrites<>(catalog);
    }

    @Override
    public IndexAccess<K, V> find(final IndexDefinition<V, ?> index) {
        final IndexDefinition<V, ?> declared = catalog.declared().get(index.name());
        final boolean isSame = declared != null && declared.isUnique() == index.isUnique() && declared.keys().name().equals(index.keys().name());
        return isSame ? new IndexLookups<>(rows, catalog, index.name(), null) : null;
    }
}
