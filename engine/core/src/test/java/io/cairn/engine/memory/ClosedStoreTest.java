package io.cairn.engine.memory;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Tag("full")
final class ClosedStoreTest {
    private static final int STORES = 10;
    private static final byte[] KEY = {1};

    private static long heapBytes() {
        System.gc();
        return ManagementFactory.getMemoryMXBean().getHeapMemoryUsage().getUsed();
    }

    /** Measures what dropping the references frees, so that other users of the heap hardly matter. */
    @Test
    void shouldFreeItsLargestBuffersAndStillRefuseCalls(@TempDir final Path dir) {
        final List<Cairn> closed = new ArrayList<>();
        for (int i = 0; i < STORES; i++) {
            try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).set("durability", "os"))) {
                store.put(KEY, KEY);
                store.estimateSize();
                closed.add(store);
            }
        }
        for (final Consumer<Cairn> call : List.<Consumer<Cairn>>of(store -> store.get(KEY), store -> store.put(KEY, KEY), Cairn::count)) {
            assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> call.accept(closed.get(0))).status());
        }

        final long held = heapBytes();
        closed.clear();
        final long bytesEach = (held - heapBytes()) / STORES;

        assertTrue(bytesEach < 800 << 10, bytesEach + " bytes");
    }
}
