package io.cairn.engine.embedded;

import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.engine.embedded.live.LocalCount;
import io.cairn.engine.embedded.live.LocalMultiGet;
import io.cairn.engine.embedded.live.LocalScan;
import io.cairn.engine.embedded.live.ReadAttempt;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.fsm.ReadView;
import io.cairn.fsm.kv.LiveState;
import org.agrona.CloseHelper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.IntStream;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Long reads do their work once. An attempt at a version from before some writes sees what a read sees that these writes overtake. */
final class LongReadsTest {
    private static final int ROWS = 3_000;

    @TempDir
    private Path dir;
    private StorageEngine engine;
    private KeyValueStore store;
    private LiveState state;
    private final NavigableMap<Integer, byte[]> model = new TreeMap<>();
    private final List<byte[]> keys = IntStream.range(0, ROWS).mapToObj(LongReadsTest::key).toList();

    @BeforeEach
    void load() {
        engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os")
            .set("snapshot.trigger.ratio", "0").set("snapshot.trigger.bytes", "0").set("state.cache.size", "256m"));
        store = engine.keyValueStore();
        IntStream.range(0, ROWS).forEach(number -> put(number, new byte[100]));
        state = EngineInternals.storage(engine).state().views().live();
    }

    @AfterEach
    void close() {
        store.close();
        engine.close();
    }

    private static byte[] key(final int number) {
        return ByteBuffer.allocate(Integer.BYTES).putInt(number).array();
    }

    private void put(final int number, final byte[] value) {
        store.put(key(number), value);
        model.put(number, value);
    }

    private static LocalScan scan(final KeyRange range) {
        return new LocalScan(range, KeyBounds.of(range), Integer.MAX_VALUE, true);
    }

    private <T> T attempt(final ReadAttempt<T> read, final long version) {
        return read.read(state, state.tree(store.id()), new TreeMap<>(Arrays::compareUnsigned), version, state.logTimeMs());
    }

    private static void assertRows(final Map<Integer, byte[]> expected, final List<Row> rows) {
        final Iterator<Row> actual = rows.stream().filter(Objects::nonNull).iterator();
        expected.forEach((number, value) -> {
            final Row row = actual.next();
            assertArrayEquals(key(number), row.key());
            assertArrayEquals(value, row.value());
        });
        assertFalse(actual.hasNext());
    }

    @Test
    void shouldNotConflictWithMorePagesOfAnotherTableThanThereAreSharedStamps() {
        final KeyValueTable other = store.createTable("other");
        final long version = state.version();
        IntStream.range(0, 350).forEach(number -> other.put(key(number), new byte[100_000]));

        assertRows(model, attempt(new LocalMultiGet(keys), version));
        assertRows(model, attempt(scan(KeyRange.all()), version).page().rows());
    }

    @Test
    void shouldReadOnlyTheChangedLeavesAgain() {
        final LocalMultiGet multiGet = new LocalMultiGet(keys);
        final LocalScan scan = scan(KeyRange.all());
        final long version = state.version();
        put(ROWS - 200, key(1));
        assertNull(attempt(multiGet, version));
        assertNull(attempt(scan, version));
        put(500, key(2));

        assertRows(model, attempt(multiGet, state.version()));
        assertRows(model, attempt(scan, state.version()).page().rows());
        assertTrue(multiGet.lookupCount() < ROWS + 100, multiGet.lookupCount() + " lookups");
        assertTrue(scan.copyCount() < ROWS + 100, scan.copyCount() + " copies");
    }

    @Test
    void shouldKeepNoRowThatHasExpiredOrIsReplacedInTheBuffer() {
        store.put(key(500), key(0), Duration.ofHours(1));
        final LocalMultiGet multiGet = new LocalMultiGet(keys);
        final LocalScan scan = scan(KeyRange.all());
        final long version = state.version();
        put(ROWS - 200, key(1));
        assertNull(attempt(multiGet, version));
        assertNull(attempt(scan, version));

        final NavigableMap<byte[], byte[]> buffered = new TreeMap<>(Arrays::compareUnsigned);
        buffered.put(key(900), key(2));
        model.put(900, key(2));
        model.remove(500);
        final long laterMs = state.logTimeMs() + Duration.ofHours(2).toMillis();
        assertRows(model, multiGet.read(state, state.tree(store.id()), buffered, state.version(), laterMs));
        assertRows(model, scan.read(state, state.tree(store.id()), buffered, state.version(), laterMs).page().rows());
        assertEquals(ROWS, attempt(new LocalCount(), state.version()));
        assertNull(new LocalCount().read(state, state.tree(store.id()), buffered, state.version(), laterMs));
    }

    @Test
    void shouldReturnOneVersionWhateverHappensBetweenAttempts() {
        final Random random = new Random(1);
        int conflicts = 0;
        for (int round = 0; round < Integer.getInteger("longReads.rounds", 40); round++) {
            final boolean isReversed = random.nextBoolean();
            final LocalMultiGet multiGet = new LocalMultiGet(keys);
            final LocalScan scan = scan(isReversed ? KeyRange.all().reversed() : KeyRange.all());
            // Under a view, pages are copied instead of changed.
            final ReadView view = round % 4 == 0 ? engine.readView() : null;
            for (int left = 3; left >= 0; left--) {
                change(random);
                final long version = state.version();
                final NavigableMap<Integer, byte[]> expected = new TreeMap<>(model);
                if (left > 0) {
                    change(random);
                }
                final List<Row> rows = attempt(multiGet, version);
                final LiveReader.IndexedPage page = attempt(scan, version);
                if (rows != null || left == 0) {
                    assertRows(expected, rows);
                }
                if (page != null || left == 0) {
                    assertRows(isReversed ? expected.descendingMap() : expected, page.page().rows());
                }
                final Long count = attempt(new LocalCount(), version);
                if (count != null || left == 0) {
                    assertEquals(expected.size(), count);
                }
                conflicts += rows == null && page == null ? 1 : 0;
            }
            CloseHelper.close(view);
        }
        assertTrue(conflicts > 20, conflicts + " conflicts");
    }

    private void change(final Random random) {
        final int from = random.nextInt(ROWS - 100);
        if (random.nextInt(6) == 0) {
            final int to = from + 1 + random.nextInt(100);
            store.deleteRange(key(from), key(to));
            model.subMap(from, to).clear();
            return;
        }
        for (int i = random.nextInt(5) == 0 ? 60 : 0; i >= 0; i--) {
            final byte[] value = new byte[random.nextInt(random.nextInt(20) == 0 ? 10_000 : 200)];
            random.nextBytes(value);
            put(from + i, value);
        }
    }
}
