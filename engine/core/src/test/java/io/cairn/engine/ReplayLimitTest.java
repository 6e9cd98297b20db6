package io.cairn.engine;

import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.WriteBatch;
import io.cairn.snapshot.SnapshotManifest;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * When {@code snapshot.trigger.replay} makes a snapshot due. The clock stands still while entries are applied, so the estimate is only what a start
 * reads: about 35 ms for the pages of this state, and 2.2 ms for each mebibyte of log.
 */
final class ReplayLimitTest {
    private static final int VALUE_BYTES = 512;
    private static final int KEYS_PER_MIB = (1 << 20) / VALUE_BYTES;
    private static final int BATCH_KEYS = 256;
    private static final int STATE_MIB = 24;
    private static final int SETTLING_CYCLES = 5_000;

    @TempDir
    private Path dir;
    private final AtomicLong nowNs = new AtomicLong();
    private StorageEngine engine;
    private long baseIndex;
    private String cacheSize = "256m";

    @AfterEach
    void close() {
        engine.close();
    }

    @Test
    void shouldTakeASnapshotAtTheLimit() {
        launchWithState("40ms");
        write(5);
        assertTrue(isSnapshotTaken());
    }

    @Test
    void shouldTakeASnapshotAtHalfTheLimitOnceTheLogIsHalfAsLargeAsTheState() {
        launchWithState("80ms");
        write(5);
        assertFalse(isSnapshotTaken());
        write(9);
        assertTrue(isSnapshotTaken());
    }

    @Test
    void shouldTakeASnapshotAtHalfTheLimitOnceTheLastOneIsTenSecondsOld() {
        cacheSize = "24m";
        launchWithState("80ms");
        write(5);
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(9));
        assertFalse(isSnapshotTaken());
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(1));
        assertTrue(isSnapshotTaken());
    }

    @Test
    void shouldTakeASnapshotAtHalfTheLimitWhenFewPagesOfACachedStateChangePerSecond() {
        launchWithState("80ms");
        write(5);
        nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(50));
        assertFalse(isSnapshotTaken());
        nowNs.addAndGet(TimeUnit.MILLISECONDS.toNanos(100));
        assertTrue(isSnapshotTaken());
    }

    @Test
    void shouldTakeNoSnapshotBelowHalfTheLimit() {
        launchWithState("200ms");
        write(14);
        nowNs.addAndGet(TimeUnit.SECONDS.toNanos(10));
        assertFalse(isSnapshotTaken());
    }

    private void launchWithState(final String replayLimit) {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("threading.mode", "invoker").handDriven(1)
            .clocks(() -> 1 + TimeUnit.NANOSECONDS.toMillis(nowNs.get()), nowNs::get)
            .set("durability", "os").set("state.cache.size", cacheSize).set("snapshot.rate", "0").set("snapshot.close.timeout", "0")
            .set("snapshot.trigger.ratio", "0").set("snapshot.trigger.idle", "0").set("snapshot.trigger.replay", replayLimit));
        write(STATE_MIB);
        settle();
        final CompletableFuture<SnapshotManifest> snapshot = engine.takeSnapshot();
        settle();
        baseIndex = snapshot.getNow(null).index();
    }

    private void write(final int mebibytes) {
        try (KeyValueStore store = engine.keyValueStore()) {
            for (int first = 0; first < mebibytes * KEYS_PER_MIB; first += BATCH_KEYS) {
                final WriteBatch batch = new WriteBatch();
                for (int i = first; i < first + BATCH_KEYS; i++) {
                    batch.put(0, ByteBuffer.allocate(Long.BYTES).putLong(i).array(), new byte[VALUE_BYTES], Duration.ZERO);
                }
                store.write(batch);
            }
        }
    }

    private boolean isSnapshotTaken() {
        settle();
        return engine.storage().snapshots().newestIndex() > baseIndex;
    }

    private void settle() {
        for (int cycle = 0; cycle < SETTLING_CYCLES; cycle++) {
            engine.doWork();
        }
    }
}
