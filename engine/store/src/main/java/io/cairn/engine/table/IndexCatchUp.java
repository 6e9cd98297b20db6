package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.key.IndexKeys;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * Replaces the notes that concern one index with entries. Afterwards each row that was noted at the start, and not written since, has its entry or is
 * among the {@link #leftovers}. Run once, by one thread; others may then read the outcome.
 */
final class IndexCatchUp<V> {
    private static final int BATCHES_PER_ESTIMATE = 4;

    private final IndexCatalog<V> catalog;
    private final Recorded index;
    private final Goal goal;
    /** The rows that keep their notes, by the key that their entry would have. It may also name rows that have changed since. */
    private final Map<byte[], Set<byte[]>> leftovers = new TreeMap<>(Arrays::compareUnsigned);
    private int batchCount;
    /** The least size of the table's list so far, as estimated. */
    private long fewestNotes = Long.MAX_VALUE;
    private boolean hasGivenUp;

    enum Goal {
        /** Gives up if notes arrive faster than it removes them, as during a load. A lookup then filters the rest, which is much faster. */
        FEWER_NOTES,
        /** The same, but leaves the sweep to a later catch-up, because an outdated entry may be a condition of the commit. */
        FEWER_NOTES_FOR_COMMIT,
        ALL_NOTES,
        /** Throws for a duplicate, or another row that cannot have an entry. */
        ALL_ENTRIES;

        static Goal of(final boolean throwsIfUnfit) {
            return throwsIfUnfit ? ALL_ENTRIES : ALL_NOTES;
        }
    }

    IndexCatchUp(final IndexCatalog<V> catalog, final Recorded index, final Goal goal) {
        this.catalog = catalog;
        this.index = index;
        this.goal = goal;
    }

    /** The table's list goes first, because notes move from it to the index's. */
    IndexCatchUp<V> run() {
        hasGivenUp = !pass(catalog.notes().tableHeader()).runWhile(this::goesOn, this::distribute, this::onSkipped);
        pass(index.notesHeader()).run(this::resolve, this::onSkipped);
        if (goal != Goal.FEWER_NOTES_FOR_COMMIT) {
            catalog.findings().drainSweeps(due -> new IndexSweep<>(catalog, due.index()).advance(due.noteCount(), due.start()));
        }
        return this;
    }

    /** Returns true if another caller with this goal needs no catch-up of its own. */
    boolean hasReached(final Goal wanted) {
        return switch (wanted) {
            case FEWER_NOTES, FEWER_NOTES_FOR_COMMIT -> true;
            case ALL_NOTES -> !hasGivenUp;
            case ALL_ENTRIES -> goal == wanted;
        };
    }

    /** The margin of a quarter allows for the error of the estimates. */
    private boolean goesOn() {
        final boolean mayGiveUp = goal == Goal.FEWER_NOTES || goal == Goal.FEWER_NOTES_FOR_COMMIT;
        if (!mayGiveUp || ++batchCount % BATCHES_PER_ESTIMATE != 0) {
            return true;
        }
        final long notes = catalog.entries().estimateSize(NoteLists.notesOf(catalog.notes().tableHeader())).rows();
        fewestNotes = Math.min(fewestNotes, notes);
        return notes <= fewestNotes + fewestNotes / 4 + IndexReader.ROWS_MAX;
    }

    private void onHandled(final IndexEntries<V> state, final Recorded each, final List<byte[]> keys) {
        if (each.isComplete() && !keys.isEmpty()) {
            catalog.findings().addSweep(each, keys.size(), catalog.entryKeyIfAny(each, keys.get(0), state.rows().get(keys.get(0))));
        }
    }

    /** Returns the keys of the rows that may belong under an entry's key, but could not be given the entry. */
    Set<byte[]> leftovers(final byte[] entry) {
        return leftovers.getOrDefault(entry, Set.of());
    }

    boolean hasLeftovers() {
        return !leftovers.isEmpty();
    }

    private KeyPass pass(final byte[] header) {
        return new KeyPass(catalog.store(), catalog.entries(), NoteLists.notesOf(header));
    }

    /** Handles notes of the table's list, which concern all its indexes. */
    private int distribute(final Transaction transaction, final List<byte[]> listed) {
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final IndexRecord record = catalog.read(transaction);
        final int count = readRows(state, listed);
        final List<byte[]> notes = stillThere(state, listed.subList(0, count));
        final List<byte[]> keys = rowKeys(state, notes);
        for (final Recorded each : record.indexes()) {
            if (catalog.hasFunction(each) && !catalog.findings().isInDoubt(each)) {
                state.add(each, keys, (key, reason) -> state.note(each, key));
                onHandled(state, each, keys);
            } else {
                keys.forEach(key -> state.note(each, key));
            }
        }
        notes.forEach(state.entries()::delete);
        return count;
    }

    /** Handles notes of the index's own list. */
    private int resolve(final Transaction transaction, final List<byte[]> listed) {
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final Recorded now = catalog.read(transaction).find(index.name());
        if (now == null || now.number() != index.number() || !catalog.hasFunction(now)) {
            return 0;
        }
        final int count = readRows(state, listed);
        final Set<byte[]> resolved = new TreeSet<>(Arrays::compareUnsigned);
        resolved.addAll(stillThere(state, listed.subList(0, count)));
        state.add(now, rowKeys(state, resolved), (key, reason) -> {
            if (goal == Goal.ALL_ENTRIES) {
                throw reason;
            }
            resolved.remove(IndexKeys.note(index.notesHeader(), key));
            addLeftover(key, state.rows().get(key));
        });
        onHandled(state, now, rowKeys(state, resolved));
        resolved.forEach(state.entries()::delete);
        return count;
    }

    private int readRows(final IndexEntries<V> state, final List<byte[]> notes) {
        return state.readLeading(notes.stream().map(IndexKeys::notedKey).toList()).size();
    }

    /** Leaves out the notes that another client has handled since they were listed. */
    private List<byte[]> stillThere(final IndexEntries<V> state, final List<byte[]> notes) {
        state.entries().multiGet(notes);
        return notes.stream().filter(note -> state.entries().get(note) != null).toList();
    }

    private List<byte[]> rowKeys(final IndexEntries<V> state, final Collection<byte[]> notes) {
        return notes.stream().flatMap(note -> state.rowKeysOf(note).stream()).toList();
    }

    private void onSkipped(final byte[] note, final KeyValueException reason) {
        catalog.store().runTransaction(transaction -> {
            final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
            for (final byte[] key : state.rowKeysOf(note)) {
                if (goal == Goal.ALL_ENTRIES && index.isUnique()) {
                    requireNoDuplicate(state, key);
                }
                addLeftover(key, state.rows().get(key));
            }
        });
    }

    private void requireNoDuplicate(final IndexEntries<V> state, final byte[] key) {
        final byte[] entry = catalog.entryKeyIfAny(index, key, state.rows().get(key));
        if (entry != null) {
            Stream.concat(Stream.ofNullable(state.otherOwner(index, entry, key)), leftovers(entry).stream())
                .filter(other -> !Arrays.equals(other, key) && state.matches(index, entry, other)).findFirst().ifPresent(other -> {
                    throw catalog.duplicate(index, other, key, index.isComplete() ? "have" : "would have");
                });
        }
    }

    private void addLeftover(final byte[] key, final byte[] stored) {
        final byte[] entry = index.isUnique() ? catalog.entryKeyIfAny(index, key, stored) : null;
        if (entry != null) {
            leftovers.computeIfAbsent(entry, absent -> new TreeSet<>(Arrays::compareUnsigned)).add(key);
        }
    }
}
