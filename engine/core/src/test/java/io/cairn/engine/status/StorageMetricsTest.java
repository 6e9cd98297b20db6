package io.cairn.engine.status;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.node.Du;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

import static io.cairn.engine.fixture.Members.await;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The counters of what a running node writes and stores. */
final class StorageMetricsTest {
    private static final long TOLERANCE_BYTES = 4 * 4096;

    @TempDir
    private Path dir;

    private long value(final EngineCounter counter) {
        try (CountersView view = CountersView.open(dir.resolve("data/counters.dat"))) {
            return view.samples().stream().filter(sample -> counter == sample.counter()).mapToLong(CounterSample::value).sum();
        }
    }

    private void awaitDu(final EngineCounter counter, final Path... places) {
        await(() -> {
            long bytes = 0;
            for (final Path place : places) {
                bytes += Du.of(place);
            }
            return Math.abs(value(counter) - bytes) <= TOLERANCE_BYTES;
        });
    }

    private long count(final EngineHistogram histogram) {
        try (CountersView view = CountersView.open(dir.resolve("data/counters.dat"))) {
            final HistogramSample sample = view.histograms().get(histogram.ordinal());
            assertTrue(sample.sumNs() > 0, histogram.label());
            return sample.count();
        }
    }

    @Test
    @Tag("full")
    void shouldTimeCommitsFsyncsBatchesAndPageMisses() {
        final EngineContext context = new EngineContext().dataDirectory(dir.resolve("data")).profile("small")
            .set("durability", "group").set("state.cache.size", "4m");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            for (int i = 0; i < 3_000; i++) {
                store.putAsync(new byte[] {(byte)(i >> 8), (byte)i}, new byte[2_000]);
            }
            store.put(new byte[1], new byte[1]);
            for (int i = 0; i < 3_000; i++) {
                store.get(new byte[] {(byte)(i >> 8), (byte)i});
            }
        }

        assertEquals(value(EngineCounter.COMMANDS), count(EngineHistogram.COMMIT));
        assertEquals(value(EngineCounter.FORCES), count(EngineHistogram.FSYNC));
        assertEquals(value(EngineCounter.CACHE_MISSES), count(EngineHistogram.PAGE_MISS));
        assertTrue(count(EngineHistogram.APPLY) > 0);
    }

    @Test
    void shouldShowReasonsCompressionCleaningAndWhatDuShows() throws IOException {
        final Path data = dir.resolve("data");
        final Path log = dir.resolve("log");
        final EngineContext context = new EngineContext().dataDirectory(data).profile("small").set("wal.dir", log.toString())
            .set("snapshot.fallback", "auto");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            for (int i = 0; i < 200; i++) {
                store.putAsync(new byte[] {(byte)i}, new byte[500]);
            }
            store.put(new byte[] {0, 0}, new byte[1]);
            engine.takeSnapshot().join();
            engine.compact().join();
            Files.write(Files.createDirectory(data.resolve("snapshots/kept.damaged")).resolve("pages.dat"), new byte[100_000]);
            awaitDu(EngineCounter.DISK_USED, data, log);
            awaitDu(EngineCounter.SNAPSHOT_DISK, data.resolve("snapshots"));
            awaitDu(EngineCounter.LOG_DISK, log);
        }
        assertTrue(value(EngineCounter.SNAPSHOTS) > 0);
        assertEquals(value(EngineCounter.SNAPSHOTS), value(EngineCounter.SNAPSHOTS_BY_REQUEST));
        assertEquals(6, value(EngineCounter.SNAPSHOT_REASON));
        assertTrue(value(EngineCounter.SNAPSHOT_LIVE) > 4 * value(EngineCounter.SNAPSHOT_LIVE_STORED));
        assertTrue(value(EngineCounter.SNAPSHOT_COPIED) > 0);
        assertTrue(value(EngineCounter.SNAPSHOT_WRITTEN) > value(EngineCounter.SNAPSHOT_COPIED));
        assertTrue(value(EngineCounter.LOG_WRITTEN) > 200 * 500);
        assertTrue(value(EngineCounter.VOLUME_HEADROOM) > 0);
        assertEquals(1, value(EngineCounter.SNAPSHOT_FALLBACK));
        assertEquals(0, value(EngineCounter.SNAPSHOT_FALLBACK_DROPPED) + value(EngineCounter.VOLUME_FULL));
    }
}
