package io.cairn.engine.client;

import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.function.Function;

/** Writes to a table with indexes. Each write is a transaction. */
record IndexedWrites<V>(IndexCatalog<V> catalog) implements RowWrites {
    private static final int PUT_ROWS_MAX = 256;
    private static final int DELETE_ROWS_MAX = 1_000;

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
        return run(rows -> deleteIf(Arrays.equals(rows.get(key), expected), rows, key));
    }

    @Override
    public boolean delete(final byte[] key) {
        return run(rows -> deleteIf(rows.get(key) != null, rows, key));
    }

    private static boolean deleteIf(final boolean condition, final Transaction rows, final byte[] key) {
        if (condition) {
            rows.delete(key);
        }
        return condition;
    }

    @Override
    public long increment(final byte[] key, final long delta) {
        return run(rows -> rows.increment(key, delta));
    }

    /** Deletes one batch after another in ascending order. A page that is read first, outside the transaction, tells how many rows fit. */
    @Override
    public long deleteRange(final KeyRange range) {
        final long limit = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        final BatchSize size = new BatchSize(DELETE_ROWS_MAX);
        KeyRange rest = KeyRange.between(range.lowerBound(), range.end());
        long removed = 0;
        while (removed < limit) {
            final int rowsMax = (int)Math.min(limit - removed, size.rows());
            final Page page = catalog.table().page(rest.atMost(rowsMax));
            final List<Row> batch = size.firstBatch(page.rows());
            final boolean isLast = !page.hasMore() && batch.size() == page.rows().size();
            final KeyRange part = (isLast ? rest : rest.below(batch.get(batch.size() - 1).key(), true)).atMost(rowsMax);
            final List<Transaction.Entry> deleted = new ArrayList<>();
            if (!size.tryWrite(batch.size(), false, () -> deleted.addAll(run(batch.size(), rows -> deleteAll(rows, part))))) {
                continue;
            }
            removed += deleted.size();
            if (isLast && deleted.size() < rowsMax) {
                break;
            }
            rest = deleted.isEmpty() ? rest : rest.after(deleted.get(deleted.size() - 1).key());
        }
        return removed;
    }

    private static List<Transaction.Entry> deleteAll(final IndexedTransaction<?> rows, final KeyRange range) {
        final List<Transaction.Entry> found = rows.scan(range);
        found.forEach(row -> rows.delete(row.key()));
        return found;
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
