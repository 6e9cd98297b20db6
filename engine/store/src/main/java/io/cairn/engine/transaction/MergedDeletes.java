package io.cairn.engine.transaction;

import io.cairn.fsm.Limits;
import io.cairn.fsm.key.RangeBounds;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/**
 * Replaces the deletes of consecutive rows by range deletes, for a commit that has more writes than the store takes.
 *
 * <p>A run lies within a scanned range, and that is a condition of the same batch. So whenever the batch applies, the stored rows between the run's
 * first and last key are exactly those of the run, and deleting the range deletes only them.
 */
final class MergedDeletes {
    private final List<Run> runs = new ArrayList<>();
    private int rangesLeft = Limits.BATCH_RANGES_MAX;
    /** The run that the next row may continue, or null. */
    private Run current;

    private static final class Run {
        private final WriteSet writes;
        private final byte[] first;
        private byte[] last;
        private long rowCount;

        private Run(final WriteSet writes, final byte[] first) {
            this.writes = writes;
            this.first = first;
        }
    }

    /** Reads the table's scanned ranges again. Returns false if one has changed. */
    boolean findIn(final TransactionTable table) {
        final WriteSet writes = table.writes();
        rangesLeft -= writes.rangeCount();
        for (final ScannedRange scan : table.reads().scans()) {
            current = null;
            if (!scan.isCounted() && writes.hasKeyIn(scan.covered()) && !scan.holdsIn(new LiveReads(), row -> onRow(writes, row.key()))) {
                return false;
            }
        }
        return true;
    }

    private void onRow(final WriteSet writes, final byte[] key) {
        final WriteSet.Write write = writes.get(key);
        if (write == null || !write.isDelete() || writes.deletedRangeOf(key) != null) {
            current = null;
            return;
        }
        if (current == null) {
            current = new Run(writes, key);
        }
        current.last = key;
        if (++current.rowCount == 2) {
            runs.add(current);
        }
    }

    /** Merges the longest runs, as many as a batch takes. Returns false if there are none. */
    boolean apply() {
        runs.sort(Comparator.comparingLong(run -> -run.rowCount));
        final List<Run> longest = runs.subList(0, Math.max(0, Math.min(runs.size(), rangesLeft)));
        longest.forEach(run -> run.writes.deleteStoredRows(new KeyBounds(run.first, RangeBounds.successor(run.last)).shortened()));
        return !longest.isEmpty();
    }
}
