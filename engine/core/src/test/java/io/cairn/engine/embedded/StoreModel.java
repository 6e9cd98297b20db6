package io.cairn.engine.embedded;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.RangeRemoval;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.function.Executable;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Makes the calls of a store with random arguments, and compares each result with that of a sorted map. Values are decimal numbers. */
final class StoreModel {
    private static final Duration DAY = Duration.ofDays(1);
    private static final int KEYS = 12;

    /** The rows of the default table. */
    private final NavigableMap<String, Value> rows = new TreeMap<>();
    private final SplittableRandom random = new SplittableRandom(1);
    private final boolean isAsync;
    private long lastIndex;

    private record Value(String text, boolean expires) {
        static Value of(final Row row) {
            return row == null ? null : new Value(StoreModel.text(row.value()), row.expiryMs() != Long.MAX_VALUE);
        }
    }

    /** @param isAsync true to use the asynchronous form of each call that has one. */
    StoreModel(final boolean isAsync) {
        this.isAsync = isAsync;
    }

    private static byte[] bytes(final String text) {
        return text == null ? null : text.getBytes(US_ASCII);
    }

    private static String text(final byte[] bytes) {
        return bytes == null ? null : new String(bytes, US_ASCII);
    }

    private byte[] key() {
        return bytes("k" + random.nextInt(KEYS));
    }

    private byte[] value() {
        return bytes(Integer.toString(random.nextInt(1_000)));
    }

    private String valueOf(final byte[] key) {
        return rows.containsKey(text(key)) ? rows.get(text(key)).text : null;
    }

    private void set(final byte[] key, final byte[] value, final boolean expires) {
        rows.put(text(key), new Value(text(value), expires));
    }

    private <T> T call(final KeyValueTable table, final Supplier<T> blocking, final Supplier<CompletableFuture<T>> async) {
        return isAsync ? table.await(async.get()) : blocking.get();
    }

    /** Returns every call that changes rows, with new arguments. Each checks its result, and changes the model only if it has succeeded. */
    List<Executable> writes(final KeyValueStore store) {
        final List<Executable> writes = new ArrayList<>();
        writes.addAll(writesOfOneKey(store));
        writes.addAll(writesOfBuffers(store));
        writes.addAll(writesOfRanges(store));
        writes.addAll(writesOfSeveralKeys(store));
        return writes;
    }

    private void onPut(final byte[] key, final byte[] value, final boolean expires, final long index) {
        assertTrue(index > lastIndex);
        lastIndex = index;
        set(key, value, expires);
    }

    private void onPutIf(final byte[] key, final byte[] expected, final byte[] value, final boolean expires, final boolean isSet) {
        assertEquals(Arrays.equals(expected, bytes(valueOf(key))), isSet);
        if (isSet) {
            set(key, value, expires);
        }
    }

    private List<Executable> writesOfOneKey(final KeyValueTable table) {
        final byte[] key = key();
        final byte[] other = key();
        final byte[] value = value();
        final byte[] guess = random.nextBoolean() ? bytes(valueOf(other)) : value();
        return List.of(
            () -> onPutIf(other, guess, value, false,
                call(table, () -> table.compareAndSet(other, guess, value), () -> table.compareAndSetAsync(other, guess, value))),
            () -> onPutIf(other, value, value, true,
                call(table, () -> table.compareAndSet(other, value, value, DAY), () -> table.compareAndSetAsync(other, value, value, DAY))),
            () -> onPutIf(key, null, value, true,
                call(table, () -> table.putIfAbsent(key, value, DAY), () -> table.putIfAbsentAsync(key, value, DAY))),
            () -> assertEquals(rows.containsKey(text(other)), removed(other, call(table, () -> table.delete(other), () -> table.deleteAsync(other)))),
            () -> onPutIf(other, null, value, false, table.putIfAbsent(other, value)),
            () -> onPut(key, value, false, call(table, () -> table.put(key, value), () -> table.putAsync(key, value))),
            () -> onPut(key, other, true, call(table, () -> table.put(key, other, DAY), () -> table.putAsync(key, other, DAY))),
            () -> onPut(key, value, true, table.put(key, value, DAY)),
            () -> {
                final long sum = call(table, () -> table.increment(key, 7), () -> table.incrementAsync(key, 7));
                assertEquals(Long.parseLong(valueOf(key)) + 7, sum);
                set(key, bytes(Long.toString(sum)), true);
            });
    }

    /** Returns a buffer that has the bytes at offset 3, between others. */
    private static UnsafeBuffer padded(final byte[] bytes) {
        return new UnsafeBuffer(bytes("abc" + text(bytes) + "xyz"));
    }

    private List<Executable> writesOfBuffers(final KeyValueStore store) {
        final byte[] key = key();
        final byte[] other = key();
        final byte[] value = value();
        final WriteBatch batch = new WriteBatch().delete(padded(other), 3, other.length).put(padded(key), 3, key.length, padded(value), 3, 1);
        return List.of(
            () -> onPut(key, value, false, store.put(padded(key), 3, key.length, padded(value), 3, value.length)),
            () -> onPut(other, value, true, store.put(padded(other), 3, other.length, padded(value), 3, value.length, DAY)),
            () -> {
                final long index = store.write(batch).index();
                rows.remove(text(other));
                onPut(key, Arrays.copyOf(value, 1), false, index);
            },
            () -> {
                final byte[] any = key();
                assertEquals(rows.containsKey(text(any)), removed(any, store.deleteKey(padded(any), 3, any.length)));
            });
    }

    private void checkGetIntoBuffer(final KeyValueTable table, final byte[] key) {
        final String expected = valueOf(key);
        final UnsafeBuffer target = new UnsafeBuffer(new byte[32]);
        final int length = table.getInto(padded(key), 3, key.length, target, 5, 20);
        assertEquals(expected, length == -1 ? null : target.getStringWithoutLengthAscii(5, length));
        assertEquals(length, table.getInto(padded(key), 3, key.length, target, 32, 0));
        assertThrows(IndexOutOfBoundsException.class, () -> table.getInto(padded(key), 3, key.length, target, 5, 28));
        assertEquals(ApplyStatus.KEY_TOO_LONG, statusOf(() -> table.getInto(new UnsafeBuffer(new byte[40_000]), 0, 40_000, target, 0, 32)));
    }

    private boolean removed(final byte[] key, final boolean existed) {
        rows.remove(text(key));
        return existed;
    }

    private List<Executable> writesOfRanges(final KeyValueTable table) {
        final byte[] from = key();
        final byte[] to = bytes(text(from) + "9");
        final byte[] prefix = key();
        final NavigableMap<String, Value> range = rows.subMap(text(from), true, text(to), false);
        return List.of(
            () -> {
                final RangeRemoval removal = call(table, () -> table.deleteRange(from, to, 1), () -> table.deleteRangeAsync(from, to, 1));
                assertEquals(new RangeRemoval(Math.min(1, range.size()), range.size() > 1), removal);
                range.pollFirstEntry();
            },
            () -> onRangeRemoved(range, table.deleteRange(from, to)),
            () -> onRangeRemoved(rows.subMap(text(prefix), true, text(prefix) + "~", false), table.deleteRange(KeyRange.prefix(prefix))));
    }

    private static void onRangeRemoved(final NavigableMap<String, Value> range, final long count) {
        assertEquals(range.size(), count);
        range.clear();
    }

    private List<Executable> writesOfSeveralKeys(final KeyValueStore store) {
        final byte[] key = key();
        final byte[] value = value();
        final WriteBatch batch = new WriteBatch().ifAbsent(key).put(key, value);
        final List<Executable> writes = new ArrayList<>();
        writes.add(() -> onPutIf(key, null, value, false, call(store, () -> store.write(batch), () -> store.writeAsync(batch)).isApplied()));
        final List<Consumer<byte[]>> puts = List.of(
            at -> store.putAll(List.of(new Row(at, value))),
            at -> store.putAll(Map.of(at, value)),
            at -> store.runTransaction(transaction -> transaction.put(at, value)),
            at -> assertEquals(valueOf(key), text(store.transaction(transaction -> copy(transaction, key, at, value)))),
            at -> assertEquals(valueOf(key), text(store.speculativeTransaction(transaction -> copy(transaction, key, at, value)))),
            at -> {
                try (OpenTransaction transaction = store.begin()) {
                    assertEquals(valueOf(key), text(copy(transaction, key, at, value)));
                    transaction.commit();
                }
            },
            at -> {
                try (BulkLoader loader = rows.size() % 2 == 0 ? store.bulkLoader() : store.bulkLoader(BulkLoader.Options.DEFAULT)) {
                    loader.put(store, at, value);
                    assertTrue(loader.finish() > lastIndex);
                }
            });
        for (final Consumer<byte[]> put : puts) {
            final byte[] at = key();
            writes.add(() -> {
                put.accept(at);
                set(at, value, false);
            });
        }
        return writes;
    }

    /** Returns the value of one key, and sets another. */
    private static byte[] copy(final Transaction transaction, final byte[] read, final byte[] written, final byte[] value) {
        final byte[] found = transaction.get(read);
        transaction.put(written, value);
        return found;
    }

    /** Checks every call that reads the default table. */
    void checkReads(final KeyValueStore store) {
        final byte[] key = key();
        assertEquals(valueOf(key), text(call(store, () -> store.get(key), () -> store.getAsync(key))));
        assertEquals(valueOf(key), text(store.call(table -> table.getAsync(key))));
        assertEquals(valueOf(key), text(store.transaction(transaction -> transaction.get(key))));
        assertEquals(rows.get(text(key)), Value.of(call(store, () -> store.getRow(key), () -> store.getRowAsync(key))));
        final List<byte[]> keys = List.of(key(), key, key(), key);
        assertEquals(keys.stream().map(this::valueOf).toList(),
            call(store, () -> store.multiGet(keys), () -> store.multiGetAsync(keys)).stream().map(StoreModel::text).toList());
        assertEquals(rows.size(), call(store, () -> store.count(), () -> store.countAsync()));
        assertEquals(rows.containsKey(text(key)), store.containsKey(key));
        assertEquals(rows.size(), store.estimateSize().rows());
        checkGetIntoBuffer(store, key);
        checkScans(store, key);
        final byte[] tooLong = new byte[40_000];
        assertEquals(ApplyStatus.KEY_TOO_LONG, statusOf(() -> call(store, () -> store.get(tooLong), () -> store.getAsync(tooLong))));
    }

    private void checkScans(final KeyValueTable table, final byte[] key) {
        final KeyRange range = KeyRange.all().from(key);
        final NavigableMap<String, Value> selected = rows.tailMap(text(key), true);
        assertEquals(selected.size(), call(table, () -> table.count(range), () -> table.countAsync(range)));
        assertEquals(selected.size(), table.estimateSize(range).rows());
        assertRows(selected, call(table, () -> table.scan(range), () -> table.scanAsync(range)));
        assertRows(selected.descendingMap(), call(table, () -> table.page(range.reversed()), () -> table.pageAsync(range.reversed())).rows());
        assertRows(rows.subMap(text(key), true, text(key) + "~", false), call(table, () -> table.scan(key, 100), () -> table.scanAsync(key, 100)));
        assertEquals(List.copyOf(selected.keySet()), table.pageKeys(range).rows().stream().map(row -> text(row.key())).toList());
        assertEquals(List.copyOf(selected.keySet()), table.scanKeys(range).stream().map(StoreModel::text).toList());
        final List<Row> iterated = new ArrayList<>();
        try (RowIterator iterator = table.iterate(range)) {
            iterator.forEachRemaining(iterated::add);
        }
        assertRows(selected, iterated);
    }

    private static void assertRows(final Map<String, Value> expected, final List<Row> actual) {
        assertEquals(List.copyOf(expected.entrySet()), actual.stream().map(row -> Map.entry(text(row.key()), Value.of(row))).toList());
    }

    /** Checks that a read sees the store's own write, whose future is not awaited. */
    void checkReadAfterAsyncWrite(final KeyValueStore store) {
        final byte[] key = key();
        final byte[] value = value();
        final CompletableFuture<Long> put = store.putAsync(key, value);
        set(key, value, false);
        checkGetIntoBuffer(store, key);
        checkReads(store);
        assertEquals(text(value), text(store.get(key)));
        assertTrue(store.sync() >= store.await(put));
    }

    /** Checks the calls that concern whole tables. It leaves the table "other" with one row. */
    void checkTables(final KeyValueStore store) throws IOException {
        assertEquals(KeyValueStore.DEFAULT_TABLE + " 0", store.name() + " " + store.id());
        final KeyValueTable created = call(store, () -> store.createTable("other"), () -> store.createTableAsync("other"));
        created.put(bytes("k0"), bytes("1"));
        assertEquals("1", text(call(store, () -> store.table("other"), () -> store.tableAsync("other")).get(bytes("k0"))));
        assertTrue(call(store, store::tableNames, store::tableNamesAsync).contains("other"));
        assertEquals(rows.size(), store.store().count());

        final ByteArrayOutputStream exported = new ByteArrayOutputStream();
        store.exportTo(exported);
        assertTrue(call(store, () -> store.dropTable("other"), () -> store.dropTableAsync("other")));
        assertFalse(call(store, () -> store.dropTable("other"), () -> store.dropTableAsync("other")));
        assertEquals(ApplyStatus.UNKNOWN_TABLE, statusOf(() -> created.get(bytes("k0"))));
        assertEquals(ApplyStatus.UNKNOWN_TABLE, statusOf(() -> created.put(bytes("k0"), bytes("1"))));
        assertEquals(ApplyStatus.UNKNOWN_TABLE, statusOf(() -> call(store, () -> store.table("other"), () -> store.tableAsync("other"))));
        store.importFrom(new ByteArrayInputStream(exported.toByteArray()), true);
        assertEquals("1", text(store.table("other").get(bytes("k0"))));
        exported.reset();
        assertEquals(1, store.exportTablesTo(exported, List.of("other")).rows());
        store.table("other").delete(bytes("k0"));
        assertEquals(1, store.importTablesFrom(new ByteArrayInputStream(exported.toByteArray()), List.of("other"), false).rows());
        assertEquals("1", text(store.table("other").get(bytes("k0"))));

        store.table("typed", KeyCodec.STRING, Codec.STRING).put("a", "b");
        assertEquals("b", store.table("typed", KeyCodec.STRING, Codec.STRING, List.of()).get("a"));
    }

    static int statusOf(final Executable call) {
        return assertThrows(KeyValueException.class, call).status();
    }
}
