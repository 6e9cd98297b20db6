package io.cairn.streams;

import io.cairn.fsm.page.Tables;
import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.apache.kafka.streams.state.WindowStore;
import org.apache.kafka.streams.state.internals.WindowKeySchema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

/** Changelog batches that are large enough to be applied on another thread. */
class RestoreTest {
    private static final String NAME = "store";
    private static final int RECORDS = 500;
    private static final Duration MINUTE = Duration.ofMinutes(1);

    @TempDir
    private Path directory;

    private static byte[] bytes(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    @Test
    void shouldShowEveryCallTheBatchesBeforeItInTheirOrder() {
        final StoreBench bench = new StoreBench(directory, Map.of());
        final KeyValueStore<Bytes, byte[]> store = bench.openLogged(CairnStores.keyValueStore(NAME).get());
        final SplittableRandom random = new SplittableRandom(7);
        final Map<Bytes, Bytes> expected = new HashMap<>();
        int offset = 0;
        for (int round = 0; round < 60; round++) {
            final List<KeyValue<byte[], byte[]>> batch = new ArrayList<>();
            for (int i = random.nextInt(5) == 0 ? 3 : RECORDS; i > 0; i--) {
                final byte[] key = bytes(random.nextInt(RECORDS));
                final byte[] value = random.nextInt(4) == 0 ? null : bytes(offset);
                batch.add(KeyValue.pair(key, value));
                expected.compute(Bytes.wrap(key), (same, before) -> Bytes.wrap(value));
                offset++;
            }
            bench.restore(store, batch);
            if (round % 7 == 0) {
                final KeyValue<byte[], byte[]> last = batch.get(batch.size() - 1);
                assertArrayEquals(last.value, store.get(Bytes.wrap(last.key)));
            }
        }
        StoreBench.commit(store, offset);
        store.close();

        assertEquals(offset, bench.openLogged(store).committedOffset(StoreBench.CHANGELOG));
        final Map<Bytes, Bytes> found = new HashMap<>();
        try (KeyValueIterator<Bytes, byte[]> all = store.all()) {
            all.forEachRemaining(entry -> found.put(entry.key, Bytes.wrap(entry.value)));
        }
        assertEquals(expected, found);
        store.close();
    }

    private static List<KeyValue<byte[], byte[]>> windows(final int firstKey) {
        final List<KeyValue<byte[], byte[]>> batch = new ArrayList<>();
        for (int key = firstKey; key < firstKey + RECORDS; key++) {
            batch.add(KeyValue.pair(WindowKeySchema.toStoreKeyBinary(Bytes.wrap(bytes(key)), 0, 0).get(), bytes(key)));
        }
        return batch;
    }

    @Test
    void shouldNeverCommitTheOffsetOfABatchThatFailed() {
        final StoreBench bench = new StoreBench(directory, Map.of());
        final WindowStore<Bytes, byte[]> store = bench.openLogged(CairnStores.windowStore(NAME, MINUTE, MINUTE, false).get());
        bench.restore(store, windows(0));
        StoreBench.commit(store, RECORDS);
        store.close();

        final List<KeyValue<byte[], byte[]>> batch = windows(RECORDS);
        // Too short for the key of a window.
        batch.add(KeyValue.pair(new byte[1], new byte[1]));
        bench.restore(bench.openLogged(store), batch);
        assertThrows(ProcessorStateException.class, () -> StoreBench.commit(store, 2 * RECORDS));
        assertThrows(ProcessorStateException.class, () -> bench.restore(store, windows(0)));
        assertThrows(ProcessorStateException.class, () -> store.fetch(Bytes.wrap(bytes(0)), 0));
        store.close();

        assertEquals(RECORDS, bench.openLogged(store).committedOffset(StoreBench.CHANGELOG));
        assertArrayEquals(bytes(RECORDS - 1), store.fetch(Bytes.wrap(bytes(RECORDS - 1)), 0));
        assertNull(store.fetch(Bytes.wrap(bytes(RECORDS)), 0));
        store.close();
    }

    @Test
    void shouldHaveASnapshotDueOnlyOnceRestoredRecordsHaveTheirOffset() {
        final StreamsSettings settings = StreamsSettings.fromConfig(Map.of(StreamsSettings.CHANGED_BYTES_KEY, "1000"));
        final StorePages pages = new StorePages(NAME, settings, new Tables(SharedCache.newArena(settings.memoryBytes())), true);
        pages.restore(() -> pages.put(pages.table("entries"), bytes(1), new byte[2_000]));
        assertNull(pages.versionToSnapshot(StorePages.SnapshotMode.DUE));
        pages.commit(Map.of(StoreBench.CHANGELOG, 0L), new byte[1]);
        final StorePages.Version version = pages.versionToSnapshot(StorePages.SnapshotMode.DUE);
        assertNotNull(version);
        version.pin().release();
        pages.free();
    }
}
