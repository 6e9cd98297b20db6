package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;

import java.util.List;

/** Reads one pinned version, which its creator closes. The span stays empty. */
record VersionReads(Pin pinned, ReadSpan span) implements ReadSource {
    VersionReads(final Pin pinned) {
        this(pinned, new ReadSpan());
    }

    @Override
    public Row row(final Table table, final byte[] key) {
        return pinned.row(table, key);
    }

    @Override
    public List<Row> rows(final Table table, final List<byte[]> keys) {
        return pinned.rows(table, keys);
    }

    @Override
    public List<Row> leadingRows(final Table table, final List<byte[]> keys) {
        return pinned.leadingRows(table, keys);
    }

    @Override
    public long count(final Table table, final KeyRange range) {
        return pinned.count(table, range);
    }

    @Override
    public Page page(final Table table, final KeyRange range) {
        return pinned.page(table, range);
    }

    @Override
    public Reads unchecked() {
        return pinned;
    }

    @Override
    public KeyValueException versionFailure() {
        return pinned.versionFailure();
    }
}
