package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.math.BigDecimal;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A codec that returns shared constants looks like one that reuses its object. */
final class SharedConstantTest {
    private final Cairn cairn = Cairn.temporary();

    @AfterEach
    void close() {
        cairn.close();
    }

    @Test
    void shouldCompareConstantsWhoseEncodingNeverRepeats() {
        checkMap(Integer.MAX_VALUE, text -> BigDecimal.valueOf(Long.parseLong(text)));
    }

    @Test
    void shouldCompareBoxedNumbersWhoseEncodingRepeatsAtTimes() {
        checkMap(2, Integer::valueOf);
    }

    private <V> void checkMap(final int salts, final Function<String, V> parse) {
        final AtomicInteger calls = new AtomicInteger();
        final Codec<V> salted = Codec.STRING.map(value -> calls.incrementAndGet() % salts + ":" + value, text -> parse.apply(text.split(":")[1]));
        final Map<Integer, V> map = cairn.table("salted", KeyCodec.INT, salted.named("salted")).asMap();
        final V zero = parse.apply("0");
        final V one = parse.apply("1");
        map.putAll(Map.of(1, zero, 2, zero));

        assertTrue(map.containsValue(zero));
        assertFalse(map.containsValue(one));
        assertFalse(map.remove(1, one));
        assertEquals(zero, map.merge(1, zero, (old, given) -> given));
        assertTrue(map.replace(1, zero, one));
        assertTrue(map.remove(1, one));
        assertTrue(map.entrySet().removeIf(row -> true));
        assertEquals(0, map.size());
    }

    @Test
    void shouldNotMatchAForeignValueThatTheCodecEncodesButCannotDecode() {
        final AtomicInteger calls = new AtomicInteger();
        final Codec<Object> codec = Codec.STRING.map(value -> calls.incrementAndGet() + ":" + value, text -> new BigDecimal(text.split(":")[1]));
        final Map<Integer, Object> map = cairn.table("numbers", KeyCodec.INT, codec.named("numbers")).asMap();
        map.put(1, BigDecimal.TEN);

        assertFalse(map.containsValue(List.of("ten")));
        assertFalse(map.remove(1, List.of("ten")));
    }

    @Test
    void shouldTellCollidingValuesApartInAnObjectKnownAsReused() {
        final List<String> reused = Arrays.asList("");
        final Codec<List<String>> codec = Codec.STRING.map(list -> list.get(0), text -> {
            reused.set(0, text);
            return reused;
        });
        final Map<Integer, List<String>> map = cairn.table("words", KeyCodec.INT, codec.named("word")).asMap();
        map.put(1, List.of("Aa"));
        assertTrue(map.containsValue(map.get(1)));

        reused.set(0, "BB");
        assertFalse(map.remove(1, reused));
    }

    @Test
    void shouldMatchAReusedObjectWhoseHashCodeVaries() {
        final List<byte[]> reused = Arrays.asList(new byte[][] {null});
        final Codec<List<byte[]>> codec = Codec.BYTES.map(list -> list.get(0), bytes -> {
            reused.set(0, bytes);
            return reused;
        });
        final Map<Integer, List<byte[]>> map = cairn.table("parts", KeyCodec.INT, codec.named("parts")).asMap();
        map.put(1, List.of(new byte[] {7}));

        assertTrue(map.remove(1, map.get(1)));
    }

    @Test
    void shouldMergeAValueWhoseHashCodeNeverEnds() {
        final List<Object> cyclic = new ArrayList<>();
        cyclic.add(cyclic);
        final Codec<List<Object>> codec = Codec.STRING.map(list -> "cyclic", text -> List.of());
        final Map<Integer, List<Object>> map = cairn.table("cycles", KeyCodec.INT, codec.named("cycle")).asMap();

        map.merge(1, cyclic, (old, given) -> given);
        assertTrue(map.containsKey(1));
    }

    private TypedTable<Integer, List<String>> tags() {
        final Codec<List<String>> codec = Codec.STRING.map(
            list -> String.join(",", list), text -> text.isEmpty() ? Collections.emptyList() : new ArrayList<>(List.of(text.split(","))));
        final TypedTable<Integer, List<String>> table = cairn.table("tags", KeyCodec.INT, codec.named("tags"));
        table.putAll(Map.of(1, List.of("a"), 2, List.of(), 3, List.of()));
        return table;
    }

    @Test
    void shouldKeepSortAndSerializeChangedValuesBesideConstants() throws Exception {
        final List<List<String>> found = tags().multiGet(List.of(1, 2, 3));
        found.get(0).add("b");
        assertEquals(List.of(List.of("a", "b"), List.of(), List.of()), found);
        found.sort(Comparator.comparing(List::size));

        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (ObjectOutputStream out = new ObjectOutputStream(bytes)) {
            out.writeObject(found);
        }
        try (ObjectInputStream in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            assertEquals(List.of(List.of(), List.of(), List.of("a", "b")), in.readObject());
        }
    }

    @Test
    void shouldKeepChangedValuesInAnUnmodifiableScan() {
        final List<Map.Entry<Integer, List<String>>> rows = tags().scan(KeyRange.all());
        rows.get(0).getValue().add("b");

        assertEquals(List.of(Map.entry(1, List.of("a", "b")), Map.entry(2, List.of()), Map.entry(3, List.of())), rows);
        assertThrows(UnsupportedOperationException.class, rows::clear);
    }
}
