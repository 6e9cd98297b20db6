package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.NavigableMap;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Reads on the caller's thread see puts that are still buffered and not yet in the B-tree. */
@Timeout(120)
final class BufferedPutsTest {
    private static final int KEYS = 24;

    @TempDir
    private Path dir;

    private StorageEngine launch(final String mode) {
        // A single node uses the write buffer only if its state exceeds the cache.
        final StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", mode)
            .set("durability", "os").set("state.cache.size", "1m"));
        try (KeyValueStore store = engine.keyValueStore()) {
            final KeyValueTable ballast = store.createTable("ballast");
            IntStream.range(0, 24).forEach(number -> ballast.put(key(number), new byte[50_000]));
            ballast.put(key(-1), key(0));
        }
        engine.takeSnapshot().join();
        assertTrue(EngineInternals.storage(engine).state().views().live().wouldBuffer(Integer.BYTES, 100));
        return engine;
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** The number at both ends, and a length that depends on it. */
    private static byte[] value(final int number) {
        final ByteBuffer value = ByteBuffer.allocate(2 * Integer.BYTES + number * 37 % 900);
        return value.putInt(0, number).putInt(value.capacity() - Integer.BYTES, number).array();
    }

    private static int numberOf(final byte[] value) {
        final int number = ByteBuffer.wrap(value).getInt();
        assertArrayEquals(value(number), value);
        return number;
    }

    private static CompletableFuture<Void> start(final Runnable task) {
        return CompletableFuture.runAsync(task, runnable -> new Thread(runnable).start());
    }

    @Test
    void shouldReadLikeASortedMapAcrossRestarts() {
        final NavigableMap<Integer, Integer> model = new TreeMap<>();
        final Random random = new Random(3);
        for (int life = 0; life < 3; life++) {
            try (StorageEngine engine = launch("callers"); KeyValueStore store = engine.keyValueStore()) {
                for (int step = 0; step < 3_000; step++) {
                    final int number = random.nextInt(60);
                    if (random.nextInt(12) == 0) {
                        store.deleteRange(key(number), key(number + 20));
                        model.subMap(number, number + 20).clear();
                    } else {
                        store.put(key(number), value(step));
                        model.put(number, step);
                    }
                    assertEquals(model.size(), store.count());
                    assertReads(store, model, random);
                }
            }
        }
    }

    private static void assertReads(final KeyValueStore store, final NavigableMap<Integer, Integer> model, final Random random) {
        final int from = random.nextInt(60);
        final int to = from + 1 + random.nextInt(30);
        final int limit = 1 + random.nextInt(12);
        final boolean isReversed = random.nextBoolean();
        final KeyRange range = KeyRange.between(key(from), key(to)).atMost(limit);
        final NavigableMap<Integer, Integer> inRange = model.subMap(from, true, to, false);
        final NavigableMap<Integer, Integer> expected = isReversed ? inRange.descendingMap() : inRange;
        final Page page = store.page(isReversed ? range.reversed() : range);
        assertEquals(
            expected.entrySet().stream().limit(limit).map(row -> List.of(row.getKey(), row.getValue())).toList(),
            page.rows().stream().map(row -> List.of(ByteBuffer.wrap(row.key()).getInt(), numberOf(row.value()))).toList());
        assertEquals(expected.size() > limit, page.hasMore());

        final List<byte[]> values = new ArrayList<>(store.multiGet(List.of(key(from), key(to))));
        values.add(store.get(key(from)));
        assertEquals(
            Arrays.asList(model.get(from), model.get(to), model.get(from)),
            values.stream().map(value -> value == null ? null : numberOf(value)).toList());
    }

    /** Put n goes to key n mod {@link #KEYS}, so the values of one moment are consecutive. */
    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared", "dedicated"})
    @Tag("full")
    void shouldShowReadersOneMomentThatIncludesEveryAcknowledgedPut(final String mode) {
        try (StorageEngine engine = launch(mode); KeyValueStore store = engine.keyValueStore()) {
            IntStream.range(0, KEYS).forEach(number -> store.put(key(number), value(number)));
            final List<byte[]> keys = IntStream.range(0, KEYS).mapToObj(BufferedPutsTest::key).toList();
            final AtomicInteger acknowledged = new AtomicInteger(KEYS - 1);
            final CompletableFuture<Void> writer = start(() -> {
                for (int number = KEYS; number < ("callers".equals(mode) ? 60_000 : 3_000); number++) {
                    store.put(key(number % KEYS), value(number));
                    acknowledged.set(number);
                }
            });
            for (int round = 0; !writer.isDone(); round++) {
                final int least = acknowledged.get();
                assertTrue(numberOf(store.get(key(least % KEYS))) >= least);
                final List<byte[]> values = round % 2 == 0 ? store.multiGet(keys) : store.scan(KeyRange.all()).stream().map(Row::value).toList();
                final int[] numbers = values.stream().mapToInt(BufferedPutsTest::numberOf).sorted().toArray();
                assertArrayEquals(IntStream.range(numbers[0], numbers[0] + KEYS).toArray(), numbers);
                assertTrue(numbers[KEYS - 1] >= least);
            }
            writer.join();
        }
    }

    @Test
    @Tag("full")
    void shouldServeEveryWriterWhileOthersWriteWithoutPause() {
        final int threads = 8;
        final int puts = 4_000;
        try (StorageEngine engine = launch("callers"); KeyValueStore store = engine.keyValueStore()) {
            final AtomicInteger unfinished = new AtomicInteger(threads);
            final int[] last = new int[threads];
            IntStream.range(0, threads).mapToObj(thread -> start(() -> {
                // Those that are done keep the engine busy until the slowest is done too.
                while (unfinished.get() > 0) {
                    store.put(key(thread), value(++last[thread]));
                    unfinished.addAndGet(last[thread] == puts ? -1 : 0);
                }
            })).toList().forEach(CompletableFuture::join);
            IntStream.range(0, threads).forEach(thread -> assertEquals(last[thread], numberOf(store.get(key(thread)))));
        }
    }
}
