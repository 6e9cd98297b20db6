package io.cairn.engine.damage;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueStateMachine;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.MachineSnapshot;
import io.cairn.fsm.Reply;
import io.cairn.fsm.StateMachine;
import io.cairn.fsm.StateMachineContext;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.page.DamagedPageException;
import org.agrona.DirectBuffer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.File;
import java.io.IOException;
import java.io.OutputStream;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.CompletionException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A single node whose only snapshot is damaged beyond its parity. */
@Tag("full")
@Timeout(300)
final class LostPagesTest {
    private static final int ROWS = 8_000;

    @TempDir
    private Path dir;

    @ParameterizedTest
    @ValueSource(longs = {3, 5})
    void shouldAnswerLikeTheModelOrThrowAndBeWholeOnceTheFilesAreBack(final long seed) throws IOException {
        final NavigableMap<byte[], byte[]> model = new ModelledStore(dir, seed).history.lastEntry().getValue().get("orders");
        try (ChainDamage damage = new ChainDamage(dir, seed)) {
            damage.hitRows();
            try (Cairn store = Cairn.open(ModelledStore.context(dir).set("threading.mode", seed == 3 ? "callers" : "dedicated"))) {
                compareReads(store.createTable("orders"), model);
                assertRefusesWrites(store);
            }
            try (KeyValueStore store = Cairn.openReadOnly(ModelledStore.context(dir))) {
                compareReads(store.table("orders"), model);
                assertThrows(EngineException.class, () -> store.exportTo(OutputStream.nullOutputStream()));
            }
        }
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            assertEquals(rowsOf(model, model.size()), plain(store.table("orders").scan(KeyRange.all())));
            store.put(key(0), value(0));
        }
    }

    private static void compareReads(final KeyValueTable table, final NavigableMap<byte[], byte[]> model) {
        final List<byte[]> keys = List.copyOf(model.keySet());
        final List<Boolean> answers = new ArrayList<>();
        for (int i = 0; i + 9 < keys.size(); i += 29) {
            final byte[] key = keys.get(i);
            final byte[] end = keys.get(i + 9);
            answers.add(isAnswered(() -> assertArrayEquals(model.get(key), table.get(key))));
            answers.add(isAnswered(() -> assertArrayEquals(
                new byte[][] {model.get(end), null}, table.multiGet(List.of(end, RangeBounds.successor(key))).toArray())));
            answers.add(isAnswered(() -> assertEquals(rowsOf(model.subMap(key, end), 9), plain(table.scan(KeyRange.between(key, end))))));
            answers.add(isAnswered(() -> assertEquals(model.subMap(key, end).size(), table.count(KeyRange.between(key, end)))));
            answers.add(isAnswered(() -> assertEquals(model.containsKey(key), table.containsKey(key))));
            answers.add(isAnswered(() -> {
                try (RowIterator rows = table.iterate(KeyRange.all().reversed().after(end).atMost(7))) {
                    final List<KeyValueTable.Row> read = new ArrayList<>();
                    rows.forEachRemaining(read::add);
                    assertEquals(rowsOf(model.headMap(end, false).descendingMap(), 7), plain(read));
                }
            }));
        }
        assertTrue(answers.contains(true) && answers.contains(false), answers::toString);
        assertFalse(isAnswered(() -> table.scan(KeyRange.all())));
        assertFalse(isAnswered(table::count));
    }

    private static List<KeyValueTable.Row> rowsOf(final Map<byte[], byte[]> rows, final int limit) {
        return rows.entrySet().stream().limit(limit).map(row -> new KeyValueTable.Row(row.getKey(), row.getValue())).toList();
    }

    private static List<KeyValueTable.Row> plain(final List<KeyValueTable.Row> rows) {
        return rows.stream().map(row -> new KeyValueTable.Row(row.key(), row.value())).toList();
    }

    private static boolean isAnswered(final Runnable read) {
        try {
            read.run();
            return true;
        } catch (final KeyValueException refused) {
            assertEquals(ReplyStatus.DAMAGED, refused.status(), refused::toString);
        } catch (final DamagedPageException | EngineException lost) {
            assertTrue(lost.getMessage().contains("page"), lost::toString);
        }
        return false;
    }

    private static void assertRefusesWrites(final Cairn store) {
        assertFalse(isAnswered(() -> store.put(key(0), value(1))));
        assertTrue(assertThrows(CompletionException.class, () -> store.engine().takeSnapshot().join()).getMessage().contains("lost pages"));
        assertTrue(assertThrows(CompletionException.class, () -> store.engine().compact().join()).getMessage().contains("lost pages"));
        assertNull(store.engine().failure());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepAcknowledgedWritesWhenAWriteMeetsTheDamage(final boolean isConditional) throws IOException {
        fill(smallCache());
        int acknowledged = 0;
        try (Cairn store = Cairn.open(smallCache())) {
            zeroPages();
            try {
                for (; acknowledged < ROWS; acknowledged += 100) {
                    assertTrue(isConditional ? store.compareAndSet(key(acknowledged), value(acknowledged), value(-1)) :
                        store.put(key(acknowledged), value(-1)) > 0);
                }
            } catch (final KeyValueException refused) {
                assertTrue(refused.status() == ReplyStatus.UNKNOWN || refused.status() == ReplyStatus.DAMAGED, refused::toString);
            }
            assertMostRowsRead(store, acknowledged);
        }
        try (Cairn store = Cairn.open(smallCache())) {
            assertMostRowsRead(store, acknowledged);
        }
    }

    private static void assertMostRowsRead(final Cairn store, final int overwrittenBelow) {
        int lost = 0;
        for (int i = 0; i < ROWS; i += 20) {
            final int row = i;
            if (row % 100 == 0 && row < overwrittenBelow) {
                assertArrayEquals(value(-1), store.get(key(row)));
            } else if (row != overwrittenBelow && !isAnswered(() -> assertArrayEquals(value(row), store.get(key(row))))) {
                lost += 20;
            }
        }
        assertTrue(lost > 0 && lost < ROWS / 3, "lost: " + lost);
        assertRefusesWrites(store);
    }

    @Test
    void shouldAnswerTheQueriesOfACustomMachine() throws IOException {
        fill(smallCache().stateMachine("careless", CarelessMachine::new));
        zeroPages();
        for (final EngineContext context : List.of(smallCache(), ModelledStore.context(dir))) {
            try (Cairn store = Cairn.open(context.stateMachine("careless", CarelessMachine::new))) {
                assertMostRowsRead(store, -1);
            }
        }
    }

    @Test
    void shouldGoOnExpiringKeys() throws IOException {
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            store.put(key(1), value(1), Duration.ofHours(1));
            store.engine().takeSnapshot().join();
            store.put(key(2), value(2), Duration.ofHours(2));
        }
        zeroPages();
        final AtomicLong aheadMs = new AtomicLong();
        final EngineContext context =
            ModelledStore.context(dir).clocks(() -> System.currentTimeMillis() + aheadMs.get(), () -> System.nanoTime() + aheadMs.get() * 1_000_000);
        try (Cairn store = Cairn.open(context)) {
            assertRefusesWrites(store);
            for (int row = 1; row <= 2; row++) {
                assertArrayEquals(value(row), store.get(key(row)));
                aheadMs.addAndGet(Duration.ofHours(1).toMillis());
                while (store.get(key(row)) != null) {
                    assertFalse(Thread.interrupted(), "the key never expires");
                }
            }
        }
    }

    @Test
    void shouldNotApplyACommandThatMayBeARetry() throws IOException {
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache().set("threading.mode", "single"))) {
            store.put(key(1), value(-1));
            store.createTable("new").put(key(1), value(-1));
        }
        try (ChainDamage damage = new ChainDamage(dir, 0)) {
            damage.hitRoot(dir, "$sessions");
            try (Cairn store = Cairn.open(smallCache())) {
                assertFalse(isAnswered(() -> store.get(key(1))));
                assertFalse(isAnswered(() -> store.table("new").get(key(2))));
                assertArrayEquals(value(2), store.transaction(tx -> tx.get(key(2))));
            }
        }
    }

    /** The feature level is among the sessions' rows, and decides which id the log's commands use for the table. */
    @Test
    void shouldNotCallANewTableEmptyWhenItsIdIsUnknown() throws IOException {
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            store.createTable("new").put(key(1), value(-1));
        }
        try (ChainDamage damage = new ChainDamage(dir, 0)) {
            damage.hitRoot(dir, "$sessions");
            try (Cairn store = Cairn.open(smallCache())) {
                isAnswered(() -> assertArrayEquals(value(-1), store.table("new").get(key(1))));
            }
        }
    }

    /** A client that resumed at too low a number would have its next commands taken for retries, and acknowledged without effect. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldResumeASessionAtItsNumberOrNotAtAll(final boolean areSessionsLost) throws IOException {
        try (Cairn store = Cairn.open(smallCache())) {
            incrementInSession(store, "in the snapshot");
        }
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            incrementInSession(store, "in the log");
        }
        final List<String> names = List.of("in the snapshot", "in the log");
        try (ChainDamage damage = new ChainDamage(dir, 0)) {
            damage.hitRoot(dir, areSessionsLost ? "$sessions" : KeyValueStateMachine.DEFAULT_TABLE_NAME);
            try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
                assertRefusesWrites(store);
                names.forEach(name -> assertEquals(!areSessionsLost, isAnswered(() -> assertEquals(2, nextSerial(store, name))), name));
                assertEquals(!areSessionsLost, isAnswered(() -> assertEquals(1, nextSerial(store, "new"))));
                assertEquals(1, nextSerial(store, ""));
            }
        }
        try (Cairn store = Cairn.open(smallCache()); EmbeddedClient late = store.engine().newSessionClient("new")) {
            names.forEach(name -> assertEquals(2, nextSerial(store, name), name));
            assertEquals(!areSessionsLost, late.session().isResumed());
        }
    }

    @Test
    void shouldNotResumeTheSessionWhoseOpeningMeetsTheDamage() throws IOException {
        try (Cairn store = Cairn.open(smallCache())) {
            incrementInSession(store, "billing");
        }
        fill(smallCache());
        try (ChainDamage damage = new ChainDamage(dir, 0); Cairn store = Cairn.open(smallCache().set("state.cache.size", "128k"))) {
            // Evict the sessions, which the start has read.
            IntStream.range(0, 2 * ROWS).forEach(i -> store.get(key(i / 2)));
            damage.hitRoot(dir, "$sessions");
            assertEquals(ReplyStatus.UNKNOWN, assertThrows(KeyValueException.class, () -> nextSerial(store, "billing")).status());
            // The outcome stays unknown until the Sequencer has learnt of the loss, and refuses the opening before it is logged.
            Members.await(() -> {
                final int status = assertThrows(KeyValueException.class, () -> nextSerial(store, "billing")).status();
                assertTrue(status == ReplyStatus.UNKNOWN || status == ReplyStatus.DAMAGED, ReplyStatus.name(status));
                return status == ReplyStatus.DAMAGED;
            });
        }
    }

    private static void incrementInSession(final Cairn store, final String name) {
        final WriteBatch batch = new WriteBatch().increment(KeyValueCommands.DEFAULT_TABLE, name.getBytes(US_ASCII), 1);
        try (EmbeddedClient client = store.engine().newSessionClient(name)) {
            assertTrue(client.sessionCommand(1, batch.buffer(), 0, batch.lengthBytes()) >= 0);
            while (client.inFlight() > 0) {
                client.poll((id, status, index, body, offset, length) -> assertEquals(ApplyStatus.OK, status), 1);
            }
        }
    }

    private static long nextSerial(final Cairn store, final String name) {
        try (EmbeddedClient client = store.engine().newSessionClient(name)) {
            return client.session().nextSerial();
        }
    }

    @Test
    void shouldFindARowByItsIndexThatWasWrittenWithoutIt() throws IOException {
        final Index<String, String> byName = Index.of("name", KeyCodec.STRING, name -> name);
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName)).put(1L, "Ada");
            store.engine().takeSnapshot().join();
            store.table("users").put(KeyCodec.LONG.encode(2L), Codec.STRING.encode("Ada"));
        }
        zeroPages();
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            assertRefusesWrites(store);
            assertEquals(2, store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName)).by(byName).findAll("Ada").size());
        }
    }

    @Test
    void shouldNotServeTheKeyOfARevokedLease() throws IOException {
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache()); Leases leases = Leases.of(store.engine()); Lease lease = leases.grant(Duration.ofHours(1))) {
            lease.put(store, key(1), value(-1));
            store.engine().takeSnapshot().join();
        }
        zeroPages();
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            assertFalse(isAnswered(() -> store.get(key(1))));
            assertArrayEquals(value(2), store.get(key(2)));
        }
    }

    @Test
    void shouldNotAnswerFromAnIndexThatMayLackASkippedWrite() throws IOException {
        final Index<String, String> byName = Index.of("name", KeyCodec.STRING, name -> name);
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName)).put(1L, "Ada");
            store.engine().takeSnapshot().join();
            store.write(new WriteBatch().ifEqual(store.id(), key(1), value(1))
                .put(store.table("users").id(), KeyCodec.LONG.encode(2L), Codec.STRING.encode("Ada")));
        }
        new ChainDamage(dir, 0).hitRoot(dir, "default");
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName));
            assertEquals("Ada", users.get(1L));
            assertFalse(isAnswered(() -> users.by(byName).findAll("Ada")));
        }
    }

    /** The replay needs the table's record and the feature level to know that the put was refused. */
    @ParameterizedTest
    @ValueSource(strings = {"default", "cairn.indexes", "$sessions"})
    void shouldNotServeAPutThatAUniqueIndexRefused(final String lostTable) throws IOException {
        final Index<String, String> byName = Index.unique("name", KeyCodec.STRING, name -> name);
        final byte[] key = KeyCodec.LONG.encode(2L);
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName)).put(1L, "Ada");
            final KeyValueTable others = store.createTable("others");
            store.engine().compact().join();
            assertThrows(KeyValueException.class, () -> store.table("users").put(key, Codec.STRING.encode("Ada")));
            others.put(key, key);
        }
        new ChainDamage(dir, 0).hitRoot(dir, lostTable);
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            assertEquals("default".equals(lostTable), isAnswered(() -> assertNull(store.table("users").get(key))));
            assertEquals(!"cairn.indexes".equals(lostTable), isAnswered(() -> assertArrayEquals(key, store.table("others").get(key))));
        }
    }

    /** The replay must not take a refused write for one that has switched the index off. */
    @ParameterizedTest
    @ValueSource(strings = {"default", "cairn.indexes", "$sessions"})
    void shouldNotLoseATypedWriteThatFollowsRefusedWritesToTheIndexes(final String lostTable) throws IOException {
        final Index<String, String> byName = Index.unique("name", KeyCodec.STRING, name -> name);
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName));
            store.engine().compact().join();
            assertThrows(KeyValueException.class, () -> store.table("cairn.indexes").deleteRange(KeyRange.all().atMost(1)));
            assertThrows(KeyValueException.class, () -> store.dropTable("cairn.indexes"));
            users.put(1L, "Ada");
        }
        new ChainDamage(dir, 0).hitRoot(dir, lostTable);
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            assertEquals("default".equals(lostTable),
                isAnswered(() -> assertArrayEquals(Codec.STRING.encode("Ada"), store.table("users").get(KeyCodec.LONG.encode(1L)))));
        }
    }

    @Test
    void shouldUseTheIndexOfATableThatHasLostItsFirstAndLastRows() throws IOException {
        final Index<String, String> byName = Index.of("name", KeyCodec.STRING, text -> text.substring(0, 3));
        fill(smallCache());
        try (Cairn store = Cairn.open(smallCache())) {
            final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName));
            users.put(1L, "Ada" + " ".repeat(5_000));
            users.put(2L, "Bob");
            users.put(3L, "Eve" + " ".repeat(5_000));
            store.engine().compact().join();
        }
        new ChainDamage(dir, 0).hitLargeValues();
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            final TypedTable<Long, String> users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(byName));
            assertEquals(1, users.by(byName).findAll("Bob").size());
            assertFalse(isAnswered(() -> users.by(byName).findAll("Eve")));
        }
    }

    /** Page ids are reused, so the older files of a chain hold other pages under the ids that the newest has lost. */
    @Test
    void shouldNotReadAnOlderPageInPlaceOfOneThatIsNoLongerListed() throws IOException {
        fill(smallCache());
        final int changed = ROWS / 3;
        final NavigableMap<Long, byte[]> valuesByIndex = new TreeMap<>();
        Path newest = null;
        try (Cairn store = Cairn.open(ModelledStore.context(dir))) {
            for (final byte[] value : List.of(value(-3), value(-2), value(-1))) {
                IntStream.range(0, changed).forEach(row -> store.putAsync(key(row), value));
                valuesByIndex.put(store.sync(), value);
                newest = dir.resolve("snapshots").resolve(store.engine().takeSnapshot().join().name());
            }
        }
        Files.delete(newest.resolve("PARITY"));
        Files.write(newest.resolve("pages.idx"), new byte[4096], StandardOpenOption.WRITE);
        Files.write(newest.resolve("pages.dat"), new byte[8192], StandardOpenOption.WRITE);
        try (KeyValueStore store = Cairn.salvage(ModelledStore.context(dir), warning -> { })) {
            // Null for the snapshot of the fill, which is all that remains if retention has deleted those in between.
            final Map.Entry<Long, byte[]> last = valuesByIndex.floorEntry(store.exportTo(OutputStream.nullOutputStream()).index());
            final IntFunction<byte[]> expected = row -> last != null && row < changed ? last.getValue() : value(row);
            final long answered = IntStream.range(0, ROWS)
                .filter(row -> isAnswered(() -> assertArrayEquals(expected.apply(row), store.get(key(row))))).count();
            assertTrue(answered > ROWS / 2, answered + " rows were read");
        }
    }

    private EngineContext smallCache() {
        return ModelledStore.context(dir).set("state.cache.size", "4m");
    }

    private static void fill(final EngineContext context) {
        try (Cairn store = Cairn.open(context.set("state.cache.size", "64m"))) {
            IntStream.range(0, ROWS).forEach(i -> store.putAsync(key(i), value(i)));
            store.sync();
            store.engine().compact().join();
        }
    }

    private void zeroPages() throws IOException {
        try (Stream<Path> files = Files.walk(dir.resolve("snapshots"));
            RandomAccessFile largest = new RandomAccessFile(files.map(Path::toFile).max(Comparator.comparing(File::length)).orElseThrow(), "rw")) {
            largest.seek(largest.length() / 4 * 3);
            largest.write(new byte[256 << 10]);
        }
    }

    private static byte[] key(final int row) {
        return ("row" + (100_000 + row)).getBytes(US_ASCII);
    }

    private static byte[] value(final int row) {
        final byte[] value = new byte[900];
        new SplittableRandom(row).nextBytes(value);
        return value;
    }

    /** Takes a row that it cannot read for an absent one. */
    static final class CarelessMachine implements StateMachine {
        private final KeyValueStateMachine rows = new KeyValueStateMachine();

        @Override
        public void open(final StateMachineContext context) {
            rows.open(context);
        }

        @Override
        public void apply(final LogEntry entry, final Reply reply) {
            rows.apply(entry, reply);
        }

        @Override
        public void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
            try {
                rows.query(request, offset, length, logTimeMs, reply);
            } catch (final DamagedPageException lost) {
                reply.only(ApplyStatus.NOT_FOUND);
            }
        }

        @Override
        public MachineSnapshot snapshot() {
            return MachineSnapshot.IN_TABLES;
        }

        @Override
        public int validate(final DirectBuffer command, final int offset, final int length) {
            return rows.validate(command, offset, length);
        }
    }
}
