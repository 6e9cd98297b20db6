package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.typed.StreamRows.Opened;

/** Opens the rows of a table's stream: as one page if few are wanted, which needs no version, and otherwise as an iterator. */
record TableRows(KeyValueTable table, KeyRange range, boolean withValues) implements StreamRows.Opener<Row> {
    private static final int PAGE_ROWS_MAX = 128;

    @Override
    public Opened<Row> open(final StreamRead read, final long skipped, final long rowsMax) {
        final long wanted = Math.min(range.rowsMax(), StreamRows.sum(skipped, rowsMax));
        final KeyRange part = wanted < range.rowsMax() ? range.atMost((int)wanted) : range;
        final Page page = wanted > PAGE_ROWS_MAX ? null : withValues ? table.page(part) : table.pageKeys(part);
        if (page != null && (!page.hasMore() || page.rows().size() == wanted)) {
            return Opened.of(page.rows()).after(skipped, read);
        }
        final RowIterator rows = table instanceof StreamSource own ? own.iterate(part, withValues, read) : read.iterateThrough(table, part);
        return new Opened<>(rows, rows::close).after(skipped, read);
    }
}
