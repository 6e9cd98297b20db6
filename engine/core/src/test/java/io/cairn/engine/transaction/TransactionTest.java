package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.IntStream;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Transactions read their own writes, are serializable, and are retried only after a conflict. */
@Timeout(120)
final class TransactionTest {
    @TempDir
    private Path dir;

    private StorageEngine launch() {
        return StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.record.max", "1570k"));
    }

    private static byte[] bytes(final Object text) {
        return text.toString().getBytes(UTF_8);
    }

    private static String text(final byte[] bytes) {
        return bytes == null ? null : new String(bytes, UTF_8);
    }

    private static int number(final byte[] bytes) {
        return bytes == null ? 0 : Integer.parseInt(text(bytes));
    }

    @Test
    void shouldReadItsOwnWritesAsAMapDoes() {
        final TreeMap<String, String> model = new TreeMap<>();
        final SplittableRandom random = new SplittableRandom(1);
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            for (int round = 0; round < 100; round++) {
                final AtomicInteger attempts = new AtomicInteger();
                store.transaction(tx -> {
                    assertEquals(1, attempts.incrementAndGet(), "nothing else writes");
                    IntStream.range(0, 12).forEach(i -> step(tx, model, random));
                    return null;
                });
                assertEquals(model.size(), store.count());
            }
        }
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(List.copyOf(model.values()), store.scan(KeyRange.all()).stream().map(row -> text(row.value())).toList());
        }
    }

    private static void step(final Transaction tx, final TreeMap<String, String> model, final SplittableRandom random) {
        // Some keys have the greatest length, where a range's end cannot be the key plus one byte.
        final int number = 10 + random.nextInt(30);
        final String key = number + (number % 3 == 0 ? "x".repeat(Limits.KEY_BYTES_MAX - 2) : "");
        switch (random.nextInt(4)) {
            case 0 -> {
                model.put(key, "v" + random.nextInt());
                tx.put(bytes(key), bytes(model.get(key)));
            }
            case 1 -> {
                model.remove(key);
                tx.delete(bytes(key));
            }
            case 2 -> assertEquals(model.get(key), text(tx.get(bytes(key))));
            default -> {
                final boolean isReversed = random.nextBoolean();
                final KeyRange range = KeyRange.all().after(bytes(key)).atMost(1 + random.nextInt(6));
                final var rest = isReversed ? model.headMap(key, false).descendingMap() : model.tailMap(key, false);
                assertEquals(
                    rest.values().stream().limit(range.limit()).toList(),
                    tx.scan(isReversed ? range.reversed() : range).stream().map(row -> text(row.value())).toList());
            }
        }
    }

    @Test
    void shouldSerializeTransactionsOfAnEngine() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            checkSerializable(store);
        }
    }

    @Test
    @Tag("full")
    void shouldSerializeTransactionsOfARemoteClient() {
        try (Members members = new Members()) {
            members.launch(dir, false, 3);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                awaitFeatureLevel(store);
                checkSerializable(store);
            }
        }
    }

    /** A new cluster takes new commands once its leader has heard from every member. */
    private static void awaitFeatureLevel(final KeyValueStore store) {
        while (true) {
            try {
                store.sync();
                return;
            } catch (final KeyValueException ex) {
                assertEquals(ReplyStatus.UNSUPPORTED, ex.status());
            }
        }
    }

    /** Each transaction appends a row whose key is the number of rows, and counts it in another table. */
    private static void checkSerializable(final KeyValueStore store) {
        final KeyValueTable rows = store.createTable("rows");
        final Runnable append = () -> IntStream.range(0, 15).forEach(i -> store.transaction(tx -> {
            final int count = tx.table(rows).scan(KeyRange.all()).size();
            tx.table(rows).put(bytes(count), bytes("row"));
            tx.put(bytes("count"), bytes(count + 1));
            return count;
        }));
        IntStream.range(0, 4).mapToObj(i -> CompletableFuture.runAsync(append, task -> new Thread(task).start())).toList()
            .forEach(CompletableFuture::join);
        assertEquals(60, rows.count());
        assertEquals(60, number(store.get(bytes("count"))));
        final CompletableFuture<Long> put = store.putAsync(bytes("last"), bytes(1));
        assertTrue(store.sync() > put.join());
    }

    @Test
    void shouldRetryAnExceptionOnlyWhenItsReadsWereStale() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            final AtomicReference<Transaction> escaped = new AtomicReference<>();
            final Exception thrown = assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> {
                final int first = number(tx.get(bytes("a")));
                if (escaped.getAndSet(tx) == null) {
                    asAnotherCaller(() -> store.write(new WriteBatch().put(bytes("a"), bytes(1)).put(bytes("b"), bytes(1))));
                }
                tx.put(bytes("c"), bytes(1));
                throw new IllegalArgumentException(first + " " + number(tx.get(bytes("b"))));
            }));
            assertEquals("1 1", thrown.getMessage());
            assertNull(store.get(bytes("c")));
            assertThrows(IllegalStateException.class, () -> escaped.get().delete(bytes("a")));
        }
    }

    @Test
    @Tag("full")
    void shouldChangeNothingWhenItAlwaysConflictsOrIsTooLarge() {
        try (StorageEngine engine = launch(); KeyValueStore store = engine.keyValueStore()) {
            assertEquals(ApplyStatus.NOT_MATCHED, assertThrows(KeyValueException.class, () -> store.transaction(tx -> {
                tx.put(bytes("copy"), bytes(number(tx.get(bytes("a")))));
                asAnotherCaller(() -> store.increment(bytes("a"), 1));
                return null;
            })).status());
            assertEquals(64, number(store.get(bytes("a"))));
            assertEquals(ApplyStatus.BATCH_TOO_LARGE, assertThrows(KeyValueException.class, () -> store.transaction(tx -> {
                IntStream.rangeClosed(0, Limits.BATCH_OPERATIONS_MAX).forEach(i -> tx.put(bytes(i), new byte[400]));
                return null;
            })).status());
            assertEquals(1, store.count());
        }
    }
}
