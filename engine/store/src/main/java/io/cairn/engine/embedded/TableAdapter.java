package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Table;

import java.util.List;

/**
 * A table as transactions read it.
 *
 * @param table a blocking view.
 */
record TableAdapter(TableReads table) implements Table {
    /** A read on the caller's thread has no reply that would bound its bytes, so it takes this many keys. */
    private static final int LOCAL_KEYS_MAX = 16;

    @Override
    public int id() {
        return table.id;
    }

    @Override
    public String name() {
        return table.name;
    }

    @Override
    public boolean isRemote() {
        return table.group.isRemote();
    }

    @Override
    public Row row(final byte[] key, final ReadSpan span) {
        return table.awaitRow(key, span);
    }

    @Override
    public List<Row> rows(final List<byte[]> keys, final ReadSpan span) {
        final List<Row> rows = table.liveRows(keys, span);
        return rows != null ? rows : new MultiGet(keys, 0).allRows(query -> table.await(query.firstPart(table, span)));
    }

    @Override
    public List<Row> leadingRows(final List<byte[]> keys, final ReadSpan span) {
        return span.isLocal() ? rows(keys.subList(0, Math.min(keys.size(), LOCAL_KEYS_MAX)), span) :
            table.await(new MultiGet(keys, 0).firstPart(table, span)).rows();
    }

    @Override
    public long count(final KeyRange range, final ReadSpan span) {
        return table.await(new RangeCount(table, range, span).start());
    }

    @Override
    public Page page(final KeyRange range, final ReadSpan span) {
        return table.await(table.page(range, true, span));
    }
}
