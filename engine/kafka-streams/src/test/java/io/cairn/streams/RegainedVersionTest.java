package io.cairn.streams;

import org.apache.kafka.common.utils.Bytes;
import org.apache.kafka.streams.state.KeyValueIterator;
import org.apache.kafka.streams.state.KeyValueStore;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Map;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

/** An iterator that lost its version, and has pinned it again because no row had changed. */
class RegainedVersionTest {
    private static final int ROWS = 1_000;

    @TempDir
    private Path directory;

    @Test
    void shouldKeepItsRowsWhenTheStoreChangesAfterwards() {
        final KeyValueStore<Bytes, byte[]> store = new StoreBench(directory, Map.of()).open(CairnStores.keyValueStore("users").get());
        IntStream.range(0, ROWS).forEach(row -> store.put(key(row), new byte[1]));
        try (KeyValueIterator<Bytes, byte[]> oldest = store.all()) {
            IntStream.range(0, PinnedIterators.COUNT_MAX).forEach(i -> store.all());
            IntStream.range(0, ROWS / 10).forEach(row -> assertEquals(key(row), oldest.next().key));
            store.delete(key(ROWS - 1));
            IntStream.range(ROWS / 10, ROWS).forEach(row -> assertEquals(key(row), oldest.next().key));
            assertFalse(oldest.hasNext());
        }
        store.close();
    }

    private static Bytes key(final int row) {
        return Bytes.wrap(Integer.toString(ROWS + row).getBytes());
    }
}
