package io.cairn.engine.transaction;

import io.cairn.engine.client.Index;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import io.cairn.fsm.Limits;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.IntStream;

import static io.cairn.engine.client.KeyCodec.INT;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/** Counts of tables and indexes in transactions that write, on an embedded and a remote store. */
@Tag("full")
@Timeout(300)
final class TransactionCountTest {
    private static final int SEEDS = Integer.getInteger("cairn.transaction.seeds", 3);
    private static final int KEYS = 1_500;
    private static BothStores stores;

    private final AtomicInteger rowsRead = new AtomicInteger();
    private final Index<Integer, Integer> byValue = Index.of("value", KeyCodec.INT, value -> {
        rowsRead.incrementAndGet();
        return value;
    });
    private final TreeMap<Integer, Integer> model = new TreeMap<>();
    /** The keys that the current transaction has put or deleted. */
    private final Set<Integer> writtenKeys = new HashSet<>();
    private KeyValueStore store;
    private TypedTable<Integer, Integer> table;

    @BeforeAll
    static void launch(@TempDir final Path dir) {
        stores = new BothStores(dir);
    }

    @AfterAll
    static void close() {
        stores.close();
    }

    private void load(final boolean isRemote, final String name, final boolean isIndexed, final int rowCount) {
        store = stores.store(isRemote);
        table = store.table(name, INT, INT, isIndexed ? List.of(byValue) : List.of());
        IntStream.range(0, rowCount).forEach(key -> model.put(key, key));
        table.putAll(model);
    }

    @ParameterizedTest
    @CsvSource({"false, false", "true, false", "false, true", "true, true"})
    void shouldCommitOnlyIfItsCountsStillHold(final boolean isRemote, final boolean isIndexed) {
        load(isRemote, "model" + isIndexed, isIndexed, KEYS);
        final int rounds = SEEDS * (isRemote ? 5 : 20);
        final long commits = IntStream.range(0, rounds).filter(seed -> runTransaction(new SplittableRandom(seed), isIndexed)).count();
        assertEquals(List.copyOf(model.entrySet()), table.scan(KeyRange.all()));
        assertTrue(commits > 0 && commits < rounds, commits + " commits");
    }

    /** Returns false after a conflict. */
    private boolean runTransaction(final SplittableRandom random, final boolean isIndexed) {
        final TreeMap<Integer, Integer> own = new TreeMap<>(model);
        writtenKeys.clear();
        // Each step repeats a call on a state, and returns false if its result differs.
        final List<Predicate<TreeMap<Integer, Integer>>> steps = new ArrayList<>();
        try (OpenTransaction tx = store.begin()) {
            for (int i = 0; i < 8; i++) {
                steps.add(i == 0 || random.nextBoolean() ? write(tx, random) : count(tx, random, isIndexed));
                assertTrue(steps.get(i).test(own), "a count is wrong");
            }
            final int key = random.nextInt(KEYS);
            final boolean isDelete = random.nextBoolean();
            final boolean changesCounts = isDelete == model.containsKey(key);
            if (isDelete) {
                model.remove(key);
                table.delete(key);
            } else {
                model.put(key, random.nextInt(KEYS));
                table.put(key, model.get(key));
            }
            try {
                tx.commit();
            } catch (final TransactionConflictException conflict) {
                assertTrue(changesCounts || isIndexed || writtenKeys.contains(key), "no count has changed");
                return false;
            }
        }
        assertTrue(steps.stream().allMatch(step -> step.test(model)), "a conflict was missed");
        return true;
    }

    private Predicate<TreeMap<Integer, Integer>> write(final Transaction tx, final SplittableRandom random) {
        final int key = random.nextInt(KEYS);
        writtenKeys.add(key);
        if (random.nextBoolean()) {
            final int value = random.nextInt(KEYS);
            table.in(tx).put(key, value);
            return state -> {
                state.put(key, value);
                return true;
            };
        }
        final int end = key + 1 + (random.nextBoolean() ? 0 : random.nextInt(8));
        if (end == key + 1) {
            table.in(tx).delete(key);
        } else {
            table.in(tx).deleteRange(INT.between(key, end));
        }
        return state -> {
            state.subMap(key, end).clear();
            return true;
        };
    }

    private Predicate<TreeMap<Integer, Integer>> count(final Transaction tx, final SplittableRandom random, final boolean isIndexed) {
        final int from = random.nextInt(KEYS / 2);
        final int to = from + random.nextInt(KEYS);
        final long count = isIndexed ? table.by(byValue).in(tx).count(INT.between(from, to)) : table.in(tx).count(INT.between(from, to));
        return state -> count == (isIndexed ? state.values() : state.keySet()).stream().filter(each -> each >= from && each < to).count();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldCountMoreKeysThanALowerFeatureLevelAllows(final boolean isRemote) {
        final int rowCount = 12_000;
        load(isRemote, "many", false, rowCount);

        final long total = store.transaction(tx -> {
            final long sum = IntStream.range(0, 100).mapToLong(from -> table.in(tx).count(INT.between(from, rowCount))).sum();
            table.in(tx).put(-1, 0);
            return sum;
        });

        assertTrue(total > Limits.BATCH_COUNTED_KEYS_MAX);
        assertEquals(0, table.get(-1));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldReadNoRowOfAnExactIndexAndConflictWithARawWrite(final boolean isRemote) {
        load(isRemote, "exact", true, KEYS);
        try (OpenTransaction tx = store.begin()) {
            // The first lookup of a table tests the function on some rows.
            assertEquals(1, table.by(byValue).in(tx).count(INT.between(0, 1)));
            table.in(tx).delete(0);
            rowsRead.set(0);
            assertEquals(KEYS - 1, table.by(byValue).in(tx).count(KeyRange.all()));
            assertEquals(0, rowsRead.get());

            table.raw().delete(INT.encode(1));

            assertThrows(TransactionConflictException.class, tx::commit);
        }
        assertEquals(KEYS - 1, (long)store.transaction(tx -> table.by(byValue).in(tx).count(KeyRange.all())));
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldFindItsOwnRawWritesInAnIndexAfterEachChange(final boolean isRemote) {
        load(isRemote, "raw", true, 300);
        final SplittableRandom random = new SplittableRandom(1);
        try (OpenTransaction tx = store.begin()) {
            final Transaction raw = tx.table(table.raw());
            raw.delete(INT.encode(model.pollLastEntry().getKey()));
            assertEquals(model.size(), table.by(byValue).in(tx).count(KeyRange.all()));
            for (int step = 0; step < 100; step++) {
                final int key = random.nextInt(30);
                model.put(key, random.nextInt(20));
                switch (random.nextInt(5)) {
                    case 0 -> table.in(tx).put(key, model.get(key));
                    case 1 -> {
                        model.subMap(key, key + 3).clear();
                        raw.deleteRange(INT.encode(key), INT.encode(key + 3));
                    }
                    default -> raw.put(INT.encode(key), INT.encode(model.get(key)));
                }
                final int from = random.nextInt(20);
                final int sign = random.nextBoolean() ? 1 : -1;
                final KeyRange range = sign > 0 ? INT.between(from, from + 5) : INT.between(from, from + 5).reversed();
                final List<Map.Entry<Integer, Integer>> expected = model.entrySet().stream()
                    .filter(row -> row.getValue() >= from && row.getValue() < from + 5)
                    .sorted((a, b) -> sign * Integer.compare(a.getValue() * KEYS + a.getKey(), b.getValue() * KEYS + b.getKey())).toList();
                assertEquals(expected, table.by(byValue).in(random.nextBoolean() ? tx : tx.unchecked()).scan(range));
            }
        }
    }
}
