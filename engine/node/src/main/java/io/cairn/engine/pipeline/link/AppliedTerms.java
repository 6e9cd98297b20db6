package io.cairn.engine.pipeline.link;

import java.util.Arrays;

/**
 * The terms of the entries that this process has applied, and of the snapshots that it has loaded. The log cannot tell them reliably: it may be
 * compacted, and has conflicting entries while a snapshot is installed.
 *
 * <p>The Applier records an entry before any other thread can learn that it is applied. Any thread may read. Only a new term allocates.
 */
public final class AppliedTerms {
    private static final int RUNS_MAX = 1_024;

    /** Ascending by index, and never empty. A run ends before the next one. */
    private volatile Run[] runs = {new Run(0, 0)};
    /** The term of the last run. Owner: the Applier. */
    private long lastTerm;

    private record Run(long firstIndex, long term) {
    }

    /** Records the entry that follows the last recorded one. */
    public void record(final long index, final long term) {
        if (term != lastTerm) {
            begin(index, term);
        }
    }

    /** Records the last entry of a snapshot. The terms between {@code appliedIndex} and that entry are unknown. */
    public void skip(final long appliedIndex, final long index, final long term) {
        record(appliedIndex + 1, 0);
        record(index, term);
    }

    private void begin(final long index, final long term) {
        final Run[] next = Arrays.copyOfRange(runs, runs.length < RUNS_MAX ? 0 : 1, runs.length + 1);
        next[next.length - 1] = new Run(index, term);
        runs = next;
        lastTerm = term;
    }

    /** Returns the term of an applied entry, or 0 if it is unknown. */
    public long termOf(final long index) {
        final Run[] known = runs;
        for (int i = known.length - 1; i >= 0; i--) {
            if (known[i].firstIndex <= index) {
                return known[i].term;
            }
        }
        return 0;
    }
}
