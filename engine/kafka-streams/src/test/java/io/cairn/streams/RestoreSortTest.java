package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.errors.ProcessorStateException;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Restores of about twice the cache. */
@Tag("full")
class RestoreSortTest {
    private static final int RECORDS = 60_000;

    @TempDir
    private Path directory;

    private final KeyValueStore<Bytes, byte[]> store = CairnStores.keyValueStore("store").get();
    /** Keys repeat, a few are too long to sort, and a tenth of the records are tombstones. */
    private final int[] keys = new SplittableRandom(1).ints(RECORDS, 0, 2 * RECORDS).toArray();

    private KeyValue<byte[], byte[]> record(final int offset) {
        final byte[] key = ByteBuffer.allocate(offset == RECORDS * 2 / 3 ? 60_000 : Integer.BYTES).putInt(keys[offset]).array();
        return KeyValue.pair(key, offset % 10 == 0 ? null : ByteBuffer.allocate(700).putInt(offset).array());
    }

    private StoreBench open() {
        final StoreBench bench = new StoreBench(directory, Map.of(StreamsSettings.MEMORY_KEY, Long.toString(StreamsSettings.MEMORY_MIN)));
        bench.openLogged(store);
        return bench;
    }

    /** Commits after each batch, of which some are small. */
    private void restore(final StoreBench bench, final int from) {
        for (int offset = from; offset < RECORDS;) {
            final List<KeyValue<byte[], byte[]>> batch = new ArrayList<>();
            for (int i = offset % 3 == 0 ? 7 : 500; i > 0 && offset < RECORDS; i--) {
                batch.add(record(offset++));
            }
            bench.restore(store, batch);
            StoreBench.commit(store, offset);
        }
    }

    private void assertHoldsTheWholeChangelog() {
        final Map<Bytes, Integer> expected = new HashMap<>();
        for (int offset = 0; offset < RECORDS; offset++) {
            final KeyValue<byte[], byte[]> record = record(offset);
            expected.compute(Bytes.wrap(record.key), (key, before) -> record.value == null ? null : ByteBuffer.wrap(record.value).getInt());
        }
        final Map<Bytes, Integer> found = new HashMap<>();
        try (KeyValueIterator<Bytes, byte[]> all = store.all()) {
            all.forEachRemaining(entry -> found.put(entry.key, ByteBuffer.wrap(entry.value).getInt()));
        }
        assertTrue(expected.equals(found), () -> found.size() + " keys, " + expected.size() + " expected");
        assertEquals(RECORDS, store.committedOffset(StoreBench.CHANGELOG));
    }

    private Path spillFile() throws IOException {
        try (Stream<Path> descriptors = Files.list(Path.of("/proc/self/fd"))) {
            return descriptors.filter(descriptor -> {
                try {
                    return Files.readSymbolicLink(descriptor).toString().startsWith(directory.resolve(".cairn-spill").toString());
                } catch (final IOException closedMeanwhile) {
                    return false;
                }
            }).findAny().orElse(null);
        }
    }

    @Test
    void shouldShowTheNextReadEveryHeldRecord() throws IOException {
        restore(open(), 0);
        assertTrue(spillFile() != null);
        assertHoldsTheWholeChangelog();
        assertEquals(null, spillFile());
        store.close();
    }

    @Test
    void shouldNeverStoreTheOffsetOfARecordThatWasLostWithItsSpillFile() throws IOException {
        restore(open(), 0);
        try (RandomAccessFile file = new RandomAccessFile(spillFile().toFile(), "rw")) {
            file.seek(file.length() - Long.BYTES);
            file.writeLong(-1);
        }
        assertThrows(ProcessorStateException.class, () -> store.get(Bytes.wrap(new byte[1])));
        store.close();

        final StoreBench bench = open();
        final Long offset = store.committedOffset(StoreBench.CHANGELOG);
        assertTrue(offset < RECORDS, offset::toString);
        restore(bench, offset.intValue());
        store.close();
        open();
        assertHoldsTheWholeChangelog();
        store.close();
    }
}
