package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.DOUBLE;
import static io.cairn.engine.client.KeyCodec.INSTANT;
import static io.cairn.engine.client.KeyCodec.INT;
import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.client.KeyCodec.STRING;
import static io.cairn.engine.client.KeyCodec.pair;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

final class RangeEncodingTest {
    private static Cairn cairn;

    @BeforeAll
    static void open() {
        cairn = Cairn.temporary();
    }

    @AfterAll
    static void close() {
        cairn.close();
    }

    private static <K> TypedTable<K, String> table(final String name, final KeyCodec<K> codec, final List<K> keys) {
        final TypedTable<K, String> table = cairn.table(name, codec, Codec.STRING);
        keys.forEach(key -> table.put(key, ""));
        return table;
    }

    private static <K> List<K> keys(final TypedTable<K, ?> table, final KeyRange range) {
        return table.scan(range).stream().map(Map.Entry::getKey).toList();
    }

    @Test
    void shouldRefuseARangeOfAnotherEncodingAndDeleteNothing() {
        final TypedTable<Long, String> table = table("refuses", LONG, LongStream.range(0, 10).boxed().toList());
        for (final KeyRange range : List.of(INT.between(0, 5), INT.atLeast(0).reversed(), INT.lessThan(5).atMost(3), INT.startingWith(0),
            DOUBLE.between(0.0, 5.0), STRING.withPrefix("a"), INSTANT.atLeast(Instant.EPOCH), pair(LONG, LONG).atLeast(new Pair<>(1L, 1L)))) {
            assertTrue(assertThrows(IllegalArgumentException.class, () -> table.deleteRange(range)).getMessage()
                .startsWith("table 'refuses' has keys of (long), and this range is for ("));
            assertThrows(IllegalArgumentException.class, () -> table.scan(range));
            assertThrows(IllegalArgumentException.class, () -> cairn.transaction(tx -> table.in(tx).scan(range)));
        }
        assertEquals(10, table.count());
        assertThrows(IllegalArgumentException.class, () -> table("times", INSTANT, List.of()).scan(LONG.lessThan(1_700_000_000_000L)));
    }

    @Test
    void shouldAcceptEqualEncodingsLeadingPartsAndRawRanges() {
        final Pair<Long, String> a = new Pair<>(1L, "a");
        final Pair<Long, String> b = new Pair<>(2L, "b");
        final TypedTable<Pair<Long, String>, String> table = table("accepts", pair(LONG, STRING), List.of(a, b));
        final KeyCodec<Integer> widened = LONG.map(Integer::longValue, Long::intValue);
        assertEquals(List.of(a), keys(table, pair(LONG, STRING).between(a, b)));
        assertEquals(List.of(b), keys(table, pair(widened, KeyCodec.BYTES).atLeast(new Pair<>(2, new byte[0]))));
        assertEquals(List.of(a), keys(table, widened.named("id").lessThan(2)));
        assertEquals(List.of(b), keys(table, LONG.atLeast(2L)));
        assertEquals(List.of(b), keys(table, KeyRange.prefix(LONG.encode(2L))));
    }

    @Test
    void shouldRefusePlainBoundsThatATupleWouldEscape() {
        final Pair<String, Long> key = new Pair<>("a", 1L);
        final TypedTable<Pair<String, Long>, String> table = table("escapes", pair(STRING, LONG), List.of(key));
        assertEquals(List.of(key), keys(table, STRING.between("a", "b")));
        assertEquals(List.of(), keys(table, STRING.lessThan("")));
        assertThrows(IllegalArgumentException.class, () -> table.scan(STRING.atLeast("a\0")));
    }

    @Test
    @Tag("full")
    void shouldOpenATableWithCodecsWhenNoTableCanBeCreated() {
        try (Cairn full = Cairn.temporary()) {
            for (int i = 0; i < Limits.TABLES_MAX; i++) {
                full.createTable("t" + i);
            }
            full.table("t7", LONG, Codec.STRING).put(1L, "a");
            assertEquals("a", full.table("t7", LONG, Codec.STRING).get(1L));
            assertThrows(KeyValueException.class, () -> full.table("another", LONG, Codec.STRING));
        }
    }
}
