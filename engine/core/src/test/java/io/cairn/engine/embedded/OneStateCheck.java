package io.cairn.engine.embedded;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

/**
 * Checks that no call which returns a collection shows half of a batch. Each batch of the writer sets the first and the last row to one number, and
 * replaces one key at each end by another. The keys alone exceed any one reply.
 */
final class OneStateCheck {
    private static final int ROWS = 3_000;
    private static final int KEY_BYTES = 800;
    private static final int ROUNDS = 3;
    private static final String TABLE = "rows";

    private final KeyValueStore writer;
    private final int tableId;
    private final CompletableFuture<Void> writerEnd = new CompletableFuture<>();
    private volatile boolean isOver;

    private OneStateCheck(final KeyValueStore writer, final int tableId) {
        this.writer = writer;
        this.tableId = tableId;
    }

    /** @param writer another store of the same engine or cluster. It writes from its callbacks, which also run in invoker mode. */
    static void run(final KeyValueStore reader, final KeyValueStore writer, final boolean isAsync) {
        run(reader, writer, isAsync, () -> { });
    }

    /** @param awaitReader returns once a reader that may lag sees the rows. */
    static void run(final KeyValueStore reader, final KeyValueStore writer, final boolean isAsync, final Runnable awaitReader) {
        final KeyValueTable table = writer.table(TABLE, KeyCodec.BYTES, Codec.BYTES).raw();
        table.putAll(IntStream.range(3, ROWS - 3).mapToObj(row -> new Row(key(row), key(0, Integer.BYTES))).toList());
        final OneStateCheck check = new OneStateCheck(writer, table.id());
        writer.write(check.batch(0));
        awaitReader.run();
        final TypedTable<byte[], byte[]> typed = reader.table(TABLE, KeyCodec.BYTES, Codec.BYTES);
        check.write(1);
        try {
            for (int round = 0; round < ROUNDS; round++) {
                if (isAsync) {
                    readAsync(typed.raw());
                } else {
                    read(typed);
                }
            }
        } finally {
            check.isOver = true;
            writer.await(check.writerEnd);
        }
    }

    private static byte[] key(final int row) {
        return key(row, KEY_BYTES);
    }

    private static byte[] key(final int number, final int length) {
        return ByteBuffer.allocate(length).putInt(number).array();
    }

    private static int number(final byte[] bytes) {
        return ByteBuffer.wrap(bytes).getInt();
    }

    private WriteBatch batch(final int number) {
        final byte[] value = key(number, Integer.BYTES);
        final int present = number % 2;
        return new WriteBatch().put(tableId, key(2), value).put(tableId, key(ROWS - 3), value)
            .put(tableId, key(present), value).put(tableId, key(ROWS - 2 + present), value)
            .delete(tableId, key(1 - present)).delete(tableId, key(ROWS - 1 - present));
    }

    private void write(final int number) {
        writer.writeAsync(batch(number)).whenComplete((result, failure) -> {
            if (failure != null) {
                writerEnd.completeExceptionally(failure);
            } else if (isOver) {
                writerEnd.complete(null);
            } else {
                write(number + 1);
            }
        });
    }

    private static List<byte[]> lastingKeys() {
        return IntStream.range(2, ROWS - 2).mapToObj(OneStateCheck::key).toList();
    }

    private static void readAsync(final KeyValueTable table) {
        assertRows(table.await(table.scanAsync(KeyRange.all())));
        assertRows(table.await(table.scanAsync(new byte[2], ROWS)));
        assertValues(ROWS - 4, table.await(table.multiGetAsync(lastingKeys())));
        assertEquals(ROWS - 2, table.await(table.countAsync()));
    }

    private static void read(final TypedTable<byte[], byte[]> typed) {
        final KeyValueTable table = typed.raw();
        assertRows(table.scan(KeyRange.all()));
        assertValues(ROWS - 4, table.scan(KeyRange.all().to(key(ROWS - 2)).reversed().atMost(ROWS - 4)).stream().map(Row::value).toList());
        assertValues(ROWS - 2, typed.scan(KeyRange.all()).stream().map(Map.Entry::getValue).toList());
        assertValues(ROWS - 4, typed.multiGet(lastingKeys()));
        assertKeys(typed.scanKeys(KeyRange.all()));
        assertKeys(new ArrayList<>(typed.asMap().keySet()));
        assertValues(ROWS - 2, new ArrayList<>(typed.asMap().values()));
        assertValues(ROWS - 2, List.copyOf(typed.asMap().entrySet()).stream().map(Map.Entry::getValue).toList());
        assertEquals(ROWS - 2, table.count());
        table.store().runTransaction(tx -> {
            final Transaction unchecked = tx.table(table).unchecked();
            assertValues(ROWS - 2, unchecked.scan(KeyRange.all()).stream().map(Transaction.Entry::value).toList());
            assertValues(ROWS - 4, unchecked.multiGet(lastingKeys()));
        });
        assertValues(ROWS - 2, table.store().transaction(tx -> typed.in(tx).scan(KeyRange.all())).stream().map(Map.Entry::getValue).toList());
        final List<Row> iterated = new ArrayList<>();
        final RowIterator rows = table.iterate(KeyRange.all());
        try (rows) {
            rows.forEachRemaining(iterated::add);
        }
        assertRows(iterated);
        assertThrows(IllegalStateException.class, rows::hasNext);
        assertThrows(IllegalStateException.class, rows::next);
    }

    private static void assertRows(final List<Row> rows) {
        assertKeys(rows.stream().map(Row::key).toList());
        assertValues(ROWS - 2, rows.stream().map(Row::value).toList());
    }

    private static void assertKeys(final List<byte[]> keys) {
        assertEquals(ROWS - 2, keys.size());
        assertEquals(number(keys.get(0)), number(keys.get(keys.size() - 1)) - (ROWS - 2), "the keys at the two ends");
    }

    private static void assertValues(final int count, final List<byte[]> values) {
        assertEquals(count, values.size());
        assertEquals(number(values.get(0)), number(values.get(count - 1)), "the values at the two ends");
    }
}
