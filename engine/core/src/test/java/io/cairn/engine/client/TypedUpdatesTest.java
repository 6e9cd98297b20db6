package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import net.openhft.chronicle.bytes.BytesMarshallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Updates of values whose format has changed, and of contended keys. */
@Timeout(120)
final class TypedUpdatesTest {
    private final Cairn cairn = Cairn.temporary();

    private record Point(int x) implements BytesMarshallable {
    }

    private static final class Route implements BytesMarshallable {
        private final List<Point> points = new ArrayList<>();
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    @Test
    void shouldKeepAFieldThatTheCodecIgnoresInARawCompareAndSet() {
        final Codec<String> firstField = Codec.STRING.<String>map(text -> text, text -> text.split(",")[0]).named("string");
        final TypedTable<Long, String> older = cairn.table("users", LONG, firstField);
        final TypedTable<Long, String> newer = cairn.table("users", LONG, Codec.STRING);
        older.put(1L, "ada");
        assertTrue(older.raw().compareAndSet(LONG.encode(1L), firstField.encode(older.get(1L)), firstField.encode("eve")));
        newer.put(1L, "eve,London");
        assertFalse(older.raw().compareAndSet(LONG.encode(1L), firstField.encode(older.get(1L)), firstField.encode("bob")));
        assertEquals("eve,London", newer.get(1L));
    }

    @Test
    void shouldCompareAndSetAValueOfAnOlderFormat() {
        final Codec<String> withField = Codec.STRING.<String>map(text -> text, text -> text.contains(",") ? text : text + ",0").named("string");
        for (final List<Index<String, String>> indexes : List.of(List.<Index<String, String>>of(),
            List.of(Index.<String, String>of("all", KeyCodec.STRING, text -> text)))) {
            cairn.table("users", LONG, Codec.STRING).put(1L, "ada");
            final TypedTable<Long, String> users = cairn.table("users", LONG, withField, indexes);
            assertFalse(users.compareAndSet(1L, "bob,0", "bob,1"));
            assertTrue(users.compareAndSet(1L, users.get(1L), "ada,1"));
            assertEquals("ada,1", users.get(1L));
        }
    }

    @Test
    void shouldLogAboutOneEntryForEachMergeOfAContendedKey() {
        final TypedTable<Long, Long> counts = cairn.table("counts", LONG, Codec.DECIMAL);
        final long first = counts.put(1L, 0L);
        IntStream.range(0, 16).mapToObj(thread -> CompletableFuture.runAsync(() -> IntStream.range(0, 50).forEach(
            i -> counts.asMap().merge(1L, 1L, (old, one) -> {
                Thread.yield();
                return old + one;
            })), task -> new Thread(task).start())).toList().forEach(CompletableFuture::join);
        assertEquals(800, counts.get(1L));
        // A call may lose once, before it has queued for the key.
        final long entries = counts.put(1L, 0L) - first;
        assertTrue(entries <= 2 * 800, entries + " entries");
    }

    @Test
    void shouldUpdateAMapFromItsOwnFunction() {
        final Map<Long, Long> counts = cairn.table("counts", LONG, Codec.DECIMAL).asMap();
        counts.compute(1L, (key, old) -> counts.merge(2L, 5L, Long::sum));
        assertEquals(Map.of(1L, 5L, 2L, 5L), counts);
    }

    @Test
    void shouldRefuseToMarshalARecord() {
        assertThrows(IllegalArgumentException.class, () -> Codec.marshallable(() -> new Point(0)).encode(new Point(1)));
        assertTrue(assertThrows(IllegalArgumentException.class, () -> Codec.marshallable(Route::new).encode(new Route())).getMessage()
            .contains("record " + Point.class.getName()));
    }
}
