package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

import static org.junit.jupiter.api.Assertions.assertTrue;

/** A closed store that the application still refers to keeps none of its large buffers. */
@Tag("full")
final class ClosedStoreHeapTest {
    private static final int STORES = 4;

    @Test
    void shouldReleaseThePendingCommandsAndTheBufferOfLongWrites(@TempDir final Path dir) {
        final List<Cairn> closed = new ArrayList<>();
        for (int i = 0; i < STORES; i++) {
            try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).set("durability", "os"))) {
                store.put(new byte[1], new byte[1_500_000]);
                closed.add(store);
            }
        }
        final long withStoresBytes = usedBytes();
        closed.clear();
        final long eachBytes = (withStoresBytes - usedBytes()) / STORES;
        assertTrue(eachBytes < 2_400_000, eachBytes + " bytes");
    }

    /** Several collections, because a collector may leave garbage in place in all but every fourth. */
    private static long usedBytes() {
        long leastBytes = Long.MAX_VALUE;
        for (int i = 0; i < 4; i++) {
            System.gc();
            leastBytes = Math.min(leastBytes, ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed());
        }
        return leastBytes;
    }
}
