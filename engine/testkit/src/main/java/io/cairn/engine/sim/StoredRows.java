package io.cairn.engine.sim;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;

import java.util.Arrays;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

/**
 * A workload in which one client loads, overwrites and reads rows of about one page each. A read must return the last acknowledged value, or one
 * whose write has an unknown outcome. Single-threaded.
 */
final class StoredRows {
    private static final String PREFIX = "r";
    private static final int FIRST_NUMBER = 10_000;
    private static final int VALUE_BYTES = 440;
    private static final int ROWS_PER_BATCH = 7;
    private static final int ROWS_PER_READ = 12;

    private final SplittableRandom random;
    private final Coverage coverage;
    private final int[] acknowledged;
    /** Maps the version of each write with an unknown outcome to its row. Such a write may still take effect after later writes. */
    private final Map<Integer, Integer> unansweredWrites = new HashMap<>();
    private final boolean isSingleNode;
    private int loadedCount;
    private int lastVersion;

    StoredRows(final Variant variant, final SplittableRandom random, final Coverage coverage) {
        this.random = random;
        this.coverage = coverage;
        isSingleNode = variant.isSingleNode();
        acknowledged = new int[!variant.isLargeState() ? ROWS_PER_BATCH : variant.isSingleNode() ? 1_400 : 210];
    }

    boolean isLoading() {
        return loadedCount < acknowledged.length;
    }

    void write(final KeyValueStore store) {
        final int first = isLoading() ? loadedCount : random.nextInt(acknowledged.length);
        final int count = isLoading() ? ROWS_PER_BATCH : 1;
        final int firstVersion = lastVersion + 1;
        final WriteBatch batch = new WriteBatch();
        for (int row = first; row < first + count; row++) {
            unansweredWrites.put(++lastVersion, row);
            batch.put(key(row), value(row, lastVersion));
        }
        if (count == 1 && isSingleNode && lastVersion % 3 == 0) {
            putAsyncAndRead(store, first);
        } else if (count == 1) {
            store.put(key(first), value(first, lastVersion));
        } else {
            store.write(batch);
            loadedCount += count;
        }
        for (int version = firstVersion; version <= lastVersion; version++) {
            acknowledged[unansweredWrites.remove(version)] = version;
        }
        // Read the row back at once, while a single put may still be in the write buffer.
        check(first, store.get(key(first)));
    }

    /** A read must see the store's earlier asynchronous write, even if that is not committed when the read begins. */
    private void putAsyncAndRead(final KeyValueStore store, final int row) {
        final CompletableFuture<Long> put = store.putAsync(key(row), value(row, lastVersion));
        final int seen = Payloads.versionOf(store.get(key(row)));
        store.await(put);
        if (seen != lastVersion) {
            throw new AssertionError("a read of row " + row + " found version " + seen + " after its store had written version " + lastVersion);
        }
        coverage.add(Coverage.Event.READ_AFTER_ASYNC_WRITE);
    }

    void read(final KeyValueStore store) {
        if (loadedCount == 0) {
            return;
        }
        final int first = random.nextInt(loadedCount);
        final int end = Math.min(loadedCount, first + ROWS_PER_READ);
        final KeyRange range = KeyRange.between(key(first), key(end));
        switch (random.nextInt(4)) {
            case 0 -> check(first, store.get(key(first)));
            case 1 -> {
                final int[] rows = random.ints(ROWS_PER_READ, 0, loadedCount).toArray();
                final List<byte[]> values = store.multiGet(Arrays.stream(rows).mapToObj(StoredRows::key).toList());
                IntStream.range(0, rows.length).forEach(i -> check(rows[i], values.get(i)));
            }
            case 2 -> {
                checkRange(first, end, store.scan(range).iterator());
                checkCount(loadedCount - first, store.count(KeyRange.between(key(first), key(loadedCount))));
            }
            default -> {
                try (RowIterator rows = store.iterate(range)) {
                    checkRange(first, end, rows);
                }
            }
        }
    }

    private static void checkCount(final long expected, final long counted) {
        if (counted != expected) {
            throw new AssertionError("a range of " + expected + " rows is counted as " + counted);
        }
    }

    private void checkRange(final int first, final int end, final Iterator<KeyValueTable.Row> rows) {
        for (int row = first; row < end; row++) {
            check(row, rows.hasNext() ? rows.next().value() : null);
        }
        if (rows.hasNext()) {
            throw new AssertionError("a scan goes past the end of its range, to " + Rows.text(rows.next().key()));
        }
    }

    private void check(final int row, final byte[] value) {
        final int version = Payloads.versionOf(value);
        final boolean isVersionExpected = version == acknowledged[row] || unansweredWrites.getOrDefault(version, -1) == row;
        final boolean isIntact = isVersionExpected && (value == null || Arrays.equals(value, value(row, version)));
        if (!isIntact) {
            throw new AssertionError("acknowledged write is missing: row " + row + " was written in version " + acknowledged[row] + " and reads " +
                (value == null ? "as absent" : Payloads.text(value)));
        }
        coverage.add(Coverage.Event.ROW_READ_BACK);
    }

    void verify(final Rows state) {
        for (int row = 0; row < acknowledged.length; row++) {
            check(row, stored(state, row));
        }
    }

    /** Resets the expected rows to the state that was restored from backup. */
    void onRestored(final Rows state) {
        unansweredWrites.clear();
        Arrays.setAll(acknowledged, row -> Payloads.versionOf(stored(state, row)));
        loadedCount = 0;
    }

    private static byte[] stored(final Rows state, final int row) {
        final Rows.Value value = state.table(0).get(Rows.text(key(row)));
        return value == null ? null : Rows.bytes(value.text());
    }

    private static byte[] key(final int row) {
        return Rows.bytes(PREFIX + (FIRST_NUMBER + row));
    }

    private static byte[] value(final int row, final int version) {
        return Payloads.value(row, version, VALUE_BYTES, row % 2 == 0);
    }
}
