package io.cairn.engine.embedded;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineAccess;
import io.cairn.engine.EngineContext;
import io.cairn.engine.EngineInternals;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.MemoryDirectory;
import io.cairn.engine.machine.RocksDbStateMachine;
import io.cairn.engine.versions.RevocableVersion;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.StateMachine;
import org.agrona.concurrent.BackoffIdleStrategy;
import org.agrona.concurrent.IdleStrategy;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Spliterator;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Streams of tables, indexes and map views read one state, and give it up to writers. */
@Timeout(300)
final class OneStateStreamTest {
    private static final int ROWS = 600;
    private static final KeyRange ALL = KeyRange.all();
    private static final Index<String, String> LETTER = Index.of("letter", KeyCodec.STRING, value -> value.substring(0, 1));

    @TempDir(factory = MemoryDirectory.class)
    Path dir;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir.resolve("data")).profile("small").set("durability", "os");
    }

    private static TypedTable<Long, String> plain(final KeyValueStore store) {
        return store.table("plain", KeyCodec.LONG, Codec.STRING);
    }

    private static TypedTable<Long, String> indexed(final KeyValueStore store) {
        return store.table("indexed", KeyCodec.LONG, Codec.STRING, List.of(LETTER));
    }

    private static TypedTable<Long, String> fill(final TypedTable<Long, String> table, final int rows, final String value) {
        table.putAll(LongStream.range(0, rows).mapToObj(key -> Map.entry(key, value)).toList());
        return table;
    }

    private static Iterator<?> begin(final TypedTable<Long, String> table) {
        final Iterator<?> rows = table.stream(ALL).iterator();
        rows.next();
        return rows;
    }

    private static int countRest(final Iterator<?> rows) {
        int count = 0;
        for (; rows.hasNext(); rows.next()) {
            count++;
        }
        return count;
    }

    private static int pins(final StorageEngine engine) {
        return EngineAccess.tables(engine).arena().pinsHeld();
    }

    private static void assertTaken(final Iterator<?> rows, final String cause) {
        for (int i = 0; i < 2; i++) {
            final KeyValueException failure = assertThrows(KeyValueException.class, () -> countRest(rows));
            assertEquals(ReplyStatus.UNAVAILABLE, failure.status());
            assertTrue(failure.getMessage().contains(cause), failure::getMessage);
        }
    }

    /** Changes the last row and adds one after it, once the stream has given its first. */
    private static void checkOneState(final TypedTable<Long, String> table, final Supplier<Stream<?>> streams) {
        final List<?> before = streams.get().toList();
        final List<Object> read = new ArrayList<>();
        streams.get().forEach(element -> {
            if (read.isEmpty()) {
                table.put(ROWS - 1L, "y");
                table.put((long)ROWS, "z");
            }
            read.add(element);
        });
        assertEquals(before, read);
        assertFalse(before.equals(streams.get().toList()));
        table.put(ROWS - 1L, "a");
        table.delete((long)ROWS);
    }

    private static void checkEveryStream(final KeyValueStore store) {
        final TypedTable<Long, String> table = fill(indexed(store), ROWS, "a");
        LongStream.range(0, 20).forEach(key -> table.put(key, Character.toString('A' + (int)key)));
        final KeyValueTable wrapper = (KeyValueTable)Proxy.newProxyInstance(
            KeyValueTable.class.getClassLoader(), new Class<?>[] {KeyValueTable.class}, (proxy, method, given) -> method.invoke(table.raw(), given));
        checkOneState(table, () -> table.stream(ALL));
        checkOneState(table, () -> table.streamKeys(ALL).skip(3));
        checkOneState(table, () -> new TypedTable<>(wrapper, KeyCodec.LONG, Codec.STRING).stream(ALL));
        checkOneState(table, () -> table.by(LETTER).stream(ALL));
        checkOneState(table, () -> table.by(LETTER).stream(ALL).skip(30));
        checkOneState(table, () -> table.by(LETTER).distinctKeys(ALL));
        checkOneState(table, () -> table.asMap().values().stream());
        checkOneState(table, () -> table.asMap().keySet().stream());
        checkOneState(table, () -> table.asMap().entrySet().stream());
    }

    @ParameterizedTest
    @ValueSource(strings = {"callers", "invoker"})
    void shouldReadOneStateInEveryKindOfStream(final String mode) {
        try (Cairn cairn = Cairn.open(context().set("threading.mode", mode))) {
            checkEveryStream(cairn);
            assertEquals(0, pins(cairn.engine()));
        }
    }

    @Test
    void shouldFindRowsThatWereWrittenWithoutTheIndex() {
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<Long, String> table = fill(indexed(cairn), ROWS, "a");
            table.raw().put(KeyCodec.LONG.encode(500L), Codec.STRING.encode("A"));
            table.raw().delete(KeyCodec.LONG.encode(400L));
            try (KeyValueStore pinned = cairn.pin()) {
                assertEquals(table.by(LETTER).stream(ALL).toList(), indexed(pinned).by(LETTER).stream(ALL).toList());
            }
            assertEquals(new TableIndex.Check(0, 0), table.by(LETTER).check());
            assertEquals(table.by(LETTER).scan(ALL), table.by(LETTER).stream(ALL).toList());
        }
    }

    @Test
    void shouldGiveTheResultsOfAListAndHoldNothingAfterAnyTerminalOperation() {
        final List<Function<Stream<Long>, Object>> uses = List.of(
            Stream::findFirst, keys -> keys.skip(7).findAny(), keys -> keys.filter(key -> key > 200).findFirst(),
            keys -> keys.anyMatch(key -> key > 9),
            keys -> keys.map(key -> -key).skip(2).limit(300).toList(), keys -> keys.limit(200).skip(190).limit(50).toList(),
            keys -> keys.limit(3).skip(5).toList(), keys -> keys.skip(Long.MAX_VALUE).skip(2).count(), keys -> keys.mapToLong(key -> key).sum(),
            keys -> keys.filter(key -> key % 2 == 0).limit(5).toList(), keys -> keys.takeWhile(key -> key < 5).toList(),
            keys -> keys.sorted(Comparator.reverseOrder()).findFirst(), keys -> keys.parallel().skip(1).limit(400).toList(),
            keys -> Stream.of(1).flatMap(one -> keys).findFirst(), keys -> countRest(keys.iterator()),
            keys -> assertThrows(ArithmeticException.class, () -> keys.forEach(key -> Math.floorDiv(1, key))).getClass(), keys -> {
                try (keys) {
                    return keys.iterator().next();
                }
            });
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<Long, String> table = fill(indexed(cairn), ROWS, "a".repeat(100));
            for (final Function<Stream<Long>, Object> use : uses) {
                final Object expected = use.apply(LongStream.range(0, ROWS).boxed());
                assertEquals(expected, use.apply(table.streamKeys(ALL)));
                assertEquals(expected, use.apply(table.by(LETTER).stream(ALL).map(Map.Entry::getKey)));
                assertEquals(0, pins(cairn.engine()));
            }
        }
    }

    @Test
    void shouldKeepASlowReaderBesideStreamsThatItsOwnThreadAbandons() {
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<Long, String> table = fill(plain(cairn), ROWS, "a".repeat(100));
            final Iterator<?> slow = begin(table);
            final List<Iterator<?>> abandoned = new ArrayList<>();
            for (long i = 0; i < 2 * RevocableVersions.OWNER_IDLE_MAX; i++) {
                abandoned.add(begin(table));
                table.put(ROWS + i % 10, "b");
            }
            assertTrue(pins(cairn.engine()) <= RevocableVersions.OWNER_IDLE_MAX + 1);
            assertEquals(ROWS - 1, countRest(slow));
            assertTaken(abandoned.get(RevocableVersions.OWNER_IDLE_MAX), "too many streams");
        }
    }

    @Test
    void shouldKeepAnOuterLoopWhoseBodyAbandonsStreamsAfterReadingThemFurther() {
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<Long, String> table = fill(plain(cairn), ROWS, "a".repeat(100));
            final Iterator<?> outer = begin(table);
            final List<Iterator<?>> inner = new ArrayList<>();
            for (int i = 0; i < 2 * RevocableVersions.OWNER_IDLE_MAX; i++) {
                inner.add(begin(table));
                inner.get(i).next();
            }
            assertEquals(ROWS - 1, countRest(outer));
            assertTaken(inner.get(RevocableVersions.OWNER_IDLE_MAX), "too many streams");
        }
    }

    @Test
    void shouldGiveMapViewsSpliteratorsThatSplitAndReadOneState() {
        try (Cairn cairn = Cairn.open(context())) {
            final TypedTable<Long, String> table = fill(plain(cairn), ROWS, "a");
            final Map<Long, String> map = table.asMap();
            for (final Collection<?> view : List.of(map.keySet(), map.entrySet(), map.values())) {
                assertEquals(view instanceof Set, view.spliterator().hasCharacteristics(Spliterator.DISTINCT));
                assertTrue(view.spliterator().hasCharacteristics(Spliterator.ORDERED | Spliterator.NONNULL));
                assertNotNull(view.spliterator().trySplit());
                checkOneState(table, () -> StreamSupport.stream(view.spliterator(), false));
            }
            assertEquals(0, pins(cairn.engine()));
        }
    }

    @Tag("full")
    @ParameterizedTest
    @CsvSource({"state.memory.max, 8m", "state.cache.size, 8m"})
    void shouldTakeTheVersionsOfAbandonedStreamsWhenWritersNeedTheirRoom(final String key, final String limit) {
        try (Cairn cairn = Cairn.open(context().set(key, limit))) {
            final TypedTable<Long, String> table = fill(plain(cairn), 2_000, "a".repeat(500));
            final Iterator<?> whileThereIsRoom = begin(table);
            LongStream.range(0, 100).forEach(row -> table.put(row, "b".repeat(500)));
            assertEquals(1_999, countRest(whileThereIsRoom));

            final List<Iterator<?>> abandoned = new ArrayList<>();
            for (int round = 0; round < 20; round++) {
                abandoned.add(begin(table));
                LongStream.range(0, 2_000).forEach(row -> table.put(row, "c".repeat(500)));
            }
            assertTaken(abandoned.get(0), "writers needed");
        }
    }

    /** The old rows take more than half of the free room, which would end a stream that is read through its iterator. */
    @Tag("full")
    @Test
    void shouldKeepAStreamOfPrimitivesThatRewritesItsRowsWhileTheyFit() {
        try (Cairn cairn = Cairn.open(context().set("state.memory.max", "8m"))) {
            final TypedTable<Long, String> table = fill(plain(cairn), 5_500, "a".repeat(500));
            assertEquals(5_500, table.streamKeys(ALL).mapToLong(key -> Long.signum(table.put(key, "b".repeat(500)))).sum());
        }
    }

    @Test
    void shouldReleaseAbandonedStreamsWithTheirStore() {
        final Iterator<?> ofEngine;
        final Iterator<?> ofReadOnly;
        try (Cairn cairn = Cairn.open(context())) {
            ofEngine = begin(fill(plain(cairn), ROWS, "a".repeat(100)));
        }
        try (KeyValueStore readOnly = Cairn.openReadOnly(context())) {
            assertEquals(ROWS, plain(readOnly).streamKeys(ALL).count());
            ofReadOnly = begin(plain(readOnly));
        }
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> countRest(ofEngine)).status());
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> countRest(ofReadOnly)).status());
    }

    private static void checkWithoutVersions(final KeyValueStore store) {
        final TypedTable<Long, String> table = new TypedTable<>(store, KeyCodec.LONG, Codec.STRING);
        LongStream.range(0, ROWS).forEach(key -> table.put(key, key < ROWS - 1 ? "a".repeat(1_000) : "a"));
        checkOneState(table, () -> table.stream(ALL));
        checkOneState(table, () -> table.streamKeys(ALL));

        LongStream.range(0, 200).forEach(key -> table.put(key, "a".repeat(30_000)));
        final Iterator<?> beyondTheReadAhead = begin(table);
        table.put(0L, "b");
        assertTaken(beyondTheReadAhead, "no version could be pinned");
    }

    @Tag("full")
    @Test
    void shouldReadOneStateOrFailOnAMachineWithoutVersions() {
        try (Cairn cairn = Cairn.open(context().stateMachine("own", () -> wrap(new RocksDbStateMachine(dir.resolve("rocks")))))) {
            checkWithoutVersions(cairn);
        }
    }

    private static StateMachine wrap(final StateMachine inner) {
        return (StateMachine)Proxy.newProxyInstance(
            StateMachine.class.getClassLoader(), new Class<?>[] {StateMachine.class}, (proxy, method, given) -> method.invoke(inner, given));
    }

    private EngineContext onRocksDb(final EngineContext context) {
        return context.stateMachine(RocksDbStateMachine.NAME, () -> new RocksDbStateMachine(dir.resolve("rocks")));
    }

    /** Reads 6 MB, which is more than a stream without a version reads ahead. Returns an unfinished stream. */
    private static Iterator<?> checkLargeStreams(final KeyValueStore store) {
        final TypedTable<Long, String> table = new TypedTable<>(store, KeyCodec.LONG, Codec.STRING);
        LongStream.range(0, ROWS).forEach(key -> table.put(key, key < ROWS - 1 ? "a".repeat(10_000) : "a"));
        checkOneState(table, () -> table.stream(ALL));
        checkOneState(table, () -> table.streamKeys(ALL));

        final Iterator<?> slow = begin(table);
        final AtomicBoolean isDone = new AtomicBoolean();
        final CompletableFuture<Void> writes = CompletableFuture.runAsync(() -> {
            while (!isDone.get()) {
                table.put(0L, "b");
            }
        }, task -> new Thread(task).start());
        try {
            assertEquals(ROWS, table.asMap().size());
            assertFalse(table.asMap().containsValue("c"));
        } finally {
            isDone.set(true);
        }
        writes.join();
        table.delete(1L);
        assertEquals(ROWS - 1, countRest(slow));
        return begin(table);
    }

    @Tag("full")
    @Test
    void shouldReadOneStateOfRocksDbBesideAWriter() {
        final Iterator<?> unfinished;
        try (Cairn cairn = Cairn.open(onRocksDb(context()))) {
            unfinished = checkLargeStreams(cairn);
        }
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> countRest(unfinished)).status());
    }

    @Tag("full")
    @Test
    void shouldReadOneStateOfAMemberOnRocksDbBesideAWriter() {
        try (Members members = new Members().engine(this::onRocksDb)) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                checkLargeStreams(store);
            }
        }
    }

    @Test
    void shouldReadOneStateOfAMachineThatWrapsTheKeyValueMachine() {
        try (Cairn cairn = Cairn.open(context().stateMachine("wrapping", () -> wrap(new KeyValueStateMachine())))) {
            checkEveryStream(cairn);
        }
    }

    @Tag("full")
    @Test
    void shouldReadOneStateOfAMemberInInvokerMode() {
        try (Members members = new Members().engine(context -> context.set("threading.mode", "invoker"))) {
            members.launch(dir, false, 1);
            final CompletableFuture<Void> reads = CompletableFuture.runAsync(() -> {
                try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                    checkEveryStream(store);
                    checkLargeStreams(store);
                }
            }, task -> new Thread(task).start());
            final IdleStrategy idle = new BackoffIdleStrategy();
            while (!reads.isDone()) {
                idle.idle(members.engine(0).doWork());
            }
            reads.join();
        }
    }

    @Tag("full")
    @Test
    void shouldAskAMemberForLittleIfAStreamMayStopEarly() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                final TypedTable<Long, String> table = fill(indexed(store), 100, "a");
                final KeyRange bounded = KeyRange.between(KeyCodec.LONG.encode(0L), KeyCodec.LONG.encode(100L));
                final RevocableVersions held = EngineInternals.positions(members.engine(0)).streams.versions;
                table.stream(bounded).forEach(row -> assertTrue(held.isEmpty(), "one page has all rows"));
                assertTrue(table.stream(bounded).anyMatch(row -> !held.isEmpty()), "the first page is short");

                // The one query checks that the index is complete. A member that is slow to pin is also asked for a read index.
                final LongSupplier queries = EngineInternals.pipeline(members.engine(0)).counts().queries::get;
                Members.await(() -> {
                    final long before = queries.getAsLong();
                    assertTrue(table.by(LETTER).stream(ALL).anyMatch(row -> true));
                    return queries.getAsLong() == before + 1;
                });
            }
        }
    }

    @Tag("full")
    @Test
    void shouldReadOneStateOfAMemberAndLeaveItsLimitsToIterators() {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore()) {
                checkEveryStream(store);
                final TypedTable<Long, String> table = fill(plain(store), ROWS, "a");
                final Iterator<?> slow = begin(table);
                final List<Iterator<?>> abandoned = Stream.<Iterator<?>>generate(() -> begin(table)).limit(700).toList();
                table.put((long)ROWS, "b");
                try (TypedTable.EntryIterator<Long, String> iterator = table.iterate(ALL)) {
                    assertEquals(ROWS + 1, countRest(iterator));
                }
                assertEquals(ROWS - 1, countRest(slow));
                assertTaken(abandoned.get(300), "too many streams");

                final RevocableVersions held = EngineInternals.positions(members.engine(0)).streams.versions;
                assertEquals(ROWS + 1, table.streamKeys(ALL).peek(key -> held.takeIdle(Long.MAX_VALUE, RevocableVersion.Reason.NO_ROOM)).count());
                assertTaken(abandoned.get(699), "writers needed");
            }
        }
    }
}
