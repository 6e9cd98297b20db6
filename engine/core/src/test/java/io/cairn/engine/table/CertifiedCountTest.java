package io.cairn.engine.table;

import io.cairn.engine.Cairn;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.Limits;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Counts and skips agree with a model after every kind of write, and come to read no row again. */
@Timeout(120)
final class CertifiedCountTest {
    private static final int AGES = 7;
    private static final int COUNTS_TO_CERTIFY_MAX = 200;
    private static final long LEASE = 0x6000000000000001L;

    private final AtomicInteger rowsRead = new AtomicInteger();
    private final Index<User, Integer> byAge = Index.of("age", KeyCodec.INT, user -> {
        rowsRead.incrementAndGet();
        return user.age() < 0 ? null : user.age();
    });
    private final TreeMap<Long, User> model = new TreeMap<>();
    private IndexCluster cluster;
    private KeyValueStore store;
    private TypedTable<Long, User> users;

    private enum Bypass {
        PUT, PUT_IF_EQUAL, DELETE, DELETE_RANGE, DELETE_FIRST, BATCH_DELETE, BATCH_DELETE_RANGE, IMPORT, PUT_WITHOUT_FUNCTION,
        DELETE_WITHOUT_FUNCTION, PUT_WITH_OTHER_FUNCTION, PUT_THAT_CANNOT_DECODE, RAW_DELETE_BESIDE_TYPED_PUT, RAW_DELETE_BEFORE_TYPED_PUT,
        RAW_PUT_BEFORE_TYPED_PUT, RAW_DELETE_RANGE_BESIDE_TYPED_PUT, PUT_WHOSE_FUNCTION_THROWS, DELETE_WHOSE_FUNCTION_THROWS
    }

    @AfterEach
    void close() {
        store.close();
        if (cluster != null) {
            cluster.close();
        }
    }

    private void load(final KeyValueStore opened, final int rowCount) {
        store = opened;
        users = store.table("users", LONG, USERS, List.of(byAge));
        LongStream.range(0, rowCount).forEach(key -> model.put(key, new User("e", (int)(key % (AGES + 1)) - 1)));
        users.putAll(model);
    }

    private void loadCluster(final int featureLevel, final int rowCount) {
        cluster = new IndexCluster(1, featureLevel);
        load(cluster.connect(), rowCount);
    }

    private List<Map.Entry<Long, User>> expected(final int fromAge, final int toAge) {
        return model.entrySet().stream().filter(row -> row.getValue().age() >= fromAge && row.getValue().age() < toAge)
            .sorted(Comparator.comparing(row -> row.getValue().age())).toList();
    }

    /** Returns true if it has read rows. */
    private boolean countReadsRows() {
        rowsRead.set(0);
        assertEquals(expected(0, AGES).size(), users.by(byAge).count(KeyRange.all()));
        return rowsRead.get() > 0;
    }

    private void countUntilCertified() {
        for (int i = 0; countReadsRows(); i++) {
            assertTrue(i < COUNTS_TO_CERTIFY_MAX, "the counts still read rows");
        }
    }

    private void assertCountsAndSkips(final int... skips) {
        final TableIndex<Long, User, Integer> index = users.by(byAge);
        for (final int fromAge : new int[] {0, 2}) {
            final KeyRange range = KeyCodec.INT.between(fromAge, AGES - 1);
            final List<Map.Entry<Long, User>> rows = expected(fromAge, AGES - 1);
            final List<Map.Entry<Long, User>> reversed = new ArrayList<>(rows);
            Collections.reverse(reversed);
            for (final int skip : skips) {
                assertEquals(rows.stream().skip(skip).limit(3).toList(), index.stream(range).skip(skip).limit(3).toList());
                assertEquals(reversed.stream().skip(skip).limit(2).toList(), index.stream(range.reversed().atMost(skip + 2)).skip(skip).toList());
            }
            assertEquals(rows.size(), index.count(range));
            assertEquals(Math.min(3, rows.size()), index.count(range.atMost(3)));
        }
    }

    @ParameterizedTest
    @EnumSource
    void shouldCountExactlyAfterAWriteThatBypassesTheIndex(final Bypass bypass) {
        load(Cairn.temporary(), 40);
        countUntilCertified();
        write(bypass);
        // This catch-up leaves outdated entries, and no note that shows them.
        store.table("users", LONG, USERS, List.of(byAge));
        countReadsRows();
        assertCountsAndSkips(1, 5, 50);
        countUntilCertified();
        assertCountsAndSkips(1, 5, 50);
    }

    private void write(final Bypass bypass) {
        final KeyValueTable raw = users.raw();
        final byte[] key = LONG.encode(3L);
        final User moved = new User("e", 5);
        final Runnable write = switch (bypass) {
            case PUT -> () -> raw.put(key, USERS.encode(moved));
            case PUT_IF_EQUAL -> () -> raw.compareAndSet(key, raw.get(key), USERS.encode(moved));
            case DELETE -> () -> raw.delete(key);
            case DELETE_RANGE -> () -> raw.deleteRange(key, LONG.encode(4L));
            case DELETE_FIRST -> () -> raw.deleteRange(KeyRange.all().from(key).atMost(1));
            case BATCH_DELETE -> () -> store.write(new WriteBatch().delete(raw.id(), key));
            case BATCH_DELETE_RANGE -> () -> store.write(new WriteBatch().deleteRange(raw.id(), key, LONG.encode(4L)));
            case IMPORT -> () -> IndexModel.importRows(store, new TreeMap<>(Map.of(3L, moved)));
            case PUT_WITHOUT_FUNCTION -> () -> store.table("users", LONG, USERS).put(3L, moved);
            case DELETE_WITHOUT_FUNCTION -> () -> store.table("users", LONG, USERS).delete(3L);
            case PUT_WITH_OTHER_FUNCTION ->
                () -> store.table("users", LONG, USERS, List.of(Index.<User, Integer>of("age", KeyCodec.INT, user -> -user.age()))).put(3L, moved);
            case PUT_THAT_CANNOT_DECODE -> () -> store.table("users", LONG, codecThatFailsFor(model.get(3L)), List.of(byAge)).put(3L, moved);
            case PUT_WHOSE_FUNCTION_THROWS -> () -> openWithFunctionThatFailsFor(3L).put(3L, moved);
            case DELETE_WHOSE_FUNCTION_THROWS -> () -> openWithFunctionThatFailsFor(3L).delete(3L);
            case RAW_DELETE_BESIDE_TYPED_PUT -> () -> store.runTransaction(transaction -> {
                users.in(transaction).put(4L, model.get(4L));
                transaction.table(raw).delete(key);
            });
            case RAW_DELETE_RANGE_BESIDE_TYPED_PUT -> () -> store.runTransaction(transaction -> {
                users.in(transaction).put(4L, model.get(4L));
                transaction.table(raw).deleteRange(key, LONG.encode(4L));
            });
            case RAW_DELETE_BEFORE_TYPED_PUT -> () -> store.runTransaction(transaction -> {
                transaction.table(raw).delete(key);
                users.in(transaction).put(3L, moved);
            });
            case RAW_PUT_BEFORE_TYPED_PUT -> () -> store.runTransaction(transaction -> {
                transaction.table(raw).put(key, USERS.encode(new User("e", 4)));
                users.in(transaction).put(3L, moved);
            });
        };
        write.run();
        model.compute(3L, (same, old) -> users.get(3L));
        assertNotEquals(new User("e", 2), model.get(3L));
    }

    /** The row gets its newer form after the open, whose sample would otherwise meet it. */
    private TypedTable<Long, User> openWithFunctionThatFailsFor(final long key) {
        final User newer = new User("newer", model.get(key).age());
        final TypedTable<Long, User> older = store.table("users", LONG, USERS, List.of(Index.<User, Integer>of("age", KeyCodec.INT, user -> {
            if (user.equals(newer)) {
                throw new IllegalArgumentException("a newer form");
            }
            return user.age() < 0 ? null : user.age();
        })));
        older.put(key, model.get(key));
        users.put(key, newer);
        return older;
    }

    private static Codec<User> codecThatFailsFor(final User unknown) {
        return USERS.<User>map(user -> user, user -> {
            if (user.equals(unknown)) {
                throw new IllegalArgumentException("a newer form");
            }
            return user;
        }).named("user");
    }

    @Test
    @Tag("full")
    void shouldSkipFarWithoutRowsAndAfterALargeRangeDelete() {
        load(Cairn.temporary(), 6_000);
        countUntilCertified();
        rowsRead.set(0);
        assertCountsAndSkips(1_024, 1_025, 1_500, 2_999, 3_000, 3_001, 4_499, 4_500, 9_000);
        assertTrue(rowsRead.get() < 500, rowsRead + " rows were read");
        assertEquals(2_000, users.deleteRange(LONG.between(1_000L, 3_000L)));
        model.subMap(1_000L, 3_000L).clear();
        assertCountsAndSkips(1_500, 3_000);
        countUntilCertified();
    }

    @Test
    void shouldStayCertifiedOverTypedWrites() {
        load(Cairn.temporary(), 40);
        countUntilCertified();
        users.put(3L, new User("e", 5));
        users.put(4L, new User("e", -1));
        users.put(0L, new User("e", 1), Duration.ofDays(1));
        users.delete(5L);
        users.deleteRange(LONG.between(10L, 20L));
        users.by(byAge).deleteRange(byAge.equalTo(6));
        store.runTransaction(transaction -> {
            users.in(transaction).put(50L, new User("e", 2));
            users.in(transaction).put(50L, new User("e", 3));
            transaction.delete(new byte[1]);
        });
        model.clear();
        users.scan(KeyRange.all()).forEach(row -> model.put(row.getKey(), row.getValue()));
        assertFalse(countReadsRows());
        assertCountsAndSkips(1, 5, 50);
    }

    @Test
    void shouldUseAStreamOnlyOnce() {
        load(Cairn.temporary(), 40);
        final Stream<Map.Entry<Long, User>> rows = users.by(byAge).stream(KeyRange.all());
        assertEquals(33, rows.skip(1).skip(1).count());
        assertThrows(IllegalStateException.class, rows::count);
        assertThrows(IllegalArgumentException.class, () -> users.by(byAge).stream(KeyRange.all()).skip(-1));
    }

    @Test
    void shouldCertifyAtOnceInARebuildAndNotCountADroppedTable() {
        load(Cairn.temporary(), 600);
        write(Bypass.DELETE);
        users.by(byAge).rebuild();
        assertFalse(countReadsRows());
        store.await(store.dropTableAsync("users"));
        assertThrows(KeyValueException.class, () -> users.by(byAge).count(KeyRange.all()));
    }

    @Test
    void shouldNotCertifyUnderTheStampOfAnEarlierCertificate() {
        load(Cairn.temporary(), 40);
        final IndexCatalog<byte[]> catalog = IndexCatalog.find(users.raw());
        final IndexCertificate certificate = new IndexCertificate(catalog);
        final byte[] stamp = certificate.begin();
        write(Bypass.DELETE);
        assertNotNull(certificate.begin());
        assertFalse(certificate.certify(catalog.read().find("age"), stamp));
        assertTrue(countReadsRows());
    }

    @Test
    @Tag("full")
    void shouldReadRowsUntilTheLevelRisesAndKeepTheCertificateOverAFailover() {
        loadCluster(FeatureLevel.ADMITTED_TIMERS, 40);
        assertTrue(countReadsRows());
        assertTrue(countReadsRows());
        write(Bypass.DELETE);
        assertArrayEquals(new byte[IndexKeys.STAMP_BYTES], store.table(KeyValueStore.INDEXES_TABLE).get(IndexKeys.certificate(users.raw().id())));
        cluster.advertise(FeatureLevel.CURRENT);
        cluster.members().driveUntil("the level is raised",
            () -> cluster.members().status(cluster.members().leader()).configuration().featureLevel() == FeatureLevel.CURRENT);
        countUntilCertified();
        cluster.kill(cluster.members().leader());
        store = cluster.connect();
        users = store.table("users", LONG, USERS, List.of(byAge));
        assertFalse(countReadsRows());
    }

    @Test
    @Tag("full")
    void shouldLeaveOutExpiredRowsWithoutReadingAny() {
        loadCluster(FeatureLevel.CURRENT, 40);
        users.put(100L, new User("e", 1), Duration.ofSeconds(30));
        model.put(100L, new User("e", 1));
        countUntilCertified();
        while (users.get(100L) != null) {
            cluster.members().cycle();
        }
        model.remove(100L);
        assertFalse(countReadsRows());
    }

    /** The rows of the lease go before its entries, and one log entry removes only some. */
    @Test
    @Tag("full")
    void shouldNotCertifyWhileALeaseHasEntries() {
        loadCluster(FeatureLevel.CURRENT, 40);
        cluster.members().command(LeaseCommands.grant(LEASE, Duration.ofDays(1).toMillis()));
        final WriteBatch batch = new WriteBatch();
        LongStream.range(100, 100 + Limits.EXPIRIES_PER_ENTRY_MAX)
            .forEach(key -> batch.putLeased(users.raw().id(), LONG.encode(key), USERS.encode(new User("e", -1)), LEASE));
        store.write(batch);
        countUntilCertified();
        store.runTransaction(transaction -> users.in(transaction).putKeepingExpiry(100L, new User("e", 1)));
        model.put(100L, new User("e", 1));
        users.by(byAge).rebuild();
        assertTrue(countReadsRows());
        cluster.members().command(LeaseCommands.revoke(LEASE));
        while (users.get(100L) != null) {
            cluster.members().cycle();
        }
        model.remove(100L);
        countUntilCertified();
    }
}
