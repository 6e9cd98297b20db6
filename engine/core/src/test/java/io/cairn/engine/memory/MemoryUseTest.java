package io.cairn.engine.memory;

import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.pipeline.ring.RingMemory;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

/**
 * What an engine and its clients take of the memory of their process, as the kernel counts it.
 */
final class MemoryUseTest {
    private static final Path STATUS = Path.of("/proc/self/status");
    private static final long MIB = 1 << 20;

    @TempDir
    private Path dir;

    @BeforeEach
    void requireCounts() {
        assumeTrue(Files.isReadable(STATUS), "only Linux says what a process takes");
    }

    private static long takenMib() throws IOException {
        return Files.readAllLines(STATUS).stream()
            .filter(line -> line.startsWith("RssAnon:"))
            .mapToLong(line -> Long.parseLong(line.replaceAll("\\D", "")) / 1024)
            .findFirst().orElseThrow();
    }

    @Test
    void shouldTakeMemoryForAStoreAsItIsNeeded() throws IOException {
        final int count = 24;
        final byte[] bytes = new byte[100];
        final List<KeyValueStore> stores = new ArrayList<>();
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("reply.ring.size", "16m");
        try (StorageEngine engine = StorageEngine.launch(context)) {
            engine.keyValueStore().put(bytes, bytes);
            final long before = takenMib();
            for (int i = 0; i < count; i++) {
                stores.add(engine.keyValueStore());
                stores.get(i).put(bytes, bytes);
            }
            final long taken = takenMib() - before;
            assertTrue(taken < count * 16 / 3, taken + " MiB for " + count + " stores that hardly did anything");
            stores.forEach(KeyValueStore::close);
        }
    }

    @Test
    @Tag("full")
    void shouldGiveTheMemoryOfARingBackWhenItIsReleased() throws IOException {
        final int length = 256 << 20;
        final UnsafeBuffer memory = RingMemory.allocate(length, "ring.size");
        memory.setMemory(0, length, (byte)1);
        final long full = takenMib();
        RingMemory.release(memory);
        final long given = full - takenMib();
        assertTrue(given > length / MIB / 2, given + " MiB of " + length / MIB);
        assertEquals(0, memory.getLong(length / 2), "it can still be read");
    }

    @Test
    @Tag("full")
    void shouldSayWhatDoesNotFitWhenARingIsLargerThanTheProcess() {
        final EngineContext context = new EngineContext().dataDirectory(dir).profile("small").set("ingress.ring.size", "1g");
        final String message = assertThrows(EngineException.class, () -> StorageEngine.launch(context)).getMessage();
        assertTrue(message.startsWith("ingress.ring.size asks for 1025 MiB"), message);
        assertTrue(message.contains("-XX:MaxDirectMemorySize"), message);
        assertEquals(1, message.lines().count());
        StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small")).close();
    }
}
