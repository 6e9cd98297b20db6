package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Table;

import java.util.List;

/** Reads the newest committed state, so that two reads may see different versions. */
record LiveReads(ReadSpan span) implements ReadSource {
    LiveReads() {
        this(new ReadSpan());
    }

    @Override
    public Row row(final Table table, final byte[] key) {
        return table.row(key, span);
    }

    @Override
    public List<Row> rows(final Table table, final List<byte[]> keys) {
        return table.rows(keys, span);
    }

    @Override
    public List<Row> leadingRows(final Table table, final List<byte[]> keys) {
        return table.leadingRows(keys, span);
    }

    @Override
    public long count(final Table table, final KeyRange range) {
        return table.count(range, span);
    }

    @Override
    public Page page(final Table table, final KeyRange range) {
        return table.page(range, span);
    }
}
