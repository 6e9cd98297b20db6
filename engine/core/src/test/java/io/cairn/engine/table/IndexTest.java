package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.fixture.IndexRows;
import io.cairn.engine.fixture.UncheckedRows;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Declaring, building, bypassing and dropping indexes. */
final class IndexTest {
    /** The record, the import flag, and the headers of the table's notes and of those of two indexes. */
    private static final int ROWS_WITHOUT_ENTRIES = 5;
    private static final int CERTIFICATE_ROWS = 1;
    private static final User ADA = new User("ada", 36);
    private static final User BOB = new User("bob", 36);

    @TempDir
    private Path dir;
    private Cairn cairn;

    private EngineContext context() {
        return new EngineContext().dataDirectory(dir).profile("small").set("durability", "os").set("wal.record.max", "64k");
    }

    @BeforeEach
    void open() {
        cairn = Cairn.open(context());
    }

    @AfterEach
    void close() {
        cairn.close();
    }

    private TypedTable<Long, User> plain() {
        return cairn.table("users", LONG, USERS);
    }

    static TreeMap<Long, User> users(final int count) {
        final TreeMap<Long, User> model = new TreeMap<>();
        LongStream.range(0, count).forEach(id -> model.put(id, new User("user" + id, (int)(id % 7))));
        return model;
    }

    @Test
    void shouldRefuseWritesOfATableThatLacksAUniqueIndex() {
        final TypedTable<Long, User> earlier = cairn.table("users", LONG, USERS, List.of(AGE));
        final long index = IndexModel.open(cairn).put(1L, ADA);
        assertEquals(index + 1, cairn.put(new byte[1], new byte[1]));
        for (final TypedTable<Long, User> table : List.of(earlier, plain())) {
            assertEquals(List.of("age", "email"), table.indexNames());
            assertEquals(ADA, table.get(1L));
            for (final Runnable write : List.<Runnable>of(() -> table.put(2L, BOB), () -> table.delete(1L), () -> table.putAll(Map.of(2L, BOB)),
                () -> table.deleteRange(KeyRange.all()), () -> table.asMap().remove(1L), () -> table.putIfAbsent(2L, BOB),
                () -> cairn.runTransaction(tx -> table.in(tx).put(2L, BOB)))) {
                assertTrue(assertThrows(IllegalStateException.class, write::run).getMessage().contains("was opened without its index"));
            }
        }
        try (BulkLoader loader = cairn.bulkLoader()) {
            assertThrows(IllegalArgumentException.class, () -> loader.put(earlier, 2L, BOB));
        }
        assertThrows(IllegalArgumentException.class, () -> earlier.by(EMAIL));
        assertThrows(IllegalArgumentException.class, () -> earlier.by(AGE).scan(LONG.atLeast(0L)));
        assertThrows(IllegalArgumentException.class,
            () -> cairn.table("users", LONG, USERS, List.of(Index.of("email", KeyCodec.STRING, User::email))));
        assertTrue(plain().dropIndex("email"));
        earlier.put(2L, BOB);
        assertEquals(List.of(Map.entry(1L, ADA), Map.entry(2L, BOB)), earlier.by(AGE).findAll(36));
    }

    @Test
    void shouldLeaveATransactionUnchangedByADuplicate() {
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        cairn.runTransaction(tx -> {
            users.in(tx).put(1L, ADA);
            assertEquals("email", assertThrows(DuplicateKeyException.class, () -> users.in(tx).put(2L, new User("ada", 1))).indexName());
            users.in(tx).put(3L, BOB);
            assertEquals(Map.entry(3L, BOB), users.by(EMAIL).in(tx).get("bob"));
            assertEquals(2, users.by(AGE).in(tx).scan(KeyRange.all()).size());
        });
        IndexModel.assertMatches(new TreeMap<>(Map.of(1L, ADA, 3L, BOB)), users);
    }

    @Test
    void shouldWithdrawAUniqueIndexThatTheRowsDoNotFit() {
        plain().putAll(Map.of(1L, ADA, 2L, ADA));
        assertEquals("index 'email' of table 'users' is unique, and the rows '1' and '2' would have the same key in it; change or delete one of them",
            assertThrows(DuplicateKeyException.class, () -> IndexModel.open(cairn)).getMessage());
        assertEquals(List.of(), plain().indexNames());

        final TypedTable<Long, User> users = cairn.table("users", LONG, USERS, List.of(EMAIL.deferred(), AGE));
        assertThrows(DuplicateKeyException.class, () -> users.by(EMAIL).build());
        assertFalse(users.by(EMAIL).isComplete());
        assertThrows(IllegalStateException.class, () -> users.by(EMAIL).get("ada"));
        users.put(2L, BOB);
        users.by(EMAIL).build();
        IndexModel.assertMatches(new TreeMap<>(Map.of(1L, ADA, 2L, BOB)), users);
    }

    @Test
    void shouldWithdrawAnIndexWhoseKeyIsTooLong() {
        plain().put(1L, new User("a".repeat(Limits.KEY_BYTES_MAX), 1));
        assertThrows(KeyValueException.class, () -> IndexModel.open(cairn));
        plain().put(1L, ADA);
        IndexModel.assertMatches(new TreeMap<>(Map.of(1L, ADA)), IndexModel.open(cairn));
    }

    @Test
    void shouldFindAndRepairWritesThatBypassedTheIndexes() {
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        users.putAll(Map.of(1L, ADA, 2L, BOB));
        UncheckedRows.put(users, Map.of(1L, new User("eve", 36)));
        assertNull(users.by(EMAIL).get("ada"));
        assertEquals(List.of(Map.entry(2L, BOB)), users.by(EMAIL).scan(KeyRange.all().atMost(1)));
        assertEquals(1L, users.by(EMAIL).get("eve").getKey());
        assertEquals(new TableIndex.Check(0, 0), users.by(EMAIL).check());
        users.put(3L, ADA);
        UncheckedRows.put(users.raw(), Map.of(LONG.encode(4L), new byte[] {-1}));
        assertTrue(users.delete(4L));
        users.by(EMAIL).rebuild();
        IndexModel.assertMatches(new TreeMap<>(Map.of(1L, new User("eve", 36), 2L, BOB, 3L, ADA)), users);
    }

    @Test
    @Tag("full")
    void shouldWriteAndDeleteMoreThanOneBatchHolds() {
        final TreeMap<Long, User> model = users(1_500);
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        users.putAll(model);
        assertEquals(1_100, users.deleteRange(LONG.atLeast(10L).atMost(1_100)));
        model.subMap(10L, 1_110L).clear();
        IndexModel.assertMatches(model, users);
        assertEquals(400, users.deleteRange(KeyRange.all().reversed()));
        assertEquals(ROWS_WITHOUT_ENTRIES + CERTIFICATE_ROWS, cairn.table(KeyValueStore.INDEXES_TABLE).count());
    }

    @Test
    void shouldIncrementAnIndexedNumber() {
        final Index<Long, Long> score = Index.of("score", LONG, value -> value);
        final TypedTable<String, Long> scores = cairn.table("scores", KeyCodec.STRING, Codec.DECIMAL, List.of(score));
        assertEquals(5, scores.increment("ada", 5));
        assertEquals(3, scores.increment("ada", -2));
        assertEquals(List.of(Map.entry("ada", 3L)), scores.by(score).scan(KeyRange.all()));
        assertEquals(ApplyStatus.OVERFLOW, assertThrows(KeyValueException.class, () -> scores.increment("ada", Long.MAX_VALUE)).status());
    }

    @Test
    void shouldForgetTheIndexesOfADroppedTable() {
        IndexModel.open(cairn).put(1L, ADA);
        cairn.dropTable("users");
        assertEquals(0, cairn.table(KeyValueStore.INDEXES_TABLE).count());
        IndexModel.open(cairn).put(1L, ADA);
        cairn.await(cairn.dropTableAsync("users"));
        cairn.close();
        open();
        assertEquals(List.of(), plain().indexNames());
        plain().put(2L, BOB);
        IndexModel.assertMatches(new TreeMap<>(Map.of(2L, BOB)), IndexModel.open(cairn));
        assertEquals(ROWS_WITHOUT_ENTRIES + CERTIFICATE_ROWS + 2, cairn.table(KeyValueStore.INDEXES_TABLE).count());
    }

    /** An older release exports the indexes like any table, and the import gives their table's id to another. */
    @Test
    void shouldNotAttachImportedIndexesToAnotherTable() {
        final TypedTable<Long, User> users = IndexModel.open(cairn);
        users.put(1L, ADA);
        try (Cairn copy = Cairn.temporary()) {
            final TypedTable<Long, User> others = copy.table("others", LONG, USERS);
            others.put(2L, BOB);
            final KeyValueTable imported = copy.createTable(KeyValueStore.INDEXES_TABLE);
            cairn.table(KeyValueStore.INDEXES_TABLE).scan(KeyRange.all())
                .forEach(row -> IndexRows.put(imported, ByteBuffer.wrap(row.key().clone()).putInt(0, others.raw().id()).array(), row.value()));
            assertEquals(List.of(), others.indexNames());
            IndexModel.assertMatches(new TreeMap<>(Map.of(2L, BOB)), copy.table("others", LONG, USERS, List.of(EMAIL, AGE)));
            assertEquals(ROWS_WITHOUT_ENTRIES + CERTIFICATE_ROWS + 2, copy.table(KeyValueStore.INDEXES_TABLE).count());
        }
    }

    @Test
    void shouldKeepTheIndexesOfATableThroughAnImportIntoIt() throws IOException {
        final TreeMap<Long, User> model = users(20);
        IndexModel.open(cairn).putAll(model);
        final ByteArrayOutputStream export = new ByteArrayOutputStream();
        cairn.exportTo(export);
        try (Cairn copy = Cairn.temporary()) {
            final TypedTable<Long, User> before = copy.table("users", LONG, USERS, List.of(AGE));
            assertThrows(IOException.class, () -> copy.importFrom(new ByteArrayInputStream(export.toByteArray(), 0, export.size() - 100), false));
            assertEquals(before.count(), before.by(AGE).count(KeyRange.all()));
            copy.importFrom(new ByteArrayInputStream(export.toByteArray()), true);
            assertEquals(model.size(), before.by(AGE).count(KeyRange.all()));
            IndexModel.assertMatches(model, IndexModel.open(copy));
        }
    }

    @Test
    void shouldLookUpAfterAnImportAndWhenOpenedReadOnly() throws IOException {
        final TreeMap<Long, User> model = users(20);
        IndexModel.open(cairn).putAll(model);
        final ByteArrayOutputStream export = new ByteArrayOutputStream();
        cairn.exportTo(export);
        cairn.close();
        try (KeyValueStore readOnly = Cairn.openReadOnly(context()); Cairn copy = Cairn.temporary()) {
            IndexModel.assertMatches(model, IndexModel.open(readOnly));
            copy.createTable("shifts-the-ids");
            copy.importFrom(new ByteArrayInputStream(export.toByteArray()), false);
            IndexModel.assertMatches(model, IndexModel.open(copy));
        }
    }

    @Test
    void shouldFailABuildWhoseEntryIsTooLargeForTheLog(@TempDir final Path other) {
        try (Cairn small = Cairn.open(new EngineContext().dataDirectory(other).profile("small").set("wal.record.max", "4k"))) {
            small.table("words", KeyCodec.LONG, Codec.STRING).put(1L, "x");
            final Index<String, String> repeated = Index.of("repeated", KeyCodec.STRING, word -> word.repeat(8000));
            final KeyValueException refusal =
                assertThrows(KeyValueException.class, () -> small.table("words", KeyCodec.LONG, Codec.STRING, List.of(repeated)));
            assertEquals(ReplyStatus.TOO_LARGE, refusal.status());
        }
    }
}
