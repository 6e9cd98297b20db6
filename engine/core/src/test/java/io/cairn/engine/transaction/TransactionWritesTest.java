package io.cairn.engine.transaction;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.StoreRig;
import org.agrona.CloseHelper;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Range deletes, calls with buffers, and the memory that transactions share. */
final class TransactionWritesTest {
    private static final int KEYS = 80;
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");

    private StoreRig rig;
    private KeyValueStore store;

    @BeforeEach
    void setUp(@TempDir final Path dir) {
        rig = StoreRig.embedded(dir, "invoker");
        store = rig.store();
    }

    @AfterEach
    void tearDown() {
        CloseHelper.closeAll(store, rig);
    }

    @Test
    void shouldSeeAndCommitItsRangeDeletesLikeAMap() {
        final TypedTable<Integer, Integer> table = store.table("rows", KeyCodec.INT, KeyCodec.INT);
        final NavigableMap<Integer, Integer> model = new TreeMap<>();
        final SplittableRandom random = new SplittableRandom(1);
        for (int round = 0; round < 60; round++) {
            random.ints(KEYS, 0, KEYS).forEach(key -> model.put(key, -key));
            table.putAll(model);
            try (OpenTransaction tx = store.begin()) {
                for (int step = 0; step < 30; step++) {
                    step(table.in(random.nextBoolean() ? tx : tx.unchecked()), model, random);
                }
                tx.commit();
            }
            assertEquals(List.copyOf(model.entrySet()), table.scan(KeyRange.all()));
        }
    }

    private static void step(
        final TypedTable.InTransaction<Integer, Integer> rows, final NavigableMap<Integer, Integer> model, final SplittableRandom random) {
        final int action = random.nextInt(8);
        final int low = random.nextInt(-8, KEYS);
        final int high = low + random.nextInt(action == 0 ? 16 : KEYS);
        final KeyRange below = high >= KEYS ? KeyRange.all() : KeyRange.all().to(KeyCodec.INT.encode(high));
        final KeyRange range = low < 0 ? below : below.from(KeyCodec.INT.encode(low));
        final NavigableMap<Integer, Integer> part = model.subMap(low, true, high, false);
        final int key = random.nextInt(KEYS);
        switch (action) {
            case 0 -> {
                rows.deleteRange(range);
                part.clear();
            }
            case 1 -> {
                rows.deleteRange(range.atMost(1));
                part.pollFirstEntry();
            }
            case 2 -> assertEquals(List.copyOf(part.entrySet()), rows.scan(range));
            case 3 -> assertEquals(List.copyOf(part.descendingMap().entrySet()), rows.scan(range.reversed()));
            case 4 -> assertEquals(part.size(), rows.count(range));
            case 5 -> assertEquals(model.get(key), rows.get(key));
            default -> {
                rows.put(key, high);
                model.put(key, high);
            }
        }
    }

    @Test
    void shouldDeleteWithoutAConflictWhatOthersPutIntoARange() {
        try (OpenTransaction tx = store.begin()) {
            tx.deleteRange(A, B);
            assertNull(tx.get(A));
            store.put(A, A);
            store.put(B, B);
            tx.commit();
        }
        assertArrayEquals(new byte[][] {B}, store.scanKeys(KeyRange.all()).toArray());
    }

    @Test
    void shouldFreeTheUniqueKeysOfADeletedRange() {
        final Index<String, String> byValue = Index.unique("value", KeyCodec.STRING, (String value) -> value);
        final TypedTable<Integer, String> table = store.table("indexed", KeyCodec.INT, Codec.STRING, List.of(byValue));
        table.putAll(Map.of(1, "one", 2, "two", 3, "three"));
        final long entryCount = store.table(KeyValueStore.INDEXES_TABLE).count();
        store.runTransaction(tx -> {
            table.in(tx.unchecked()).deleteRange(KeyCodec.INT.between(1, 3));
            table.in(tx).put(4, "one");
        });
        assertEquals(List.of(Map.entry(3, "three"), Map.entry(4, "one")), table.scan(KeyRange.all()));
        assertEquals(entryCount - 1, store.table(KeyValueStore.INDEXES_TABLE).count());
    }

    @Test
    void shouldReadAndWritePartsOfBuffers() {
        store.put(B, B);
        final UnsafeBuffer buffer = new UnsafeBuffer(bytes("-ab-value-"));
        store.runTransaction(tx -> {
            tx.put(buffer, 1, 1, buffer, 4, 5);
            assertEquals(1, tx.getInto(buffer, 2, 1, buffer, 4, 5));
            assertEquals('b', buffer.getByte(4));
            assertEquals(5, tx.getInto(buffer, 1, 1, buffer, 4, 0));
            tx.deleteKey(buffer, 2, 1);
            assertEquals(-1, tx.getInto(buffer, 2, 1, buffer, 4, 5));
            assertThrows(IndexOutOfBoundsException.class, () -> tx.put(buffer, 1, 1, buffer, 9, 2));
        });
        assertArrayEquals(bytes("value"), store.get(A));
        assertNull(store.get(B));
    }

    @Test
    void shouldShowNothingOfALaterTransactionThroughAnEndedOne() {
        for (int round = 0; round < 3; round++) {
            final RowIterator[] rows = new RowIterator[1];
            final byte[][] seen = new byte[1][];
            final Transaction ended = store.transaction(tx -> {
                tx.put(A, A);
                seen[0] = tx.get(A);
                rows[0] = tx.iterate(KeyRange.all());
                rows[0].hasNext();
                return tx;
            });
            final OpenTransaction closed = store.begin();
            closed.put(A, A);
            closed.close();
            try (OpenTransaction first = store.begin(); OpenTransaction second = store.begin()) {
                first.put(A, B);
                closed.close();
                second.put(A, bytes("c"));
                assertThrows(IllegalStateException.class, () -> ended.get(A));
                assertThrows(IllegalStateException.class, () -> ended.put(A, A));
                assertThrows(IllegalStateException.class, () -> closed.get(A));
                assertThrows(IllegalStateException.class, rows[0]::next);
                assertArrayEquals(A, seen[0]);
                Arrays.fill(first.get(A), (byte)0);
                assertArrayEquals(B, first.get(A));
            }
        }
    }
}
