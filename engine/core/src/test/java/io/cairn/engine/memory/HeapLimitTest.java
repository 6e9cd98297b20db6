package io.cairn.engine.memory;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A state that outgrows the heap's room for page tables. Small pages get there with little data. */
@Tag("full")
final class HeapLimitTest {
    private static final int VALUE_BYTES = 16 << 10;

    @TempDir
    private Path dir;

    @Test
    void shouldRefuseWritesBeforeTheHeapRunsOut() throws IOException, InterruptedException {
        final Path output = dir.resolve("output");
        final Process process = new ProcessBuilder(
            Path.of(System.getProperty("java.home"), "bin", "java").toString(), "-Xmx48m", "-XX:+ExitOnOutOfMemoryError",
            "--add-exports", "java.base/jdk.internal.misc=ALL-UNNAMED", "-cp", System.getProperty("java.class.path"),
            HeapLimitTest.class.getName(), dir.resolve("data").toString()).redirectErrorStream(true).redirectOutput(output.toFile()).start();
        try {
            assertTrue(process.waitFor(4, TimeUnit.MINUTES), "the process did not end");
            assertEquals(0, process.exitValue(), Files.readString(output));
        } finally {
            process.destroyForcibly();
        }
    }

    public static void main(final String[] args) {
        final EngineContext context = new EngineContext().dataDirectory(Path.of(args[0])).profile("small")
            .set("durability", "os").set("state.page.size", "512");
        try (StorageEngine engine = StorageEngine.launch(context); KeyValueStore store = engine.keyValueStore()) {
            final KeyValueException refusal = assertThrows(KeyValueException.class, () -> fill(store));

            assertEquals(ApplyStatus.STATE_FULL, refusal.status());
            assertTrue(refusal.getMessage().contains("-Xmx"), refusal.getMessage());
            assertEquals(VALUE_BYTES, store.get(key(5_000)).length);
            assertTrue(store.delete(key(0)));
        }
    }

    private static void fill(final KeyValueStore store) {
        final byte[] value = new byte[VALUE_BYTES];
        for (int number = 0; number < Integer.MAX_VALUE; number++) {
            store.put(key(number), value);
        }
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }
}
