package io.cairn.engine.rpc.client;

import java.util.Arrays;

/** The terms of the entries that a watch has passed. One thread at a time writes, and any may read. Only a change allocates. */
final class TermRuns {
    /** Ascending by index. A run ends before the next one. */
    private volatile Run[] runs = {};

    private record Run(long firstIndex, long term) {
    }

    /** Returns the term of an entry, or 0 if it is unknown. */
    long termOf(final long index) {
        final Run[] known = runs;
        final int count = countUpTo(known, index);
        return count == 0 ? 0 : known[count - 1].term;
    }

    /** Sets the term of all entries from this one on. */
    void begin(final long index, final long term) {
        final Run[] next = Arrays.copyOf(runs, countUpTo(runs, index - 1) + 1);
        next[next.length - 1] = new Run(index, term);
        runs = next;
    }

    /** Forgets the runs that begin after this entry. */
    void truncate(final long index) {
        final int count = countUpTo(runs, index);
        if (count < runs.length) {
            runs = Arrays.copyOf(runs, count);
        }
    }

    private static int countUpTo(final Run[] known, final long index) {
        int count = known.length;
        while (count > 0 && known[count - 1].firstIndex > index) {
            count--;
        }
        return count;
    }
}
