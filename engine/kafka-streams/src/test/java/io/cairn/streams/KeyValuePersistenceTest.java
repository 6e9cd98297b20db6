package io.cairn.streams;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.query.Position;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

class KeyValuePersistenceTest {
    @TempDir
    private Path directory;

    private static Bytes key(final String text) {
        return Bytes.wrap(text.getBytes());
    }

    private StoreBench bench(final Map<String, ?> settings) {
        return new StoreBench(directory, settings);
    }

    private static KeyValueStore<Bytes, byte[]> newStore() {
        return CairnStores.keyValueStore("users").get();
    }

    @Test
    void shouldOpenWithTheStateAndTheOffsetsOfTheLastCommit() {
        final StoreBench bench = bench(Map.of(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "true"));
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        assertEquals(-4L, store.committedOffset(StoreBench.CHANGELOG), "restored from the beginning");
        bench.input(7);
        store.put(key("a"), new byte[] {1});
        StoreBench.commit(store, 41);
        bench.input(8);
        store.put(key("a"), new byte[] {2});
        store.put(key("b"), new byte[] {3});
        store.close();
        assertThrows(InvalidStateStoreException.class, () -> store.get(key("a")));

        final KeyValueStore<Bytes, byte[]> again = bench.open(newStore());
        assertEquals(41L, again.committedOffset(StoreBench.CHANGELOG));
        assertArrayEquals(new byte[] {1}, again.get(key("a")), "what came behind the commit is replayed from the changelog");
        assertNull(again.get(key("b")));
        assertEquals(Position.emptyPosition().withComponent("input", 0, 7), again.getPosition());
        again.close();
    }

    @Test
    void shouldKeepStateAndOffsetsTogetherWhereTheLastCommitIsNotKept() {
        final StoreBench bench = bench(Map.of());
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        store.put(key("a"), new byte[] {1});
        StoreBench.commit(store, 41);
        store.close();
        final KeyValueStore<Bytes, byte[]> failing = bench.open(newStore());
        failing.put(key("a"), new byte[] {2});
        StoreBench.commit(failing, 42);
        failing.put(key("b"), new byte[] {3});
        failing.close();

        final KeyValueStore<Bytes, byte[]> again = bench.open(newStore());
        assertEquals(41L, again.committedOffset(StoreBench.CHANGELOG), "the newest that is known to be whole");
        assertArrayEquals(new byte[] {1}, again.get(key("a")));
        assertNull(again.get(key("b")));
        again.close();
    }

    @Test
    void shouldForgetOffsetsWithTheStateThatTheyBelongTo() {
        final StoreBench bench = bench(Map.of());
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        // As Kafka Streams does with the file that an earlier store of another kind left.
        StoreBench.commit(store, 1_000);
        assertEquals(-4L, store.committedOffset(StoreBench.CHANGELOG));
        store.put(key("a"), new byte[1]);
        StoreBench.commit(store, 3);
        assertEquals(3L, store.committedOffset(StoreBench.CHANGELOG));
        store.commit(Map.of());
        assertNull(store.committedOffset(StoreBench.CHANGELOG), "the task is corrupted, or has no changelog");
        store.close();
    }

    @Test
    void shouldShowReadersOfCommittedStateNothingElse() {
        final StoreBench bench = bench(Map.of(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "true"));
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        store.put(key("a"), new byte[] {1});
        StoreBench.commit(store, 1);
        store.put(key("a"), new byte[] {2});
        store.put(key("b"), new byte[] {2});
        final var committed = store.readOnly(IsolationLevel.READ_COMMITTED);
        assertArrayEquals(new byte[] {1}, committed.get(key("a")));
        assertNull(committed.get(key("b")));
        assertEquals(1, committed.approximateNumEntries());
        assertArrayEquals(new byte[] {2}, store.readOnly(IsolationLevel.READ_UNCOMMITTED).get(key("a")));
        try (KeyValueIterator<Bytes, byte[]> all = committed.all()) {
            StoreBench.commit(store, 2);
            store.delete(key("a"));
            final KeyValue<Bytes, byte[]> first = all.next();
            assertEquals(key("a"), first.key);
            assertArrayEquals(new byte[] {1}, first.value);
            assertFalse(all.hasNext());
        }
        assertEquals(2, committed.approximateNumEntries(), "of the commit since");
        store.close();
    }

    @Test
    void shouldRefuseKeysThatNoPageHoldsBeforeAnythingIsLost() {
        final KeyValueStore<Bytes, byte[]> store = bench(Map.of()).open(newStore());
        store.put(Bytes.wrap(new byte[1024]), new byte[] {1});
        final ProcessorStateException refusal =
            assertThrows(ProcessorStateException.class, () -> store.put(Bytes.wrap(new byte[1025]), new byte[] {1}));
        assertTrue(refusal.getMessage().contains("at most 1024 bytes, and this one has 1025"), refusal.getMessage());
        assertNull(store.get(Bytes.wrap(new byte[1025])));
        assertEquals(1, store.approximateNumEntries());
        try (KeyValueIterator<Bytes, byte[]> range = store.range(Bytes.wrap(new byte[1025]), null)) {
            assertFalse(range.hasNext());
        }
        try (KeyValueIterator<Bytes, byte[]> range = store.reverseRange(null, Bytes.wrap(new byte[1025]))) {
            assertTrue(range.hasNext());
        }
        store.close();
    }

    @Test
    void shouldGoOnInAScratchFileWhereMemoryEnds() {
        final StoreBench bench = bench(Map.of(StreamsSettings.MEMORY, Integer.toString(16 << 20)));
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        final byte[] value = new byte[100_000];
        for (int i = 0; i < 400; i++) {
            value[0] = (byte)i;
            store.put(key("key-" + i), value);
        }
        assertTrue(MemoryBudget.SHARED.usedBytes() <= 16 << 20, "the stores of this test alone");
        StoreBench.commit(store, 400);
        store.close();
        assertEquals(0, MemoryBudget.SHARED.usedBytes());
        final KeyValueStore<Bytes, byte[]> again = bench.open(newStore());
        assertEquals(400, again.approximateNumEntries());
        assertEquals((byte)399, again.get(key("key-399"))[0]);
        again.close();
    }

    @Test
    void shouldKeepHundredsOfStoresWithinTheMemoryOfAll() {
        final StoreBench bench = bench(Map.of(StreamsSettings.MEMORY, Integer.toString(512 << 20)));
        final List<KeyValueStore<Bytes, byte[]>> stores =
            IntStream.range(0, 200).mapToObj(number -> bench.open(CairnStores.keyValueStore("store-" + number).get())).toList();
        stores.forEach(store -> store.put(key("name"), store.name().getBytes()));
        assertEquals(512 << 20, MemoryBudget.SHARED.usedBytes(), "the last ones are in scratch files");
        for (final KeyValueStore<Bytes, byte[]> store : stores) {
            assertArrayEquals(store.name().getBytes(), store.get(key("name")));
            store.close();
        }
        assertEquals(0, MemoryBudget.SHARED.usedBytes());
    }

    @Test
    void shouldWriteSnapshotsWhileTheStoreIsInUse() throws InterruptedException {
        final StoreBench bench = bench(Map.of(StreamsSettings.INTERVAL, "1"));
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        long offset = 0;
        final Path snapshots = directory.resolve("cairn/users/snapshots");
        final long deadlineNs = System.nanoTime() + 30_000_000_000L;
        while (snapshots.toFile().list((dir, name) -> !name.endsWith(".tmp")).length < 2) {
            assertTrue(System.nanoTime() < deadlineNs, "no snapshots");
            store.put(key("key-" + offset % 1_000), new byte[100]);
            StoreBench.commit(store, offset++);
        }
        store.close();
    }
}
