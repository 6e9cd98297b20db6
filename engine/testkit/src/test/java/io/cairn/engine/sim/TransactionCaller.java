package io.cairn.engine.sim;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueStore;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.OpenTransaction;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TransactionConflictException;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.WriteBatch;
import io.cairn.engine.sim.TransactionLog.Event;
import io.cairn.fsm.ApplyStatus;

import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.function.Consumer;
import java.util.function.Function;

import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

/**
 * Makes random calls on one table, and records what an application would learn from each. For one thread.
 *
 * <p>The outcomes enter the history as follows:
 * <ul>
 * <li>A commit counts as its reads and writes, at one time during the call. A scan also reads the absent keys that it passes.</li>
 * <li>An exception of the body, and a rollback or conflict after {@code begin()}, count as their reads.</li>
 * <li>A write that bypasses the transaction must throw.</li>
 * <li>Any attempt of an ordinary update of the hot key, or of a function given to {@code asMap()}, counts as a read of that key, even if the attempt
 * is discarded.</li>
 * <li>{@code UNKNOWN} counts as a commit at any time after the call began, or as none.</li>
 * <li>Any other failure, such as {@code NO_SPACE}, counts as nothing, so nobody may read its values.</li>
 * </ul>
 */
final class TransactionCaller {
    private static final int KEYS = 12;
    private static final int HOT = 0;
    /** The failures that faults, or the first feature level of a new cluster, may cause. All but {@code UNKNOWN} promise that nothing changed. */
    private static final Set<Integer> EXPECTED = Set.of(ReplyStatus.UNKNOWN, ReplyStatus.CLOSED, ReplyStatus.UNAVAILABLE, ReplyStatus.NOT_LEADER,
        ReplyStatus.NO_SPACE, ReplyStatus.UNSUPPORTED, ApplyStatus.NOT_MATCHED);

    private final KeyValueStore store;
    private final KeyValueTable table;
    private final Map<Long, Long> map;
    private final TransactionLog log;
    private final SplittableRandom random;
    /** The choice of the current call, if it runs a body. */
    private boolean isSpeculative;
    /** The latest attempt of the current call. */
    private Observation seen;

    /** An application's exception, which carries out what its attempt has read. */
    private static final class Abort extends RuntimeException {
        private static final long serialVersionUID = 1L;

        private final transient Observation attempt;

        Abort(final Observation attempt) {
            this.attempt = attempt;
        }
    }

    TransactionCaller(final KeyValueStore store, final String tableName, final TransactionLog log, final SplittableRandom random) {
        this.store = store;
        this.log = log;
        this.random = random;
        table = store.table(tableName);
        map = new TypedTable<>(table, KeyCodec.LONG, Codec.DECIMAL).asMap();
    }

    static void requireExpected(final KeyValueException failure) {
        if (!EXPECTED.contains(failure.status())) {
            throw failure;
        }
    }

    void call() {
        seen = new Observation("plain", log.next());
        isSpeculative = random.nextInt(3) > 0;
        try {
            switch (random.nextInt(16)) {
                case 0, 1, 2, 3 -> updateHotKey();
                case 4, 5, 6 -> runLambda();
                case 7, 8 -> updateMap();
                case 9, 10, 11 -> runOpen();
                case 12 -> writePast();
                case 13, 14 -> writePlainly();
                default -> readPlainly();
            }
        } catch (final Abort abort) {
            seen = abort.attempt;
            endWithoutWrites("map".equals(seen.form) ? Event.MAP_THROW : Event.LAMBDA_THROW);
        } catch (final KeyValueException ex) {
            if (ex.status() == ReplyStatus.UNKNOWN && !seen.writes.isEmpty()) {
                log.history.add(seen);
                log.add(Event.UNKNOWN);
            } else if (ex.status() == ReplyStatus.NO_SPACE) {
                log.add(Event.NO_SPACE);
            }
            throw ex;
        }
    }

    private void end(final Event event) {
        log.history.add(seen.endingAt(log.next()));
        log.add(event);
        if (seen.writes.values().stream().anyMatch(value -> value != Observation.ABSENT)) {
            log.add(Event.WRITE);
        }
    }

    private void endWithoutWrites(final Event event) {
        seen.writes.clear();
        end(event);
    }

    private void transact(final KeyValueStore through, final Consumer<Transaction> body) {
        final Function<Transaction, Observation> attempt = tx -> {
            if ("lambda".equals(seen.form)) {
                log.add(Event.LAMBDA_RETRY);
            }
            seen = new Observation("lambda", seen.start);
            body.accept(tx.table(table));
            return seen;
        };
        if (isSpeculative) {
            seen = through.speculativeTransaction(attempt);
            end(seen.writes.isEmpty() ? Event.SPECULATIVE_READ_ONLY : Event.SPECULATIVE_COMMIT);
        } else {
            seen = through.transaction(attempt);
            end(seen.writes.isEmpty() ? Event.LAMBDA_READ_ONLY : Event.LAMBDA_COMMIT);
        }
    }

    /** Each attempt chooses anew, as a body does that depends on what it reads. So one that has queued for the key may end without a write. */
    private void updateHotKey() {
        final boolean isHurried = random.nextInt(10) == 0 && log.timeoutsLeft.getAndDecrement() > 0;
        transact(isHurried ? store.withTimeout(Duration.ofMillis(1)) : store, tx -> {
            get(tx, HOT);
            if (isSpeculative) {
                log.onInput(seen.reads.get(HOT));
            } else {
                recordRead(Event.ORDINARY_INPUT, HOT, seen.reads.get(HOT));
            }
            get(tx, anyKey());
            switch (random.nextInt(8)) {
                case 0 -> throw new Abort(seen);
                case 1 -> get(tx, anyKey());
                case 2 -> write(tx, anyKey());
                default -> {
                    write(tx, HOT);
                    write(tx, anyKey());
                }
            }
        });
    }

    private void runLambda() {
        final boolean mayWrite = random.nextInt(4) > 0;
        transact(store, tx -> {
            runSteps(tx, mayWrite);
            if (random.nextInt(8) == 0) {
                throw new Abort(seen);
            }
        });
    }

    private void writePast() {
        transact(store, tx -> {
            get(tx, HOT);
            assertThrows(IllegalStateException.class, () -> table.put(key(HOT), Codec.DECIMAL.encode(log.next())));
            log.add(Event.REFUSED_WRITE_PAST_TX);
            write(tx, HOT);
        });
    }

    private void recordRead(final Event event, final int key, final long value) {
        log.history.add(new Observation(event.name(), seen.start).read(key, value).endingAt(log.next()));
        log.add(event);
    }

    /** Its reads count however it ends, because the application has seen them. */
    private void runOpen() {
        seen = new Observation("open", seen.start);
        try (OpenTransaction open = store.begin()) {
            final Transaction tx = open.table(table);
            if (random.nextInt(4) == 0) {
                recordRead(Event.UNCHECKED_READ, HOT, decode(tx.unchecked().get(key(HOT))));
            }
            runSteps(tx, random.nextInt(4) > 0);
            if (random.nextInt(6) == 0) {
                endWithoutWrites(Event.OPEN_ROLLBACK);
                return;
            }
            final Observation beforeCommit = new Observation("open, before its commit", seen.start);
            seen.reads.forEach(beforeCommit::read);
            log.history.add(beforeCommit.endingAt(log.next()));
            open.commit();
            end(seen.writes.isEmpty() ? Event.OPEN_READ_ONLY : Event.OPEN_COMMIT);
        } catch (final TransactionConflictException conflict) {
            endWithoutWrites(Event.OPEN_CONFLICT);
        }
    }

    private void updateMap() {
        final int key = random.nextBoolean() ? HOT : anyKey();
        final long value = log.next();
        seen = new Observation("map", seen.start);
        switch (random.nextInt(6)) {
            case 0 -> seen.write(key, value).reads.put(key, orAbsent(map.put((long)key, value)));
            case 1 -> seen.write(key, Observation.ABSENT).reads.put(key, orAbsent(map.remove((long)key)));
            case 2 -> {
                seen.read(key, Observation.ABSENT).write(key, value);
                final Long present = map.putIfAbsent((long)key, value);
                seen = present == null ? seen : new Observation("map", seen.start).read(key, present);
            }
            default -> {
                final Long result = map.compute((long)key, (same, old) -> {
                    seen = new Observation("map", seen.start).read(key, orAbsent(old));
                    recordRead(Event.ORDINARY_INPUT, key, orAbsent(old));
                    if (random.nextInt(5) == 0) {
                        throw new Abort(seen);
                    }
                    return seen.write(key, log.next()).writes.get(key);
                });
                seen.read(key, result);
            }
        }
        end(Event.MAP_UPDATE);
    }

    private void writePlainly() {
        final int key = anyKey();
        switch (random.nextInt(3)) {
            case 0 -> table.put(key(key), newValue(key));
            case 1 -> store.write(new WriteBatch().put(table.id(), key(key), newValue(key)).put(table.id(), key(HOT), newValue(HOT)));
            default -> {
                seen.write(key, Observation.ABSENT);
                table.delete(key(key));
            }
        }
        end(Event.PLAIN_WRITE);
    }

    private void readPlainly() {
        if (random.nextBoolean()) {
            recordRead(Event.PLAIN_READ, HOT, decode(table.get(key(HOT))));
        } else {
            readPinned();
        }
    }

    /** Reads all keys, which must be as they were at some time during {@code pin()}. */
    void readPinned() {
        seen = new Observation("pinned", log.next());
        try (KeyValueStore pinned = store.pin()) {
            seen.endingAt(log.next());
            try (RowIterator rows = pinned.table(table.name()).iterate(KeyRange.all())) {
                readRows(rows, 0, KEYS, Integer.MAX_VALUE);
            }
        }
        log.history.add(seen);
        log.add(Event.PINNED_READ);
    }

    private void runSteps(final Transaction tx, final boolean mayWrite) {
        for (int steps = random.nextInt(2, 6); steps > 0; steps--) {
            switch (random.nextInt(mayWrite ? 7 : 4)) {
                case 0 -> get(tx, random.nextBoolean() ? HOT : anyKey());
                case 1 -> {
                    final int key = anyKey();
                    final List<byte[]> values = tx.multiGet(List.of(key(key), key(KEYS - 1 - key)));
                    seen.read(key, decode(values.get(0))).read(KEYS - 1 - key, decode(values.get(1)));
                }
                case 2, 3 -> readRange(tx, mayWrite);
                default -> write(tx, anyKey());
            }
        }
    }

    private void readRange(final Transaction tx, final boolean mayWrite) {
        final int low = anyKey();
        final int high = Math.min(KEYS, low + random.nextInt(2, 7));
        final boolean isReversed = random.nextBoolean();
        final KeyRange ascending = KeyRange.between(key(low), key(high));
        final KeyRange range = isReversed ? ascending.reversed() : ascending;
        final int first = isReversed ? high - 1 : low;
        final int stop = isReversed ? low - 1 : high;
        final int rowsMax = random.nextInt(1, 5);
        if (random.nextInt(3) == 0) {
            readRows(tx.scan(range.atMost(rowsMax)).stream().map(row -> new KeyValueTable.Row(row.key(), row.value())).iterator(),
                first, stop, rowsMax);
            log.add(Event.SCAN);
            return;
        }
        try (RowIterator rows = tx.iterate(range)) {
            readRows(rows, first, stop, rowsMax);
            log.add(Event.ITERATOR);
            if (random.nextInt(3) == 0) {
                if (mayWrite) {
                    write(tx, random.nextInt(low, high));
                }
                final int sought = random.nextInt(low, high);
                rows.seek(key(sought));
                readRows(rows, sought, stop, rowsMax);
                log.add(Event.SEEK);
            }
        }
    }

    /** Records the rows from {@code first} towards the exclusive {@code stop}, and the absence of the keys between them. */
    private void readRows(final Iterator<KeyValueTable.Row> rows, final int first, final int stop, final int rowsMax) {
        final int step = Integer.signum(stop - first);
        int next = first;
        for (int count = 0; count < rowsMax; count++) {
            final KeyValueTable.Row row = rows.hasNext() ? rows.next() : null;
            final int found = row == null ? stop : KeyCodec.LONG.decode(row.key()).intValue();
            for (; next != found && next != stop; next += step) {
                seen.read(next, Observation.ABSENT);
            }
            if (row == null) {
                return;
            }
            assertTrue(next != stop, "a row is out of order or outside its range");
            seen.read(found, decode(row.value()));
            next += step;
        }
    }

    private void get(final Transaction tx, final int key) {
        seen.read(key, decode(tx.get(key(key))));
    }

    private void write(final Transaction tx, final int key) {
        if (key != HOT && random.nextBoolean()) {
            seen.write(key, Observation.ABSENT);
            tx.delete(key(key));
        } else {
            tx.put(key(key), newValue(key));
        }
    }

    private byte[] newValue(final int key) {
        return Codec.DECIMAL.encode(seen.write(key, log.next()).writes.get(key));
    }

    private int anyKey() {
        return random.nextInt(KEYS);
    }

    private static byte[] key(final long key) {
        return KeyCodec.LONG.encode(key);
    }

    private static long decode(final byte[] value) {
        return value == null ? Observation.ABSENT : Codec.DECIMAL.decode(value);
    }

    private static long orAbsent(final Long value) {
        return value == null ? Observation.ABSENT : value;
    }
}
