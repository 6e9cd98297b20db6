package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.InvocationHandler;
import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertSame;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A typed table finds its indexes and its map through any store or table that an application can have. */
final class TypedTablesTest {
    private static final Index<String, Integer> LENGTH = Index.of("length", KeyCodec.INT, String::length);

    private final Cairn cairn = Cairn.temporary();
    private final List<String> called = new ArrayList<>();

    @AfterEach
    void close() {
        cairn.close();
    }

    private static TypedTable<Long, String> open(final KeyValueStore store) {
        return store.table("names", KeyCodec.LONG, Codec.STRING, List.of(LENGTH));
    }

    /** Like a class of an application that forwards the abstract methods and the named ones. */
    private <T> T wrap(final Class<T> type, final T wrapped, final String... forwarded) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, arguments) -> {
            called.add(method.getName());
            if (method.isDefault() && !Set.of(forwarded).contains(method.getName())) {
                return InvocationHandler.invokeDefault(proxy, method, arguments);
            }
            try {
                return method.invoke(wrapped, arguments);
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        }));
    }

    @Test
    void shouldKeepTheIndexesOutOfTheCodec() {
        final TypedTable<Long, String> names = open(cairn);
        assertSame(KeyCodec.LONG, names.keys());
        assertSame(Codec.STRING, names.values());

        final TypedTable<Long, String> plain = new TypedTable<>(names.raw(), names.keys(), names.values());
        plain.put(1L, "ada");
        assertThrows(IllegalArgumentException.class, () -> plain.by(LENGTH));
        assertEquals(List.of("length"), plain.indexNames());
        assertEquals(List.of(Map.entry(1L, "ada")), names.by(LENGTH).findAll(3));
    }

    @Test
    void shouldCompareViewsByTheirTableCodecsAndIndexes() {
        final TypedTable<Long, String> names = open(cairn);
        final TypedTable<Long, String> plain = new TypedTable<>(names.raw(), KeyCodec.LONG, Codec.STRING);
        final TypedTable<Long, String> same = new TypedTable<>(names.raw(), KeyCodec.LONG, Codec.STRING);

        assertEquals(plain, same);
        assertEquals(plain.hashCode(), same.hashCode());
        assertNotEquals(plain, names);
        assertNotEquals(plain, new TypedTable<>(cairn, KeyCodec.LONG, Codec.STRING));
        assertNotEquals(plain, new TypedTable<>(names.raw(), KeyCodec.INT, Codec.STRING));
        assertNotEquals(plain, new TypedTable<>(names.raw(), KeyCodec.LONG, Codec.BYTES));
    }

    @Test
    void shouldServeAStoreWithATimeoutAndAPinnedOne() {
        open(cairn.withTimeout(Duration.ofMinutes(1))).asMap().put(1L, "ada");
        try (KeyValueStore pinned = cairn.pin()) {
            open(cairn).put(2L, "bob");
            assertEquals(List.of(Map.entry(1L, "ada")), open(pinned).by(LENGTH).findAll(3));
            assertEquals(Map.of(1L, "ada"), new TypedTable<>(pinned.table("names"), KeyCodec.LONG, Codec.STRING).asMap());
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"call", "name"})
    void shouldWorkThroughTheWrapperOfAStore(final String forwarded) {
        final TypedTable<Long, String> names = open(wrap(KeyValueStore.class, cairn, forwarded));
        called.clear();
        names.put(1L, "ada");

        assertEquals(List.of("transaction"), called);
        assertEquals(List.of(Map.entry(1L, "ada")), names.by(LENGTH).findAll(3));
    }

    @ParameterizedTest
    @ValueSource(strings = {"call", "name"})
    void shouldWorkThroughTheWrapperOfATable(final String forwarded) {
        final TypedTable<Long, String> names =
            new TypedTable<>(wrap(KeyValueTable.class, open(cairn).raw(), forwarded), KeyCodec.LONG, Codec.STRING);
        final Map<Long, String> map = names.asMap();
        map.put(1L, "ada");
        called.clear();

        assertEquals("ada", map.get(1L));
        assertTrue(called.contains("get"), called::toString);
        assertTrue(names.dropIndex("length"));
        assertEquals(List.of(), names.indexNames());
    }

    @Test
    void shouldWorkWhenNoWrapperLeadsToATableOfCairn() {
        final KeyValueTable table = wrap(KeyValueTable.class, cairn);
        final KeyValueStore store = (KeyValueStore)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KeyValueStore.class},
            (proxy, method, arguments) -> "table".equals(method.getName()) && arguments.length == 1 ? table :
                method.isDefault() ? InvocationHandler.invokeDefault(proxy, method, arguments) : method.invoke(cairn, arguments));

        store.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.LONG, Codec.STRING).put(1L, "ada");
        assertTrue(called.contains("putAsync"), called::toString);
        assertEquals("ada", new TypedTable<>(table, KeyCodec.LONG, Codec.STRING).asMap().get(1L));
    }

    @Test
    void shouldFailOnlyTheCallsOfAMapWhenItsStoreIsClosed() {
        cairn.close();
        final Map<Long, String> map = new TypedTable<>(cairn, KeyCodec.LONG, Codec.STRING).asMap();
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> map.get(1L)).status());
    }
}
