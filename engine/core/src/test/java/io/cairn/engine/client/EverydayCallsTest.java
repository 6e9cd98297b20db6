package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.fixture.Members;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;

@Timeout(60)
final class EverydayCallsTest {
    private final Cairn cairn = Cairn.temporary();

    @AfterEach
    void close() {
        cairn.close();
    }

    @Test
    void shouldIncrementInATransactionAndKeepExpiryAndIndexes() {
        final Index<Long, Boolean> byEven = Index.of("even", KeyCodec.BOOLEAN, number -> number % 2 == 0);
        final TypedTable<String, Long> numbers = cairn.table("numbers", KeyCodec.STRING, Codec.DECIMAL, List.of(byEven));
        numbers.put("timed", 1L, Duration.ofHours(1));
        final Object expiry = numbers.getRow("timed").expiry();

        assertEquals(List.of(5L, 3L, 2L), cairn.speculativeTransaction(tx ->
            List.of(numbers.in(tx).increment("new", 5), numbers.in(tx).increment("new", -2), numbers.in(tx).increment("timed", 1))));

        assertEquals(expiry, numbers.getRow("timed").expiry());
        assertEquals(List.of(Map.entry("new", 3L), Map.entry("timed", 2L)), numbers.by(byEven).scan(KeyRange.all()));
    }

    @Test
    void shouldRefuseAnIncrementAsTheStoreDoes() {
        final TypedTable<String, String> texts = cairn.table("texts", KeyCodec.STRING, Codec.STRING);
        cairn.put(bytes("text"), bytes("+1"));
        cairn.put(bytes("largest"), bytes(Long.MAX_VALUE));

        cairn.runTransaction(tx -> {
            assertEquals(ApplyStatus.NOT_A_NUMBER, assertThrows(KeyValueException.class, () -> tx.increment(bytes("text"), 1)).status());
            assertEquals(ApplyStatus.OVERFLOW, assertThrows(KeyValueException.class, () -> tx.increment(bytes("largest"), 1)).status());
            assertThrows(UnsupportedOperationException.class, () -> texts.in(tx).increment("text", 1));
        });
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCheckTheReadOfAnIncrementThroughAnUncheckedView(final boolean isIndexed) {
        final List<Index<Long, Long>> indexes = isIndexed ? List.of(Index.of("value", KeyCodec.LONG, value -> value)) : List.of();
        final TypedTable<String, Long> numbers = cairn.table("numbers", KeyCodec.STRING, Codec.DECIMAL, indexes);

        try (OpenTransaction tx = cairn.begin()) {
            assertNull(numbers.in(tx).get("n"));
            numbers.increment("n", 10);
            assertThrows(TransactionConflictException.class, () -> {
                assertEquals(1, numbers.in(tx.unchecked()).increment("n", 1));
                tx.commit();
            });
        }
        assertEquals(10, numbers.get("n"));
    }

    @Test
    void shouldIncludeTheUpperBoundAndNothingBeyond() {
        final TypedTable<Long, String> longs = cairn.table("longs", KeyCodec.LONG, Codec.STRING);
        longs.putAll(Map.of(254L, "", 255L, "", 256L, "", Long.MAX_VALUE, ""));
        assertEquals(List.of(254L, 255L), longs.scanKeys(KeyCodec.LONG.through(255L)));
        assertEquals(List.of(Long.MAX_VALUE, 256L), longs.scanKeys(KeyCodec.LONG.betweenInclusive(256L, Long.MAX_VALUE).reversed()));
        assertEquals(List.of(), longs.scanKeys(KeyCodec.LONG.betweenInclusive(256L, 254L)));

        final String longest = "z".repeat(Limits.KEY_BYTES_MAX);
        final TypedTable<String, String> texts = cairn.table("texts", KeyCodec.STRING, Codec.STRING);
        texts.putAll(Map.of("a", "", "b", "", "b\0", "", "bb", "", longest, ""));
        assertEquals(List.of("b"), texts.scanKeys(KeyCodec.STRING.betweenInclusive("b", "b")));
        assertEquals(List.of(), texts.scanKeys(KeyCodec.STRING.through("")));
        assertEquals(5, texts.scanKeys(KeyCodec.STRING.through(longest)).size());
        assertEquals(2, texts.raw().scan(KeyRange.all().through(bytes("b"))).size());
    }

    @Test
    void shouldIncludeAllTuplesThatStartWithTheUpperBound() {
        final KeyCodec<Pair<Boolean, String>> keys = KeyCodec.pair(KeyCodec.BOOLEAN, KeyCodec.STRING);
        final TypedTable<Pair<Boolean, String>, String> flags = cairn.table("flags", keys, Codec.STRING);
        final List<Pair<Boolean, String>> all = List.of(new Pair<>(false, "a"), new Pair<>(false, "ab"), new Pair<>(true, ""));
        all.forEach(key -> flags.put(key, ""));

        assertEquals(all.subList(0, 2), flags.scanKeys(KeyCodec.BOOLEAN.through(false)));
        assertEquals(all.subList(0, 1), flags.scanKeys(keys.through(all.get(0))));
        assertEquals(all, flags.scanKeys(KeyCodec.BOOLEAN.betweenInclusive(false, true)));
        assertThrows(IllegalArgumentException.class, () -> KeyCodec.BOOLEAN.decode(new byte[] {2}));
        final var byText = cairn.table("by-text", KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG), Codec.STRING);
        assertThrows(IllegalArgumentException.class, () -> byText.scan(KeyCodec.STRING.through("a")));
    }

    @Test
    void shouldDeleteNothingWhenTheLimitIsZero() {
        final TypedTable<String, String> typed = cairn.table("typed", KeyCodec.STRING, Codec.STRING);
        typed.put("a", "1");
        final KeyValueTable raw = typed.raw();
        final byte[] open = new byte[0];
        final KeyRange zero = KeyRange.all().atMost(0).from(bytes("a"));

        assertThrows(IllegalArgumentException.class, () -> raw.deleteRange(open, open, 0));
        assertThrows(IllegalArgumentException.class, () -> raw.deleteRangeAsync(open, open, 0));
        assertEquals(0, raw.deleteRange(zero));
        assertEquals(0, typed.deleteRange(zero));
        try (AsyncKeyValue client = cairn.engine().newClient()) {
            assertThrows(IllegalArgumentException.class, () -> client.deleteRange(raw.id(), new Bytes(), new Bytes(), 0));
        }

        assertEquals(1, raw.count());
        assertEquals(new KeyValueTable.RangeRemoval(1, false), raw.deleteRange(open, open, Integer.MAX_VALUE));
    }

    @Test
    void shouldRefuseToScanAPrefixWhenTheLimitIsZero() {
        List.of("a1", "a2").forEach(key -> cairn.put(bytes(key), bytes("")));

        assertThrows(IllegalArgumentException.class, () -> cairn.scan(bytes("a"), 0));
        assertThrows(IllegalArgumentException.class, () -> cairn.scanAsync(bytes("a"), 0));
        assertEquals(2, cairn.scan(bytes("a"), Integer.MAX_VALUE).size());
    }

    @Test
    void shouldDeleteARawRange() {
        List.of("a", "b1", "b2", "b3", "c").forEach(key -> cairn.put(bytes(key), bytes("")));
        final KeyRange range = KeyRange.prefix(bytes("b"));

        assertThrows(IllegalArgumentException.class, () -> cairn.deleteRange(range.reversed().atMost(1)));
        assertThrows(IllegalArgumentException.class, () -> cairn.deleteRange(Index.<String, String>of("i", KeyCodec.STRING, v -> v).equalTo("a")));
        assertEquals(0, cairn.deleteRange(range.atMost(0)));
        assertEquals(1, cairn.deleteRange(range.atMost(1)));
        assertNull(cairn.get(bytes("b1")));
        assertEquals(2, cairn.deleteRange(range));
        assertEquals(2, cairn.count());
    }

    @Test
    void shouldMirrorATypedTableWithItsExpiriesInOneStatement() {
        final TypedTable<Long, String> users = cairn.table("users", KeyCodec.LONG, Codec.STRING);
        final Map<Long, String> cache = new TreeMap<>();
        final KeyValueChanges handler = KeyValueChanges.of(users, cache::put, cache::remove, cache.keySet()::removeIf);
        try (ChangeStream changes = cairn.engine().subscribe(cairn.engine().position())) {
            users.putAll(Map.of(1L, "kept", 2L, "deleted", 3L, "in a range"));
            users.put(4L, "expires", Duration.ofMillis(1));
            users.delete(2L);
            users.deleteRange(KeyCodec.LONG.betweenInclusive(3L, 3L));
            cairn.put(KeyCodec.LONG.encode(9L), bytes("of another table"));
            users.put(5L, "last");

            Members.await(() -> changes.poll(handler, 100) >= 0 && cache.equals(Map.of(1L, "kept", 5L, "last")));
            cairn.dropTable("users");
            Members.await(() -> changes.poll(handler, 100) >= 0 && cache.isEmpty());
        }
    }
}
