package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.EngineContext;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.fixture.UncheckedRows;
import io.cairn.engine.table.IndexModel.User;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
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

/** Ranges, pages and transactions of indexes. */
@Timeout(120)
final class IndexApiTest {
    private final Cairn cairn = Cairn.temporary();
    private final TypedTable<Long, User> users = IndexModel.open(cairn);
    private final TreeMap<Long, User> model = IndexTest.users(100);

    @AfterEach
    void close() {
        cairn.close();
    }

    @Test
    void shouldDeleteAndCountByIndexAndRefuseItsRangeForTheTable() {
        final Index<Long, Long> byCustomer = Index.of("customer", LONG, customer -> customer);
        final TypedTable<Long, Long> orders = cairn.table("orders", LONG, Codec.DECIMAL, List.of(byCustomer));
        orders.putAll(Map.of(1L, 7L, 2L, 7L, 3L, 7L, 7L, 3L));
        final KeyRange seven = byCustomer.equalTo(7L);
        assertThrows(IllegalArgumentException.class, () -> orders.deleteRange(seven));
        assertThrows(IllegalArgumentException.class, () -> orders.scan(seven.reversed().atMost(1)));
        assertEquals(3, orders.by(byCustomer).count(seven));
        assertEquals(0, orders.by(byCustomer).deleteRange(seven.atMost(0)));
        cairn.runTransaction(tx -> assertEquals(1, orders.by(byCustomer).in(tx).deleteRange(seven.reversed().atMost(1))));
        assertNull(orders.get(3L));
        assertEquals(2, orders.by(byCustomer).deleteRange(seven));
        assertEquals(Map.of(7L, 3L), orders.asMap());
    }

    @Test
    void shouldRefuseToDeleteByTheRangeOfAnotherIndex() {
        users.put(1L, new User("ada", 7));
        final Index<User, Integer> byLength = Index.of("length", KeyCodec.INT, user -> user.email().length());
        assertThrows(IllegalArgumentException.class, () -> users.by(AGE).deleteRange(byLength.equalTo(7)));
        assertEquals(1, users.by(AGE).deleteRange(AGE.deferred().equalTo(7)));
    }

    @Test
    void shouldNotDeleteARowThatLeftTheRangeAfterItWasFound() {
        final AtomicBoolean isArmed = new AtomicBoolean();
        // The lookup decodes its rows after it has read them all.
        final Codec<User> moving = Codec.of(USERS.name(), USERS::encode, stored -> {
            if (isArmed.getAndSet(false)) {
                EmbeddedKeyValueStore.asAnotherCaller(() -> users.put(1L, new User("ada", 8)));
            }
            return USERS.decode(stored);
        });
        users.putAll(Map.of(1L, new User("ada", 7), 2L, new User("bob", 7)));
        final TypedTable<Long, User> deleter = cairn.table("users", LONG, moving, List.of(EMAIL, AGE));
        isArmed.set(true);
        assertEquals(1, deleter.by(AGE).deleteRange(AGE.equalTo(7)));
        assertEquals(Map.of(1L, new User("ada", 8)), users.asMap());
    }

    private TypedTable<Long, User> countingDecodes(final AtomicInteger decodes) {
        return cairn.table("users", LONG, Codec.of(USERS.name(), USERS::encode, stored -> {
            decodes.incrementAndGet();
            return USERS.decode(stored);
        }), List.of(EMAIL, AGE));
    }

    @Test
    void shouldDecodeARowOnceHoweverManyIndexesItHas() {
        users.putAll(model);
        final AtomicInteger decodes = new AtomicInteger();
        final TypedTable<Long, User> counted = countingDecodes(decodes);

        decodes.set(0);
        counted.put(1L, new User("ada", 7));
        assertEquals(2, decodes.getAndSet(0), "the old value and the new one");
        assertEquals(model.size(), counted.by(AGE).deleteRange(KeyRange.all()));
        assertEquals(model.size(), decodes.get());
        assertEquals(new TableIndex.Check(0, 0), users.by(EMAIL).check());
    }

    /** No note, row or entry shows that the first entry is outdated, so only the row's value can. */
    @Test
    void shouldNotCountTheEntryOfARowThatWasDeletedRawAndWrittenAgain() {
        users.put(1L, new User("ada", 7));
        users.raw().delete(LONG.encode(1L));
        users.put(1L, new User("ada", 8));
        assertEquals(new TableIndex.Check(0, 1), users.by(AGE).check());

        assertEquals(List.of(8), users.by(AGE).distinctKeys(KeyRange.all()).toList());
        assertEquals(0, users.by(AGE).count(AGE.equalTo(7)));
    }

    @Test
    void shouldListDistinctKeysWithoutReadingAllTheirRows() {
        users.putAll(LongStream.range(0, 900).mapToObj(id -> Map.entry(id, new User("user" + id, (int)id % 3))).toList());
        UncheckedRows.put(users, Map.of(0L, new User("", 9)));
        users.by(AGE).build();
        users.by(EMAIL).rebuild();
        final AtomicInteger decodes = new AtomicInteger();
        final TypedTable<Long, User> counted = countingDecodes(decodes);

        assertEquals(List.of(9, 2, 1, 0), users.by(AGE).distinctKeys(KeyRange.all().reversed()).toList());
        decodes.set(0);
        assertEquals(List.of(1, 2, 9), counted.by(AGE).distinctKeys(KeyCodec.INT.atLeast(1)).toList());
        assertTrue(decodes.get() <= 6, decodes::toString);
        assertEquals(List.of(1, 2), users.by(AGE).distinctKeys(KeyRange.all().after(KeyCodec.INT.encode(0)).atMost(2)).toList());
        assertEquals(List.of(), users.by(AGE).distinctKeys(KeyRange.all().atMost(0)).toList());
        for (final KeyRange all : List.of(KeyRange.all(), KeyRange.all().reversed())) {
            assertEquals(users.by(EMAIL).stream(all).map(row -> row.getValue().email()).toList(), users.by(EMAIL).distinctKeys(all).toList());
        }
        cairn.runTransaction(tx -> {
            users.in(tx).put(0L, new User("moved", 5));
            assertEquals(List.of(0, 1, 2, 5), users.by(AGE).in(tx).distinctKeys(KeyRange.all()).toList());
        });
    }

    @Test
    void shouldTakeAfterWithoutALimitAsAnExclusiveBound() {
        users.putAll(Map.of(1L, new User("a", 1), 2L, new User("b", 2), 3L, new User("c", 2), 4L, new User("d", 3)));
        final KeyRange afterTwo = KeyRange.all().after(KeyCodec.INT.encode(2));
        assertEquals(List.of(users.last()), users.by(AGE).scan(afterTwo));
        assertEquals(List.of(users.first()), users.by(AGE).stream(afterTwo.reversed()).toList());
    }

    @Test
    void shouldPageWithACursorThatOutlastsTheEntries() {
        users.putAll(model);
        final KeyRange ten = KeyRange.all().atMost(10);
        assertThrows(IllegalArgumentException.class, () -> users.by(AGE).scan(ten.after(KeyCodec.INT.encode(0))));
        assertEquals(99L, users.by(EMAIL).scan(ten.after(KeyCodec.STRING.encode("user98"))).get(0).getKey());
        List.of("", "?", "abcd").forEach(cursor -> assertThrows(IllegalArgumentException.class, () -> users.by(AGE).page(ten, cursor)));
        final String cursor = users.by(AGE).page(ten, null).cursor();
        users.dropIndex("age");
        assertEquals(IndexModel.open(cairn).by(AGE).scan(KeyRange.all()).subList(10, 20), users.by(AGE).page(ten, cursor).rows());
    }

    /** Small rows come first, so that a page size which only adapts to earlier rows fails. */
    static void assertPagesAreBounded(final KeyValueStore store) {
        final AtomicInteger largeRows = new AtomicInteger();
        final Index<byte[], Integer> bySize = Index.of("size", KeyCodec.INT, value -> {
            largeRows.addAndGet(value.length > 1 ? 1 : 0);
            return value.length;
        });
        final TypedTable<Long, byte[]> blobs = store.table("blobs", LONG, Codec.BYTES, List.of(bySize));
        blobs.putAll(LongStream.range(0, 500).mapToObj(key -> Map.entry(key, new byte[key < 400 ? 1 : 100_000])).toList());
        largeRows.set(0);
        assertEquals(400L, blobs.by(bySize).stream(KeyRange.all()).skip(400).findFirst().orElseThrow().getKey());
        assertEquals(11, blobs.by(bySize).page(bySize.equalTo(100_000), null).rows().size());
        assertTrue(largeRows.get() < 60, largeRows + " large rows were read");
        assertEquals(500, blobs.by(bySize).count(KeyRange.all()));
        assertEquals(1, blobs.by(bySize).deleteRange(KeyRange.all().reversed().atMost(1)));
        assertEquals(2, blobs.by(bySize).deleteRange(KeyRange.all().atMost(2)));
        assertEquals(50, blobs.by(bySize).deleteRange(KeyRange.all().reversed().atMost(50)));
        assertEquals(447, blobs.deleteRange(KeyRange.all()));
    }

    @Test
    void shouldRefuseToDeleteMoreRowsOfAnIndexThanACommitHolds(@TempDir final Path dir) {
        final Index<byte[], Integer> bySize = Index.of("size", KeyCodec.INT, value -> value.length);
        try (Cairn limited = Cairn.open(new EngineContext().dataDirectory(dir).set("durability", "os").set("wal.record.max", "1570k"))) {
            final TypedTable<String, byte[]> rows = limited.table("long-keys", KeyCodec.STRING, Codec.BYTES, List.of(bySize));
            rows.putAll(LongStream.range(0, 200).mapToObj(key -> Map.entry(key + "x".repeat(10_000), new byte[1])).toList());
            final KeyValueException refusal = assertThrows(KeyValueException.class, () -> rows.by(bySize).deleteRange(KeyRange.all()));
            assertTrue(refusal.getMessage().contains("atMost"), refusal.getMessage());
            assertEquals(200, rows.count());
        }
    }

    @Test
    void shouldBoundPagesByBytes() {
        assertPagesAreBounded(cairn);
    }

    @Test
    void shouldSwapUniqueKeysButCommitNoDuplicate() {
        users.putAll(model);
        final Consumer<Transaction> swap = tx -> {
            users.in(tx).put(1L, model.get(2L));
            users.in(tx).put(2L, model.get(1L));
            assertEquals(1L, users.by(EMAIL).in(tx).get("user2").getKey());
        };
        assertTrue(assertThrows(DuplicateKeyException.class, () -> cairn.runTransaction(swap.andThen(tx -> users.in(tx).put(3L, model.get(2L)))))
            .getMessage().contains("'3' and '1'"));
        IndexModel.assertMatches(model, users);
        cairn.runTransaction(swap);
        model.put(1L, model.put(2L, model.get(1L)));
        IndexModel.assertMatches(model, users);
    }

    @Test
    void shouldLogOneEntryAndNoNoteForAPut() {
        final long index = users.put(1L, model.get(1L));
        final long rows = cairn.table(KeyValueStore.INDEXES_TABLE).count();
        assertEquals(index + 1, users.put(2L, model.get(2L)));
        assertEquals(rows + 2, cairn.table(KeyValueStore.INDEXES_TABLE).count());
    }

    @Test
    void shouldOpenAndLookUpOftenInATransactionThatWrites() {
        UncheckedRows.put(users, IndexTest.users(5_000));
        cairn.runTransaction(tx -> {
            final TypedTable<Long, User> inside = IndexModel.open(cairn);
            LongStream.range(0, 300).forEach(key -> inside.in(tx).delete(inside.by(EMAIL).in(tx).get("user" + key).getKey()));
        });
        assertEquals(4_700, users.by(AGE).count(KeyRange.all()));
    }

    @Test
    void shouldLeaveNoNoteAfterASwapOfUniqueKeys() {
        users.putAll(model.headMap(3L));
        final long rows = cairn.table(KeyValueStore.INDEXES_TABLE).count();
        cairn.runTransaction(tx -> {
            users.in(tx).put(1L, model.get(2L));
            users.in(tx).put(2L, model.get(1L));
        });
        assertEquals(rows, cairn.table(KeyValueStore.INDEXES_TABLE).count());
    }

    @Test
    void shouldCountARowThatCannotBeIndexedAsMissing() {
        UncheckedRows.put(users.raw(), Map.of(LONG.encode(7L), new byte[] {-1}));
        assertEquals(new TableIndex.Check(1, 0), users.by(AGE).check());
    }

    @Test
    void shouldFailACheckWhoseIndexIsReplacedMeanwhile() {
        final AtomicBoolean isArmed = new AtomicBoolean();
        final Index<User, Integer> replaced = Index.of("age", KeyCodec.INT, user -> {
            if (isArmed.getAndSet(false)) {
                EmbeddedKeyValueStore.asAnotherCaller(() -> {
                    users.dropIndex("age");
                    IndexModel.open(cairn);
                });
            }
            return user.age();
        });
        users.putAll(model.headMap(3L));
        final TypedTable<Long, User> checked = cairn.table("users", LONG, USERS, List.of(EMAIL, replaced));
        assertTrue(checked.by(replaced).check().isConsistent());
        isArmed.set(true);
        assertTrue(assertThrows(IllegalStateException.class, checked.by(replaced)::check).getMessage().contains("was rebuilt"));
    }

    @Test
    void shouldNotCompleteAUniqueIndexOverDuplicatesIfAnotherOpenRecordedIt() {
        users.dropIndex("email");
        final TypedTable<Long, User> plain = cairn.table("users", LONG, USERS, List.of(AGE));
        plain.putAll(Map.of(1L, new User("ada", 1), 2L, new User("ada", 2), 3L, new User("bob", 3)));
        cairn.table("users", LONG, USERS, List.of(AGE, EMAIL.deferred()));

        assertThrows(DuplicateKeyException.class, () -> IndexModel.open(cairn));
        plain.invalidateIndexes();
        assertThrows(DuplicateKeyException.class, () -> IndexModel.open(cairn));
        assertFalse(users.by(EMAIL).isComplete());
        plain.delete(2L);
        IndexModel.assertMatches(new TreeMap<>(plain.asMap()), IndexModel.open(cairn));
    }

    @Test
    void shouldOpenOverDuplicatesIfTheIndexHasBeenComplete() {
        UncheckedRows.put(users, Map.of(1L, new User("ada", 1), 2L, new User("ada", 2), 3L, new User("bob", 3)));
        users.invalidateIndexes();
        final TypedTable<Long, User> opened = IndexModel.open(cairn);
        assertEquals(3L, opened.by(EMAIL).get("bob").getKey());
        assertThrows(DuplicateKeyException.class, () -> opened.by(EMAIL).get("ada"));
    }

    @Test
    void shouldBuildAnInvalidatedIndexWithACorrectedFunctionAndTakeWritesMeanwhile() {
        model.put(50L, new User("user50X", 1));
        users.putAll(model);
        users.invalidateIndexes();
        users.put(51L, new User("user51X", 1));
        assertThrows(IllegalStateException.class, () -> users.by(EMAIL).get("user1"));
        final Index<User, String> corrected = Index.unique("email", KeyCodec.STRING, user -> user.email().replace('X', 'x'));
        assertEquals(100, cairn.table("users", LONG, USERS, List.of(corrected)).by(corrected).count(KeyRange.all()));
    }

    @Test
    void shouldRefuseDuplicatesWhileAnIndexIsInvalidated() {
        users.putAll(model);
        users.invalidateIndexes();
        final User raw = new User("raw", 1);
        UncheckedRows.put(users, Map.of(500L, raw));
        assertThrows(DuplicateKeyException.class, () -> users.put(501L, raw));
        assertThrows(DuplicateKeyException.class, () -> users.putAll(new TreeMap<>(Map.of(501L, new User("new", 1), 502L, model.get(7L)))));
        model.putAll(Map.of(500L, raw, 501L, new User("new", 1)));
        users.putAll(model);
        IndexModel.assertMatches(model, IndexModel.open(cairn));
    }

    @Test
    void shouldRebuildADroppedIndex() {
        users.putAll(model);
        users.dropIndex("age");
        users.by(AGE).rebuild();
        IndexModel.assertMatches(model, users);
    }

    @Test
    void shouldRefuseToPageWithAfterWhenTheRowsOfThePageBeforeAreDeleted() {
        users.putAll(Map.of(1L, new User("a", 1), 2L, new User("b", 2), 3L, new User("c", 2), 4L, new User("d", 3)));
        final KeyRange two = KeyRange.all().atMost(2);
        users.by(AGE).scan(two).forEach(row -> users.delete(row.getKey()));
        final KeyRange next = two.after(KeyCodec.INT.encode(2));
        assertThrows(IllegalArgumentException.class, () -> users.by(AGE).scan(next));
        assertThrows(IllegalArgumentException.class, () -> users.by(AGE).page(next, null));
        assertThrows(IllegalArgumentException.class, () -> users.by(AGE).stream(next));
    }

    @Test
    void shouldCountAndDeleteAfterAKeyWithALimit() {
        users.putAll(Map.of(1L, new User("a", 2), 2L, new User("b", 2), 3L, new User("c", 3), 4L, new User("d", 3)));
        final KeyRange firstAboveTwo = KeyRange.all().after(KeyCodec.INT.encode(2)).atMost(1);
        assertEquals(1, users.by(AGE).count(firstAboveTwo));
        assertEquals(1, users.by(AGE).deleteRange(firstAboveTwo));
        assertEquals(List.of(1L, 2L, 4L), users.scanKeys(KeyRange.all()));
    }
}
