package io.cairn.streams;

import io.cairn.fsm.page.PageArena;
import io.cairn.snapshot.parity.ParityLayout;
import io.cairn.snapshot.store.CacheBudget;
import io.cairn.snapshot.store.PageCache;
import io.cairn.wal.platform.ProcessMemory;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Stores that hold more than {@code cairn.memory.max.bytes}. */
@Tag("full")
class MemoryBoundTest {
    private static final int BOUND = 32 << 20;
    private static final int STORES = 200;
    private static final int VALUE_BYTES = 400;
    private static final int KEYS_PER_STORE = 4 * BOUND / STORES / VALUE_BYTES + 1;
    /** Kafka Streams' default of statestore.uncommitted.max.bytes. */
    private static final long UNCOMMITTED_MAX = 64 << 20;

    @TempDir
    private Path directory;

    private static Bytes key(final int number) {
        return Bytes.wrap(ByteBuffer.allocate(Integer.BYTES).putInt(number).array());
    }

    private static byte[] value(final int store, final int number, final int version) {
        return ByteBuffer.allocate(VALUE_BYTES).putInt(store).putInt(number).putInt(VALUE_BYTES - Integer.BYTES, version).array();
    }

    private StoreBench bench(final String guarantee, final boolean isTransactional) {
        return new StoreBench(directory.resolve("task"), Map.of(StreamsSettings.MEMORY_KEY, Integer.toString(BOUND),
            StreamsConfig.PROCESSING_GUARANTEE_CONFIG, guarantee, StreamsConfig.TRANSACTIONAL_STATE_STORES_CONFIG, "" + isTransactional));
    }

    /** The cache may have had a larger bound in an earlier test. */
    private static List<KeyValueStore<Bytes, byte[]>> open(final StoreBench bench, final int count) {
        final List<KeyValueStore<Bytes, byte[]>> stores =
            IntStream.range(0, count).mapToObj(number -> bench.openLogged(CairnStores.keyValueStore("store-" + number).get())).toList();
        final long deadlineNs = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (SharedCache.PAGES.usedBytes() > BOUND) {
            assertTrue(System.nanoTime() < deadlineNs, "the cache does not shrink");
            Thread.yield();
        }
        return stores;
    }

    private static void assertWithinBound() {
        final long usedBytes = SharedCache.PAGES.usedBytes();
        assertTrue(usedBytes <= BOUND, () -> "the cache takes " + usedBytes + " bytes");
    }

    @Tag("soak")
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepHundredsOfStoresWithFourTimesTheBoundWithinIt(final boolean isTransactional) {
        final StoreBench bench = bench(StreamsConfig.EXACTLY_ONCE_V2, isTransactional);
        final List<KeyValueStore<Bytes, byte[]>> stores = open(bench, STORES);
        final int[][] versions = new int[STORES][KEYS_PER_STORE];
        final SplittableRandom random = new SplittableRandom(4);
        final int loaded = STORES * KEYS_PER_STORE;
        for (int i = 0; i < loaded + 10_000; i++) {
            final int store = i % STORES;
            final int number = i < loaded ? i / STORES : random.nextInt(KEYS_PER_STORE);
            stores.get(store).put(key(number), value(store, number, ++versions[store][number]));
            assertWithinBound();
            if (store == 0 && stores.stream().mapToLong(KeyValueStore::approximateNumUncommittedBytes).sum() > UNCOMMITTED_MAX) {
                final long offset = i;
                stores.forEach(each -> StoreBench.commit(each, offset));
            }
        }
        assertContents(stores, versions);
        stores.forEach(store -> StoreBench.commit(store, Integer.MAX_VALUE));
        stores.forEach(KeyValueStore::close);
        final List<KeyValueStore<Bytes, byte[]>> again = open(bench, STORES);
        assertContents(again, versions);
        again.forEach(KeyValueStore::close);
    }

    private static void assertContents(final List<KeyValueStore<Bytes, byte[]>> stores, final int[][] versions) {
        for (int store = 0; store < STORES; store++) {
            for (int number = 0; number < KEYS_PER_STORE; number++) {
                assertArrayEquals(value(store, number, versions[store][number]), stores.get(store).get(key(number)));
            }
            assertWithinBound();
        }
    }

    @Test
    void shouldNeverOpenWithWritesOfAnUnfinishedTransaction() {
        final StoreBench bench = bench(StreamsConfig.EXACTLY_ONCE_V2, false);
        final KeyValueStore<Bytes, byte[]> store = open(bench, 1).get(0);
        store.put(key(-1), value(0, -1, 0));
        StoreBench.commit(store, 0);
        for (int i = 0; i < 2 * BOUND / VALUE_BYTES; i++) {
            store.put(key(i), value(0, i, 0));
        }
        assertWithinBound();
        store.close();
        final KeyValueStore<Bytes, byte[]> again = open(bench, 1).get(0);
        assertNull(again.get(key(0)));
        assertEquals(-4L, again.committedOffset(StoreBench.CHANGELOG), "restored from the beginning");
        again.close();
    }

    @Test
    void shouldFailAtADamagedPageAndRestoreAtTheNextStart() throws IOException {
        // With room for all pages there is one snapshot, in which every page is live.
        final StoreBench bench = new StoreBench(directory, Map.of(StreamsSettings.MEMORY_KEY, Integer.toString(8 * BOUND)));
        final KeyValueStore<Bytes, byte[]> store = bench.openLogged(CairnStores.keyValueStore("store").get());
        final int keys = BOUND / VALUE_BYTES;
        IntStream.range(0, keys).forEach(i -> store.put(key(i), value(0, i, 0)));
        StoreBench.commit(store, keys);
        store.close();
        try (Stream<Path> files = Files.walk(directory)) {
            for (final Path file : files.filter(path -> path.endsWith("pages.dat")).toList()) {
                Files.delete(file.resolveSibling(ParityLayout.FILE_NAME));
                try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
                    channel.write(ByteBuffer.wrap("damage".getBytes()), channel.size() / 2);
                }
            }
        }
        assertThrows(ProcessorStateException.class, () -> {
            bench.openLogged(store);
            IntStream.range(0, keys).forEach(i -> assertArrayEquals(value(0, i, 0), store.get(key(i))));
        });
        store.close();
        assertEquals(-4L, bench.openLogged(store).committedOffset(StoreBench.CHANGELOG), "restored from the beginning");
        store.close();
    }

    @Test
    void shouldGoOnBesideAStoreThatCannotWriteASnapshot() throws IOException {
        final List<KeyValueStore<Bytes, byte[]>> stores = open(bench(StreamsConfig.AT_LEAST_ONCE, false), 2);
        final Path snapshots;
        try (Stream<Path> files = Files.walk(directory)) {
            snapshots = files.filter(path -> path.toString().contains("store-0") && path.endsWith("snapshots")).findAny().orElseThrow();
        }
        final Path aside = Files.move(snapshots, directory.resolve("aside"));
        Files.createFile(snapshots);
        final int keys = BOUND / VALUE_BYTES;
        try {
            assertThrows(ProcessorStateException.class, () -> IntStream.range(0, keys).forEach(i -> stores.get(0).put(key(i), value(0, i, 0))));
            IntStream.range(0, keys).forEach(i -> stores.get(1).put(key(i), value(1, i, 0)));
            IntStream.range(0, keys).forEach(i -> assertArrayEquals(value(1, i, 0), stores.get(1).get(key(i))));
            assertThrows(ProcessorStateException.class, () -> IntStream.range(0, keys).forEach(i -> stores.get(0).put(key(i), value(0, i, 1))));
        } finally {
            Files.delete(snapshots);
            Files.move(aside, snapshots);
            stores.forEach(KeyValueStore::close);
        }
    }

    @Test
    void shouldWriteAndSnapshotBesideAStoreThatIsStuck() throws Exception {
        final List<KeyValueStore<Bytes, byte[]>> stores = open(bench(StreamsConfig.AT_LEAST_ONCE, false), 2);
        final List<StoreSnapshots> all = SnapshotThread.stores();
        final int keys = BOUND / VALUE_BYTES;
        // Every step of a snapshot needs the store's monitor, which a read holds while it waits for the disk.
        synchronized (all.get(all.size() - 2).pages()) {
            while (SharedCache.PAGES.dirtyBytes() < BOUND / 16 * 7) {
                stores.get(0).put(key((int)stores.get(0).approximateNumEntries()), value(0, 0, 0));
            }
            CompletableFuture.runAsync(() -> {
                IntStream.range(0, keys).forEach(i -> stores.get(1).put(key(i), value(1, i, 0)));
                final StoreSnapshots sound = all.get(all.size() - 1);
                sound.save(StorePages.SnapshotMode.CURRENT);
                // Enough for a snapshot in the background, but not for one by the writer.
                for (int i = keys; SharedCache.PAGES.dirtyBytes(sound.pages().arena()) < BOUND / 16 * 3 && i < 2 * keys; i++) {
                    stores.get(1).put(key(i), value(1, i, 0));
                }
                while (SharedCache.needsSnapshot()) {
                    LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(10));
                }
            }).get(1, TimeUnit.MINUTES);
        }
        IntStream.range(0, keys).forEach(i -> assertArrayEquals(value(1, i, 0), stores.get(1).get(key(i))));
        stores.forEach(KeyValueStore::close);
    }

    @Test
    void shouldCountTheCacheInTheBudgetOfTheProcess() {
        final CacheBudget budget = CacheBudget.ofProcess(ProcessMemory.budgetBytes());
        final KeyValueStore<Bytes, byte[]> store = new StoreBench(directory, Map.of()).openLogged(CairnStores.keyValueStore("store").get());
        assertEquals(budget.totalBytes(), SharedCache.PAGES.capacityBytes(), SharedCache.PAGES.pageSize());
        final PageCache other = new PageCache(BOUND, SharedCache.PAGES.pageSize());
        other.join(budget, BOUND);
        final PageArena arena = other.newArena(1);
        final long besideBytes = SharedCache.PAGES.capacityBytes();
        arena.close();
        store.close();
        assertEquals(budget.totalBytes() - BOUND, besideBytes, SharedCache.PAGES.pageSize());
    }

    @Test
    void shouldGoOnWhileIteratorsAreNeverClosed() {
        final KeyValueStore<Bytes, byte[]> store = open(bench(StreamsConfig.AT_LEAST_ONCE, false), 1).get(0);
        for (int i = 0; i < 30_000; i++) {
            store.put(key(i % 1_000), value(0, i % 1_000, i));
            assertEquals(key(0), store.all().next().key);
            assertWithinBound();
        }
        store.close();
    }
}
