package io.cairn.engine.transaction;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.StoreRig;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A transaction whose body writes directly to the store, instead of through the transaction, is never retried. */
@Timeout(120)
final class OutsideWriteTest {
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");
    private static final byte[] RUNS = bytes("runs");

    @Test
    void shouldRunOnceEmbedded() {
        try (Cairn cairn = Cairn.temporary(); KeyValueStore second = cairn.engine().keyValueStore()) {
            check(cairn, cairn);
            cairn.deleteRange(new byte[0], new byte[0]);
            check(cairn, second);
        }
    }

    @Test
    @Tag("full")
    void shouldRunOnceIfAnotherClientOfTheClusterWrites(@TempDir final Path dir) {
        try (StoreRig rig = StoreRig.remote(dir, 1); KeyValueStore store = rig.store(); KeyValueStore local = rig.engine.keyValueStore()) {
            check(store, local);
        }
    }

    private static void check(final KeyValueStore store, final KeyValueStore writer) {
        store.transaction(tx -> {
            writer.increment(RUNS, 1);
            tx.put(B, bytes(number(tx.get(B)) + 1));
            return null;
        });
        assertEquals(1, number(store.get(B)), "an attempt without a conflict commits");

        final String message = assertThrows(IllegalStateException.class, () -> store.transaction(tx -> {
            writer.putAsync(A, bytes(number(tx.get(A)) - 10)).join();
            tx.put(B, bytes(10));
            return null;
        })).getMessage();
        assertTrue(message.contains("putAsync at " + OutsideWriteTest.class.getName()) && message.contains("OutsideWriteTest.java:"), message);
        assertEquals(-10, number(store.get(A)));
        assertEquals(1, number(store.get(B)));

        assertThrows(IllegalStateException.class, () -> store.transaction(tx -> {
            final int before = tx.scan(KeyRange.all()).size();
            writer.increment(RUNS, 1);
            writer.increment(bytes("c"), 1);
            return before + number(tx.get(bytes("c")));
        }), "reads of two versions");
        assertThrows(ArithmeticException.class, () -> store.transaction(tx -> writer.increment(RUNS, 1) / number(tx.get(bytes("absent")))));
        final KeyValueException refused = assertThrows(KeyValueException.class, () -> store.transaction(tx -> {
            tx.put(new byte[0], A);
            return writer.increment(RUNS, 1);
        }));
        assertEquals(ApplyStatus.KEY_EMPTY, refused.status());
        assertTrue(refused.getMessage().contains("increment at "), refused.getMessage());
        assertEquals(4, number(store.get(RUNS)));
    }

    @Test
    void shouldNameTheCallOfTheBodyWhenItWritesThroughATypedTableOrAMap() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<String, String> table = cairn.table("t", KeyCodec.STRING, Codec.STRING);
            final Map<String, Runnable> writes = Map.of("put", () -> table.put("a", "1"), "merge", () -> table.asMap().merge("a", "", String::concat),
                "remove", () -> table.asMap().keySet().remove("a"), "clear", () -> table.asMap().entrySet().clear());
            writes.forEach((method, write) -> {
                final String message = assertThrows(IllegalStateException.class, () -> cairn.runTransaction(tx -> {
                    tx.put(B, bytes(number(tx.get(RUNS))));
                    asAnotherCaller(() -> cairn.increment(RUNS, 1));
                    asAnotherCaller(() -> table.put("a", "0"));
                    write.run();
                })).getMessage();
                assertTrue(message.contains(" " + method + " at " + OutsideWriteTest.class.getName()), message);
            });
        }
    }

    @Test
    void shouldRunOnceIfItWritesAfterOpeningATable() {
        try (Cairn cairn = Cairn.temporary()) {
            assertThrows(IllegalStateException.class, () -> cairn.runTransaction(tx -> {
                tx.put(B, bytes(number(tx.get(A))));
                cairn.table("typed", KeyCodec.STRING, Codec.STRING);
                if (cairn.increment(RUNS, 1) == 1) {
                    asAnotherCaller(() -> cairn.put(A, bytes(7)));
                }
            }));
            assertEquals(1, number(cairn.get(RUNS)));
            assertNull(cairn.get(B));
        }
    }

    @Test
    void shouldRetryAfterOpeningATableOrWritingToAnotherEngine() {
        try (Cairn cairn = Cairn.temporary(); Cairn other = Cairn.temporary()) {
            final AtomicInteger attempts = new AtomicInteger();
            cairn.transaction(tx -> {
                tx.table(cairn.createTable("t")).put(B, bytes(number(tx.get(A))));
                cairn.table("typed", KeyCodec.STRING, Codec.STRING);
                other.increment(RUNS, 1);
                if (attempts.incrementAndGet() == 1) {
                    asAnotherCaller(() -> cairn.put(A, bytes(7)));
                }
                return null;
            });
            assertEquals(7, number(cairn.table("t").get(B)));
            assertEquals(2, number(other.get(RUNS)));
            assertNull(cairn.get(RUNS));
        }
    }
}
