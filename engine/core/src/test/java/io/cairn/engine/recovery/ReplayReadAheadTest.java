package io.cairn.engine.recovery;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.WriteBatch;
import io.cairn.snapshot.store.PageCache;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Replays a long log with real reader threads, onto a state that is too large to be preloaded. */
@Tag("full")
final class ReplayReadAheadTest {
    private static final int KEYS = 60_000;
    private static final int CHANGES = 20_000;
    private static final int BATCH_KEYS = 100;

    @TempDir
    private Path dir;

    private final SplittableRandom random = new SplittableRandom(1);

    /** The state has about 32 MiB. It is read in file order if it fits in the cache, and otherwise by the keys of the log. */
    @ParameterizedTest
    @ValueSource(strings = {"256m", "16m", "2m"})
    void shouldRecoverTheSameStateWithinTheLimitOfTheCache(final String cacheSize) {
        final long digest = writeSnapshotAndLog();
        final List<Thread> threads = new CopyOnWriteArrayList<>();
        final EngineContext context = context().set("state.cache.size", cacheSize).threadFactory(task -> {
            final Thread thread = new Thread(task);
            threads.add(thread);
            return thread;
        });
        try (StorageEngine engine = StorageEngine.launch(context)) {
            // The cache releases memory only after seconds without use, so this is about its peak.
            final PageCache cache = EngineInternals.storage(engine).cache();
            assertTrue(cache.usedBytes() <= cache.capacityBytes() * 9 / 8, cache.usedBytes() + " bytes");
            assertEquals(digest, engine.digest(false).value());
            assertEquals(List.of(), EngineInternals.errors(engine));
        }
        // A replay into the large cache can end before a starved Snapshotter has started the readers. In a small one it waits for snapshots.
        assertTrue("256m".equals(cacheSize) || threads.stream().anyMatch(thread -> thread.getName().startsWith("cairn-read-ahead")));
        assertFalse(threads.stream().anyMatch(Thread::isAlive));
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).set("durability", "os").set("snapshot.trigger.ratio", "0").set("snapshot.rate", "0");
    }

    private long writeSnapshotAndLog() {
        try (Cairn cairn = Cairn.open(context())) {
            for (int first = 0; first < KEYS; first += BATCH_KEYS) {
                final WriteBatch batch = new WriteBatch();
                for (int number = first; number < first + BATCH_KEYS; number++) {
                    batch.put(key(number), value());
                }
                cairn.write(batch);
            }
            cairn.engine().takeSnapshot().join();
            for (int change = 0; change < CHANGES; change++) {
                final byte[] key = key(random.nextInt(KEYS));
                switch (random.nextInt(10)) {
                    case 0 -> cairn.delete(key);
                    case 1 -> cairn.write(new WriteBatch().put(key, value()).delete(key(random.nextInt(KEYS))));
                    default -> cairn.put(key, value());
                }
            }
            return cairn.engine().digest(false).value();
        }
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    /** One value in twenty needs an overflow page. */
    private byte[] value() {
        final byte[] value = new byte[random.nextInt(20) == 0 ? 3_000 : 200 + random.nextInt(200)];
        random.nextBytes(value);
        return value;
    }
}
