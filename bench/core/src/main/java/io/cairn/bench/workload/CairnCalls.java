package io.cairn.bench.workload;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * A benchmark client that accesses exactly one table of a Cairn store.
 *
 * @param table a table of {@code store}, or the store itself for its default table.
 */
public record CairnCalls(KeyValueStore store, KeyValueTable table) implements SharedStore.Client {
    @Override
    public byte[] get(final byte[] key) {
        return table.get(key);
    }

    @Override
    public void put(final byte[] key, final byte[] value) {
        table.put(key, value);
    }

    @Override
    public void putAll(final List<Row> rows) {
        putAll(rows, null);
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        if (timeToLive == null) {
            table.put(key, value);
        } else {
            table.put(key, value, timeToLive);
        }
    }

    @Override
    public void putAll(final List<Row> rows, final Duration timeToLive) {
        final WriteBatch batch = new WriteBatch();
        rows.forEach(timeToLive == null ?
            row -> batch.put(table.id(), row.key(), row.value()) : row -> batch.put(table.id(), row.key(), row.value(), timeToLive));
        store.write(batch);
    }

    @Override
    public List<byte[]> replace(final List<Row> rows, final Duration timeToLive) {
        return store.transaction(all -> {
            final Transaction own = all.table(table);
            final List<byte[]> old = new ArrayList<>(rows.size());
            for (final Row row : rows) {
                old.add(own.get(row.key()));
            }
            for (int i = 0; i < rows.size(); i++) {
                final Row row = rows.get(i);
                if (old.get(i) != null && timeToLive == null) {
                    own.put(row.key(), row.value());
                } else if (old.get(i) != null) {
                    own.put(row.key(), row.value(), timeToLive);
                }
            }
            return old;
        });
    }

    @Override
    public List<byte[]> multiGet(final List<byte[]> keys) {
        return table.multiGet(keys);
    }

    @Override
    public CompletableFuture<?> putAsync(final byte[] key, final byte[] value, final Duration timeToLive) {
        return timeToLive == null ? table.putAsync(key, value) : table.putAsync(key, value, timeToLive);
    }

    @Override
    public void increment(final byte[] key) {
        table.increment(key, 1);
    }

    @Override
    public void delete(final byte[] key) {
        table.delete(key);
    }

    @Override
    public void deleteAll(final List<byte[]> keys) {
        final WriteBatch batch = new WriteBatch();
        keys.forEach(key -> batch.delete(table.id(), key));
        store.write(batch);
    }

    @Override
    public void deleteRanges(final List<KeyRange> ranges) {
        final WriteBatch batch = new WriteBatch();
        ranges.forEach(range -> batch.deleteRange(table.id(), range.from(), range.to()));
        store.write(batch);
    }

    @Override
    public List<Row> scan(final byte[] from, final int rowsMax) {
        return table.scan(KeyRange.all().from(from).atMost(rowsMax));
    }

    @Override
    public List<Row> iterate(final byte[] from, final int rowsMax) {
        final List<Row> rows = new ArrayList<>(rowsMax);
        try (RowIterator iterator = table.iterate(KeyRange.all().from(from))) {
            while (rows.size() < rowsMax && iterator.hasNext()) {
                rows.add(iterator.next());
            }
        }
        return rows;
    }

    @Override
    public long count(final byte[] from, final byte[] to) {
        return table.count(KeyRange.between(from, to));
    }
}
