package io.cairn.engine.embedded;

import com.sun.management.ThreadMXBean;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.fixture.StoreRig;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.lang.management.ManagementFactory;
import java.nio.file.Path;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Reads that have nothing to wait for, and take few rows. */
final class ShortReadsTest {
    private static final int VALUE_BYTES = 50_000;

    @TempDir
    private Path dir;
    private StoreRig rig;
    private KeyValueStore store;

    @BeforeEach
    void open() {
        rig = StoreRig.embedded(dir, "callers");
        store = rig.store();
        IntStream.range(0, 5).forEach(row -> store.put(StoreRig.bytes(row), new byte[VALUE_BYTES]));
    }

    @AfterEach
    void close() {
        CloseHelper.closeAll(store, rig);
    }

    @Test
    void shouldCountARangeOnAnInterruptedThread() {
        Thread.currentThread().interrupt();
        try {
            assertEquals(3, store.count(KeyRange.all().from(StoreRig.bytes(2))));
        } finally {
            assertTrue(Thread.interrupted());
        }
    }

    @Test
    void shouldCopyOnlyTheValuesThatTheCallerTakes() {
        assertCopiesOneValue(() -> assertTrue(store.page(KeyRange.all().atMost(1)).hasMore()));
        assertCopiesOneValue(() -> {
            try (RowIterator rows = store.iterate(KeyRange.all())) {
                assertEquals(VALUE_BYTES, rows.next().value().length);
                assertTrue(rows.hasNext());
            }
        });
    }

    private static void assertCopiesOneValue(final Runnable read) {
        final ThreadMXBean threads = (ThreadMXBean)ManagementFactory.getThreadMXBean();
        read.run();
        final long before = threads.getCurrentThreadAllocatedBytes();
        read.run();
        assertEquals(1, (threads.getCurrentThreadAllocatedBytes() - before) / VALUE_BYTES);
    }
}
