package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.ChangeStream;
import io.cairn.engine.EngineContext;
import io.cairn.engine.KeyValueChanges;
import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.IndexRows;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** The state machine refuses the writes that a unique index cannot check, and no others. */
@Timeout(120)
final class UniqueIndexTest {
    private static final User ADA = new User("ada", 36);
    private static final byte[] KEY = LONG.encode(2L);
    private static final byte[] VALUE = USERS.encode(ADA);
    private static final long LEASE = 0x6000000000000001L;

    private static void assertRefused(final Executable write) {
        final KeyValueException refusal = assertThrows(KeyValueException.class, write);
        assertEquals(ApplyStatus.UNIQUE_INDEX, refusal.status(), refusal.getMessage());
        assertTrue(refusal.getMessage().contains("putAll") && refusal.getMessage().contains("dropIndex"), refusal.getMessage());
    }

    @Test
    void shouldRefuseEveryKindOfRawPutOnAllMembers() {
        try (IndexCluster cluster = new IndexCluster(1, FeatureLevel.CURRENT); KeyValueStore store = cluster.connect()) {
            cluster.members().command(LeaseCommands.grant(LEASE, Duration.ofDays(1).toMillis()));
            final TypedTable<Long, User> earlier = store.table("users", LONG, USERS);
            final TypedTable<Long, User> users = IndexModel.open(store);
            final KeyValueTable raw = users.raw();
            users.put(1L, ADA);

            List.<Executable>of(() -> earlier.put(2L, ADA), () -> earlier.putAll(Map.of(2L, ADA)), () -> earlier.asMap().putIfAbsent(2L, ADA),
                () -> raw.put(KEY, VALUE, Duration.ofHours(1)), () -> store.await(raw.putAsync(KEY, VALUE)), () -> raw.increment(KEY, 1),
                () -> raw.compareAndSet(LONG.encode(1L), VALUE, KEY), () -> store.write(new WriteBatch().increment(raw.id(), KEY, 1)),
                () -> store.write(new WriteBatch().put(store.id(), KEY, VALUE).putLeased(raw.id(), KEY, VALUE, LEASE)),
                () -> store.runTransaction(tx -> tx.table(raw).put(KEY, VALUE)), () -> store.runTransaction(tx -> {
                    users.in(tx).put(3L, new User("bob", 1));
                    earlier.in(tx).put(2L, ADA);
                }), () -> {
                    try (BulkLoader loader = store.bulkLoader()) {
                        loader.put(raw, KEY, VALUE);
                        loader.finish();
                    }
                }).forEach(UniqueIndexTest::assertRefused);

            assertNull(store.get(KEY));
            IndexModel.assertMatches(new TreeMap<>(Map.of(1L, ADA)), users);
            cluster.members().awaitEqualStates();
        }
    }

    @Test
    void shouldKeepTheEffectOfOldEntriesAndRefuseOnceTheLevelRises() {
        try (IndexCluster cluster = new IndexCluster(1, FeatureLevel.ADMITTED_TIMERS)) {
            try (KeyValueStore store = cluster.connect()) {
                final KeyValueTable raw = IndexModel.open(store).raw();
                raw.put(KEY, VALUE);
                cluster.advertise(FeatureLevel.CHECKED_WRITES);
                cluster.members().driveFor(2_000);
                assertRefused(() -> raw.put(LONG.encode(3L), VALUE));
            }
            for (int id = 0; id < 3; id++) {
                cluster.kill(id);
            }
            try (KeyValueStore store = cluster.connect()) {
                IndexModel.assertMatches(new TreeMap<>(Map.of(2L, ADA)), IndexModel.open(store));
                cluster.members().awaitEqualStates();
            }
        }
    }

    @Test
    void shouldRefuseAfterARestartFromASnapshotAndTellNoWatcher(@TempDir final Path dir) {
        final Supplier<EngineContext> context = () -> new EngineContext().dataDirectory(dir).profile("small").set("durability", "os");
        try (Cairn cairn = Cairn.open(context.get())) {
            IndexModel.open(cairn).put(1L, ADA);
            cairn.engine().takeSnapshot().join();
        }
        try (Cairn cairn = Cairn.open(context.get())) {
            assertRefused(() -> cairn.table("users").put(KEY, VALUE));
            final long index = cairn.put(KEY, VALUE);
            final List<Long> changed = new ArrayList<>();
            try (ChangeStream stream = cairn.engine().subscribe(index - 1).requireHistory(cairn.engine().historyId())) {
                while (stream.nextIndex() <= index) {
                    assertTrue(stream.poll(new KeyValueChanges(change -> changed.add(change.index())), 1, Duration.ofSeconds(1)) >= 0);
                }
            }
            assertEquals(List.of(index), changed);
        }
    }

    @Test
    void shouldAdmitDeletesAndWritesToOtherTablesAndBesideOtherIndexes() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            final TypedTable<Long, User> others = cairn.table("others", LONG, USERS, List.of(AGE, EMAIL.deferred()));
            users.putAll(IndexTest.users(4));
            others.raw().put(KEY, VALUE);
            users.raw().delete(LONG.encode(0L));
            cairn.write(new WriteBatch().deleteRange(users.raw().id(), KEY, new byte[0]).put(cairn.id(), KEY, VALUE));
            cairn.runTransaction(tx -> {
                users.in(tx).put(1L, ADA);
                tx.table(others.raw()).put(LONG.encode(3L), VALUE);
            });
            IndexModel.assertMatches(new TreeMap<>(Map.of(1L, ADA)), users);
            assertEquals(2, others.by(AGE).findAll(36).size());
        }
    }

    @Test
    void shouldNotTakeTheMarkerOfOneTableForAnother() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            final TypedTable<Long, User> others = cairn.table("others", LONG, USERS, List.of(EMAIL));
            assertRefused(() -> cairn.runTransaction(tx -> {
                users.in(tx).put(2L, ADA);
                tx.table(others.raw()).put(KEY, VALUE);
            }));
        }
    }

    @Test
    void shouldIgnoreARecordThatNamesAnotherTableOrIsGarbage() {
        try (Cairn cairn = Cairn.temporary()) {
            final KeyValueTable table = cairn.createTable("users");
            final KeyValueTable entries = cairn.createTable(KeyValueStore.INDEXES_TABLE);
            for (final String record : List.of("1 others 2\n1 email unique string complete", "", "1", "1 users 2\n\nunique", "\0".repeat(100_000))) {
                IndexRows.put(entries, IndexKeys.record(table.id()), Codec.STRING.encode(record));
                table.put(KEY, VALUE);
            }
        }
    }

    @Test
    void shouldImportOnlyWhileTheIndexIsDropped() {
        try (Cairn cairn = Cairn.temporary()) {
            final TypedTable<Long, User> users = IndexModel.open(cairn);
            assertRefused(() -> IndexModel.importRows(cairn, IndexTest.users(5)));
            IndexModel.assertMatches(new TreeMap<>(), users);
            users.by(EMAIL).rebuild();
            assertRefused(() -> users.raw().put(KEY, VALUE));
            users.invalidateIndexes();
            assertRefused(() -> users.raw().put(KEY, VALUE));
            assertThrows(IllegalStateException.class, () -> cairn.table("users", LONG, USERS).put(2L, ADA));

            users.dropIndex("email");
            IndexModel.importRows(cairn, IndexTest.users(5));
            IndexModel.assertMatches(IndexTest.users(5), IndexModel.open(cairn));
            assertRefused(() -> users.raw().put(KEY, VALUE));
        }
    }

    /** Whichever call of the function it interrupts, the write is refused or the build finds it. */
    @Test
    void shouldNotCompleteOverADuplicateThatIsWrittenDuringTheBuild() {
        try (Cairn cairn = Cairn.temporary()) {
            for (int interrupted = 1; interrupted <= 4; interrupted++) {
                final TypedTable<Long, User> raw = cairn.table("users" + interrupted, LONG, USERS);
                final AtomicInteger callsLeft = new AtomicInteger(interrupted);
                final Index<User, String> email = Index.unique("email", KeyCodec.STRING, user -> {
                    if (callsLeft.decrementAndGet() == 0) {
                        asAnotherCaller(() -> raw.raw().putAsync(LONG.encode(9L), VALUE).handle((index, refusal) -> index).join());
                    }
                    return user.email();
                });
                final TableIndex<Long, User, String> index = cairn.table(raw.raw().name(), LONG, USERS, List.of(email.deferred())).by(email);
                raw.put(1L, ADA);
                try {
                    index.build();
                    assertEquals(1, raw.count());
                } catch (final DuplicateKeyException found) {
                    assertFalse(index.isComplete(), "call " + interrupted);
                    raw.delete(9L);
                    index.build();
                }
                assertEquals(1L, index.get("ada").getKey());
            }
        }
    }
}
