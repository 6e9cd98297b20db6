package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.BatchSize;
import io.cairn.engine.client.typed.RowWrites;

import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.function.Function;

/** Writes to a table with indexes. Each write is a transaction. */
record IndexedWrites<V>(IndexCatalog<V> catalog) implements RowWrites {
    private static final int PUT_ROWS_MAX = 256;

    @Override
    public IndexedTransaction<V> in(final Transaction transaction) {
        return new IndexedTransaction<>(catalog, transaction, true);
    }

    private <T> T run(final Function<IndexedTransaction<V>, T> body) {
        return run(1, body);
    }

    private <T> T run(final int rowCount, final Function<IndexedTransaction<V>, T> body) {
        return BatchSize.transaction(catalog.store(), rowCount, transaction -> body.apply(new IndexedTransaction<>(catalog, transaction, false)));
    }

    @Override
    public long put(final byte[] key, final byte[] value, final Duration timeToLive) {
        // The array may be the codec's own, and a later attempt needs it unchanged.
        final byte[] kept = value.clone();
        return catalog.store().transaction(transaction -> {
            new IndexedTransaction<>(catalog, transaction, false).put(key, kept, timeToLive);
            return transaction;
        }).commitIndex();
    }

    @Override
    public boolean compareAndSet(final byte[] key, final byte[] expected, final byte[] value, final Duration timeToLive) {
        // An invalid time to live throws even if the value does not match, as in a table without indexes.
        TimeToLive.ms(timeToLive);
        return run(rows -> {
            final boolean isExpected = Arrays.equals(rows.get(key), expected);
            if (isExpected) {
                rows.put(key, value, timeToLive);
            }
            return isExpected;
        });
    }

    @Override
    public boolean compareAndDelete(final byte[] key, final byte[] expected) {
        return run(rows -> {
            final boolean isExpected = Arrays.equals(rows.get(key), expected);
            if (isExpected) {
                rows.delete(key);
            }
            return isExpected;
        });
    }

    /** It commits even if the key is absent, so that it follows an earlier write of the caller that is still on its way. */
    @Override
    public boolean delete(final byte[] key) {
        return run(rows -> {
            final boolean existed = rows.get(key) != null;
            rows.delete(key);
            return existed;
        });
    }

    @Override
    public long increment(final byte[] key, final long delta) {
        return run(rows -> rows.increment(key, delta));
    }

    @Override
    public long deleteRange(final KeyRange range) {
        return new IndexedRangeDelete<>(catalog, KeyRange.between(range.lowerBound(), range.end()).withLimit(range.limit())).run();
    }

    @Override
    public void putAll(final Iterator<Row> source, final Duration timeToLive) {
        new BatchSize(PUT_ROWS_MAX).writeAll(source, batch -> run(batch.size(), rows -> {
            rows.prefetch(batch);
            batch.forEach(row -> rows.put(row.key(), row.value(), timeToLive));
            return null;
        }));
    }
}
