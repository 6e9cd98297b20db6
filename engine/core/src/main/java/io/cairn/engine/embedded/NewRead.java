package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.WriteBatch;

import java.util.List;

/**
 * The result of a read that an open transaction has not returned yet, and that is therefore in no {@link ReadSet}.
 *
 * @param rows a row or null for each of the leading keys.
 * @param covered a range that has only these rows, or null.
 */
record NewRead(int tableId, List<byte[]> keys, List<Row> rows, KeyBounds covered) {
    static final NewRead NONE = new NewRead(0, List.of(), List.of(), null);

    static NewRead of(final EmbeddedTable table, final List<byte[]> keys, final List<Row> rows) {
        return new NewRead(table.id(), keys, rows, null);
    }

    static NewRead of(final EmbeddedTable table, final KeyRange range, final Page page) {
        final List<byte[]> keys = page.rows().stream().map(Row::key).toList();
        final KeyBounds asked = KeyBounds.of(range);
        final KeyBounds covered = page.hasMore() ? asked.beside(keys.get(keys.size() - 1), !range.isReversed(), true) : asked;
        return new NewRead(table.id(), keys, page.rows(), covered.shortened());
    }

    long rowBytes() {
        return keys.stream().mapToLong(key -> key.length).sum() + rows.stream().mapToLong(row -> row == null ? 0 : row.value().length).sum();
    }

    void addConditions(final WriteBatch batch) {
        for (int i = 0; i < rows.size(); i++) {
            final Row row = rows.get(i);
            if (row == null) {
                batch.ifAbsent(tableId, keys.get(i));
            } else {
                batch.ifEqual(tableId, row.key(), row.value(), row.expiryMs());
            }
        }
        if (covered != null) {
            batch.ifCount(tableId, covered.low(), covered.high(), rows.size());
        }
    }
}
