package io.cairn.engine.memory;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** What fits into a JVM with a small heap, one flag and no explicit garbage collection. */
@Tag("soak")
final class SmallJvmTest {
    @TempDir
    private Path dir;

    @Test
    void shouldHoldManyStoresIteratorsAndEngines() throws IOException, InterruptedException {
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx256m", "-XX:+DisableExplicitGC",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            SmallJvmTest.class.getName(), dir.toString()).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(4, TimeUnit.MINUTES), "the process did not end");
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(final String[] args) throws InterruptedException {
        final List<StorageEngine> engines = new ArrayList<>();
        try {
            for (int i = 0; i < 20; i++) {
                engines.add(StorageEngine.launch(new EngineContext().dataDirectory(Path.of(args[0], "node-" + i)).profile("small")));
                engines.get(i).keyValueStore().putAsync(new byte[] {2}, new byte[10_000]).join();
            }
            useStoresAndIterators(engines.get(0));
        } finally {
            // Before their stores, which are never closed.
            engines.forEach(StorageEngine::close);
        }
        for (final Thread thread : Thread.getAllStackTraces().keySet()) {
            if (thread.getName().startsWith("cairn-")) {
                thread.join(30_000);
                assertFalse(thread.isAlive(), thread.getName());
            }
        }
    }

    private static void useStoresAndIterators(final StorageEngine engine) {
        final int threads = Thread.activeCount();
        final List<KeyValueStore> stores = IntStream.range(0, 1_000).mapToObj(i -> engine.keyValueStore()).toList();
        final List<RowIterator> iterators = new ArrayList<>();
        for (final KeyValueStore store : stores) {
            store.increment(new byte[] {1}, 1);
            IntStream.range(0, 10).forEach(i -> iterators.add(store.iterate(KeyRange.all())));
        }
        assertTrue(Thread.activeCount() < threads + 10, "a store has no thread");
        engine.takeSnapshot().join();
        for (int i = 0; i < iterators.size(); i++) {
            assertEquals(String.valueOf(i / 10 + 1), new String(iterators.get(i).next().value(), UTF_8));
        }
        iterators.forEach(RowIterator::close);
    }
}
