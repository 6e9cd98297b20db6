package io.cairn.engine.table;

import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.IndexDefinitions;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.rules.FeatureLevel;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.lang.reflect.InvocationTargetException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.LongStream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static io.cairn.engine.table.IndexModel.AGE;
import static io.cairn.engine.table.IndexModel.EMAIL;
import static io.cairn.engine.table.IndexModel.USERS;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Builds two indexes in small parts. Before each batch of a builder, others write, rows expire, a second builder runs, or the builder or its member
 * is killed. Lookups and counts must equal a filter over the table, or throw while the index is incomplete.
 *
 * <p>Even seeds have only writers with both functions, and must end without an outdated entry. Odd seeds add raw writers, leases and a
 * program that lacks a function. The seeds are those of {@link IndexSimulationTest}.
 */
@Tag("full")
@Timeout(120)
final class IndexBuildModelTest {
    private static final int ROUNDS = 4;
    private static final int KEYS = 30;
    private static final int ATTEMPTS_MAX = 200;
    private static final int TTL_MAX_MS = 4_000;
    private static final List<String> NAMES = List.of("email", "age");

    private SplittableRandom random;
    private IndexCluster cluster;
    private KeyValueStore store;
    private TypedTable<Long, User> raw;
    private TypedTable<Long, User> users;
    private TypedTable<Long, User> withoutAge;
    private long leaseId = 0x6000000000000001L;
    private boolean hasRawWriters;
    private int runningBuilders;
    /** True if the call that completed an index may have ended before it had removed the outdated entries. */
    private boolean mayBeUnswept;

    private static final class Kill extends Error {
        private static final long serialVersionUID = 1L;
    }

    static LongStream seeds() {
        return IndexSimulationTest.seeds();
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldAnswerExactlyOrThrowWhenBuildsAreDisturbed(final long seed) {
        random = new SplittableRandom(seed);
        hasRawWriters = seed % 2 == 1;
        try (IndexCluster opened = new IndexCluster(seed, FeatureLevel.CURRENT)) {
            cluster = opened;
            cluster.members().command(LeaseCommands.grant(leaseId, TimeUnit.DAYS.toMillis(1)));
            store = cluster.connect();
            for (int round = 0; round < ROUNDS; round++) {
                startOver();
                buildToTheEnd();
                assertBuilt();
            }
        }
    }

    private void startOver() {
        raw = store.table("users", LONG, USERS);
        NAMES.forEach(raw::dropIndex);
        raw = store.table("users", LONG, USERS);
        for (long key = 0; key < KEYS; key++) {
            raw.put(key, new User(key % 7 == 0 ? null : "user" + key, (int)key % 3), timeToLive());
        }
        if (hasRawWriters) {
            putLeased(random.nextLong(KEYS), new User("leased", 1));
        }
        mayBeUnswept = false;
        open();
    }

    private void open() {
        raw = new TypedTable<>(store.table("users"), LONG, USERS);
        users = store.table("users", LONG, USERS, List.of(EMAIL.deferred(), AGE.deferred()));
        withoutAge = store.table("users", LONG, USERS, List.of(EMAIL.deferred()));
    }

    private void buildToTheEnd() {
        for (int attempt = 0; !users.by(EMAIL).isComplete() || !users.by(AGE).isComplete(); attempt++) {
            assertTrue(attempt < ATTEMPTS_MAX, "the build makes no progress");
            assertExactOrIncomplete();
            try {
                build();
            } catch (final Kill kill) {
                if (random.nextInt(4) == 0) {
                    cluster.kill(cluster.members().leader());
                    store = cluster.connect();
                    open();
                }
            }
            assertProgressHolds();
        }
    }

    private void build() {
        final IndexRecord before = catalog(store).read();
        boolean hasEnded = false;
        runningBuilders++;
        try {
            final List<String> names = random.nextInt(3) == 0 ? List.of(NAMES.get(random.nextInt(2))) : NAMES;
            new IndexBuild<>(catalog(disturbed()), random.nextInt(50, 1_000)).run(names, false);
            hasEnded = true;
        } catch (final DuplicateKeyException duplicate) {
            final Set<String> emails = new HashSet<>();
            rows().stream().filter(row -> row.getValue().email() != null && !emails.add(row.getValue().email()))
                .forEach(row -> users.delete(row.getKey()));
        } finally {
            runningBuilders--;
            mayBeUnswept |= !hasEnded && completeCount(catalog(store).read()) > completeCount(before);
        }
    }

    private static long completeCount(final IndexRecord record) {
        return record.indexes().stream().filter(Recorded::isComplete).count();
    }

    private IndexCatalog<User> catalog(final KeyValueStore through) {
        return new IndexCatalog<>(through, new TypedRows<>(raw.raw(), LONG, USERS), store.table(KeyValueStore.INDEXES_TABLE),
            Map.of("email", IndexDefinitions.of(EMAIL), "age", IndexDefinitions.of(AGE)));
    }

    /** Returns the store, with a disturbance before each batch. */
    private KeyValueStore disturbed() {
        return (KeyValueStore)Proxy.newProxyInstance(getClass().getClassLoader(), new Class<?>[] {KeyValueStore.class}, (proxy, method, args) -> {
            if ("write".equals(method.getName())) {
                disturb();
            }
            try {
                return method.invoke(store, args);
            } catch (final InvocationTargetException ex) {
                throw ex.getCause();
            }
        });
    }

    private void disturb() {
        final int kind = random.nextInt(14);
        if (kind == 0) {
            throw new Kill();
        } else if (kind == 1 && runningBuilders == 1) {
            try {
                build();
            } catch (final Kill second) {
                assertProgressHolds();
            }
        } else if (kind == 2) {
            cluster.members().driveFor(random.nextInt(TTL_MAX_MS / 4));
        } else {
            random.ints(random.nextInt(5)).forEach(each -> tryWrite());
        }
    }

    private void tryWrite() {
        try {
            write();
        } catch (final DuplicateKeyException refused) {
            assertEquals("email", refused.indexName());
        } catch (final KeyValueException ex) {
            assertEquals(ApplyStatus.UNIQUE_INDEX, ex.status(), ex::getMessage);
        }
    }

    /** Many writes keep the row's keys in the indexes, and change only its expiry. */
    private void write() {
        final long key = random.nextLong(-2, KEYS + 2);
        final User other = new User(random.nextInt(5) == 0 ? null : "user" + random.nextInt(4 * KEYS), random.nextInt(3));
        final User user = random.nextBoolean() ? other : Objects.requireNonNullElse(raw.get(key), other);
        switch (random.nextInt(hasRawWriters ? 12 : 5)) {
            case 0 -> users.delete(key);
            case 5, 6 -> raw.put(key, user, timeToLive());
            case 7 -> raw.delete(key);
            case 8, 9 -> withoutAge.put(key, user, timeToLive());
            case 10 -> putLeased(key, user);
            case 11 -> {
                cluster.members().command(LeaseCommands.revoke(leaseId));
                cluster.members().command(LeaseCommands.grant(++leaseId, TimeUnit.DAYS.toMillis(1)));
            }
            default -> users.put(key, user, timeToLive());
        }
    }

    private void putLeased(final long key, final User user) {
        store.write(new WriteBatch().putLeased(raw.raw().id(), LONG.encode(key), USERS.encode(user), leaseId));
    }

    private Duration timeToLive() {
        return random.nextBoolean() ? Duration.ofMillis(random.nextInt(1, TTL_MAX_MS)) : TimeToLive.NONE;
    }

    private List<Map.Entry<Long, User>> rows() {
        return raw.scan(KeyRange.all());
    }

    /** Every release continues a build after the stored progress, so the rows up to that must have their entries or notes. */
    private void assertProgressHolds() {
        final IndexCatalog<User> catalog = catalog(store);
        for (final Recorded index : catalog.read().indexes()) {
            final byte[] progress = catalog.entries().get(index.progressKey());
            if (progress != null) {
                final List<byte[]> keys = raw.raw().scan(KeyRange.all().below(progress, true)).stream().map(Row::key).toList();
                assertEquals(List.of(), store.transaction(transaction -> {
                    final IndexEntries<User> state = new IndexEntries<>(catalog, transaction);
                    return state.withoutNote(index, state.rowsWithoutEntry(index, keys, (key, reason) -> { })).stream().map(LONG::decode).toList();
                }), index.name());
            }
        }
    }

    /** The check comes first, because lookups delete outdated entries. */
    private void assertBuilt() {
        for (final Index<User, ?> index : List.of(EMAIL, AGE)) {
            final TableIndex.Check check = users.by(index).check();
            assertEquals(0, check.missing(), index.name());
            final IndexCatalog<User> catalog = catalog(store);
            final boolean isCertified = IndexCertificate.lists(new IndexCertificate(catalog).read(), catalog.read().find(index.name()));
            assertTrue(isCertified || hasRawWriters || mayBeUnswept, index.name() + " is not certified");
            assertTrue(check.stale() == 0 || !isCertified, index.name() + " has outdated entries");
        }
        final List<String> emails = rows().stream().map(row -> row.getValue().email()).filter(Objects::nonNull).toList();
        assertEquals(Set.copyOf(emails).size(), emails.size(), emails::toString);
        for (int step = 0; step < 2; step++) {
            tryWrite();
            cluster.members().driveFor(TTL_MAX_MS / 2);
            assertExactOrIncomplete();
        }
    }

    private void assertExactOrIncomplete() {
        assertExactOrIncomplete(users.by(EMAIL), User::email);
        assertExactOrIncomplete(users.by(AGE), User::age);
    }

    private <I extends Comparable<I>> void assertExactOrIncomplete(final TableIndex<Long, User, I> index, final Function<User, I> function) {
        if (!index.isComplete()) {
            assertThrows(IllegalStateException.class, () -> index.scan(KeyRange.all()));
            assertThrows(IllegalStateException.class, () -> index.count(KeyRange.all()));
            return;
        }
        final List<Map.Entry<Long, User>> before = rows();
        final long count = index.count(KeyRange.all());
        final List<Map.Entry<Long, User>> found = index.scan(KeyRange.all());
        if (!before.equals(rows())) {
            // A row has expired meanwhile, which can happen only so often.
            assertExactOrIncomplete(index, function);
            return;
        }
        assertEquals(before.stream().filter(row -> function.apply(row.getValue()) != null)
            .sorted(Comparator.comparing(row -> function.apply(row.getValue()))).toList(), found);
        assertEquals(found.size(), count);
    }
}
