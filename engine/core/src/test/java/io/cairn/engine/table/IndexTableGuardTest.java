package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.lease.Leases;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.client.KeyValueStore.CODECS_TABLE;
import static io.cairn.engine.client.KeyValueStore.INDEXES_TABLE;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** No ordinary write reaches the rows of an index, and a program that resets every table never tries. */
@Timeout(120)
final class IndexTableGuardTest {
    private static final User ADA = new User("ada", 36);
    private static final byte[] OPEN = {};
    private static final byte[] OTHER = {'1'};

    private static void assertRefused(final Executable write) {
        final KeyValueException refusal = assertThrows(KeyValueException.class, write);
        assertEquals(ApplyStatus.RESERVED_TABLE, refusal.status(), refusal.getMessage());
    }

    private static void assertUnique(final TypedTable<Long, User> users) {
        users.put(2L, ADA);
        assertThrows(DuplicateKeyException.class, () -> users.put(3L, ADA));
        IndexModel.assertMatches(new TreeMap<>(Map.of(2L, ADA)), users);
    }

    @Test
    void shouldKeepIndexesCodecsAndLocksWhenEveryListedTableIsEmptiedOrDropped() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            users.put(1L, ADA);
            cairn.createTable(Leases.LOCKS_TABLE);
            cairn.createTable("cairn.mine");
            final List<String> names = List.of("default", "users", "cairn.mine");
            assertEquals(names, cairn.tableNames());
            assertEquals(names, cairn.await(cairn.tableNamesAsync()));
            try (KeyValueStore pinned = cairn.pin()) {
                assertEquals(names, pinned.tableNames());
            }

            cairn.tableNames().forEach(name -> cairn.table(name).deleteRange(KeyRange.all()));
            assertUnique(users);
            assertThrows(IllegalArgumentException.class, () -> cairn.table("users", LONG, Codec.STRING));
            assertTrue(cairn.table(CODECS_TABLE).delete(Codec.STRING.encode("users")));
            cairn.table("users", LONG, Codec.STRING);

            cairn.tableNames().stream().skip(1).forEach(cairn::dropTable);
            assertEquals(0, cairn.table(INDEXES_TABLE).count());
            assertUnique(IndexModel.open(cairn));
        }
    }

    @Test
    void shouldRefuseEveryKindOfRawWriteOnAllMembers() {
        try (IndexCluster cluster = new IndexCluster(1, FeatureLevel.CURRENT); KeyValueStore store = cluster.connect()) {
            final TypedTable<Long, User> users = IndexModel.open(store);
            users.put(2L, ADA);
            final KeyValueTable indexes = store.table(INDEXES_TABLE);
            final List<KeyValueTable.Row> rows = indexes.page(KeyRange.all()).rows();
            final byte[] record = IndexKeys.record(users.raw().id());
            for (final byte[] key : List.of(record, IndexKeys.header(users.raw().id(), 0), rows.get(rows.size() - 1).key())) {
                assertKeyIsGuarded(store, indexes, key);
            }

            List.<Executable>of(() -> indexes.deleteRange(KeyRange.all()), () -> indexes.deleteRange(KeyRange.all().atMost(1)),
                () -> indexes.deleteRange(OPEN, RangeBounds.successor(record)), () -> indexes.deleteRange(record, RangeBounds.prefixEnd(record)),
                () -> store.dropTable(INDEXES_TABLE), () -> store.await(store.dropTableAsync(INDEXES_TABLE)), () -> store.runTransaction(tx -> {
                    final Transaction all = tx.table(indexes);
                    all.scan(KeyRange.all()).forEach(row -> all.delete(row.key()));
                }), () -> store.runTransaction(tx -> {
                    users.in(tx).delete(2L);
                    tx.table(indexes).deleteRange(OPEN, OPEN);
                }), () -> store.runTransaction(tx -> {
                    users.in(tx).delete(2L);
                    tx.table(indexes).deleteRange(RangeBounds.successor(record), OPEN);
                }), () -> store.runTransaction(tx -> tx.table(indexes).put(record, tx.table(indexes).get(record), Duration.ofSeconds(1))))
                .forEach(IndexTableGuardTest::assertRefused);

            assertNull(store.get(OTHER));
            assertEquals(rows, indexes.page(KeyRange.all()).rows());
            assertUnique(users);
            cluster.members().awaitEqualStates();
        }
    }

    private static void assertKeyIsGuarded(final KeyValueStore store, final KeyValueTable indexes, final byte[] key) {
        final byte[] value = indexes.get(key);
        List.<Executable>of(() -> indexes.delete(key), () -> indexes.put(key, OTHER), () -> indexes.put(key, value, Duration.ofSeconds(1)),
            () -> indexes.increment(key, 1), () -> indexes.compareAndSet(key, value, OTHER), () -> indexes.compareAndSet(key, null, value),
            () -> indexes.deleteRange(key, RangeBounds.successor(key)),
            () -> store.write(new WriteBatch().put(OTHER, OTHER).delete(indexes.id(), key)),
            () -> store.write(new WriteBatch().ifEqual(indexes.id(), key, value).delete(indexes.id(), key)),
            () -> store.write(new WriteBatch().ifAbsent(store.table("users").id(), OTHER).put(OTHER, OTHER).delete(indexes.id(), key)),
            () -> store.write(new WriteBatch().ifEqual(indexes.id(), key, value).put(indexes.id(), key, OTHER)),
            () -> store.write(new WriteBatch().ifEqual(indexes.id(), key, value).increment(indexes.id(), key, 1)),
            () -> store.write(new WriteBatch().ifEqual(indexes.id(), key, value).putUntil(indexes.id(), key, value, 1)), () -> {
                try (BulkLoader loader = store.bulkLoader()) {
                    loader.put(indexes, key, OTHER);
                    loader.finish();
                }
            }).forEach(IndexTableGuardTest::assertRefused);
    }

    /** No row is absent, and the rebuild does not read the record. A long value is checked by its digest. */
    @Test
    void shouldLetARebuildDeleteTheEntriesOfOverwrittenRows() {
        try (Cairn cairn = Cairn.temporary()) {
            final Index<String, Integer> length = Index.of("length", KeyCodec.INT, String::length);
            final TypedTable<Long, String> words = cairn.table("words", LONG, Codec.STRING, List.of(length));
            words.put(1L, "a");
            for (final String word : List.of("bb", "c".repeat(1_000))) {
                words.raw().put(LONG.encode(1L), Codec.STRING.encode(word));
                words.by(length).rebuild();
                assertTrue(words.by(length).check().isConsistent());
            }
        }
    }

    @Test
    void shouldNotTakeTheRecordOfOneTableForAnother() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            final byte[] header = IndexKeys.header(cairn.table("others", LONG, USERS, List.of(AGE)).raw().id(), 0);
            assertRefused(() -> cairn.runTransaction(tx -> {
                users.in(tx).put(1L, ADA);
                tx.table(cairn.table(INDEXES_TABLE)).delete(header);
            }));
        }
    }

    @Test
    void shouldAdmitDeletesThatReachNoIndexAndTheDropOnceNoneIsLeft() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            final KeyValueTable indexes = cairn.table(INDEXES_TABLE);
            final byte[] record = IndexKeys.record(users.raw().id());
            assertEquals(0, indexes.deleteRange(OPEN, record));
            assertEquals(0, indexes.deleteRange(RangeBounds.prefixEnd(record), OPEN));
            assertEquals(0, indexes.deleteRange(new byte[] {-1}, OPEN));

            users.dropIndex("email");
            assertRefused(() -> cairn.dropTable(INDEXES_TABLE));
            users.dropIndex("age");
            assertTrue(cairn.dropTable(INDEXES_TABLE));
            assertUnique(IndexModel.open(cairn));
        }
    }

    @Test
    void shouldLetARecordThatWasDamagedAtAnEarlierLevelBeDeleted() {
        try (IndexCluster cluster = new IndexCluster(1, FeatureLevel.CHECKED_WRITES); KeyValueStore store = cluster.connect()) {
            final TypedTable<Long, User> users = IndexModel.open(store);
            users.put(2L, ADA);
            store.table(INDEXES_TABLE).put(IndexKeys.record(users.raw().id()), Codec.STRING.encode("1 users 3\ngarbage"));
            cluster.advertise(FeatureLevel.GUARDED_STATE);
            cluster.members().driveFor(2_000);

            assertTrue(store.dropTable(INDEXES_TABLE));
            assertUnique(IndexModel.open(store));
            assertRefused(() -> store.dropTable(INDEXES_TABLE));
        }
    }
}
