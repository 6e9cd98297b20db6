package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.table.IndexRecord.Recorded;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Deletes the outdated entries that writes without the index have left behind. Each delete has the entry, its row and the record as conditions, so it
 * never removes an entry that is needed. Entries that stay are no conditions. Used once, by one thread, outside any transaction.
 */
final class IndexSweep<V> {
    /** A noted row has outdated at most one entry. Passing two current ones for it keeps the outdated entries fewer than those. */
    private static final int ENTRIES_PER_NOTE = 2;

    private final IndexCatalog<V> catalog;
    private final Recorded index;
    /** How many more current entries the sweep passes. */
    private long remaining;
    /** The current entries of the last attempt, which count only once its transaction is over. */
    private int currentInBatch;
    /** Batches grow with it, so that a long run of outdated entries takes few transactions. */
    private long deletedCount;
    /** The last entry that it has examined; null before the first. */
    private byte[] last;

    IndexSweep(final IndexCatalog<V> catalog, final Recorded index) {
        this.catalog = catalog;
        this.index = index;
    }

    /** Sweeps a range of entries until it starts with so many current ones. */
    void clear(final KeyRange entries, final int currentCount) {
        remaining = currentCount;
        CodecRecord.tryWrite(() -> sweep(entries.withLimit(KeyRange.UNLIMITED)));
    }

    /**
     * Continues this table object's round through the whole index, for the entries that no lookup meets.
     *
     * @param start where a first round begins, so that programs which run briefly do not all sweep the same entries; null for the first entry.
     */
    void advance(final long noteCount, final byte[] start) {
        remaining = ENTRIES_PER_NOTE * noteCount;
        final Map<Integer, byte[]> positions = catalog.findings().sweptUpTo();
        final byte[] position = positions.getOrDefault(index.number(), start == null ? index.progressKey() : start);
        final KeyRange all = index.entries(KeyRange.all());
        sweep(all.above(position, false));
        if (remaining > 0) {
            sweep(all.below(position, true));
        }
        positions.put(index.number(), last == null ? position : last);
    }

    private void sweep(final KeyRange entries) {
        new KeyPass(catalog.store(), catalog.entries(), entries).runWhile(this::countBatch, this::sweepBatch, (key, reason) -> { });
    }

    private boolean countBatch() {
        remaining -= currentInBatch;
        currentInBatch = 0;
        return remaining > 0;
    }

    private int sweepBatch(final Transaction transaction, final List<byte[]> listed) {
        currentInBatch = 0;
        if (!index.equals(catalog.read(transaction).find(index.name())) || !catalog.hasFunction(index)) {
            return 0;
        }
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final List<byte[]> keys = listed.subList(0, (int)Math.min(listed.size(), remaining + deletedCount));
        final List<byte[]> suspects = new ArrayList<>();
        final int count = Transactions.readTentatively(state.rows(), () -> state.forEachStale(index, keys, suspects::add), examined -> false);
        final List<byte[]> stale = new ArrayList<>();
        state.forEachStale(index, suspects, stale::add);
        // A row with neither its entry nor a note shows that another function made the entry, and the programs with that one need it.
        final Set<byte[]> foreign = new TreeSet<>(Arrays::compareUnsigned);
        foreign.addAll(state.withoutNote(index, state.rowsWithoutEntry(index, state.entries().multiGet(stale), (key, reason) -> { })));
        stale.removeIf(entry -> foreign.contains(state.entries().get(entry)));
        stale.forEach(state.entries()::delete);
        deletedCount += stale.size();
        currentInBatch = count - stale.size();
        last = keys.get(count - 1);
        return count;
    }
}
