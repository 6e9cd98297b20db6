package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.pinned.LeadingRows;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.transaction.port.Pin;
import io.cairn.engine.transaction.port.Table;

import java.util.List;

/** A pinned version as transactions read it. */
record PinAdapter(PinnedReads pinned) implements Pin {
    /** Returns null for null. */
    static Pin of(final PinnedReads pinned) {
        if (pinned == null) {
            return null;
        }
        pinned.version().failFast();
        return new PinAdapter(pinned);
    }

    @Override
    public Row row(final Table table, final byte[] key) {
        return pinned.row(table.id(), key);
    }

    @Override
    public List<Row> rows(final Table table, final List<byte[]> keys) {
        return keys.isEmpty() ? List.of() : new MultiGet(keys, 0).allRows(pinned, table.id());
    }

    @Override
    public List<Row> leadingRows(final Table table, final List<byte[]> keys) {
        return LeadingRows.read(pinned, table.id(), keys);
    }

    @Override
    public long count(final Table table, final KeyRange range) {
        return pinned.count(table.id(), range);
    }

    @Override
    public Page page(final Table table, final KeyRange range) {
        return pinned.page(table.id(), range);
    }

    @Override
    public boolean canRead(final Table table) {
        try {
            pinned.pageKeys(table.id(), KeyRange.all().atMost(1));
            return true;
        } catch (final KeyValueException unreadable) {
            return false;
        }
    }

    @Override
    public KeyValueException versionFailure() {
        return pinned.versionFailure();
    }

    @Override
    public void close() {
        pinned.close();
    }
}
