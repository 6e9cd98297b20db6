package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.ToLongFunction;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Every call that takes a time to live refuses zero, and can store a key that never expires. */
final class ZeroTimeToLiveTest {
    private static final byte[] KEY = KeyCodec.STRING.encode("k");
    private static final byte[] VALUE = {'v'};

    private final UnsafeBuffer key = new UnsafeBuffer(KEY);
    private final UnsafeBuffer value = new UnsafeBuffer(VALUE);
    @TempDir
    private Path dir;
    private Cairn cairn;

    @BeforeEach
    void open() {
        cairn = Cairn.open(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    @Test
    void shouldRefuseZeroInEveryCallOfARawTable() {
        final KeyValueTable table = cairn.createTable("raw");
        final Map<String, Consumer<Duration>> calls = new LinkedHashMap<>();
        calls.put("put", ttl -> table.put(KEY, VALUE, ttl));
        calls.put("put of buffers", ttl -> table.put(key, 0, KEY.length, value, 0, 1, ttl));
        calls.put("putAsync", ttl -> table.putAsync(KEY, VALUE, ttl).join());
        calls.put("putIfAbsent", ttl -> table.putIfAbsent(KEY, VALUE, ttl));
        calls.put("putIfAbsentAsync", ttl -> table.putIfAbsentAsync(KEY, VALUE, ttl).join());
        calls.put("compareAndSet", ttl -> table.compareAndSet(KEY, null, VALUE, ttl));
        calls.put("batch", ttl -> cairn.write(new WriteBatch().put(table.id(), KEY, VALUE, ttl)));
        calls.put("transaction", ttl -> cairn.runTransaction(tx -> tx.table(table).put(KEY, VALUE, ttl)));
        calls.put("transaction of buffers", ttl -> cairn.runTransaction(tx -> tx.table(table).put(key, 0, KEY.length, value, 0, 1, ttl)));
        calls.put("loader", ttl -> {
            try (BulkLoader loader = cairn.bulkLoader()) {
                loader.put(table, KEY, VALUE, ttl);
                loader.finish();
            }
        });
        check(table, calls);
    }

    @Test
    void shouldRefuseZeroInEveryCallOfATypedTableWithAndWithoutIndexes() {
        final Index<String, Integer> byLength = Index.of("length", KeyCodec.INT, String::length);
        for (final TypedTable<String, String> table : List.of(
            cairn.table("plain", KeyCodec.STRING, Codec.STRING), cairn.table("indexed", KeyCodec.STRING, Codec.STRING, List.of(byLength)))) {
            check(table.raw(), Map.of(
                "put", ttl -> table.put("k", "v", ttl),
                "putAll", ttl -> table.putAll(List.of(Map.entry("k", "v")), ttl),
                "putIfAbsent", ttl -> table.putIfAbsent("k", "v", ttl),
                "transaction", ttl -> cairn.runTransaction(tx -> table.in(tx).put("k", "v", ttl))));
            assertThrows(IllegalArgumentException.class, () -> table.compareAndSet("k", "other", "v", Duration.ZERO));
        }
    }

    private static void check(final KeyValueTable table, final Map<String, Consumer<Duration>> calls) {
        calls.forEach((name, call) -> {
            for (final Duration tooShort : List.of(Duration.ZERO, Duration.ofNanos(999_999), Duration.ofSeconds(-1))) {
                final String message = assertThrows(IllegalArgumentException.class, () -> call.accept(tooShort), name).getMessage();
                assertTrue(message.contains("TimeToLive.NONE"), message);
                assertNull(table.get(KEY), name);
            }
            for (final Duration never : List.of(TimeToLive.NONE, ChronoUnit.FOREVER.getDuration())) {
                call.accept(never);
                assertEquals(Long.MAX_VALUE, table.getRow(KEY).expiryMs(), name);
                table.delete(KEY);
            }
        });
    }

    @Test
    void shouldRefuseZeroMillisecondsInTheAllocationFreeCalls() {
        final Bytes keyBytes = new Bytes().wrap(key, 0, KEY.length);
        final Bytes valueBytes = new Bytes().wrap(value, 0, 1);
        try (AsyncKeyValue client = cairn.engine().newClient()) {
            final List<ToLongFunction<Long>> calls = List.of(
                ttlMs -> client.putIfAbsent(0, keyBytes, valueBytes, ttlMs),
                ttlMs -> client.put(0, keyBytes, valueBytes, ttlMs),
                ttlMs -> client.compareAndSet(0, keyBytes, valueBytes, valueBytes, ttlMs),
                ttlMs -> cairn.write(new WriteBatch().put(0, key, 0, KEY.length, value, 0, 1, ttlMs)).index());
            for (final ToLongFunction<Long> call : calls) {
                assertThrows(IllegalArgumentException.class, () -> call.applyAsLong(0L));
                assertEquals(0, client.inFlight());
                assertTrue(call.applyAsLong(NO_EXPIRY) >= 0);
                while (client.inFlight() > 0) {
                    client.poll((id, status, index, body, offset, length) -> assertEquals(0, status), 1);
                }
                assertNotNull(cairn.get(KEY));
                assertEquals(Long.MAX_VALUE, cairn.getRow(KEY).expiryMs());
                cairn.put(KEY, VALUE, Duration.ofDays(1));
            }
        }
    }
}
