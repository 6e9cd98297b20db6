package io.cairn.engine;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.fsm.Limits;
import io.cairn.snapshot.cache.CachedPages;
import io.cairn.snapshot.cache.FramePool;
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
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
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

    @Test
    void shouldSeeAnAsynchronousPutInAShortRange() {
        fill(context(), ROWS);
        for (int row = ROWS; row < ROWS + 100; row++) {
            store.putAsync(key(row), value(row));
            try (RowIterator rows = store.iterate(range(row - 1, 2))) {
                assertRows(rows, row - 1, 2, 1);
            }
        }
    }

    @Test
    void shouldSeeBufferedPutsInAShortRange() {
        fillBeyondCache();
        for (int row = 10 * ROWS; row < 10 * ROWS + 100; row++) {
            store.put(key(row), value(row));
            try (RowIterator rows = store.iterate(range(row - 1, 2))) {
                assertRows(rows, row - 1, 2, 1);
            }
        }
    }

    /** A guard that stayed open would keep the cache from reusing its frames. */
    @Test
    void shouldKeepTheCacheSmallWhenShortIteratorsMiss() {
        final FramePool pool = fillBeyondCache().pool();
        final long before = pool.residentBytes();
        for (int row = 0; row < 10 * ROWS; row += 5) {
            store.iterate(range(row, 5)).close();
        }
        assertTrue(pool.residentBytes() < before + (1 << 20));
    }

    @Test
    void shouldRefuseAShortRangeWhoseBoundIsTooLong() {
        fill(context(), ROWS);
        final KeyRange range = range(100, 5).from(Arrays.copyOf(key(100), Limits.KEY_BYTES_MAX + 1));
        assertThrows(KeyValueException.class, () -> store.iterate(range));
    }

    /** A caller with a timeout could not leave a read from disk, not even that of a branch. */
    @Test
    void shouldTouchNoPageForAShortRangeWhenATimedReadMayMiss() {
        final FramePool pool = fillBeyondCache().pool();
        final LiveReader timed = EngineAccess.localReads(engine, () -> true, false, new LongAdder()).withoutDisk();
        final long before = pool.guardCount();
        for (int row = 0; row < ROWS; row++) {
            assertNull(timed.pageIfShort(store.id(), range(row, 5)));
        }
        assertTrue(pool.guardCount() - before < ROWS);
    }

    private CachedPages fillBeyondCache() {
        fill(context().set("state.cache.size", "512k"), 10 * ROWS);
        engine.takeSnapshot().join();
        return (CachedPages)EngineAccess.tables(engine).arena().memory();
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
