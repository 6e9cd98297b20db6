package io.cairn.engine;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.Stream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

@Timeout(120)
final class LocalIteratorsTest {
    private static final int ROWS = 2_000;

    @TempDir
    private Path dir;
    private StorageEngine engine;
    private KeyValueStore store;

    @AfterEach
    void close() {
        store.close();
        engine.close();
    }

    @ParameterizedTest
    @ValueSource(strings = {"512", "4k", "32k"})
    void shouldHoldNoVersionWhenAShortIteratorIsAbandoned(final String pageSize) {
        fill(context().set("state.page.size", pageSize), ROWS);
        final List<RowIterator> abandoned = new ArrayList<>();
        for (int row = 0; row < ROWS - 15; row += 7) {
            abandoned.add(store.iterate(range(row, 15)));
            abandoned.add(store.iterate(range(row, 15).reversed()));
        }
        abandoned.add(store.iterate(KeyRange.all().after(key(ROWS - 15))));
        abandoned.add(store.iterate(KeyRange.all().after(key(15)).reversed()));
        abandoned.forEach(RowIterator::next);
        assertEquals(0, EngineAccess.tables(engine).arena().pinsHeld());
    }

    @ParameterizedTest
    @ValueSource(ints = {5, 19, 40, 400})
    void shouldReturnTheSameRowsAfterASeekWhenSomeWereCopiedAtTheStart(final int count) {
        fill(context(), ROWS);
        try (RowIterator rows = store.iterate(range(100, count)); RowIterator reversed = store.iterate(range(100, count).reversed())) {
            store.deleteRange(key(0), key(ROWS));
            Arrays.fill(rows.next().value(), (byte)0);
            rows.seek(key(0));
            assertRows(rows, 100, count, 1);
            assertRows(reversed, 99 + count, count - 1, -1);
            reversed.seek(key(102));
            assertRows(reversed, 102, 3, -1);
            assertFalse(rows.hasNext() || reversed.hasNext());
        }
    }

    @Test
    void shouldFindACopiedRowAgainWhenTheCallerHasChangedItsKey() {
        fill(context(), ROWS);
        try (RowIterator rows = store.iterate(range(100, 5))) {
            Arrays.fill(rows.next().key(), (byte)0);
            rows.seek(key(100));
            assertArrayEquals(key(100), rows.next().key());
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {19, 20, 400})
    void shouldReturnTheWholeRangeWhenAnIteratorHasATimeout(final int count) {
        fill(context(), ROWS);
        try (RowIterator rows = store.withTimeout(Duration.ofMinutes(1)).iterate(range(100, count))) {
            store.deleteRange(key(0), key(ROWS));
            assertRows(rows, 100, count, 1);
            assertFalse(rows.hasNext());
        }
    }

    /** A writer that met the pin of a version would copy a page on each level of the tree. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadTheLiveStateOnlyIfTheRangeIsShort(final boolean isReversed) {
        fill(context(), ROWS);
        final LongAdder liveReads = engine.pipeline().counts().localReads;
        for (final int count : new int[] {10, ROWS / 2}) {
            final long before = liveReads.sum();
            try (RowIterator rows = store.iterate(isReversed ? range(100, count).reversed() : range(100, count))) {
                assertRows(rows, isReversed ? 99 + count : 100, count, isReversed ? -1 : 1);
            }
            assertEquals(count == 10 ? 1 : 0, liveReads.sum() - before);
        }
    }

    @Test
    void shouldSendNoQueryWhenAShortIteratorHasATimeout() {
        fill(context(), ROWS);
        final KeyValueStore timed = store.withTimeout(Duration.ofMinutes(1));
        final long queries = engine.pipeline().counts().queries.get();
        for (int row = 0; row < 100; row++) {
            try (RowIterator rows = timed.iterate(range(row, 5))) {
                assertRows(rows, row, 5, 1);
                assertEquals(rows.index(), rows.position().index());
            }
        }
        assertTrue(engine.pipeline().counts().queries.get() - queries < 50);
    }

    @Test
    @Tag("full")
    void shouldWaitForTheRebuiltStateWhenTheFirstRowsAreDamaged() throws IOException {
        fill(context().set("state.cache.size", "512k").set("snapshot.fallback", "true"), 10 * ROWS);
        engine.takeSnapshot().join();
        store.scan(range(7 * ROWS, 3 * ROWS));
        try (Stream<Path> files = Files.walk(dir.resolve("snapshots"));
            RandomAccessFile pages = new RandomAccessFile(files.map(Path::toFile).max(Comparator.comparingLong(f -> f.length())).get(), "rw")) {
            pages.seek(pages.length() / 3);
            pages.write(new byte[600_000]);
            pages.getFD().sync();
        }
        for (int row = 0; row < 10 * ROWS; row += 5) {
            try (RowIterator rows = store.iterate(range(row, 5))) {
                assertRows(rows, row, 5, 1);
            }
        }
        assertTrue(engine.errorCount() > 0);
    }

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os");
    }

    private void fill(final EngineContext context, final int rows) {
        engine = StorageEngine.launch(context);
        store = engine.keyValueStore();
        for (int row = 0; row < rows; ) {
            final WriteBatch batch = new WriteBatch();
            for (final int end = row + 100; row < end; row++) {
                batch.put(key(row), value(row));
            }
            store.write(batch);
        }
    }

    private static void assertRows(final RowIterator rows, final int first, final int count, final int step) {
        for (int i = 0; i < count; i++) {
            assertArrayEquals(value(first + i * step), rows.next().value());
        }
    }

    private static KeyRange range(final int first, final int count) {
        return KeyRange.between(key(first), key(first + count));
    }

    private static byte[] key(final int row) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(row).array();
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[200];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }
}
