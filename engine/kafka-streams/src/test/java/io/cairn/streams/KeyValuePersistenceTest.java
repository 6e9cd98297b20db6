package io.cairn.streams;

import org.apache.kafka.common.IsolationLevel;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.query.MultiVersionedKeyQuery;
import org.apache.kafka.streams.query.Position;
import org.apache.kafka.streams.query.PositionBound;
import org.apache.kafka.streams.query.QueryConfig;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.VersionedRecordIterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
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
    void shouldKeepAllWritesWithoutAChangelogWhenClosedAfterAnError() {
        final StoreBench bench = bench(Map.of());
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        store.put(key("committed"), new byte[] {1});
        store.commit(Map.of());
        store.put(key("later"), new byte[] {2});
        store.close();
        assertArrayEquals(new byte[] {1}, bench.open(store).get(key("committed")));
        assertArrayEquals(new byte[] {2}, store.get(key("later")));
        store.close();
    }

    @Test
    void shouldWriteTheLastSnapshotWhateverTheRateAndDespiteAnInterrupt() {
        final StoreBench bench = bench(Map.of(StreamsSettings.RATE_KEY, "1"));
        final KeyValueStore<Bytes, byte[]> store = bench.open(newStore());
        store.put(key("large"), new byte[1 << 20]);
        StoreBench.commit(store, 7);
        Thread.currentThread().interrupt();
        store.close();
        assertTrue(Thread.interrupted());
        assertEquals(7L, bench.open(store).committedOffset(StoreBench.CHANGELOG));
        store.close();
    }

    @Test
    void shouldAskForEarlyCommitsOnlyWhenTransactional() {
        for (final boolean isTransactional : List.of(false, true)) {
            final KeyValueStore<Bytes, byte[]> store =
                bench(Map.of(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, Boolean.toString(isTransactional))).open(newStore());
            store.put(key("a"), new byte[100]);
            assertEquals(isTransactional, store.approximateNumUncommittedBytes() > 100);
            StoreBench.commit(store, 1);
            assertEquals(0, store.approximateNumUncommittedBytes());
            store.close();
        }
    }

    @Test
    @Tag("full")
    void shouldKeepKeysOfAnyLengthInOrder() {
        final KeyValueStore<Bytes, byte[]> store = bench(Map.of()).open(newStore());
        final String prefix = "k".repeat(LongKeys.PREFIX_BYTES);
        final NavigableSet<Bytes> keys = new TreeSet<>(List.of(key("a"), key(prefix.substring(1)), key(prefix), key("l" + prefix), key("z")));
        IntStream.range(0, 20).forEach(i -> keys.add(key(prefix + i + "x".repeat(i * 3_000))));
        keys.forEach(key -> store.put(key, key.get()));
        store.delete(key(prefix + 0));
        assertNull(store.get(key(prefix + 0)));
        keys.remove(key(prefix + 0));
        for (final Bytes bound : List.of(key(prefix), key(prefix + 1), key(prefix + 1 + "x".repeat(3_000)), key(prefix + "z"))) {
            assertEquals(List.copyOf(keys.tailSet(bound, true)), keys(store.range(bound, null)));
            assertEquals(List.copyOf(keys.headSet(bound, true)), keys(store.range(null, bound)));
            assertEquals(List.copyOf(keys.tailSet(bound, true).descendingSet()), keys(store.reverseRange(bound, null)));
            assertEquals(List.copyOf(keys.headSet(bound, true).descendingSet()), keys(store.reverseRange(null, bound)));
        }
        store.close();
    }

    /** Every value must equal its key. */
    private static List<Bytes> keys(final KeyValueIterator<Bytes, byte[]> range) {
        final List<Bytes> keys = new ArrayList<>();
        range.forEachRemaining(entry -> {
            assertArrayEquals(entry.key.get(), entry.value);
            keys.add(entry.key);
        });
        range.close();
        return keys;
    }

    private KeyValueStore<Bytes, byte[]> filled(final int count) {
        final KeyValueStore<Bytes, byte[]> store = bench(Map.of()).open(newStore());
        IntStream.range(0, count).forEach(i -> store.put(key("key-" + i), ("key-" + i).getBytes()));
        return store;
    }

    @Test
    void shouldShowARangeAsItWasWhenItBegan() {
        final KeyValueStore<Bytes, byte[]> store = filled(1_000);
        final KeyValueIterator<Bytes, byte[]> all = store.all();
        IntStream.range(0, 1_000).forEach(i -> store.put(key("key-" + i), i % 2 == 0 ? null : new byte[1]));
        assertEquals(1_000, keys(all).size());
        store.close();
    }

    @Test
    void shouldThrowFromAnIteratorWhoseStoreWasClosed() {
        for (final int count : List.of(2, 1_000)) {
            final KeyValueStore<Bytes, byte[]> store = filled(count);
            final KeyValueIterator<Bytes, byte[]> all = store.all();
            all.next();
            store.close();
            assertThrows(InvalidStateStoreException.class, all::hasNext);
            all.close();
        }
    }

    @Test
    void shouldThrowFromEveryKindOfIteratorAfterItsClose() {
        final StoreBench bench = bench(Map.of());
        final KeyValueStore<Bytes, byte[]> rows = filled(2);
        final var windows = bench.open(CairnStores.windowStore("windows", Duration.ofHours(1), Duration.ofSeconds(1), false).get());
        final var sessions = bench.open(CairnStores.sessionStore("sessions", Duration.ofHours(1)).get());
        final var versions = bench.open(CairnStores.versionedKeyValueStore("versions", Duration.ofHours(1)).get());
        final VersionedRecordIterator<Object> history =
            versions.query(MultiVersionedKeyQuery.withKey(key("a")), PositionBound.unbounded(), new QueryConfig(false)).getResult();
        history.close();
        assertThrows(InvalidStateStoreException.class, history::hasNext);
        for (final var iterator : List.of(rows.all(), windows.all(), windows.fetch(key("a"), 0, 1), sessions.fetch(key("a")))) {
            iterator.close();
            assertThrows(InvalidStateStoreException.class, iterator::hasNext);
        }
        List.of(rows, windows, sessions, versions).forEach(store -> store.close());
    }

    @Test
    void shouldFinishAnyNumberOfIteratorsWhileTheStateIsUnchanged() {
        final KeyValueStore<Bytes, byte[]> store = filled(100);
        final List<KeyValueIterator<Bytes, byte[]>> merged = IntStream.range(0, PinnedIterators.COUNT_MAX + 10).mapToObj(i -> store.all()).toList();
        for (final Bytes key : keys(store.all())) {
            merged.forEach(iterator -> assertEquals(key, iterator.next().key));
            StoreBench.commit(store, 2);
        }
        merged.forEach(iterator -> assertFalse(iterator.hasNext()));
        store.close();
    }

    @Test
    void shouldLoseTheCommittedVersionOnlyAtTheNextCommit() {
        final KeyValueStore<Bytes, byte[]> store = bench(Map.of(StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "true")).open(newStore());
        IntStream.range(0, 100).forEach(i -> store.put(key("row" + i), ("row" + i).getBytes()));
        StoreBench.commit(store, 1);
        final var committed = store.readOnly(IsolationLevel.READ_COMMITTED);
        final KeyValueIterator<Bytes, byte[]> beforeWrite = committed.all();
        store.put(key("x"), new byte[1]);
        final KeyValueIterator<Bytes, byte[]> afterWrite = committed.all();
        IntStream.range(0, PinnedIterators.COUNT_MAX).forEach(i -> store.all());
        store.put(key("y"), new byte[1]);
        assertEquals(100, keys(beforeWrite).size());
        StoreBench.commit(store, 2);
        assertThrows(InvalidStateStoreException.class, () -> keys(afterWrite));
        store.close();
    }

    @Test
    void shouldThrowFromAnIteratorThatLostItsVersionToOthersThatWereNeverClosed() {
        final KeyValueStore<Bytes, byte[]> store = filled(1_000);
        final KeyValueIterator<Bytes, byte[]> oldest = store.all();
        IntStream.range(0, PinnedIterators.COUNT_MAX).forEach(i -> store.all());
        final KeyValueIterator<Bytes, byte[]> newest = store.all();
        store.put(key("later"), "later".getBytes());
        assertThrows(InvalidStateStoreException.class, () -> keys(oldest));
        assertEquals(1_000, keys(newest).size());
        store.close();
    }

    @Test
    void shouldWriteSnapshotsWhileTheStoreIsInUse() throws InterruptedException {
        final StoreBench bench = bench(Map.of(StreamsSettings.INTERVAL_KEY, "1"));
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
