package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** A range delete of an indexed table removes its rows with one log entry, and leaves no entries behind. */
@Timeout(120)
final class IndexedRangeDeleteTest {
    private final Cairn cairn = Cairn.temporary();
    private final TypedTable<Long, User> users = IndexModel.open(cairn);
    private final TreeMap<Long, User> model = IndexTest.users(1_500);

    @AfterEach
    void close() {
        cairn.close();
    }

    private void assertDeletesWithOneEntry(final long count, final Runnable delete) {
        final long before = users.count();
        final long first = cairn.put(new byte[1], new byte[1]);
        delete.run();
        final long last = cairn.put(new byte[1], new byte[1]);
        assertEquals(model.size() + count, before);
        final Set<Long> indexes = new HashSet<>();
        final KeyValueChanges handler = new KeyValueChanges(users.raw().id(), new byte[0], change -> indexes.add(change.index()));
        try (ChangeStream stream = cairn.engine().subscribe(first).requireHistory(cairn.engine().historyId())) {
            while (stream.nextIndex() <= last) {
                assertTrue(stream.poll(handler, 1, Duration.ofSeconds(1)) >= 0);
            }
        }
        assertEquals(1, indexes.size());
        assertEquals(new TableIndex.Check(0, 0), users.by(EMAIL).check());
        assertEquals(new TableIndex.Check(0, 0), users.by(AGE).check());
        IndexModel.assertMatches(model, users);
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 1_000, 1_001, 1_400})
    void shouldDeleteARangeAtOnceAndFreeItsUniqueKeys(final int count) {
        users.putAll(model);
        final User deleted = model.get(10L);
        model.subMap(10L, 10L + count).clear();
        assertDeletesWithOneEntry(count, () -> assertEquals(count, users.deleteRange(LONG.atLeast(10L).atMost(count))));
        users.put(-1L, deleted);
    }

    @Test
    void shouldDeleteARangeOfAnIndexAtOnce() {
        users.putAll(model);
        model.values().removeIf(user -> user.age() >= 2);
        final long count = 1_500 - model.size();
        assertDeletesWithOneEntry(count, () -> assertEquals(count, users.by(AGE).deleteRange(KeyCodec.INT.atLeast(2))));
    }

    @Test
    @Tag("full")
    void shouldSearchTheIndexesForEntriesThatAreTooManyToList() {
        model.replaceAll((id, user) -> new User(user.email() + "x".repeat(8_000), user.age()));
        users.putAll(model);
        model.subMap(100L, 1_400L).clear();
        assertDeletesWithOneEntry(1_300, () -> users.deleteRange(LONG.atLeast(100L).atMost(1_300)));
    }

    @Test
    void shouldKeepAnEntryThatAnotherRowHasTakenSinceItWasListed() {
        users.putAll(model);
        final AtomicBoolean isArmed = new AtomicBoolean();
        final TypedTable<Long, User> deleter = cairn.table("users", LONG, USERS, List.of(EMAIL, Index.of("age", KeyCodec.INT, user -> {
            if ("user1499".equals(user.email()) && isArmed.getAndSet(false)) {
                asAnotherCaller(() -> {
                    users.delete(5L);
                    users.put(-1L, model.get(5L));
                });
            }
            return user.age();
        })));
        isArmed.set(true);
        assertEquals(1_499, deleter.deleteRange(LONG.atLeast(0L)));
        model.put(-1L, model.get(5L));
        IndexModel.assertMatches(model.headMap(0L, false), users);
    }

    @Test
    void shouldLogADeleteThatFindsNothing() {
        final long first = users.put(1L, model.get(1L));
        users.delete(2L);
        assertEquals(0, users.deleteRange(LONG.atLeast(2L)));
        assertEquals(0, users.deleteRange(KeyRange.all().atMost(0)));
        assertTrue(users.put(1L, model.get(1L)) >= first + 3);
    }

    @ParameterizedTest
    @ValueSource(ints = {20, 60, 120, 200})
    @Tag("full")
    void shouldKeepAllRowsOrNoneIfTheLeaderLosesPower(final int cycles) {
        try (IndexCluster cluster = new IndexCluster(cycles, FeatureLevel.CURRENT)) {
            try (KeyValueStore store = cluster.connect()) {
                final TypedTable<Long, User> table = IndexModel.open(store);
                table.putAll(model);
                cluster.killLeaderAfter(cycles);
                assertEquals(model.size(), table.deleteRange(KeyRange.all()));
            } catch (final KeyValueException killed) {
                assertTrue(Set.of(ReplyStatus.UNKNOWN, ReplyStatus.CLOSED, ReplyStatus.NOT_LEADER).contains(killed.status()), killed.getMessage());
            }
            cluster.killLeaderAfter(-1);
            try (KeyValueStore store = cluster.connect()) {
                final TypedTable<Long, User> table = IndexModel.open(store);
                if (table.count() == 0) {
                    assertNull(table.by(EMAIL).get("user7"));
                    LongStream.of(8, 1_499).forEach(id -> table.put(-id, model.get(id)));
                    model.put(-8L, model.get(8L));
                    model.put(-1_499L, model.get(1_499L));
                    model.tailMap(0L).clear();
                }
                assertEquals(model.size(), table.by(AGE).count(KeyRange.all()));
                assertEquals(model.size(), table.by(EMAIL).count(KeyRange.all()));
            }
        }
    }
}
