package io.cairn.engine.transaction;

import io.cairn.engine.CairnClient;
import io.cairn.engine.EngineContext;
import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.LeaseLostException;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.fixture.Members;
import io.cairn.engine.fixture.UncheckedRows;
import io.cairn.engine.lease.Lease;
import io.cairn.engine.lease.Leases;
import io.cairn.fsm.ApplyStatus;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.embedded.EmbeddedKeyValueStore.asAnotherCaller;
import static io.cairn.engine.fixture.StoreRig.bytes;
import static io.cairn.engine.fixture.StoreRig.number;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Transactions from {@code begin()}, on an embedded and a remote store. */
@Tag("full")
@Timeout(300)
final class OpenTransactionTest {
    private static final Index<String, String> BY_MAIL = Index.unique("mail", KeyCodec.STRING, mail -> mail);
    private static final byte[] A = bytes("a");
    private static final byte[] B = bytes("b");
    private static BothStores stores;

    private KeyValueStore store;
    private TypedTable<Long, String> users;

    @BeforeAll
    static void launch(@TempDir final Path dir) {
        stores = new BothStores(dir);
    }

    @AfterAll
    static void close() {
        stores.close();
    }

    private void use(final boolean isRemote) {
        store = stores.store(isRemote);
        store.deleteRange(new byte[0], new byte[0]);
        store.dropTable("users");
        users = store.table("users", KeyCodec.LONG, Codec.STRING, List.of(BY_MAIL));
    }

    private void fill(final int rows) {
        store.putAll(IntStream.range(0, rows).mapToObj(i -> new Row(key(i), bytes(0))).toList());
    }

    private static byte[] key(final int number) {
        return bytes(1_000_000 + number);
    }

    private void putWithoutIndex(final long id, final String mail) {
        UncheckedRows.put(users, Map.of(id, mail));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCommitOnAnotherThreadAndRefuseWriteSkew(final boolean isRemote) {
        use(isRemote);
        try (OpenTransaction first = store.begin(); OpenTransaction second = store.begin()) {
            assertNull(first.get(A));
            assertNull(second.get(B));
            first.put(B, B);
            second.put(A, A);
            final RowIterator rows = first.iterate(KeyRange.all());
            assertNull(store.transaction(tx -> tx.get(B)));
            CompletableFuture.runAsync(first::commit).join();
            assertTrue(first.commitIndex() > 0);
            assertEquals(ApplyStatus.NOT_MATCHED, assertThrows(TransactionConflictException.class, second::commit).status());
            assertEquals(-1, second.commitIndex());
            assertThrows(IllegalStateException.class, first::commit);
            assertThrows(IllegalStateException.class, rows::hasNext);
            assertThrows(IllegalStateException.class, () -> second.unchecked().get(A));
        }
        assertEquals(List.of(new Row(B, B)), store.scan(KeyRange.all()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldThrowFromAReadThatWouldSeeHalfOfABatch(final boolean isRemote) {
        use(isRemote);
        try (OpenTransaction tx = store.begin()) {
            assertNull(tx.get(A));
            store.write(new WriteBatch().put(A, A).put(B, B));
            assertNull(tx.get(A));
            tx.put(key(0), B);
            assertArrayEquals(new byte[][] {A, B, null, B}, tx.unchecked().multiGet(List.of(A, key(0), key(1), B)).toArray());
            assertThrows(TransactionConflictException.class, () -> tx.get(B));
            store.delete(A);
            assertThrows(TransactionConflictException.class, tx::commit);
        }
        assertNull(store.get(key(0)));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldKeepAnIndexUniqueEvenThroughTheUncheckedView(final boolean isRemote) {
        use(isRemote);
        try (OpenTransaction first = store.begin(); OpenTransaction second = store.begin()) {
            users.in(first).put(1L, "ann");
            users.in(second.unchecked()).put(2L, "ann");
            assertThrows(DuplicateKeyException.class, () -> users.in(first).put(3L, "ann"));
            users.in(first).put(3L, "bob");
            users.in(first).delete(1L);
            users.in(first).put(3L, "ann");
            users.in(first).put(1L, "bob");
            assertEquals(Map.entry(1L, "bob"), users.in(first).iterate(KeyRange.all()).next());
            first.commit();
            assertThrows(TransactionConflictException.class, second::commit);
        }
        assertEquals(List.of(Map.entry(3L, "ann"), Map.entry(1L, "bob")), users.by(BY_MAIL).scan(KeyRange.all()));
        assertTrue(users.by(BY_MAIL).check().isConsistent());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldDeleteARangeOfAnIndexAtomicallyEvenThroughTheUncheckedView(final boolean isRemote) {
        use(isRemote);
        users.put(1L, "ann");
        try (OpenTransaction tx = store.begin()) {
            assertEquals(1, users.by(BY_MAIL).in(tx.unchecked()).deleteRange(KeyRange.all()));
            users.put(2L, "bob");
            assertThrows(TransactionConflictException.class, tx::commit);
        }
        assertEquals(2, (long)store.transaction(tx -> users.by(BY_MAIL).in(tx.unchecked()).deleteRange(KeyRange.all())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldConflictOnlyWithARawWriteThatChangesACheckedLookup(final boolean isRemote) {
        use(isRemote);
        try (OpenTransaction writer = store.begin(); OpenTransaction reader = store.begin(); OpenTransaction other = store.begin()) {
            assertNull(users.by(BY_MAIL).in(writer).get("ann"));
            assertNull(users.by(BY_MAIL).in(reader).get("ann"));
            assertNull(users.by(BY_MAIL).in(other).get("bob"));
            users.in(other).put(2L, "bob");
            assertEquals(List.of(Map.entry(2L, "bob")), users.by(BY_MAIL).in(other.unchecked()).scan(KeyRange.all()));
            assertNull(users.in(other.unchecked()).get(1L));
            assertNull(users.get(2L));
            putWithoutIndex(1, "ann");
            writer.put(A, A);
            assertThrows(TransactionConflictException.class, writer::commit);
            assertThrows(TransactionConflictException.class, () -> users.in(reader).get(1L));
            assertNull(other.get(A));
            other.commit();
        }
        assertEquals(3, (long)store.transaction(tx -> {
            users.in(tx).put(3L, "cy");
            return users.by(BY_MAIL).in(tx.unchecked()).count(KeyRange.all());
        }));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotConflictWithItsOwnIndexMaintenance(final boolean isRemote) {
        use(isRemote);
        users.putAll(Map.of(1L, "ann", 2L, "bob", 3L, "cy"));
        putWithoutIndex(1, "di");
        users.raw().delete(KeyCodec.LONG.encode(2L));
        users.raw().delete(KeyCodec.LONG.encode(3L));
        try (OpenTransaction tx = store.begin()) {
            users.in(tx).put(1L, "ed");
            users.in(tx).put(4L, "bob");
            assertEquals(List.of(Map.entry(4L, "bob"), Map.entry(1L, "ed")), users.by(BY_MAIL).in(tx).scan(KeyRange.all()));
            tx.commit();
        }
        assertEquals(2, users.by(BY_MAIL).count(KeyRange.all()));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCommitOnlyWhileItsLeaseIsAlive(final boolean isRemote) {
        use(isRemote);
        try (Leases leases = stores.leases(isRemote); OpenTransaction early = store.begin(); OpenTransaction late = store.begin()) {
            try (Lease lease = leases.grant(Duration.ofMinutes(5))) {
                early.putLeased(A, A, lease.id());
                early.commit();
                assertArrayEquals(A, store.get(A));
                assertFalse(late.iterate(KeyRange.prefix(B)).hasNext());
                late.putLeased(B, B, lease.id());
            }
            assertThrows(LeaseLostException.class, late::commit);
        }
        assertNull(store.get(B));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCheckOnlyTheExpiriesThatItHasShown(final boolean isRemote) {
        use(isRemote);
        store.put(A, A);
        try (OpenTransaction iterating = store.begin(); OpenTransaction getting = store.begin()) {
            iterating.put(B, B, Duration.ofHours(1));
            final RowIterator rows = iterating.iterate(KeyRange.all());
            assertEquals(List.of(new Row(A, A), new Row(B, B, Transaction.EXPIRY_UNKNOWN)), List.of(rows.next(), rows.next()));
            assertArrayEquals(A, getting.get(A));
            store.put(A, A, Duration.ofHours(1));
            assertThrows(TransactionConflictException.class, iterating::commit);
            assertNull(getting.get(B));
            getting.putWithExpiryOf(B, B, getting, A);
            getting.commit();
        }
        assertEquals(store.getRow(A).expiryMs(), store.getRow(B).expiryMs());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldRunABodyAgainOnlyForRowsThatItsIteratorHasReached(final boolean isRemote) {
        use(isRemote);
        fill(10);
        final AtomicInteger attempts = new AtomicInteger();
        store.runTransaction(tx -> {
            tx.unchecked().scan(KeyRange.all());
            tx.put(A, tx.iterate(KeyRange.all()).next().value());
            asAnotherCaller(() -> store.put(key(attempts.getAndIncrement()), B));
        });
        assertEquals(2, attempts.get());
        assertArrayEquals(B, store.get(A));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldOnlyReadOnAPinnedStore(final boolean isRemote) {
        use(isRemote);
        store.put(A, A);
        try (KeyValueStore pinned = store.pin(); OpenTransaction tx = pinned.begin()) {
            store.put(B, B);
            assertEquals(new Row(A, A), tx.unchecked().table(pinned).iterate(KeyRange.all().reversed()).next());
            assertEquals(ReplyStatus.READ_ONLY, assertThrows(KeyValueException.class, () -> tx.delete(A)).status());
            tx.commit();
            assertThrows(IllegalStateException.class, tx::commit);
            assertArrayEquals(A, pinned.get(A));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadATableThatIsNewerThanItsVersion(final boolean isRemote) {
        use(isRemote);
        fill(40);
        try (OpenTransaction tx = store.begin()) {
            pinVersionOf(tx);
            final KeyValueTable later = store.createTable("later");
            later.put(B, B);
            assertArrayEquals(B, tx.table(later).get(B));
            final KeyValueTable dropped = store.createTable("dropped");
            store.dropTable("dropped");
            assertEquals(ApplyStatus.UNKNOWN_TABLE, assertThrows(KeyValueException.class, () -> tx.table(dropped).get(B)).status());
            tx.table(later).delete(B);
            tx.commit();
            assertNull(later.get(B));
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldUseAnIndexThatIsNewerThanItsVersion(final boolean isRemote) {
        use(isRemote);
        fill(40);
        try (OpenTransaction tx = store.begin()) {
            pinVersionOf(tx);
            final TypedTable<Long, String> guests = store.table("guests", KeyCodec.LONG, Codec.STRING, List.of(BY_MAIL));
            guests.in(tx).put(1L, "ann");
            tx.commit();
            assertEquals(List.of(Map.entry(1L, "ann")), guests.by(BY_MAIL).findAll("ann"));
        }
    }

    /** A transaction with many reads pins a version once it meets another write. */
    private void pinVersionOf(final Transaction tx) {
        tx.scan(KeyRange.all().to(A));
        store.put(A, A);
        assertArrayEquals(A, tx.get(A));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNotMoveManyReadsToAVersionThatContradictsThem(final boolean isRemote) {
        use(isRemote);
        fill(40);
        for (final WriteBatch change : List.of(new WriteBatch().put(key(40), A), new WriteBatch().delete(key(0)).put(key(41), A))) {
            try (OpenTransaction tx = store.begin()) {
                tx.scan(KeyRange.all().to(A));
                store.write(change);
                assertThrows(TransactionConflictException.class, () -> tx.get(A));
            }
        }
    }

    /** The transactions outnumber the versions that a member pins for one client. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldServeOthersBesideManyLargeTransactions(final boolean isRemote) {
        use(isRemote);
        fill(40);
        final List<OpenTransaction> open = Stream.generate(store::begin).limit(36).toList();
        open.forEach(tx -> assertEquals(40, tx.scan(KeyRange.all().to(A)).size()));
        store.put(A, A);
        open.forEach(tx -> tx.put(key(0), tx.get(A)));
        store.runTransaction(tx -> tx.put(key(0), bytes(number(tx.get(key(0))) + 1)));
        try (RowIterator rows = store.iterate(KeyRange.all())) {
            assertEquals(1, number(rows.next().value()));
        }
        open.forEach(tx -> assertThrows(TransactionConflictException.class, tx::commit));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadOneStateBesideARunningWriter(final boolean isRemote) {
        use(isRemote);
        fill(60);
        final AtomicBoolean isOver = new AtomicBoolean();
        final CompletableFuture<Void> writer = CompletableFuture.runAsync(() -> {
            for (int i = 0; !isOver.get(); i++) {
                store.write(new WriteBatch().put(A, bytes(i)).put(B, bytes(i)));
            }
        }, task -> new Thread(task).start());
        try {
            for (int round = 0; round < 20; round++) {
                try (OpenTransaction tx = store.begin()) {
                    assertEquals(0, IntStream.range(0, 3 * round).map(i -> number(tx.get(key(i)))).sum());
                    final byte[] first = tx.get(A);
                    try {
                        assertArrayEquals(first, tx.get(B));
                    } catch (final TransactionConflictException conflict) {
                        assertFalse(Arrays.equals(first, store.get(A)));
                    }
                }
            }
        } finally {
            isOver.set(true);
            writer.join();
        }
    }

    @Test
    void shouldGoOnAfterTheMemberWithItsVersionHasRestarted(@TempDir final Path dir) {
        try (Members members = new Members()) {
            members.launch(dir, false, 1);
            try (CairnClient client = CairnClient.connect(members.context()); KeyValueStore remote = client.keyValueStore();
                OpenTransaction tx = remote.begin()) {
                store = remote;
                fill(200);
                final RowIterator rows = tx.iterate(KeyRange.all().to(A));
                IntStream.range(0, 50).forEach(i -> tx.delete(rows.next().key()));
                store.put(A, A);
                assertArrayEquals(A, tx.get(A));
                members.restart(0);
                rows.forEachRemaining(row -> tx.delete(row.key()));
                tx.commit();
                assertEquals(1, store.count());
            }
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldNeverShowAPrefetchedRowThatIsOlderThanAnotherRead(final boolean isRemote) {
        use(isRemote);
        fill(5);
        try (OpenTransaction tx = store.begin(); RowIterator rows = tx.iterate(KeyRange.all())) {
            tx.delete(rows.next().key());
            store.write(new WriteBatch().put(key(1), A).put(A, A));
            assertArrayEquals(A, tx.get(A));
            assertArrayEquals(A, rows.next().value());
            store.delete(key(2));
            tx.commit();
        }
    }

    @Test
    void shouldNeverShowTheUnknownExpiryOfAnotherTransaction() {
        use(true);
        store.put(A, bytes(0));
        final Set<Long> expiries = ConcurrentHashMap.newKeySet();
        final Runnable increments = () -> IntStream.range(0, 10).forEach(i -> store.runTransaction(tx -> {
            final Row row = tx.getRow(A);
            expiries.add(row.expiryMs());
            tx.put(A, bytes(number(row.value()) + 1), Duration.ofHours(1));
        }));
        Stream.generate(() -> CompletableFuture.runAsync(increments, task -> new Thread(task).start())).limit(6).toList()
            .forEach(CompletableFuture::join);
        assertFalse(expiries.contains(Transaction.EXPIRY_UNKNOWN));
        assertEquals(60, number(store.get(A)));
    }

    /** In quadratic time, either loop would read over a billion rows. */
    @Test
    void shouldDrainAndRefillALongQueueBesideOtherWrites() {
        use(false);
        fill(50_000);
        try (OpenTransaction tx = store.begin()) {
            for (final Transaction view : List.of(tx, tx.unchecked())) {
                for (int i = 0; i < 50_000; i++) {
                    assertArrayEquals(key(i), view.scan(KeyRange.all().atMost(1)).get(0).key());
                    view.delete(key(i));
                    if (i % 100 == 0) {
                        users.put(1L, "mail" + i);
                    }
                }
                IntStream.range(0, 50_000).forEach(i -> view.put(key(i), A));
            }
        }
    }

    @Test
    void shouldReleaseItsVersionByItselfAndLetTheEngineClose(@TempDir final Path dir) throws InterruptedException {
        final OpenTransaction forgotten;
        try (StorageEngine engine = StorageEngine.launch(new EngineContext().dataDirectory(dir).profile("small").set("durability", "os"));
            KeyValueStore own = engine.keyValueStore()) {
            store = own;
            fill(40);
            forgotten = store.begin();
            forgotten.scan(KeyRange.all().to(key(40)));
            store.put(A, A);
            forgotten.put(B, forgotten.get(A));
            // A row that is written now is visible only once the version has been released. One that is not seen must be absent again by then.
            for (int i = 100; isHiddenFrom(forgotten, key(i)); i++) {
                store.delete(key(i));
                Thread.sleep(20);
            }
        }
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, () -> forgotten.get(key(50))).status());
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, forgotten::commit).status());
        assertEquals(ReplyStatus.CLOSED, assertThrows(KeyValueException.class, store::begin).status());
    }

    private boolean isHiddenFrom(final Transaction tx, final byte[] key) {
        store.put(key, A);
        return tx.get(key) == null;
    }
}
