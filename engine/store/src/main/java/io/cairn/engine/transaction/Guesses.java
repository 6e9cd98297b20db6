package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.transaction.CommitChains.Commit;
import io.cairn.engine.transaction.KeyQueues.Key;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Answers the gets of a speculative attempt from the batches in flight and from an earlier attempt, without asking the store. A guess must become a
 * condition of the attempt's batch. Before it has any other effect, the attempt must be {@linkplain #confirm confirmed}.
 * See docs/decisions/hot-keys.md. Owned by the transaction's thread.
 */
final class Guesses implements ReadSource {
    private final CommitChains chains;
    private final Collection<Key> heldKeys;
    private final EarlierReads earlier;
    private final LiveReads live = new LiveReads();
    private final List<Guess> made = new ArrayList<>();
    private final List<Commit> sources = new ArrayList<>();
    private State state = State.GUESSING;
    /** True during a get of the attempt itself, which becomes a condition and so needs no confirmation. */
    private boolean isReading;

    private enum State { GUESSING, CONFIRMED, WRONG }

    /** What an attempt read after a {@linkplain CommitChains#clock time}. The row of an absent key is null. */
    record EarlierReads(Map<Key, Row> rows, long time) {
        static final EarlierReads NONE = new EarlierReads(Map.of(), 0);
    }

    private record Guess(Table table, Key key, Row row) {
        /** Other attempts may guess the same row, and the application may change what it gets. */
        Row copyRow() {
            return row == null ? null : new Row(row.key(), row.value().clone(), row.expiryMs());
        }

        boolean matches(final Row stored) {
            if (row == null || stored == null) {
                return row == stored;
            }
            final boolean hasSameExpiry = row.expiryMs() == Transaction.EXPIRY_UNKNOWN || row.expiryMs() == stored.expiryMs();
            return hasSameExpiry && Arrays.equals(row.value(), stored.value());
        }
    }

    Guesses(final CommitChains chains, final Collection<Key> heldKeys, final EarlierReads earlier) {
        this.chains = chains;
        this.heldKeys = heldKeys;
        this.earlier = earlier;
    }

    @Override
    public ReadSpan span() {
        return live.span();
    }

    @Override
    public void beforeStoreRead() {
        if (!isReading) {
            confirm();
        }
    }

    @Override
    public Reads unchecked() {
        confirm();
        return new LiveReads();
    }

    @Override
    public long count(final Table table, final KeyRange range) {
        confirm();
        return live.count(table, range);
    }

    @Override
    public Page page(final Table table, final KeyRange range) {
        confirm();
        return live.page(table, range);
    }

    @Override
    public List<Row> leadingRows(final Table table, final List<byte[]> keys) {
        confirm();
        return live.leadingRows(table, keys);
    }

    @Override
    public Row row(final Table table, final byte[] key) {
        final Guess guess = guess(table, key);
        return guess == null ? read(() -> live.row(table, key)) : guess.copyRow();
    }

    @Override
    public List<Row> rows(final Table table, final List<byte[]> keys) {
        final List<Guess> guessed = new ArrayList<>();
        final List<byte[]> others = new ArrayList<>();
        for (final byte[] key : keys) {
            final Guess guess = guess(table, key);
            guessed.add(guess);
            if (guess == null) {
                others.add(key);
            }
        }
        final List<Row> found = others.isEmpty() ? List.of() : read(() -> live.rows(table, others));
        final Iterator<Row> stored = found.iterator();
        return guessed.stream().map(guess -> guess == null ? stored.next() : guess.copyRow()).toList();
    }

    /** Returns null if the key must be read from the store. */
    private Guess guess(final Table table, final byte[] bytes) {
        if (state != State.GUESSING) {
            return null;
        }
        final Key key = new Key(table.id(), bytes, null);
        final Commit last = chains.last(key);
        final Map<Key, Row> rows;
        if (last != null && !last.isDoubtful() && last.rows.containsKey(key)) {
            sources.add(last);
            rows = last.rows;
        } else {
            if (last != null) {
                chains.awaitAnswers(List.of(key));
            }
            if (!earlier.rows().containsKey(key) || chains.hasChangedSince(key, earlier.time())) {
                return null;
            }
            rows = earlier.rows();
        }
        final Guess guess = new Guess(table, key, rows.get(key));
        made.add(guess);
        return guess;
    }

    private <T> T read(final Supplier<T> get) {
        isReading = true;
        try {
            return get.get();
        } finally {
            isReading = false;
        }
    }

    /** Ends the guessing, and returns true if every guess has now been read from the store. If a read fails, the guesses count as wrong. */
    @Override
    public boolean confirm() {
        if (state == State.GUESSING) {
            state = State.WRONG;
            final Set<Key> keys = new HashSet<>(heldKeys);
            made.forEach(guess -> keys.add(guess.key()));
            chains.awaitAnswers(keys);
            final Map<Table, List<Guess>> byTable =
                made.stream().collect(Collectors.groupingBy(Guess::table, LinkedHashMap::new, Collectors.toList()));
            if (byTable.values().stream().allMatch(this::areStored)) {
                state = State.CONFIRMED;
                sources.clear();
            }
        }
        return state == State.CONFIRMED;
    }

    private boolean areStored(final List<Guess> ofTable) {
        try {
            final List<Row> stored = live.rows(ofTable.get(0).table(), ofTable.stream().map(guess -> guess.key().start()).toList());
            return IntStream.range(0, ofTable.size()).allMatch(i -> ofTable.get(i).matches(stored.get(i)));
        } catch (final KeyValueException ex) {
            if (ReadValidation.isOutage(ex)) {
                throw ex;
            }
            // The refusal itself may stem from a guess, such as a key that is too long.
            return false;
        }
    }

    boolean isWrong() {
        return state == State.WRONG;
    }

    /** Returns the batches whose values were used and are not confirmed. */
    List<Commit> sources() {
        return sources;
    }

    boolean hasDoubtfulSource() {
        for (final Commit source : sources) {
            if (source.isDoubtful()) {
                return true;
            }
        }
        return false;
    }
}
