package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.node.events.CollectedEvents;
import io.cairn.snapshot.plan.Reason;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A node names the cache size that many series need, and that size ends the rewriting. */
final class RewriteWatchTest {
    private static final int SERIES = 200;
    private static final int LOADED_POINTS = 150;
    private static final int ADDED_POINTS = 20;
    private static final String ADVICE = "snapshots keep rewriting";

    @TempDir
    private Path dir;

    private static byte[] key(final int series, final int time) {
        return ByteBuffer.allocate(2 * Integer.BYTES).putInt(series).putInt(time).array();
    }

    /** Returns the number of snapshots that the cache has forced. */
    private int write(final String cacheSize, final int rows, final IntFunction<byte[]> keys, final int valueBytes) {
        CollectedEvents.clear();
        try (Cairn cairn = Cairn.open(
            new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("state.cache.size", cacheSize))) {
            IntStream.range(0, rows).forEach(row -> cairn.put(keys.apply(row), new byte[valueBytes]));
            cairn.engine().takeSnapshot().join();
        }
        return (int)CollectedEvents.lines("took").stream().filter(line -> line.endsWith(Reason.DIRTY.text())).count();
    }

    @Test
    void shouldNameOnceACacheSizeThatEndsTheRewriting() {
        write("16m", SERIES * LOADED_POINTS, row -> key(row / LOADED_POINTS, row % LOADED_POINTS), 8);

        assertTrue(write("1m", SERIES * ADDED_POINTS, row -> key(row % SERIES, 1_000 + row / SERIES), 8) > 16);
        final List<String> advice = CollectedEvents.lines(ADVICE);
        assertEquals(1, advice.size(), advice.toString());
        final String size = advice.get(0).replaceFirst(".*state.cache.size=(\\w+) or more", "$1");
        assertTrue(Set.of("4m", "8m").contains(size), size);

        assertEquals(0, write(size, SERIES * ADDED_POINTS, row -> key(row % SERIES, 2_000 + row / SERIES), 8));
    }

    @Test
    void shouldSayNothingAboutALoadThatWritesEachPageOnce() {
        assertTrue(write("1m", 8_000, row -> key(0, row), 900) > 8);
        assertEquals(List.of(), CollectedEvents.lines(ADVICE));
    }
}
