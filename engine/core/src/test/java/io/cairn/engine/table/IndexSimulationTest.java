package io.cairn.engine.table;

import io.cairn.engine.StorageEngine;
import io.cairn.engine.client.Codec;
import io.cairn.engine.client.DuplicateKeyException;
import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.TableIndex;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.embedded.EmbeddedKeyValueStore;
import io.cairn.engine.table.IndexModel.User;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.lease.LeaseCommands;
import io.cairn.fsm.rules.FeatureLevel;
import org.agrona.collections.MutableInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

import static io.cairn.engine.client.KeyCodec.LONG;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Two versions of a program and a raw writer share a table, through drops, rebuilds, crashes and failovers. Every lookup must equal a filter over the
 * table, a transaction that conflicts with nobody must commit at once, and outdated entries must go.
 * The index functions interrupt their callers with the steps of others, so that races repeat with the seed.
 * {@code -Dcairn.index.seeds=500} runs more seeds, and {@code -Dcairn.index.seed} names the first.
 *
 * <p>Real engines run on simulated disks and a virtual clock. A seed mixes every kind of command, transactions that look up and write, imports and
 * expiry. A lookup may throw instead of answering, but not after the faults have ended. Odd seeds run at the last feature level that admits raw
 * writes beside a unique index. With the others, that index never has a duplicate.
 */
@Tag("full")
@Timeout(120)
final class IndexSimulationTest {
    private static final int STEPS = 70;
    private static final int KEYS = 24;
    private static final int RAW_WRITE_KINDS = 18;
    private static final long FIRST_LEASE = 0x6000000000000001L;
    private static final Map<String, Function<User, String>> FUNCTIONS = Map.of(
        "email", User::email, "age", user -> "" + user.age(), "parity", user -> user.age() < 0 ? null : "" + user.age() % 2);
    /** Also reads a number as a user, so that increments move rows in all indexes. */
    private static final Codec<User> USERS = Codec.of(Codec.DECIMAL.name(), IndexModel.USERS::encode, stored -> {
        if (!isNumber(stored)) {
            return IndexModel.USERS.decode(stored);
        }
        final int number = Codec.DECIMAL.decode(stored).intValue();
        return new User("n" + number, number % 5);
    });
    private static final List<List<String>> VERSIONS = List.of(List.of("email", "age"), List.of("email", "parity"));

    private final Map<Integer, TypedTable<Long, User>> programs = new HashMap<>();
    /** The states of the table that the running lookup may have seen. */
    private final List<Map<Long, User>> states = new ArrayList<>();
    /** The keys that expired while it ran, which it may or may not find. */
    private final Set<Long> expired = new HashSet<>();
    private SplittableRandom random;
    private IndexCluster cluster;
    private KeyValueStore store;
    private TypedTable<Long, User> raw;
    private long leaseId = FIRST_LEASE;
    /** The calls of index functions until {@link #interruption} runs; negative for never. */
    private int callsToInterruption = -1;
    private Runnable interruption;
    /** True from the drop of an index until both versions have it again. Only then may a call find an index missing. */
    private boolean isIndexMissing;
    private boolean checksWrites;
    private int answeredLookups;
    private int unrelatedWrites;

    /** Ends a program in the middle of a call. */
    private static final class Crash extends Error {
        private static final long serialVersionUID = 1L;
    }

    static LongStream seeds() {
        final long first = Long.getLong("cairn.index.seed", 1);
        return LongStream.range(first, first + Long.getLong("cairn.index.seeds", 8));
    }

    @ParameterizedTest
    @MethodSource("seeds")
    void shouldAnswerExactlyOrThrow(final long seed) {
        random = new SplittableRandom(seed);
        checksWrites = seed % 2 == 0;
        try (IndexCluster opened = new IndexCluster(seed, checksWrites ? FeatureLevel.CURRENT : FeatureLevel.ADMITTED_TIMERS)) {
            start(opened);
            for (int step = 0; step < STEPS; step++) {
                stepWithFailover(step % 30 == 15);
            }
            assertTrue(answeredLookups >= 5, "only " + answeredLookups + " lookups were answered");
            assertRecovers();
        }
    }

    /** Random steps may skip a kind, or hide a missing note behind a later write of the same row. */
    @Test
    void shouldAnswerExactlyAfterEveryKindOfRawWrite() {
        random = new SplittableRandom(1);
        try (IndexCluster opened = new IndexCluster(1, FeatureLevel.ADMITTED_TIMERS)) {
            start(opened);
            for (int step = 0; step < 2 * RAW_WRITE_KINDS; step++) {
                final int kind = step % RAW_WRITE_KINDS;
                writeRaw(() -> kind);
                for (int version = 0; version < VERSIONS.size(); version++) {
                    final TypedTable<Long, User> users = program(version);
                    VERSIONS.get(version).forEach(name -> assertExact(name, null, () -> users.by(index(name)).scan(KeyRange.all())));
                }
            }
        }
    }

    private void start(final IndexCluster opened) {
        cluster = opened;
        connect();
        cluster.members().command(LeaseCommands.grant(leaseId, TimeUnit.DAYS.toMillis(1)));
        LongStream.range(0, KEYS).forEach(key -> raw.put(key, new User("user" + key, (int)key % 5)));
        deploy();
    }

    private void connect() {
        store = cluster.connect();
        raw = new TypedTable<>(store.createTable("users"), LONG, USERS);
        programs.clear();
    }

    private Index<User, String> index(final String name) {
        final Function<User, String> function = user -> {
            if (callsToInterruption >= 0 && callsToInterruption-- == 0) {
                EmbeddedKeyValueStore.asAnotherCaller(this::interrupt);
            }
            return FUNCTIONS.get(name).apply(user);
        };
        return "email".equals(name) ? Index.unique(name, KeyCodec.STRING, function) : Index.of(name, KeyCodec.STRING, function);
    }

    /** Only errors may leave this, because the index would take an exception for a failure of its function. */
    private void interrupt() {
        try {
            observeExpiry();
            tolerating(interruption);
            states.add(rows());
        } catch (final KeyValueException outage) {
            throw (Crash)new Crash().initCause(outage);
        } catch (final RuntimeException ex) {
            throw new AssertionError(ex);
        }
    }

    private void interruptWith(final int callsMax, final Runnable task) {
        interruption = task;
        callsToInterruption = random.nextInt(callsMax);
    }

    private TypedTable<Long, User> open(final int version, final boolean isDeferred) {
        programs.put(version, store.table("users", LONG, USERS,
            VERSIONS.get(version).stream().map(name -> isDeferred ? index(name).deferred() : index(name)).toList()));
        return programs.get(version);
    }

    private TypedTable<Long, User> program(final int version) {
        return programs.containsKey(version) ? programs.get(version) : open(version, false);
    }

    /** Duplicates fail the first build of a unique index. */
    private void prepareUniqueIndex() {
        final IndexCatalog<?> catalog = IndexCatalog.find(raw.raw());
        final IndexRecord.Recorded email = catalog == null ? null : catalog.read().find("email");
        if (email == null || !email.isComplete()) {
            deleteDuplicates();
        }
    }

    private void deleteDuplicates() {
        final Set<String> emails = new HashSet<>();
        final WriteBatch batch = new WriteBatch();
        rows().forEach((key, user) -> {
            if (user.email() != null && !emails.add(user.email())) {
                batch.delete(raw.raw().id(), LONG.encode(key));
            }
        });
        if (batch.operations() > 0) {
            store.write(batch);
        }
    }

    private void deploy() {
        prepareUniqueIndex();
        open(0, false);
        open(1, false);
        isIndexMissing = false;
    }

    private void stepWithFailover(final boolean plansKill) {
        final int leader = cluster.members().leader();
        final StorageEngine engine = cluster.members().member(leader);
        if (plansKill) {
            cluster.killLeaderAfter(random.nextInt(200));
        }
        try {
            tolerating(this::step);
            callsToInterruption = -1;
            assertUniqueIfComplete();
        } catch (final Crash | KeyValueException ex) {
            final boolean isPlannedCrash = ex instanceof Crash && ex.getCause() == null;
            if (!isPlannedCrash && cluster.members().member(leader) == engine) {
                throw ex;
            }
            programs.clear();
        }
        callsToInterruption = -1;
        states.clear();
        if (cluster.members().member(leader) != engine) {
            connect();
        }
    }

    private void assertUniqueIfComplete() {
        final IndexRecord.Recorded email = IndexCatalog.find(raw.raw()).read().find("email");
        if (checksWrites && email != null && email.isComplete()) {
            final List<String> emails = rows().values().stream().map(User::email).filter(Objects::nonNull).toList();
            assertEquals(Set.copyOf(emails).size(), emails.size(), emails::toString);
        }
    }

    private void tolerating(final Runnable task) {
        try {
            task.run();
        } catch (final KeyValueException ex) {
            if (!checksWrites || ex.status() != ApplyStatus.UNIQUE_INDEX) {
                throw ex;
            }
            final IndexRecord record = IndexCatalog.find(raw.raw()).read();
            assertTrue(record.indexes().stream().anyMatch(record::isEnforced), "a write was refused without a unique index");
        } catch (final DuplicateKeyException duplicate) {
            assertEquals("email", duplicate.indexName());
        } catch (final IllegalStateException ex) {
            if (!isIndexMissing || !ex.getMessage().matches(".*(was dropped|is not complete|was rebuilt).*")) {
                throw ex;
            }
        }
    }

    private void step() {
        if (isIndexMissing && random.nextBoolean()) {
            deploy();
        }
        final int version = random.nextInt(2);
        final String name = VERSIONS.get(version).get(random.nextInt(2));
        final TableIndex<Long, User, String> index = program(version).by(index(name));
        final int kind = random.nextInt(30);
        if (kind < 8) {
            lookUp(index, name);
        } else if (kind < 10) {
            putAndJudge(program(version));
        } else if (kind < 14) {
            interruptWith(8, this::disturb);
            writeTyped();
        } else if (kind < 19) {
            writeRaw();
        } else if (kind == 19) {
            interruptWith(2 * KEYS, this::disturb);
            index.rebuild();
        } else if (kind == 20) {
            interruptWith(KEYS, () -> replace(version, name));
            final long missing = index.check().missing();
            assertTrue(missing == 0 || "email".equals(name), name + " misses " + missing + " rows");
        } else if (kind == 21) {
            if (random.nextBoolean()) {
                drop(name);
            } else {
                isIndexMissing = true;
                raw.invalidateIndexes();
            }
            final TypedTable<Long, User> builder = open(version, true);
            interruptWith(KEYS, random.nextBoolean() ? () -> replace(version, name) : this::disturb);
            builder.by(index(name)).build();
        } else if (kind == 22) {
            cluster.members().driveFor(random.nextInt(500));
        } else if (kind == 23) {
            cluster.members().takeSnapshot(random.nextInt(3));
        } else if (kind < 26) {
            writeRaw();
        } else {
            claim(program(version), name, kind < 28);
        }
    }

    /**
     * Looks rows up and writes, while others write during the lookup, after it, or between the commit's check and its batch. What the transaction
     * has found must hold in the last state before its commit.
     */
    private void claim(final TypedTable<Long, User> users, final String name, final boolean mayConflict) {
        final Map<Long, User> before = rows();
        final User like = before.getOrDefault(random.nextLong(KEYS), User.random(random));
        final String wanted = Objects.requireNonNullElse(FUNCTIONS.get(name).apply(like), "0");
        final int limit = random.nextInt(1, 4);
        // Nobody else writes this row, so the put cannot hide an expiry.
        final long key = -1;
        final List<Runnable> writes = List.of(this::writeUnrelated, this::disturb, () -> raw.put(random.nextLong(KEYS), like));
        final Runnable other = () -> writes.get(mayConflict ? random.nextInt(writes.size()) : 0).run();
        final MutableInteger attempts = new MutableInteger();
        expired.clear();
        states.add(before);
        interruptWith(4, other);
        final List<Map.Entry<Long, User>> found = store.transaction(tx -> {
            final List<Map.Entry<Long, User>> matching = users.by(index(name)).in(tx).scan(index(name).equalTo(wanted).atMost(limit));
            users.in(tx).put(matching.isEmpty() ? key : matching.get(0).getKey(), new User(null, limit));
            if (attempts.incrementAndGet() == 1) {
                callsToInterruption = -1;
                EmbeddedKeyValueStore.asAnotherCaller(this::interrupt);
                interruptWith(2, other);
            }
            return matching;
        });
        observeExpiry();
        if (expired.isEmpty()) {
            assertEquals(filter(states.get(states.size() - 1).entrySet(), name, wanted).stream().limit(limit).toList(), found, name);
            assertTrue(mayConflict || attempts.get() == 1, "a transaction that conflicts with nobody took " + attempts + " attempts");
        }
    }

    /** Writes a row that no claim looks up or writes. */
    private void writeUnrelated() {
        unrelatedWrites++;
        raw.put(2L * KEYS + unrelatedWrites % 3, new User("unrelated" + unrelatedWrites, -10 - unrelatedWrites));
    }

    private static boolean isNumber(final byte[] stored) {
        return !Codec.STRING.decode(stored).contains(",");
    }

    /** Returns one of a few keys, after making sure that it can be incremented. */
    private long counterKey() {
        final long key = random.nextLong(2);
        final byte[] stored = raw.raw().get(LONG.encode(key));
        if (stored != null && !isNumber(stored)) {
            raw.delete(key);
        }
        return key;
    }

    private void disturb() {
        switch (random.nextInt(6)) {
            case 0 -> throw new Crash();
            case 1 -> replace(0, VERSIONS.get(0).get(random.nextInt(2)));
            case 2 -> writeTyped();
            case 3 -> program(1).by(index("parity")).findAll("0");
            default -> writeRaw();
        }
    }

    private void drop(final String name) {
        isIndexMissing = true;
        raw.dropIndex(name);
    }

    private void replace(final int version, final String name) {
        drop(name);
        prepareUniqueIndex();
        open(version, false);
    }

    private Duration timeToLive() {
        return random.nextInt(3) == 0 ? Duration.ofMillis(random.nextInt(1, 20_000)) : TimeToLive.NONE;
    }

    private void writeTyped() {
        final TypedTable<Long, User> users = program(random.nextInt(2));
        final long key = random.nextLong(KEYS);
        final long other = random.nextLong(KEYS);
        final User user = User.random(random);
        switch (random.nextInt(13)) {
            case 0 -> users.delete(key);
            case 1 -> users.deleteRange(LONG.between(key, key + 2));
            case 2 -> users.asMap().merge(key, user, (old, given) -> new User(old.email(), given.age()));
            case 3 -> program(0).by(index("age")).deleteRange(index("age").equalTo("" + user.age()).atMost(2));
            case 4 -> store.runTransaction(tx -> {
                final User first = Objects.requireNonNullElse(users.in(tx).get(key), user);
                users.in(tx).putKeepingExpiry(key, Objects.requireNonNullElse(users.in(tx).get(other), user));
                users.in(tx).putKeepingExpiry(other, first);
            });
            case 5 -> store.runTransaction(tx -> {
                users.in(tx).put(key, new User(null, 1));
                raw.in(tx).put(other % 2 == 0 ? key : other, user);
                assertEquals(filter(raw.in(tx).scan(KeyRange.all()), "email", null), users.by(index("email")).in(tx).scan(KeyRange.all()));
            });
            case 6 -> {
                // An interruption could store a value that is no number.
                callsToInterruption = -1;
                users.increment(counterKey(), 1 + other);
            }
            case 7 -> users.compareAndSet(key, users.get(key), user);
            case 8 -> users.putAll(List.of(Map.entry(key, user), Map.entry(other, User.random(random))), timeToLive());
            default -> users.put(key, user, timeToLive());
        }
    }

    private void writeRaw() {
        writeRaw(() -> random.nextInt(RAW_WRITE_KINDS));
    }

    private void writeRaw(final IntSupplier kind) {
        final long key = random.nextLong(KEYS);
        final User user = User.random(random);
        final int id = raw.raw().id();
        switch (kind.getAsInt()) {
            case 0 -> raw.deleteRange(LONG.between(key, key + random.nextInt(1, 3)));
            case 1 -> store.write(new WriteBatch().putLeased(id, LONG.encode(key), USERS.encode(user), leaseId));
            case 2 -> {
                cluster.members().command(LeaseCommands.revoke(leaseId));
                cluster.members().command(LeaseCommands.grant(++leaseId, TimeUnit.DAYS.toMillis(1)));
            }
            case 3 -> IndexModel.importRows(store, new TreeMap<>(Map.of(key, user, (key + 1) % KEYS, User.random(random))), USERS);
            case 4 -> raw.compareAndSet(key, raw.get(key), user);
            case 5, 6 -> raw.put(key, Objects.requireNonNullElse(raw.get(random.nextLong(KEYS)), user));
            case 7, 8 -> raw.increment(counterKey(), 1 + key);
            case 9 -> store.write(new WriteBatch().increment(id, LONG.encode(counterKey()), 1 + key).delete(id, LONG.encode(key)));
            case 10 -> raw.delete(key);
            case 11 -> {
                final Map<Long, User> rows = rows();
                raw.putIfAbsent(LongStream.range(0, KEYS).filter(free -> !rows.containsKey(free)).findFirst().orElse(key), user, timeToLive());
            }
            case 12 -> {
                final KeyValueTable.Row other = raw.raw().getRow(LONG.encode(random.nextLong(KEYS)));
                store.write(new WriteBatch().deleteRange(id, LONG.encode(key), LONG.encode(key + 2))
                    .putUntil(id, LONG.encode(key), USERS.encode(user), other == null ? Long.MAX_VALUE : other.expiryMs()));
            }
            case 13 -> {
                store.createTable("other").put(LONG.encode(key), USERS.encode(user));
                store.dropTable("other");
            }
            case 14 -> cluster.members().command(LeaseCommands.renew(leaseId));
            default -> raw.put(key, user, timeToLive());
        }
    }

    /** A put must be refused if it adds a duplicate, and only if it makes or keeps one. */
    private void putAndJudge(final TypedTable<Long, User> users) {
        final long key = random.nextLong(KEYS);
        final Map<Long, User> before = rows();
        final User user = before.getOrDefault(random.nextLong(2 * KEYS), User.random(random));
        final Predicate<Map<Long, User>> isTaken =
            rows -> user.email() != null && filter(rows.entrySet(), "email", user.email()).stream().anyMatch(row -> row.getKey() != key);
        try {
            users.put(key, user);
            final boolean hadEmail = before.containsKey(key) && Objects.equals(before.get(key).email(), user.email());
            assertTrue(isIndexMissing || hadEmail || !isTaken.test(rows()), "a typed put stored a duplicate");
        } catch (final DuplicateKeyException ex) {
            assertTrue(isTaken.test(before), ex.getMessage());
        }
    }

    private Map<Long, User> rows() {
        final Map<Long, User> rows = new TreeMap<>();
        raw.scan(KeyRange.all()).forEach(row -> rows.put(row.getKey(), row.getValue()));
        return rows;
    }

    private void observeExpiry() {
        if (!states.isEmpty()) {
            final Map<Long, User> now = rows();
            states.get(states.size() - 1).keySet().stream().filter(key -> !now.containsKey(key)).forEach(expired::add);
        }
    }

    /** @param wanted null for all keys of the index. */
    private static List<Map.Entry<Long, User>> filter(final Collection<Map.Entry<Long, User>> rows, final String name, final String wanted) {
        final Function<Map.Entry<Long, User>, String> keyOf = row -> FUNCTIONS.get(name).apply(row.getValue());
        return rows.stream().filter(row -> wanted == null ? keyOf.apply(row) != null : wanted.equals(keyOf.apply(row)))
            .sorted(Comparator.comparing(keyOf)).toList();
    }

    private void lookUp(final TableIndex<Long, User, String> index, final String name) {
        final String wanted = random.nextInt(3) == 0 ? FUNCTIONS.get(name).apply(User.random(random)) : null;
        final KeyRange range = wanted == null ? KeyRange.all() : index(name).equalTo(wanted);
        final int kind = random.nextInt(4);
        if (kind < 2) {
            interruptWith(KEYS, this::disturb);
        }
        assertExact(name, wanted, () -> switch (kind) {
            case 0 -> index.scan(range);
            case 1 -> store.transaction(tx -> index.in(tx).scan(range));
            case 2 -> {
                final List<Map.Entry<Long, User>> found = IndexModel.allPages(index, range.reversed().atMost(random.nextInt(2, 9)));
                Collections.reverse(found);
                yield found;
            }
            default -> wanted != null && "email".equals(name) ? Stream.ofNullable(index.get(wanted)).toList() : index.stream(range).toList();
        });
    }

    private void assertExact(final String name, final String wanted, final Supplier<List<Map.Entry<Long, User>>> lookup) {
        states.clear();
        expired.clear();
        states.add(rows());
        final List<Map.Entry<Long, User>> found = new ArrayList<>(lookup.get());
        observeExpiry();
        found.removeIf(row -> expired.contains(row.getKey()));
        states.forEach(state -> state.keySet().removeAll(expired));
        if (states.stream().noneMatch(state -> filter(state.entrySet(), name, wanted).equals(found))) {
            assertEquals(filter(states.get(0).entrySet(), name, wanted), found, name);
        }
        answeredLookups++;
    }

    /** Once the faults have ended, nothing throws, and nothing is left over. */
    private void assertRecovers() {
        cluster.killLeaderAfter(-1);
        deploy();
        deleteDuplicates();
        for (int version = 0; version < VERSIONS.size(); version++) {
            for (final String name : VERSIONS.get(version)) {
                final TableIndex<Long, User, String> index = program(version).by(index(name));
                assertExact(name, null, () -> index.scan(KeyRange.all()));
                assertEquals(new TableIndex.Check(0, 0), index.check());
            }
        }
        assertOutdatedEntriesStayFew();
        cluster.members().awaitEqualStates();
        raw.indexNames().forEach(raw::dropIndex);
        raw.put(0L, new User(null, 0));
        assertEquals(1, store.table(KeyValueStore.INDEXES_TABLE).count(), "only the record remains");
    }

    /** No lookup here meets the entries that the raw writes leave behind. */
    private void assertOutdatedEntriesStayFew() {
        final TableIndex<Long, User, String> index = program(0).by(index("age"));
        raw.dropIndex("email");
        for (int round = 0; round < 5; round++) {
            final User user = new User(null, 10 + round);
            raw.putAll(LongStream.range(0, KEYS / 2).mapToObj(key -> Map.entry(key, user)).toList());
            assertEquals(List.of(), index.findAll("none"));
        }
        final long stale = index.check().stale();
        assertTrue(stale <= raw.count(), stale + " outdated entries have accumulated");
    }
}
