package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.StreamSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import java.util.function.ToIntFunction;

/** One table of a transaction, which reads one version and so never conflicts. */
class VersionTransaction implements Transaction, StreamSource.LeadingValues {
    private final PinnedReads reads;
    private final int tableId;
    private final ToIntFunction<KeyValueTable> tableIds;
    private final Supplier<KeyValueException> readOnlyError;

    /** @param tableIds throws for a table of another store. */
    VersionTransaction(
        final PinnedReads reads, final int tableId, final ToIntFunction<KeyValueTable> tableIds, final Supplier<KeyValueException> readOnlyError) {
        this.reads = reads;
        this.tableId = tableId;
        this.tableIds = tableIds;
        this.readOnlyError = readOnlyError;
    }

    @Override
    public Transaction table(final KeyValueTable table) {
        return new VersionTransaction(reads, tableIds.applyAsInt(table), tableIds, readOnlyError);
    }

    @Override
    public List<byte[]> tryReadLeading(final List<byte[]> keys) {
        if (keys.isEmpty() || reads.version().view() != null) {
            return null;
        }
        return LeadingRows.read(reads, tableId, keys).stream().map(ReadOnlyTable::valueOf).toList();
    }

    @Override
    public byte[] get(final byte[] key) {
        return ReadOnlyTable.valueOf(reads.row(tableId, key));
    }

    @Override
    public List<byte[]> multiGet(final List<byte[]> keys) {
        return ReadOnlyTable.valuesOf(reads, tableId, keys);
    }

    @Override
    public Row getRow(final byte[] key) {
        return reads.row(tableId, key.clone());
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        final int rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
        final List<Entry> rows = new ArrayList<>();
        KeyRange rest = range;
        while (true) {
            final Page page = reads.page(tableId, rest.atMost(rowsMax - rows.size()));
            page.rows().forEach(row -> rows.add(new Entry(row.key(), row.value())));
            if (!page.hasMore() || rows.size() == rowsMax) {
                return rows;
            }
            rest = range.after(rows.get(rows.size() - 1).key());
        }
    }

    @Override
    public long count(final KeyRange range) {
        return reads.count(tableId, range);
    }

    @Override
    public RowIterator iterate(final KeyRange range) {
        return VersionRows.borrowing(reads, tableId, range);
    }

    @Override
    public Transaction unchecked() {
        return this;
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        throw readOnlyError.get();
    }

    @Override
    public void putKeepingExpiry(final byte[] key, final byte[] value) {
        throw readOnlyError.get();
    }

    @Override
    public void putWithExpiryOf(final byte[] key, final byte[] value, final Transaction source, final byte[] sourceKey) {
        throw readOnlyError.get();
    }

    @Override
    public void requireLease(final long leaseId) {
        throw new UnsupportedOperationException("a transaction of a pinned or read-only store cannot require leases; use the running store");
    }

    @Override
    public void putLeased(final byte[] key, final byte[] value, final long leaseId) {
        requireLease(leaseId);
    }

    @Override
    public void delete(final byte[] key) {
        throw readOnlyError.get();
    }

    @Override
    public void deleteRange(final byte[] from, final byte[] to) {
        throw readOnlyError.get();
    }
}
