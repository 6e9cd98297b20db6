package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.Transaction;

import java.util.Arrays;
import java.util.List;
import java.util.function.Function;
import java.util.function.ToLongFunction;

/**
 * Counts and skips rows by their entries alone. That is exact in a version in which the index is certified and no row has a note: each row then has
 * its entry, and each entry its row, with the same expiry.
 *
 * @param counts counts the keys of a range of the table of the indexes, in that version.
 * @param scans reads them.
 */
record ExactEntries(IndexRecord.Recorded index, ToLongFunction<KeyRange> counts, Function<KeyRange, List<Transaction.Entry>> scans) {
    /** Reading this many entries costs about as much as a few steps of a bisection. */
    private static final int SCANNED_MAX = 1_024;

    /** @param range of the index's keys. */
    long count(final KeyRange range) {
        return counts.applyAsLong(index.entries(range));
    }

    /**
     * Returns the position of the last of the first rows of a range, or null if it has fewer. Ignores the range's limit.
     *
     * @param rowCount at least 1.
     */
    byte[] positionAfter(final KeyRange range, final long rowCount) {
        KeyRange rest = index.entries(range).withLimit(KeyRange.UNLIMITED);
        long remaining = rowCount;
        // Each step leaves out the first or the last entry, and halves the span of the first byte in which their keys differ.
        while (remaining > SCANNED_MAX) {
            final KeyRange ascending = rest.isReversed() ? rest.reversed() : rest;
            final List<Transaction.Entry> first = scans.apply(ascending.atMost(1));
            final List<Transaction.Entry> last = scans.apply(ascending.reversed().atMost(1));
            if (first.isEmpty() || last.isEmpty() || Arrays.compareUnsigned(first.get(0).key(), last.get(0).key()) >= 0) {
                return null;
            }
            final byte[] middle = between(first.get(0).key(), last.get(0).key());
            final KeyRange near = rest.isReversed() ? rest.above(middle, true) : rest.below(middle, false);
            final long count = counts.applyAsLong(near);
            if (count >= remaining) {
                rest = near;
            } else {
                remaining -= count;
                rest = rest.isReversed() ? rest.below(middle, false) : rest.above(middle, true);
            }
        }
        Transaction.Entry reached = null;
        while (remaining > 0) {
            final int limit = (int)Math.min(remaining, IndexReader.ROWS_MAX);
            final List<Transaction.Entry> page = scans.apply((reached == null ? rest : rest.after(reached.key())).atMost(limit));
            if (page.size() < limit) {
                return null;
            }
            reached = page.get(limit - 1);
            remaining -= limit;
        }
        return IndexReader.position(index, reached.key(), reached.value());
    }

    /** Returns a key above the first and not above the second, about halfway in the first byte in which they differ. */
    private static byte[] between(final byte[] low, final byte[] high) {
        final int at = Arrays.mismatch(low, high);
        final byte[] middle = Arrays.copyOf(high, at + 1);
        middle[at] = (byte)(((at < low.length ? low[at] & 0xFF : 0) + (high[at] & 0xFF) + 1) / 2);
        return middle;
    }
}
