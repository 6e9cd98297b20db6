package io.cairn.engine.table;

import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;

import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Finds the row that holds a key of a unique index, also among those without an entry. One table object has one for each attempt that writes. */
final class UniqueKeys<V> {
    /** The record and the headers of the lists. With more unique indexes than this leaves room for, every write catches up. */
    private static final int HEAD_ROWS_MAX = 32;

    private final IndexEntries<V> state;
    private final IndexCatalog<V> catalog;
    /** The catch-up of each index, by its number, once this attempt has needed it. */
    private final Map<Integer, IndexCatchUp<V>> catchUps = new HashMap<>();
    private final Map<Integer, UniqueScan<V>> scans = new HashMap<>();
    /** The rows from the record to the last note of a unique index; null if they are too many, or were not read. */
    private final List<Map.Entry<byte[], byte[]>> head;

    /** Reads the notes together with the record, which the write needs anyway, so that they cost no further query. */
    UniqueKeys(final IndexEntries<V> state) {
        this.state = state;
        catalog = state.catalog();
        final int tableId = catalog.table().id();
        head = catalog.declaresUnique() && state.entries() instanceof AttemptTable attempt ?
            attempt.peek(IndexRecord.key(tableId), IndexKeys.header(tableId, IndexRecord.FIRST_PLAIN_LIST), HEAD_ROWS_MAX) : null;
    }

    /** Returns the key of another row that has this key in the index, or null if there is none. */
    byte[] otherHolder(final Recorded index, final byte[] entry, final byte[] key) {
        final Collection<byte[]> noted = notedRows(index, entry);
        final byte[] owner = state.otherOwner(index, entry, key);
        if (owner != null) {
            return owner;
        }
        for (final Collection<byte[]> candidates : List.of(noted, rawPutsUnder(index, entry))) {
            for (final byte[] candidate : candidates) {
                if (!Arrays.equals(candidate, key) && state.matches(index, entry, candidate)) {
                    return candidate;
                }
            }
        }
        return null;
    }

    private Collection<byte[]> rawPutsUnder(final Recorded index, final byte[] entry) {
        if (!state.hasRawPuts()) {
            return List.of();
        }
        final byte[] first = IndexReader.position(index, entry, new byte[0]);
        final UnaryOperator<byte[]> entryKeyOf = key -> catalog.entryKeyIfAny(index, key, state.rows().get(key));
        return state.rawPuts(UniqueKeys.class, index, first, RangeBounds.prefixEnd(first), entryKeyOf).values();
    }

    /** A later catch-up could add the entry, and so conflict with this transaction. One that is not retried therefore catches up first. */
    void prepareToRead(final Recorded index, final byte[] entry) {
        if (index.isComplete() && state.rows() instanceof AttemptTable attempt && !attempt.isRetried()) {
            notedRows(index, entry);
        }
    }

    /** Catches up if there are notes, and returns the rows without an entry that may belong under this one. */
    private Collection<byte[]> notedRows(final Recorded index, final byte[] entry) {
        if (isInvalidated(index)) {
            return scans.computeIfAbsent(index.number(), number -> new UniqueScan<>(state, index)).rowsUnder(entry);
        }
        final boolean isEnforced = index.isComplete() || !catalog.declared().get(index.name()).isDeferred();
        if (!isEnforced || isCaughtUp(index)) {
            return List.of();
        }
        if (!(state.rows() instanceof AttemptTable)) {
            // No other transaction can run beside one that the application has wrapped.
            return Stream.of(catalog.notes().tableHeader(), index.notesHeader())
                .flatMap(header -> state.entries().scan(NoteLists.notesOf(header)).stream())
                .flatMap(note -> state.rowKeysOf(note.key()).stream()).toList();
        }
        if (!catchUps.containsKey(index.number())) {
            Transactions.runBeside(state.rows(), () -> catchUps.put(index.number(), catchUp(index)));
        }
        return catchUps.get(index.number()).leftovers(entry);
    }

    /** A write must not build an index that was invalidated, because the application may be about to correct its function. */
    boolean isInvalidated(final Recorded index) {
        return !index.isComplete() && catalog.read(state.entries()).isSuspended(index) &&
            NoteLists.isConfirmed(state.entries().get(index.notesHeader()));
    }

    /** An index that an import has emptied is built first. One that a program has begun anew is left to it, because its function may differ. */
    private IndexCatchUp<V> catchUp(final Recorded index) {
        final IndexMaintenance<V> maintenance = new IndexMaintenance<>(catalog, index.name());
        if (catalog.findings().isInDoubt(index) && NoteLists.isConfirmed(catalog.entries().get(index.notesHeader()))) {
            throw catalog.incomplete(index);
        }
        if (!index.isComplete()) {
            maintenance.build(false);
        }
        return maintenance.catchUp(IndexCatchUp.Goal.ALL_NOTES);
    }

    private boolean isCaughtUp(final Recorded index) {
        if (head == null || !index.isComplete()) {
            return false;
        }
        final byte[] tableHeader = catalog.notes().tableHeader();
        final byte[] indexHeader = index.notesHeader();
        byte[] setting = null;
        byte[] verifiedUnder = null;
        for (final Map.Entry<byte[], byte[]> row : head) {
            if (row.getKey().length > IndexKeys.HEADER_BYTES) {
                return false;
            } else if (Arrays.equals(row.getKey(), tableHeader)) {
                setting = row.getValue();
            } else if (Arrays.equals(row.getKey(), indexHeader)) {
                verifiedUnder = row.getValue();
            }
        }
        return NoteLists.isVerified(verifiedUnder, setting);
    }
}
