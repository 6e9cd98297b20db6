package io.cairn.bench.load;

/** A load generator written as a duty cycle, so that tests can step it on virtual time. Owned by one thread. */
public interface Generator {
    /** Sends the operations that are due and polls for replies. Returns the number of operations sent plus replies received. */
    int doWork();

    /** Returns true once sending has ended and all replies have arrived, or the wait for them has timed out. */
    boolean isDone();

    /** Returns the counters of the current phase. The object is live, not a copy. */
    PhaseTally tally();
}
