package io.cairn.engine.client;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.KeyCodec.Pair;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.ReleaseFixture;
import io.cairn.engine.fixture.StoreRig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertInstanceOf;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Programs that use typed tables alone, embedded and remote. */
@Timeout(120)
final class TypedProgramsTest {
    private static final KeyCodec<Pair<String, Long>> BY_STATE = KeyCodec.pair(KeyCodec.STRING, KeyCodec.LONG);
    private static final KeyCodec<Pair<Long, String>> BY_USER = KeyCodec.pair(KeyCodec.LONG, KeyCodec.STRING);

    @TempDir
    private Path dir;

    @Test
    void shouldRunEmbedded() {
        try (Cairn cairn = Cairn.temporary(); ChangeStream changes = cairn.engine().subscribe(1)) {
            runAll(cairn, changes);
        }
    }

    @Test
    @Tag("full")
    void shouldRunRemote() {
        try (StoreRig rig = StoreRig.remote(dir, 3); KeyValueStore store = rig.store(); ChangeStream changes = rig.client.subscribe(1)) {
            runAll(store, changes);
            store.createTable("untyped");
            try (CairnClient client = CairnClient.connect(rig.members.context().readFrom(ReadFrom.ANY));
                KeyValueStore reader = client.keyValueStore()) {
                assertEquals(20, reader.table("tasks", KeyCodec.LONG, Codec.STRING).count());
                assertEquals(0, reader.table("untyped", KeyCodec.LONG, Codec.STRING).count());
                assertThrows(IllegalArgumentException.class, () -> reader.table("tasks", KeyCodec.DOUBLE, Codec.STRING));
            }
        }
    }

    private static void runAll(final KeyValueStore store, final ChangeStream changes) {
        runJobQueue(store);
        runSessionStore(store);
        checkPrefixes(store);
        checkMirror(store, changes);
    }

    private static void runJobQueue(final KeyValueStore store) {
        final TypedTable<String, Long> ids = store.table("ids", KeyCodec.STRING, Codec.DECIMAL);
        final TypedTable<Long, String> tasks = store.table("tasks", KeyCodec.LONG, Codec.STRING);
        final TypedTable<Pair<String, Long>, String> index = store.table("by-state", BY_STATE, Codec.STRING);
        for (int i = 0; i < 20; i++) {
            final long id = ids.increment("job", 1);
            store.transaction(tx -> {
                tasks.in(tx).put(id, "task " + id);
                index.in(tx).put(new Pair<>("waiting", id), "");
                return null;
            });
        }
        assertEquals(List.of(), claim(store, index, 0));
        assertEquals(LongStream.rangeClosed(1, 20).boxed().toList(),
            IntStream.range(0, 8).parallel().boxed().flatMap(worker -> claim(store, index, 3).stream()).sorted().toList());
        assertEquals(Arrays.asList("task 2", null, "task 1"), tasks.multiGet(List.of(2L, 99L, 1L)));
        assertThrows(UnsupportedOperationException.class, () -> tasks.increment(1L, 1));

        final KeyRange running = KeyCodec.STRING.startingWith("running");
        assertEquals(List.of(), index.scan(running.atMost(0).reversed().from(new byte[0])));
        assertEquals(List.of(), index.scan(running.atMost(0).atMost(1)));
        try (TypedTable.EntryIterator<Pair<String, Long>, String> none = index.iterate(running.atMost(0));
            TypedTable.EntryIterator<Pair<String, Long>, String> all = index.iterate(running)) {
            none.seek(new Pair<>("running", 1L));
            assertFalse(none.hasNext());
            assertEquals(0, index.deleteRange(running.atMost(0)));
            assertEquals(2, index.deleteRange(running.after(BY_STATE.encode(new Pair<>("running", 18L)))));
            assertEquals(3, index.deleteRange(running.reversed().after(BY_STATE.encode(new Pair<>("running", 4L)))));
            assertEquals(5, index.deleteRange(running.atMost(5)));
            assertThrows(IllegalArgumentException.class, () -> index.deleteRange(running.reversed().atMost(5)));
            all.seek(new Pair<>("running", 20L));
            assertEquals(20, all.next().getKey().second());
        }
        assertEquals(LongStream.rangeClosed(9, 18).boxed().toList(), index.scan(running).stream().map(row -> row.getKey().second()).toList());
    }

    private static List<Long> claim(final KeyValueStore store, final TypedTable<Pair<String, Long>, String> index, final int slots) {
        return store.transaction(tx -> {
            final List<Long> claimed = new ArrayList<>();
            for (final Map.Entry<Pair<String, Long>, String> job : index.in(tx).scan(KeyCodec.STRING.startingWith("waiting").atMost(slots))) {
                index.in(tx).delete(job.getKey());
                index.in(tx).put(new Pair<>("running", job.getKey().second()), "");
                claimed.add(job.getKey().second());
            }
            index.in(tx).put(new Pair<>("polled", 0L), "");
            return claimed;
        });
    }

    private static void runSessionStore(final KeyValueStore store) {
        final TypedTable<Pair<Long, String>, String> sessions = store.table("sessions", BY_USER, Codec.STRING);
        final Pair<Long, String> phone = new Pair<>(7L, "phone/1");
        final Pair<Long, String> brief = new Pair<>(7L, "kiosk");
        assertTrue(sessions.putIfAbsent(phone, "cart", Duration.ofHours(1)));
        assertTrue(sessions.compareAndSet(new Pair<>(8L, "phone/1"), null, "other"));
        final Instant expiry = sessions.getRow(phone).expiry();
        store.transaction(tx -> {
            sessions.in(tx).putKeepingExpiry(phone, sessions.in(tx).getRow(phone).value() + "+milk");
            return null;
        });
        assertEquals(new TypedTable.Row<>(phone, "cart+milk", expiry), sessions.getRow(phone));
        assertFalse(sessions.compareAndSet(phone, "cart", "stale", Duration.ofHours(2)));
        assertTrue(sessions.compareAndSet(phone, "cart+milk", "paid", Duration.ofHours(2)));
        assertTrue(sessions.getRow(phone).expiry().isAfter(expiry));
        sessions.put(brief, "", Duration.ofMillis(1));
        Members.await(() -> sessions.getRow(brief) == null);
        assertEquals(List.of(Map.entry(phone, "paid")), sessions.scan(BY_USER.withPrefix(new Pair<>(7L, "ph"))));
        assertEquals(1, sessions.deleteRange(KeyCodec.LONG.startingWith(7L)));
        assertEquals(1, sessions.count());
        assertNull(sessions.getRow(new Pair<>(8L, "phone/1")).expiry());
    }

    private static void checkPrefixes(final KeyValueStore store) {
        final TypedTable<String, String> plain = store.table(KeyValueStore.DEFAULT_TABLE, KeyCodec.STRING, Codec.STRING);
        final KeyCodec<Pair<String, String>> pairs = KeyCodec.pair(KeyCodec.STRING, KeyCodec.STRING);
        final TypedTable<Pair<String, String>, String> tuples = store.table("tuples", pairs, Codec.STRING);
        final List<String> texts = List.of("a", "a\0", "a\0b", "ab", "b", "é");
        for (final String text : texts) {
            plain.put(text, text);
            tuples.put(new Pair<>("x", text), text);
            tuples.put(new Pair<>("xx", text), "other");
        }
        for (final String prefix : List.of("", "a", "a\0", "ab", "abc", "é")) {
            final List<String> expected = texts.stream().filter(text -> text.startsWith(prefix)).toList();
            assertEquals(expected, plain.scan(KeyCodec.STRING.withPrefix(prefix)).stream().map(Map.Entry::getValue).toList());
            assertEquals(expected, tuples.scan(pairs.withPrefix(new Pair<>("x", prefix))).stream().map(Map.Entry::getValue).toList());
        }
        final KeyRange ofTuples = KeyCodec.STRING.startingWith("a").reversed();
        assertThrows(IllegalArgumentException.class, () -> plain.scan(ofTuples));
        assertThrows(IllegalArgumentException.class, () -> plain.iterate(ofTuples));
        assertThrows(IllegalArgumentException.class, () -> plain.deleteRange(ofTuples));
        assertThrows(IllegalArgumentException.class, () -> store.transaction(tx -> plain.in(tx).scan(ofTuples)));
        assertThrows(IllegalArgumentException.class, () -> tuples.scan(KeyCodec.STRING.withPrefix("x\0")));
        assertThrows(IllegalArgumentException.class, () -> BY_STATE.withPrefix(new Pair<>("a", 1L)));
    }

    private static void checkMirror(final KeyValueStore store, final ChangeStream changes) {
        final TypedTable<String, Long> counts = store.table("counts", KeyCodec.STRING, Codec.DECIMAL);
        final Map<String, Long> mirror = new TreeMap<>();
        final KeyValueChanges handler = new KeyValueChanges(counts.watch(new TypedTable.Listener<>() {
            @Override
            public void onPut(final String key, final Long value, final KeyValueChange change) {
                mirror.put(key, value);
            }

            @Override
            public void onDelete(final String key, final KeyValueChange change) {
                mirror.remove(key);
            }

            @Override
            public void onDeleteRange(final Predicate<String> isDeleted, final KeyValueChange change) {
                mirror.keySet().removeIf(isDeleted);
            }

            @Override
            public void onIncrement(final String key, final long delta, final KeyValueChange change) {
                mirror.merge(key, delta, Long::sum);
            }
        }));
        List.of("a", "b1", "b2", "b3", "c").forEach(key -> counts.put(key, 40L));
        counts.increment("a", 2);
        counts.delete("c");
        counts.deleteRange(KeyCodec.STRING.withPrefix("b").atMost(2));
        counts.increment("last", 1);
        Members.await(() -> changes.poll(handler, 1000) >= 0 && mirror.containsKey("last"));
        assertEquals(Map.of("a", 42L, "b3", 40L, "last", 1L), mirror);
        store.dropTable("counts");
        Members.await(() -> changes.poll(handler, 1000) >= 0 && mirror.isEmpty());
    }

    @Test
    void shouldRefuseOtherCodecsUntilTheTableIsDropped() {
        try (Cairn cairn = Cairn.open(ReleaseFixture.context(dir))) {
            new TypedTable<>(cairn.createTable("t"), KeyCodec.STRING, KeyCodec.LONG).put("answer", 42L);
            assertEquals(42, cairn.table("t", KeyCodec.STRING, KeyCodec.LONG).get("answer"));
        }
        try (Cairn cairn = Cairn.open(ReleaseFixture.context(dir))) {
            final long index = cairn.engine().appendedIndex();
            final String message =
                assertThrows(IllegalArgumentException.class, () -> cairn.table("t", KeyCodec.STRING, KeyCodec.DOUBLE)).getMessage();
            assertTrue(message.startsWith("table 't' has keys of string and values of long, not string and double"), message);
            assertThrows(IllegalArgumentException.class, () -> cairn.table("t", BY_STATE, KeyCodec.LONG));
            assertThrows(IllegalArgumentException.class, () -> cairn.table("u", KeyCodec.LONG.<Long>map(id -> id, id -> id), Codec.STRING));
            assertEquals(42, cairn.table("t", KeyCodec.STRING, KeyCodec.LONG).get("answer"));
            assertEquals(index, cairn.engine().appendedIndex(), "a recorded table opens without a write");

            cairn.table(KeyValueStore.CODECS_TABLE).delete(StoreRig.bytes("t"));
            assertEquals(42, cairn.table("t", KeyCodec.STRING, KeyCodec.LONG.named("cents")).get("answer"));
            cairn.dropTable("t");
            assertEquals(0, cairn.table("t", KeyCodec.triple(KeyCodec.UUID, KeyCodec.INSTANT, KeyCodec.INT), Codec.BYTES).count());
            assertEquals("1 " + cairn.table("t").id() + " triple(uuid,instant,int) bytes",
                Codec.STRING.decode(cairn.table(KeyValueStore.CODECS_TABLE).get(StoreRig.bytes("t"))));
        }
    }

    @Test
    void shouldNameTheTableAndTheKeyThatCannotBeDecoded() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<String, String> table = cairn.table("users", KeyCodec.STRING, Codec.of("json", StoreRig::bytes, bytes -> {
                throw new IOException("unexpected token\n at line 1");
            }));
            table.put("ada", "{");
            final Exception thrown = assertThrows(IllegalArgumentException.class, () -> table.scan(KeyRange.all()));
            assertEquals("table 'users': the value of the key 'ada' cannot be decoded: the codec 'json' failed with java.io.IOException: " +
                "unexpected token at line 1", thrown.getMessage());
            assertInstanceOf(IOException.class, thrown.getCause().getCause());
            assertTrue(assertThrows(IllegalArgumentException.class, () -> new TypedTable<>(table.raw(), KeyCodec.LONG, Codec.STRING)
                .scan(KeyRange.all())).getMessage().startsWith("table 'users': the key 0x616461 "));
            assertThrows(NumberFormatException.class, () -> new TypedTable<>(table.raw(), KeyCodec.STRING, Codec.DECIMAL).get("ada"));
            final Codec<String> unnamed = Codec.of(StoreRig::bytes, bytes -> {
                throw new UncheckedIOException(new IOException());
            });
            assertTrue(assertThrows(UncheckedIOException.class, () -> new TypedTable<>(table.raw(), KeyCodec.STRING, unnamed).get("ada"))
                .getSuppressed()[0].getMessage().contains("'ada'"));
        }
    }
}
