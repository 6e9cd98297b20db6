package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.IntStream;
import java.util.stream.Stream;

import static io.cairn.engine.fixture.StoreRig.bytes;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Interleaves open transactions, their iterators and plain writes, and compares them with maps. The model knows every committed state and every key
 * that a transaction has passed, so it rejects a needless conflict as well as a missed one. {@code -Dcairn.transaction.seeds} runs more seeds.
 */
@Tag("full")
@Timeout(600)
final class TransactionModelTest {
    private static final int SEEDS = Integer.getInteger("cairn.transaction.seeds", 3);
    private static final int KEYS = 160;
    private static final int STEPS = 1_000;
    private static BothStores stores;

    private final List<TreeMap<Integer, Integer>> states = new ArrayList<>();
    private SplittableRandom random;
    private KeyValueStore store;
    private TypedTable<Integer, Integer> table;
    private int lastValue;
    private int commits;
    private int conflicts;

    @BeforeAll
    static void launch(@TempDir final Path dir) {
        stores = new BothStores(dir);
    }

    @AfterAll
    static void close() {
        stores.close();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void shouldAgreeWithTheModel(final boolean isRemote) {
        store = stores.store(isRemote);
        table = store.table("rows", KeyCodec.INT, KeyCodec.INT);
        for (int seed = 0; seed < (isRemote ? SEEDS : 10 * SEEDS); seed++) {
            try {
                run(seed);
            } catch (final AssertionError | RuntimeException failure) {
                throw new AssertionError("seed " + seed + ": " + failure, failure);
            }
        }
        assertTrue(commits > 0 && conflicts > 0, commits + " commits, " + conflicts + " conflicts");
    }

    private void run(final int seed) {
        random = new SplittableRandom(seed);
        table.deleteRange(KeyRange.all());
        states.clear();
        states.add(new TreeMap<>());
        final Session[] sessions = new Session[1 + seed % 3];
        for (int step = 0; step < STEPS; step++) {
            final int slot = random.nextInt(sessions.length);
            sessions[slot] = sessions[slot] == null ? new Session(store.begin()) : sessions[slot];
            if (!sessions[slot].stepOrEnd()) {
                sessions[slot] = null;
            }
            writeBeside(step);
        }
        Stream.of(sessions).filter(Objects::nonNull).forEach(session -> ((OpenTransaction)session.tx).close());
        assertEquals(List.copyOf(current().entrySet()), table.scan(KeyRange.all()));
    }

    private void writeBeside(final int step) {
        if (step % 200 == 100) {
            apply(store.transaction(tx -> {
                final Session session = new Session(tx);
                IntStream.range(0, 40).forEach(i -> session.step());
                return session.writes;
            }));
        } else if (step % 200 == 0 || random.nextInt(40) == 0) {
            final Map<Integer, Integer> rows = new TreeMap<>();
            random.ints(step % 200 == 0 ? KEYS : 1, 0, KEYS).forEach(key -> rows.put(key, ++lastValue));
            table.putAll(rows);
            apply(rows);
        } else if (random.nextInt(8) == 0) {
            store.put(bytes("unrelated"), bytes(step));
        }
    }

    private TreeMap<Integer, Integer> current() {
        return states.get(states.size() - 1);
    }

    private void apply(final Map<Integer, Integer> writes) {
        final TreeMap<Integer, Integer> next = new TreeMap<>(current());
        next.putAll(writes);
        next.values().removeIf(Objects::isNull);
        states.add(next);
    }

    private final class Session {
        private final Transaction tx;
        private final int firstState = states.size() - 1;
        /** In both maps, null stands for an absent key. */
        private final Map<Integer, Integer> writes = new TreeMap<>();
        private final Map<Integer, Integer> seen = new TreeMap<>();
        /** The keys that may be conditions although their stored values were not seen. */
        private final Set<Integer> passed = new TreeSet<>();
        private final Cursor[] cursors = new Cursor[2];

        Session(final Transaction tx) {
            this.tx = tx;
        }

        boolean stepOrEnd() {
            final OpenTransaction open = (OpenTransaction)tx;
            try {
                if (random.nextInt(30) > 0) {
                    step();
                    return true;
                }
                if (random.nextInt(4) > 0) {
                    open.commit();
                    assertTrue(writes.isEmpty() || agreesWith(current()), "a conflict was missed");
                    apply(writes);
                    commits++;
                }
            } catch (final TransactionConflictException conflict) {
                final boolean hasPassedChange =
                    passed.stream().anyMatch(key -> since().anyMatch(state -> !Objects.equals(state.get(key), current().get(key))));
                assertTrue(hasPassedChange || !agreesWith(current()), "nothing that was read has changed");
                conflicts++;
            }
            open.close();
            return false;
        }

        void step() {
            final int key = random.nextInt(KEYS);
            final int slot = random.nextInt(cursors.length);
            final boolean isChecked = random.nextInt(3) > 0;
            final TypedTable.InTransaction<Integer, Integer> rows = table.in(isChecked ? tx : tx.unchecked());
            final Cursor cursor = cursors[slot];
            switch (cursor == null ? 0 : random.nextInt(12)) {
                case 0 -> {
                    cursors[slot] = new Cursor(this, isChecked);
                    cursors[slot].rows = rows.iterate(cursors[slot].range());
                }
                case 1 -> see(key, rows.get(key), isChecked);
                case 2 -> write(rows, key, ++lastValue);
                case 3 -> write(rows, Math.floorMod(cursor.position + random.nextInt(-2, 3), KEYS), random.nextBoolean() ? null : ++lastValue);
                case 4 -> IntStream.range(key, Math.min(KEYS, key + random.nextInt(50))).forEach(each -> write(rows, each, null));
                case 5 -> new Cursor(this, isChecked).scan(rows);
                case 6 -> cursor.seek(key);
                case 7 -> cursor.lookAhead();
                default -> IntStream.range(0, random.nextInt(5)).forEach(i -> cursor.advance());
            }
            assertTrue(since().anyMatch(this::agreesWith), "the reads agree with no state");
        }

        private void write(final TypedTable.InTransaction<Integer, Integer> rows, final int key, final Integer value) {
            writes.put(key, value);
            if (value == null) {
                rows.delete(key);
            } else {
                rows.put(key, value);
            }
        }

        void see(final int key, final Integer value, final boolean isChecked) {
            if (writes.containsKey(key)) {
                assertEquals(writes.get(key), value, "own write of " + key);
            } else if (isChecked) {
                assertEquals(seen.getOrDefault(key, value), value, "second read of " + key);
                seen.put(key, value);
            } else {
                assertTrue(since().anyMatch(state -> Objects.equals(state.get(key), value)), "unchecked read of " + key);
            }
        }

        private Stream<TreeMap<Integer, Integer>> since() {
            return states.subList(firstState, states.size()).stream();
        }

        private boolean agreesWith(final Map<Integer, Integer> state) {
            return seen.entrySet().stream().allMatch(read -> Objects.equals(state.get(read.getKey()), read.getValue()));
        }
    }

    private final class Cursor {
        private final Session session;
        private final boolean isChecked;
        private final int low = random.nextBoolean() ? 0 : random.nextInt(KEYS);
        private final int high = random.nextBoolean() ? KEYS : random.nextInt(low, KEYS);
        private final int direction = random.nextBoolean() ? 1 : -1;
        private int rowsLeft = random.nextBoolean() ? Integer.MAX_VALUE : random.nextInt(8);
        private int position = direction > 0 ? low : high - 1;
        private TypedTable.EntryIterator<Integer, Integer> rows;

        Cursor(final Session session, final boolean isChecked) {
            this.session = session;
            this.isChecked = isChecked;
        }

        KeyRange range() {
            final KeyRange bounded = low == 0 && high == KEYS ? KeyRange.all() : KeyCodec.INT.between(low, high);
            final KeyRange directed = direction > 0 ? bounded : bounded.reversed();
            return rowsLeft == Integer.MAX_VALUE ? directed : directed.atMost(rowsLeft);
        }

        /** If a pinned version ends between two pages, the scan can conflict on rows that it has not returned. */
        void scan(final TypedTable.InTransaction<Integer, Integer> source) {
            try {
                source.scan(range()).forEach(this::accept);
                accept(null);
            } catch (final TransactionConflictException conflict) {
                IntStream.range(low, high).forEach(session.passed::add);
                throw conflict;
            }
        }

        void seek(final int key) {
            rows.seek(key);
            position = direction > 0 ? Math.max(low, key) : Math.min(high - 1, key);
        }

        /** A step that throws may already have read the rest of its page on the way to the next row. */
        void advance() {
            try {
                accept(rows.hasNext() ? rows.next() : null);
            } catch (final TransactionConflictException conflict) {
                passUpToNextRow();
                throw conflict;
            }
        }

        /** Reaches a row without taking it, so that later writes can replace or precede it. */
        void lookAhead() {
            passUpToNextRow();
            if (!rows.hasNext()) {
                accept(null);
            }
        }

        private void passUpToNextRow() {
            for (int key = position; isChecked && key >= low && key < high; key += direction) {
                final int passed = key;
                session.passed.add(key);
                if (session.since().allMatch(state -> session.writes.getOrDefault(passed, state.get(passed)) != null)) {
                    break;
                }
            }
        }

        /** Takes the next row, or null for the end, as a read of each key up to it. */
        void accept(final Map.Entry<Integer, Integer> row) {
            for (int key = position; rowsLeft > 0 && key >= low && key < high; key += direction) {
                final boolean isFound = row != null && row.getKey() == key;
                session.see(key, isFound ? row.getValue() : null, isChecked);
                if (isChecked && session.writes.containsKey(key)) {
                    session.passed.add(key);
                }
                if (isFound) {
                    position = key + direction;
                    rowsLeft--;
                    return;
                }
            }
            assertNull(row, "a row beyond the range or its limit");
        }
    }
}
