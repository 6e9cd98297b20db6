package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.IndexDefinitions;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReadFrom;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.fixture.IndexRows;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.UncheckedRows;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The steps of docs/indexes.md, and writes that lack an index's function. */
@Timeout(120)
final class IndexDeploymentTest {
    private static final Index<User, Integer> NEXT_AGE = Index.of("age-2", KeyCodec.INT, user -> user.age() + 1);

    private final Cairn cairn = Cairn.temporary();
    private final TreeMap<Long, User> model = new TreeMap<>();
    private int writes;

    /** One process of a service. */
    private record Instance(TypedTable<Long, User> users, List<Index<User, ?>> indexes) {
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    private Instance start(final List<Index<User, ?>> indexes) {
        return new Instance(cairn.table("users", LONG, USERS, indexes), indexes);
    }

    private static TypedTable<Long, User> rawOf(final KeyValueStore store) {
        return new TypedTable<>(store.createTable("users"), LONG, USERS);
    }

    /** Restarts the instances one by one. */
    private void rollOut(final Instance[] service, final List<Index<User, ?>> indexes) {
        for (int i = 0; i < service.length; i++) {
            service[i] = start(indexes);
            serve(service);
        }
    }

    /** All instances write, and each then looks rows up in its indexes that are not deferred. */
    private void serve(final Instance... service) {
        for (final Instance instance : service) {
            final long key = ++writes % 7;
            model.put(key, new User("user" + writes, writes % 3));
            instance.users().put(key, model.get(key));
            assertEquals(model.remove((key + 2) % 7) != null, instance.users().delete((key + 2) % 7));
        }
        for (final Instance instance : service) {
            instance.indexes().stream().filter(index -> !IndexDefinitions.of(index).isDeferred()).forEach(index -> assertEquals(
                model.entrySet().stream()
                    .sorted(Comparator.comparing(row -> IndexDefinitions.of(index).keyOf(row.getValue()), Arrays::compareUnsigned)).toList(),
                instance.users().by(index).scan(KeyRange.all())));
        }
    }

    @Test
    void shouldAddChangeRollBackAndDropAnIndexWithoutRefusingAWrite() {
        final Instance[] service = {start(List.of()), start(List.of())};
        rollOut(service, List.of(AGE));
        rollOut(service, List.of());
        rollOut(service, List.of(AGE));
        rollOut(service, List.of(NEXT_AGE));
        rollOut(service, List.of(AGE));
        rollOut(service, List.of(NEXT_AGE));
        assertTrue(service[0].users().dropIndex("age"));
        serve(service[0], start(List.of(AGE)));
        service[0].users().by(NEXT_AGE).rebuild();
        assertTrue(service[0].users().by(NEXT_AGE).check().isConsistent());
        rollOut(service, List.of());
        List.of("age", "age-2").forEach(service[0].users()::dropIndex);
        serve(service);
        assertEquals(1, cairn.table(KeyValueStore.INDEXES_TABLE).count());
    }

    @Test
    void shouldAddChangeAndDropAUniqueIndexWithoutRefusingAWrite() {
        final Index<User, String> changed = Index.unique("email-2", KeyCodec.STRING, user -> "@" + user.email());
        final Instance[] service = {start(List.of(AGE)), start(List.of(AGE))};
        rollOut(service, List.of(EMAIL.deferred()));
        service[0].users().by(EMAIL).build();
        assertThrows(DuplicateKeyException.class, () -> service[1].users().put(99L, model.lastEntry().getValue()));
        rollOut(service, List.of(EMAIL));
        rollOut(service, List.of(EMAIL, changed.deferred()));
        service[0].users().by(changed).build();
        rollOut(service, List.of(EMAIL.deferred(), changed));
        service[0].users().dropIndex("email");
        service[1] = start(service[1].indexes());
        rollOut(service, List.of(changed));
        assertTrue(service[0].users().dropIndex("email"));
        serve(service);
    }

    @Test
    void shouldReportADuplicateFromARawWriteAndStillOpen() {
        final User ada = new User("ada", 1);
        IndexModel.open(cairn).put(2L, ada);
        UncheckedRows.put(rawOf(cairn), Map.of(1L, ada));
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        assertEquals("index 'email' of table 'users' is unique, and the rows '1' and '2' have the same key in it; change or delete one of them",
            assertThrows(DuplicateKeyException.class, () -> users.by(EMAIL).get("ada")).getMessage());
        assertEquals(List.of(Map.entry(1L, ada), Map.entry(2L, ada)), IndexModel.allPages(users.by(EMAIL), KeyRange.all().atMost(1)));
        assertEquals(new TableIndex.Check(1, 0), users.by(EMAIL).check());
        assertThrows(DuplicateKeyException.class, users.by(EMAIL)::build);
        assertThrows(DuplicateKeyException.class, () -> cairn.runTransaction(tx -> {
            users.in(tx).delete(2L);
            users.in(tx).put(3L, ada);
        }));
        users.delete(1L);
        IndexModel.assertMatches(new TreeMap<>(Map.of(2L, ada)), users);
    }

    /** Earlier releases look rows up only in an index whose line ends with "complete". */
    private List<String> recordedStates() {
        final byte[] record = cairn.table(KeyValueStore.INDEXES_TABLE).get(IndexRecord.key(cairn.table("users").id()));
        return Codec.STRING.decode(record).lines().skip(1).map(line -> line.split(" ")[4]).toList();
    }

    @Test
    void shouldKeepClientsThatReadNoNotesFromAnIndexBetweenAnImportAndABuild() {
        start(List.of(NEXT_AGE, AGE));
        final TypedTable<Long, User> users = start(List.of(NEXT_AGE, AGE)).users();
        IndexModel.importRows(cairn, IndexTest.users(3));
        assertEquals(users.scan(KeyRange.all()), users.by(AGE).scan(KeyRange.all()));
        assertEquals(List.of("imported", "imported"), recordedStates());
        users.by(AGE).build();
        assertEquals(List.of("imported", "complete"), recordedStates());
        start(List.of(NEXT_AGE, AGE));
        assertEquals(List.of("complete", "complete"), recordedStates());
    }

    @Test
    void shouldRestartTheBuildOfAnOlderClientThatAnImportOverlaps() {
        final IndexCatalog<?> catalog = IndexCatalog.find(start(List.of(AGE)).users().raw());
        IndexModel.importRows(cairn, IndexTest.users(3));
        IndexRows.put(catalog.entries(), catalog.read().find("age").progressKey(), LONG.encode(2L));
        catalog.onImport();
        assertEquals(List.of("emptied"), recordedStates());
        IndexModel.assertMatches(IndexTest.users(3), IndexModel.open(cairn));
    }

    @Test
    void shouldLeaveAnIndexCompleteInAnImportIfTheFirstReleaseWithNotesRecordedIt() {
        final byte[] key = IndexRecord.key(rawOf(cairn).raw().id());
        final KeyValueTable entries = cairn.createTable(KeyValueStore.INDEXES_TABLE);
        IndexRows.put(entries, key, Codec.STRING.encode("1 users 2\n1 age plain " + KeyCodec.INT.name() + " complete"));
        IndexRows.put(entries, Arrays.copyOf(key, IndexKeys.HEADER_BYTES), new byte[] {IndexKeys.REQUESTED});
        final TypedTable<Long, User> users = start(List.of(NEXT_AGE, AGE)).users();
        IndexModel.importRows(cairn, IndexTest.users(3));
        assertEquals(List.of("complete", "complete"), recordedStates());
        assertEquals(List.copyOf(IndexTest.users(3).entrySet()), users.by(AGE).scan(KeyRange.all()));
    }

    @Test
    void shouldLeaveAnIndexCompleteInAnImportOnceTheFirstReleaseWithNotesHasOpenedIt() {
        final int tableId = start(List.of(NEXT_AGE, AGE)).users().raw().id();
        // That release deletes every list that no index uses.
        IndexRows.delete(cairn.table(KeyValueStore.INDEXES_TABLE), IndexKeys.header(tableId, -1));
        start(List.of(NEXT_AGE, AGE));
        IndexModel.importRows(cairn, IndexTest.users(3));
        assertEquals(List.of("complete", "complete"), recordedStates());
    }

    @Test
    void shouldFindWritesWithoutTheFunctionOfAnIndexThatWasStoredWithoutNotes() {
        model.putAll(IndexTest.users(4));
        final TypedTable<Long, User> built = start(List.of(AGE)).users();
        built.putAll(model);
        final IndexCatalog<?> catalog = IndexCatalog.find(built.raw());
        for (final KeyValueTable.Row header : catalog.entries().page(KeyRange.prefix(IndexKeys.marker(built.raw().id()))).rows()) {
            IndexRows.delete(catalog.entries(), header.key());
        }
        assertNull(catalog.entries().get(catalog.read().find("age").notesHeader()));

        final TypedTable<Long, User> without = start(List.of()).users();
        model.put(0L, new User("changed", 90));
        model.put(9L, new User("added", 91));
        model.remove(1L);
        without.put(0L, model.get(0L));
        without.put(9L, model.get(9L));
        without.delete(1L);

        final List<Map.Entry<Long, User>> expected = model.entrySet().stream().sorted(Comparator.comparing(row -> row.getValue().age())).toList();
        for (final TypedTable<Long, User> users : List.of(built, start(List.of(AGE)).users())) {
            assertEquals(expected, users.by(AGE).scan(KeyRange.all()));
            assertEquals(expected.size(), users.by(AGE).count(KeyRange.all()));
        }
    }

    @Test
    void shouldNameARowThatCannotBeIndexedAndStillWrite() {
        UncheckedRows.put(IndexModel.open(cairn).raw(), Map.of(LONG.encode(7L), new byte[] {-1}));
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        users.putAll(IndexTest.users(3));
        assertTrue(assertThrows(IllegalArgumentException.class, () -> users.by(AGE).findAll(1)).getMessage().contains("key '7'"));
        users.delete(7L);
        IndexModel.assertMatches(IndexTest.users(3), users);
    }

    @Test
    void shouldKeepTheUniqueKeyOfARowThatOnlyANewerVersionCanDecode() {
        final Codec<User> newer = Codec.STRING.<User>map(User::email, email -> new User(email, 0)).named(USERS.name());
        final TypedTable<Long, User> before = start(List.of(EMAIL)).users();
        final TypedTable<Long, User> after = cairn.table("users", LONG, newer, List.of(EMAIL));
        after.put(1L, new User("ada", 0));
        assertThrows(DuplicateKeyException.class, () -> before.put(2L, new User("ada", 1)));
        assertEquals(1L, after.by(EMAIL).get("ada").getKey());
    }

    @Test
    void shouldFindARawRowOfATransactionThatAlsoMadeATypedWrite() {
        model.putAll(IndexTest.users(2));
        final TypedTable<Long, User> users = start(List.of(AGE)).users();
        final TypedTable<Long, User> raw = rawOf(cairn);
        cairn.runTransaction(tx -> {
            users.in(tx).put(0L, model.get(0L));
            raw.in(tx).put(1L, model.get(1L));
        });
        assertEquals(List.copyOf(model.entrySet()), users.by(AGE).scan(KeyRange.all()));
    }

    @Test
    void shouldLetTheMatchesOfALookupBeAskedForNull() {
        final TypedTable<Long, User> users = start(List.of(AGE)).users();
        for (long count = 0; count < 3; count++) {
            final List<Map.Entry<Long, User>> found = users.by(AGE).findAll(1);
            assertEquals(count, found.size());
            assertFalse(found.contains(null));
            users.put(count, new User("user-" + count, 1));
        }
    }

    @Test
    void shouldFindRawRowsWhoseKeysDoNotFitInANoteOrAnEntry() {
        final Index<User, String> byEmail = Index.of("email", KeyCodec.STRING, User::email);
        final TypedTable<String, User> users = cairn.table("long", KeyCodec.STRING, USERS, List.of(byEmail, AGE));
        for (final String end : List.of("a", "b")) {
            users.raw().put(KeyCodec.STRING.encode("k".repeat(Limits.KEY_BYTES_MAX - 1) + end), USERS.encode(new User(end, 1)));
        }
        assertEquals(List.of(users.last()), users.by(byEmail).findAll("b"));
        assertEquals(users.scan(KeyRange.all()), IndexModel.allPages(users.by(AGE), AGE.equalTo(1).atMost(1)));
        users.delete(users.first().getKey());
        assertEquals(List.of(users.last()), users.by(AGE).findAll(1));
    }

    @Test
    void shouldDetectAChangedFunctionAndKeepTheIndexRightForTheOther() {
        final Index<User, Integer> changed = Index.of("age", KeyCodec.INT, user -> user.age() + 100);
        final TypedTable<Long, User> before = start(List.of(AGE)).users();
        before.putAll(IndexTest.users(100));
        final TypedTable<Long, User> after = start(List.of(changed)).users();
        assertTrue(assertThrows(IllegalStateException.class, () -> after.by(changed).findAll(101)).getMessage().contains("another function"));
        after.put(50L, new User("x", 50));
        assertEquals(1, before.by(AGE).findAll(50).size());
        after.by(changed).rebuild();
        before.put(51L, new User("y", 50));
        assertEquals(2, after.by(changed).findAll(150).size());
        assertThrows(IllegalStateException.class, () -> before.by(AGE).findAll(50));
    }

    @Test
    void shouldDetectAChangedFunctionIfTheTableWasEmptyAtTheOpen() {
        final Index<User, Integer> changed = Index.of("age", KeyCodec.INT, user -> user.age() + 100);
        final TypedTable<Long, User> before = start(List.of(AGE)).users();
        final TypedTable<Long, User> after = start(List.of(changed)).users();
        assertEquals(List.of(), after.by(changed).findAll(101));
        before.put(1L, new User("ada", 1));
        assertTrue(assertThrows(IllegalStateException.class, () -> after.by(changed).findAll(101)).getMessage().contains("another function"));
        assertEquals(1, before.by(AGE).findAll(1).size());
    }

    @Test
    void shouldAnswerAndRefuseDuplicatesThroughoutARebuild() {
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        users.putAll(IndexTest.users(300));
        final AtomicInteger calls = new AtomicInteger();
        start(List.of(Index.unique("email", KeyCodec.STRING, user -> {
            if (calls.incrementAndGet() % 50 == 0) {
                EmbeddedKeyValueStore.asAnotherCaller(() -> {
                    assertThrows(DuplicateKeyException.class, () -> users.put(-1L, new User("user299", 1)));
                    assertEquals(299L, users.by(EMAIL).get("user299").getKey());
                });
            }
            return user.email();
        }))).users().by(EMAIL).rebuild();
        assertTrue(calls.get() >= 600);
    }

    @Test
    void shouldFilterNotedRowsInAReadOnlyStore(@TempDir final Path dir) {
        final Supplier<EngineContext> context = () -> new EngineContext().dataDirectory(dir).profile("small").set("durability", "os");
        model.putAll(IndexTest.users(600));
        try (Cairn writable = Cairn.open(context.get())) {
            IndexModel.open(writable).putAll(model.headMap(300L));
            UncheckedRows.put(rawOf(writable), model.tailMap(290L));
        }
        try (KeyValueStore readOnly = Cairn.openReadOnly(context.get())) {
            IndexModel.assertMatches(model, IndexModel.open(readOnly));
        }
    }

    @Test
    void shouldTakeNoNotesUntilAllMembersCanAndThenRepairTheIndexes() {
        model.putAll(IndexTest.users(12));
        try (IndexCluster cluster = new IndexCluster(1, FeatureLevel.LEASES); KeyValueStore store = cluster.connect()) {
            final TypedTable<Long, User> users = IndexModel.open(store);
            IndexModel.importRows(store, model.headMap(10L, false));
            assertThrows(IllegalStateException.class, () -> users.by(AGE).findAll(1));
            assertThrows(DuplicateKeyException.class, () -> users.put(99L, model.get(9L)));
            IndexModel.assertMatches(model.headMap(10L, false), IndexModel.open(store));
            final long indexRows = store.table(KeyValueStore.INDEXES_TABLE).count();
            rawOf(store).put(10L, model.get(10L));
            assertEquals(indexRows, store.table(KeyValueStore.INDEXES_TABLE).count());

            cluster.advertise(FeatureLevel.INDEX_NOTES);
            cluster.members().driveFor(2_000);
            rawOf(store).put(11L, model.get(11L));
            IndexModel.assertMatches(model, users);
            cluster.members().awaitEqualStates();
        }
    }

    /** The raw writer moves one row back and forth, so that every state has the same number of rows. */
    private void assertExactBesideARawWriter(final KeyValueStore store, final int rounds) {
        model.putAll(IndexTest.users(20));
        final TypedTable<Long, User> users = store.table("users", LONG, USERS, List.of(NEXT_AGE, AGE));
        users.putAll(model);
        final int id = users.raw().id();
        final AtomicBoolean isDone = new AtomicBoolean();
        final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (long i = 0; !isDone.get(); i++) {
                store.write(new WriteBatch().delete(id, LONG.encode(-(i % 2))).put(id, LONG.encode(i % 2 - 1), USERS.encode(new User("r" + i, 0))));
            }
        }, task -> new Thread(task).start());
        try {
            for (int i = 0; i < rounds; i++) {
                users.put(5L, new User("typed" + i, i));
                assertEquals(20, users.by(AGE).count(KeyRange.all()));
                assertEquals(20, store.transaction(tx -> users.by(NEXT_AGE).in(tx).scan(KeyRange.all())).size());
            }
        } finally {
            isDone.set(true);
            writer.join();
        }
    }

    @Test
    void shouldNotStarveBesideARawWriter() {
        assertExactBesideARawWriter(cairn, 20);
    }

    @Test
    @Tag("full")
    void shouldAnswerRemoteClientsAlsoIfTheyCannotWrite(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, true, 3);
            Members.await(() -> members.status(members.leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore store = client.keyValueStore();
                CairnClient reader = CairnClient.connect(members.context().readFrom(ReadFrom.ANY)); KeyValueStore replica = reader.keyValueStore()) {
                assertExactBesideARawWriter(store, 5);
                rawOf(store).put(99L, new User("late", 99));
                assertEquals(99L, replica.table("users", LONG, USERS, List.of(AGE)).by(AGE).findAll(99).get(0).getKey());
                IndexApiTest.assertPagesAreBounded(store);
            }
        }
    }
}
