package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.KeyValueTable.SizeEstimate;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The ordinary reads of a typed table, {@code putAll}, and what guava-testlib's suite leaves out of {@code asMap}. */
public final class TypedReadsTest {
    private static Cairn cairn;

    @BeforeAll
    static void open() {
        cairn = Cairn.temporary();
    }

    @AfterAll
    static void close() {
        cairn.close();
    }

    public static TreeMap<Long, String> evenKeys(final int count) {
        final TreeMap<Long, String> model = new TreeMap<>();
        LongStream.range(0, count).forEach(i -> model.put(2 * i - 100, "v" + i));
        return model;
    }

    /** Compares a table that holds {@link #evenKeys} with that model. */
    public static void assertReadsLike(final TreeMap<Long, String> model, final TypedTable<Long, String> table) {
        assertEquals(model.firstEntry(), table.first());
        assertEquals(model.lastEntry(), table.last());
        for (final long key : new long[] {Long.MIN_VALUE, -100, -1, 0, 1, model.lastKey(), Long.MAX_VALUE}) {
            assertEquals(model.containsKey(key), table.containsKey(key));
            assertEquals(model.floorEntry(key), table.floor(key));
            assertEquals(model.ceilingEntry(key), table.ceiling(key));
        }
        assertEquals(List.copyOf(model.entrySet()), table.stream(KeyRange.all()).toList());
        assertEquals(List.copyOf(model.tailMap(7L).keySet()), table.scanKeys(LONG.atLeast(7L)));
        assertEquals(model.headMap(8L, false).descendingKeySet().stream().limit(20).toList(),
            table.scanKeys(LONG.lessThan(8L).reversed().atMost(20)));
        assertEquals(List.of(), table.stream(KeyRange.all().atMost(0)).toList());
        assertEquals(List.of(new Row(LONG.encode(-100L), new byte[0])), table.raw().pageKeys(KeyRange.all().atMost(1)).rows());
        assertEquals(new SizeEstimate(10, 10 * (Long.BYTES + 2)), table.estimateSize(LONG.lessThan(-80L)));
        assertEquals(new SizeEstimate(0, 0), table.estimateSize(LONG.between(10L, 0L)));
        assertEquals(model.size(), table.estimateSize().rows());
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "invoker"})
    void shouldReadLikeASortedMapAlsoWhenOpenedReadOnly(final String mode, @TempDir final Path dir) {
        final TreeMap<Long, String> model = evenKeys(Limits.BATCH_OPERATIONS_MAX + 1);
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("threading.mode", mode))) {
            final TypedTable<Long, String> table = store.table("t", LONG, Codec.STRING);
            assertNull(table.first());
            table.putAll(model);
            assertReadsLike(model, table);
        }
        try (KeyValueStore store = Cairn.openReadOnly(new EngineContext().dataDirectory(dir).profile("small"))) {
            final TypedTable<Long, String> table = store.table("t", LONG, Codec.STRING);
            assertReadsLike(model, table);
            assertEquals(ReplyStatus.READ_ONLY, assertThrows(KeyValueException.class, () -> table.putAll(model)).status());
        }
    }

    @Test
    void shouldSplitRowsAtTheStoresLimitOnACommand(@TempDir final Path dir) {
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.record.max", "64k"))) {
            final byte[] reused = new byte[20_000];
            final long expiryMs = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
            store.putAll(() -> IntStream.range(0, 60).mapToObj(i -> {
                reused[0] = (byte)i;
                return new Row(new byte[] {(byte)(i % 50)}, reused, expiryMs);
            }).iterator());
            final List<Row> rows = store.scan(KeyRange.all());
            assertEquals(IntStream.range(0, 50).map(i -> i < 10 ? i + 50 : i).boxed().toList(),
                rows.stream().map(row -> (int)row.value()[0]).toList());
            assertEquals(expiryMs, rows.get(49).expiryMs());
            assertThrows(KeyValueException.class, () -> store.putAll(Map.of(new byte[] {99}, new byte[1 << 16])));
        }
    }

    @Test
    void shouldWriteTheLargestRowThatAPutAccepts(@TempDir final Path dir) {
        try (Cairn store = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.record.max", "64k"))) {
            final byte[] key = new byte[2_000];
            final byte[] value = IntStream.iterate((64 << 10) - key.length, length -> length - 1).mapToObj(byte[]::new)
                .filter(candidate -> store.putAsync(key, candidate).handle((index, refusal) -> refusal == null).join()).findFirst().orElseThrow();
            assertThrows(KeyValueException.class, () -> store.write(new WriteBatch().put(key, value)));
            store.delete(key);
            store.putAll(List.of(new Row(new byte[] {1}, key), new Row(key, value), new Row(new byte[] {2}, key)));
            assertEquals(new Row(key, value), store.getRow(key));
            assertEquals(3, store.count());
            final long expiryMs = System.currentTimeMillis() + Duration.ofDays(1).toMillis();
            store.putAll(List.of(new Row(key, value, expiryMs)));
            final long lateMs = store.getRow(key).expiryMs() - expiryMs;
            assertTrue(lateMs >= 0 && lateMs < Duration.ofHours(1).toMillis(), lateMs + " ms late");
        }
    }

    @Test
    void shouldGiveAllRowsATimeToLive() {
        final TypedTable<Long, String> table = cairn.table("ttl", LONG, Codec.STRING);
        table.putAll(List.of(Map.entry(1L, "a"), Map.entry(1L, "b")), Duration.ofDays(1));
        assertEquals("b", table.get(1L));
        assertNotNull(table.getRow(1L).expiry());
        assertEquals(new SizeEstimate(1, Long.BYTES + 1), table.estimateSize());
    }

    @Test
    void shouldNavigateAroundKeysThatCannotBeStored() {
        final ConcurrentNavigableMap<String, String> map = cairn.table("edges", KeyCodec.STRING, Codec.STRING).asMap();
        final String longest = "m".repeat(Limits.KEY_BYTES_MAX);
        map.putAll(Map.of("a", "", longest, "", "z", ""));
        assertNull(map.get(""));
        assertNull(map.remove(longest + "m"));
        assertNull(map.floorKey(""));
        assertEquals("a", map.higherKey(""));
        assertEquals(longest, map.floorKey(longest));
        assertEquals(longest, map.lowerKey(longest + "m"));
        assertEquals("z", map.higherKey(longest));
        assertEquals("z", map.ceilingKey(longest + "m"));
        assertThrows(IllegalArgumentException.class, () -> map.put("", ""));
        assertThrows(IllegalArgumentException.class, () -> map.headMap("b").put("b", ""));
        assertThrows(IllegalArgumentException.class, () -> map.headMap("b").tailMap("c"));
    }

    @Test
    void shouldUpdateValuesThatHaveNoEquals() {
        final ConcurrentNavigableMap<Long, byte[]> map = cairn.table("arrays", LONG, Codec.BYTES).asMap();
        map.put(1L, new byte[] {1});
        assertFalse(map.replace(1L, new byte[] {9}, new byte[] {2}));
        assertTrue(map.replace(1L, new byte[] {1}, new byte[] {2}));
        map.compute(1L, (key, value) -> {
            Arrays.fill(value, (byte)3);
            return value;
        });
        assertArrayEquals(new byte[] {3}, map.get(1L));
        assertTrue(map.remove(1L, new byte[] {3}));
    }

    @Test
    void shouldLoseNoUpdateAndPollEachEntryOnce() {
        final ConcurrentNavigableMap<Long, Long> map = cairn.table("counts", LONG, Codec.DECIMAL).asMap();
        LongStream.range(0, 1_000).parallel().forEach(i -> map.merge(i % 100, 1L, Long::sum));
        assertEquals(LongStream.range(0, 100).mapToObj(key -> Map.entry(key, 10L)).toList(),
            IntStream.range(0, 100).parallel().mapToObj(i -> map.pollFirstEntry()).sorted(Map.Entry.comparingByKey()).toList());
        assertTrue(map.isEmpty());
    }
}
