package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;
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
 * among the {@link #leftovers}. Used once, by one thread.
 */
final class IndexCatchUp<V> {
    private final IndexCatalog<V> catalog;
    private final Recorded index;
    private final boolean throwsIfUnfit;
    /** The rows that keep their notes, by the key that their entry would have. It may also name rows that have changed since. */
    private final Map<byte[], Set<byte[]>> leftovers = new TreeMap<>(Arrays::compareUnsigned);

    /** @param throwsIfUnfit true to throw for a duplicate, or another row that cannot have an entry. */
    IndexCatchUp(final IndexCatalog<V> catalog, final Recorded index, final boolean throwsIfUnfit) {
        this.catalog = catalog;
        this.index = index;
        this.throwsIfUnfit = throwsIfUnfit;
    }

    /** The table's list goes first, because notes move from it to the index's. */
    IndexCatchUp<V> run() {
        pass(catalog.notes().tableHeader()).run(this::distribute, this::onSkipped);
        pass(index.notesHeader()).run(this::resolve, this::onSkipped);
        return this;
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
            if (throwsIfUnfit) {
                throw reason;
            }
            resolved.remove(IndexKeys.note(index.notesHeader(), key));
            addLeftover(key, state.rows().get(key));
        });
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
                if (throwsIfUnfit && index.isUnique()) {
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
