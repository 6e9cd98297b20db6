package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Reads that take several requests, in a multiGet or a transaction. Keys a and b only change together. */
@Timeout(300)
@Tag("c2")
final class ConsistentReadsTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(strings = {"shared", "invoker"})
    void shouldAnswerFromOneVersionWhenWritesComeBetweenTheReadsOfATransaction(final String mode) {
        try (StoreRig rig = StoreRig.embedded(dir, mode); KeyValueStore store = rig.store()) {
            checkReadOnly(rig, store);
            checkFailures(store);
        }
    }

    @Tag("full")
    @ParameterizedTest
    @ValueSource(strings = {"shared", "callers", "invoker"})
    void shouldAnswerFromOneVersionWhenAReadExceedsAReply(final String mode) {
        try (StoreRig rig = StoreRig.embedded(dir, mode); KeyValueStore store = rig.store()) {
            checkLargeReads(store);
        }
    }

    @Test
    @Tag("full")
    void shouldAnswerFromOneVersionWhenTheClientIsRemote() {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store()) {
            checkReadOnly(rig, store);
            checkFailures(store);
            checkLargeReads(store);
            // More readers than a member holds versions.
            IntStream.range(0, 40).mapToObj(i -> CompletableFuture.supplyAsync(() -> store.transaction(tx -> {
                final int first = number(tx.scan(KeyRange.prefix(A)).get(0).value());
                incrementBoth(store);
                return first - number(tx.get(B));
            }), task -> new Thread(task).start())).toList().forEach(difference -> assertEquals(0, difference.join()));
        }
    }

    @Test
    @Tag("full")
    void shouldRunAgainWhenTheMemberThatHeldItsVersionStops() {
        try (StoreRig rig = StoreRig.remote(dir, 3); KeyValueStore store = rig.store()) {
            final AtomicInteger attempts = new AtomicInteger();
            assertEquals(0, (int)store.transaction(tx -> {
                final int first = number(tx.get(A));
                incrementBoth(store);
                if (attempts.incrementAndGet() == 2) {
                    // A client asks its first member first.
                    rig.members.stop(0);
                }
                return first - number(tx.get(B));
            }));
            assertEquals(3, attempts.get());
        }
    }

    private static void incrementBoth(final KeyValueStore store) {
        asAnotherCaller(() -> store.write(new WriteBatch().increment(A, 1).increment(B, 1)));
    }

    private static void checkReadOnly(final StoreRig rig, final KeyValueStore store) {
        incrementBoth(store);
        final long before = rig.engine.appendedIndex();
        final AtomicInteger attempts = new AtomicInteger();
        assertEquals(0, (int)store.transaction(tx -> {
            attempts.incrementAndGet();
            final int first = number(tx.get(A));
            incrementBoth(store);
            return first - number(tx.get(B));
        }));
        assertEquals(2, attempts.getAndSet(0), "the second attempt is pinned");
        assertEquals(0, (int)store.transaction(tx -> {
            attempts.incrementAndGet();
            final int first = number(tx.get(A));
            asAnotherCaller(() -> store.put(bytes("unrelated"), A));
            return first - number(tx.get(B));
        }));
        assertEquals(1, attempts.get(), "keys that are unchanged need no second attempt");
        assertEquals(3, rig.engine.appendedIndex() - before, "only the writes beside the transactions are logged");
        checkScans(rig, store);
    }

    private static void checkScans(final StoreRig rig, final KeyValueStore store) {
        final KeyValueTable table = store.createTable("scanned");
        table.put(bytes("a1"), A);
        final long before = rig.engine.appendedIndex();
        assertEquals(1, attemptsOfScan(table, () -> table.put(B, A)), "a row outside the range");
        assertEquals(2, attemptsOfScan(table, () -> table.put(bytes("a2"), A)), "a phantom");
        assertEquals(2, attemptsOfScan(table, () -> table.put(bytes("a2"), B)), "another value");
        assertEquals(2, attemptsOfScan(table, () -> store.write(new WriteBatch().delete(table.id(), bytes("a2")).put(table.id(), bytes("a3"), B))),
            "as many rows as before");
        assertEquals(4, rig.engine.appendedIndex() - before, "the validation is not logged");
    }

    private static int attemptsOfScan(final KeyValueTable table, final Runnable write) {
        final AtomicInteger attempts = new AtomicInteger();
        table.store().transaction(tx -> {
            tx.table(table).scan(KeyRange.prefix(A));
            if (attempts.incrementAndGet() == 1) {
                asAnotherCaller(write);
            }
            return tx.get(B);
        });
        return attempts.get();
    }

    private static void checkFailures(final KeyValueStore store) {
        assertEquals("difference 0", assertThrows(AssertionError.class, () -> store.transaction(tx -> {
            final int first = number(tx.get(A));
            incrementBoth(store);
            throw new AssertionError("difference " + (number(tx.get(B)) - first));
        })).getMessage());

        // A read, and then a write, of a key that is empty only if the reads are of two versions.
        for (final boolean isWrite : new boolean[] {false, true}) {
            assertNull(store.transaction(tx -> {
                final int first = number(tx.get(A));
                incrementBoth(store);
                if (first != number(tx.get(B)) && isWrite) {
                    tx.put(new byte[0], A);
                }
                return tx.get(first == number(tx.get(B)) || isWrite ? bytes("absent") : new byte[0]);
            }));
        }
        assertEquals(ApplyStatus.KEY_EMPTY, assertThrows(KeyValueException.class, () -> store.transaction(tx -> {
            tx.get(A);
            incrementBoth(store);
            tx.get(B);
            return tx.get(new byte[0]);
        })).status());
    }

    /** The table has more rows than a batch has conditions, and more bytes than a command or a reply. */
    private static void checkLargeReads(final KeyValueStore store) {
        final KeyValueTable table = store.createTable("large");
        final List<byte[]> keys = IntStream.rangeClosed(0, Limits.BATCH_OPERATIONS_MAX).mapToObj(i -> bytes(10_000 + i)).toList();
        IntStream.range(0, keys.size()).mapToObj(i -> table.putAsync(keys.get(i), new byte[i < 600 ? 4_000 : 1])).toList().forEach(store::await);
        final List<byte[]> asked = keys.subList(0, 600);
        final AtomicInteger version = new AtomicInteger();
        final Runnable changeBothEnds = () -> {
            final byte[] value = Arrays.copyOf(bytes(version.incrementAndGet()), 4_000);
            store.writeAsync(new WriteBatch().put(table.id(), keys.get(0), value).put(table.id(), keys.get(599), value));
        };
        for (int round = 0; round < 10; round++) {
            // A write in flight sends the read through the pipeline, and the next write follows its first query.
            changeBothEnds.run();
            final CompletableFuture<List<byte[]>> read = table.multiGetAsync(asked);
            changeBothEnds.run();
            final List<byte[]> values = store.await(read);
            assertArrayEquals(values.get(0), values.get(599));
            assertEquals(600, values.stream().filter(value -> value.length == 4_000).count());
        }
        assertEquals(keys.size(), (int)store.transaction(tx -> {
            final byte[] first = tx.table(table).get(keys.get(0));
            asAnotherCaller(changeBothEnds);
            final var rows = tx.table(table).scan(KeyRange.all());
            assertArrayEquals(first, rows.get(599).value());
            return rows.size();
        }));
        store.runTransaction(tx -> tx.put(bytes("count"), bytes(tx.table(table).scan(KeyRange.all()).size())));
        assertEquals(keys.size(), number(store.get(bytes("count"))));
    }
}
