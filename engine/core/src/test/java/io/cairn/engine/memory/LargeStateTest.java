package io.cairn.engine.memory;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Parity;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.StateDigest;
import io.cairn.snapshot.SnapshotManifest;
import io.cairn.snapshot.store.PageCache;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A state several times as large as its cache, on real files and threads. */
@Tag("full")
@Timeout(300)
final class LargeStateTest {
    private static final int KEYS = 16_000;
    private static final int BATCH_KEYS = 20;
    private static final long CACHE_BYTES = 2 << 20;

    @TempDir
    private Path dir;

    @Test
    void shouldBoundDirtyPagesAndServeReadersWhileWritesOutrunSnapshots() throws Exception {
        final long digest;
        final ExecutorService threads = Executors.newFixedThreadPool(2);
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            write(engine, KEYS, 1);
            final AtomicInteger finished = new AtomicInteger(1);
            final List<Future<?>> readers = new ArrayList<>();
            for (int seed = 0; seed < 2; seed++) {
                final SplittableRandom random = new SplittableRandom(seed);
                readers.add(threads.submit(() -> {
                    while (finished.get() == 1) {
                        final int number = random.nextInt(KEYS);
                        final byte[] found = store.get(key(number));
                        assertArrayEquals(value(number, found[0]), found);
                    }
                }));
            }
            engine.takeSnapshot().get();
            try (ReadView view = engine.readView()) {
                final long before = StateDigest.of(view, true);
                write(engine, KEYS, 2);
                engine.compact().get();
                assertEquals(before, StateDigest.of(view, true));
            } finally {
                finished.set(2);
            }
            for (final Future<?> reader : readers) {
                reader.get();
            }
            assertTrue(EngineInternals.storage(engine).cache().evictionCount() > 0);
            assertEquals(0, engine.errorCount());
            engine.takeSnapshot().get();
            digest = engine.digest(false).value();
        } finally {
            threads.shutdownNow();
        }
        try (StorageEngine engine = StorageEngine.launch(context())) {
            assertEquals(0, EngineInternals.storage(engine).restoreReport().loaded().orElseThrow().bytesRead());
            assertEquals(digest, engine.digest(false).value());
            assertTrue(EngineInternals.storage(engine).cache().usedBytes() < 2 * CACHE_BYTES);
        }
    }

    @Test
    void shouldAnswerPutsBeforeTheirLeavesAreRead() throws Exception {
        try (StorageEngine engine = StorageEngine.launch(context())) {
            write(engine, KEYS, 1);
            engine.takeSnapshot().get();
        }
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", "invoker")); KeyValueStore store = engine.keyValueStore()) {
            final List<Integer> numbers = IntStream.range(0, 8).mapToObj(step -> 1_000 * step).toList();
            store.delete(key(-1));
            numbers.forEach(number -> store.get(key(number + 50)));
            final long misses = EngineInternals.storage(engine).cache().missCount();

            numbers.forEach(number -> store.put(key(number), new byte[] {2}));

            assertTrue(EngineInternals.storage(engine).cache().missCount() - misses < numbers.size() / 2,
                "only a branch may have been evicted again");
            numbers.forEach(number -> assertArrayEquals(new byte[] {2}, store.get(key(number))));
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "shared"})
    void shouldKeepSinglePutsOfSeveralThreadsThroughADamagedSnapshotAndARestart(final String mode) throws Exception {
        final int writers = 3;
        final int[] versions = new int[KEYS];
        Arrays.fill(versions, 1);
        final ExecutorService threads = Executors.newFixedThreadPool(writers);
        try (StorageEngine engine = StorageEngine.launch(context().set("threading.mode", mode).set("log.trailing.entries", "1000000"));
            KeyValueStore store = engine.keyValueStore()) {
            write(engine, KEYS, 1);
            engine.compact().get();
            final Path file = damageAllPages(engine.takeSnapshot().get());
            final List<Future<?>> running = IntStream.range(0, writers).<Future<?>>mapToObj(writer -> threads.submit(() -> {
                final SplittableRandom random = new SplittableRandom(writer);
                for (int step = 0; step < 3_000; step++) {
                    final int number = writers * random.nextInt(KEYS / writers) + writer;
                    store.put(key(number), value(number, ++versions[number]));
                    assertArrayEquals(value(number, versions[number]), store.get(key(number)));
                }
            })).toList();
            for (final Future<?> writer : running) {
                writer.get();
            }
            assertFalse(Files.exists(file));
            assertNull(engine.failure());
        } finally {
            threads.shutdownNow();
        }
        try (StorageEngine engine = StorageEngine.launch(context()); KeyValueStore store = engine.keyValueStore()) {
            for (int number = 0; number < KEYS; number++) {
                assertArrayEquals(value(number, versions[number]), store.get(key(number)));
            }
        }
    }

    @Test
    void shouldReadEverythingBeforeItServesWhereAskedToPreload() throws Exception {
        try (StorageEngine engine = StorageEngine.launch(context().set("state.cache.size", "128m"))) {
            write(engine, 3 * KEYS, 1);
            engine.takeSnapshot().get();
        }
        try (StorageEngine engine = StorageEngine.launch(context().set("state.cache.size", "128m").set("state.preload", "true"))) {
            assertTrue(EngineInternals.storage(engine).restoreReport().loaded().orElseThrow().bytesRead() > 16 << 20);
            engine.digest(false);
            assertEquals(0, EngineInternals.storage(engine).cache().missCount());
        }
    }

    @Test
    void shouldRebuildFromTheOlderSnapshotAndTheLogWhenAPageTurnsOutDamaged() throws Exception {
        try (StorageEngine engine = StorageEngine.launch(context().set("snapshot.fallback", "auto").set("log.trailing.entries", "1000000"));
            KeyValueStore store = engine.keyValueStore()) {
            write(engine, KEYS, 1);
            store.put(key(-1), new byte[] {'0'});
            store.increment(key(-1), 1);
            engine.compact().get();
            final Path file = damageAllPages(engine.takeSnapshot().get());

            for (int number = 0; number < KEYS; number++) {
                assertArrayEquals(value(number, 1), store.get(key(number)));
            }

            assertEquals(2, store.increment(key(-1), 1));
            assertFalse(Files.exists(file));
            assertNull(engine.failure());
            assertTrue(engine.errorCount() > 0);
            final long index = engine.appliedIndex();
            assertTrue(engine.takeSnapshot().get().index() >= index);
        }
    }

    @Test
    void shouldNameFileAndPageWhereNothingCanReplaceThem() throws Exception {
        final EngineContext context = context().set("snapshot.fallback", "false").set("log.trailing.entries", "0");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            write(engine, KEYS, 1);
            engine.compact().get();
            assertTrue(engine.firstIndex() > 1);
            final Path file = damageAllPages(engine.takeSnapshot().get());

            assertThrows(RuntimeException.class, () -> {
                for (int number = 0; number < KEYS; number++) {
                    assertArrayEquals(value(number, 1), store.get(key(number)));
                }
            });

            // The node stops if the list of tables is lost too, and otherwise only serves reads.
            final Throwable refusal = assertThrows(ExecutionException.class, () -> engine.takeSnapshot().get());
            final String message = (engine.failure() == null ? refusal : engine.failure()).getMessage();
            assertTrue(message.matches(".*page \\d+ in \\Q" + file + "\\E is damaged.*"), message);
            assertTrue(Files.exists(file));
        }
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.segment.size", "4m")
            .set("state.cache.size", Long.toString(CACHE_BYTES));
    }

    private Path damageAllPages(final SnapshotManifest manifest) throws IOException {
        // A tick that was logged during a slow compaction leaves an incremental snapshot without pages on top.
        final String name = manifest.base().isPresent() ? manifest.base().get().name() : manifest.name();
        final Path file = dir.resolve("snapshots").resolve(name).resolve("pages.dat");
        Parity.delete(file.getParent());
        try (RandomAccessFile bytes = new RandomAccessFile(file.toFile(), "rw")) {
            for (long at = 4096 + 100; at < bytes.length(); at += 1024) {
                bytes.seek(at);
                final int before = bytes.read();
                bytes.seek(at);
                bytes.write(before ^ 1);
            }
        }
        return file;
    }

    private static void write(final StorageEngine engine, final int keys, final int version) {
        final PageCache cache = EngineInternals.storage(engine).cache();
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int first = 0; first < keys; first += BATCH_KEYS) {
                final WriteBatch batch = new WriteBatch();
                for (int number = first; number < first + BATCH_KEYS; number++) {
                    batch.put(0, key(number), value(number, version), TimeToLive.NONE);
                }
                store.write(batch);
                assertTrue(cache.dirtyBytes() <= cache.capacityBytes(), cache.dirtyBytes() + " dirty bytes");
            }
        }
    }

    private static byte[] key(final long number) {
        return ByteBuffer.allocate(Long.BYTES).putLong(number).array();
    }

    /** Now and then large enough for pages of its own. */
    private static byte[] value(final int number, final int version) {
        final SplittableRandom random = new SplittableRandom(31L * number + version);
        final byte[] value = new byte[random.nextInt(50) == 0 ? 6_000 : 100 + random.nextInt(600)];
        random.nextBytes(value);
        value[0] = (byte)version;
        return value;
    }
}
