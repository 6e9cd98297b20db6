package io.cairn.engine.client;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.Limits;

import java.time.Duration;
import java.util.Iterator;

/** Writes to a table without indexes. */
record PlainWrites(KeyValueTable table) implements RowWrites {
    @Override
    public long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        return Duration.ZERO.equals(timeToLive) ? table.put(key, value) : table.put(key, value, timeToLive);
    }

    @Override
    public boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        return expected == null ? table.putIfAbsent(key, value, timeToLive) : table.compareAndSet(key, expected, value, timeToLive);
    }

    @Override
    public boolean compareAndDelete(final byte[] key, final byte[] expected) {
        return table.store().write(new WriteBatch().ifEqual(table.id(), key, expected).delete(table.id(), key)).isApplied();
    }

    @Override
    public boolean delete(final byte[] key) {
        return table.delete(key);
    }

    @Override
    public long increment(final byte[] key, final long delta) {
        return table.increment(key, delta);
    }

    @Override
    public long deleteRange(final KeyRange range) {
        return table.deleteRange(range.lowerBound(), range.end(), range.limit()).removed();
    }

    @Override
    public void putAll(final Iterator<Row> rows, final Duration timeToLive) {
        final KeyValueStore store = table.store();
        final WriteBatch batch = new WriteBatch();
        new BatchSize(Limits.BATCH_OPERATIONS_MAX).writeAll(rows, part -> {
            batch.clear();
            for (final Row row : part) {
                if (row.expiryMs() == Long.MAX_VALUE) {
                    batch.put(table.id(), row.key(), row.value(), timeToLive);
                } else {
                    batch.putUntil(table.id(), row.key(), row.value(), row.expiryMs());
                }
            }
            store.write(batch);
        });
    }

    @Override
    public Transaction in(final Transaction transaction) {
        return transaction.table(table);
    }
}
