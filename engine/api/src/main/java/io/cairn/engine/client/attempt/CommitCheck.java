package io.cairn.engine.client.attempt;

/**
 * Stands in for reads that an attempt has discarded. It runs just before the commit, and its own reads become conditions of that. If only they fail,
 * it runs again, without the body.
 */
public interface CommitCheck {
    /**
     * Returns false if the body would now get another result.
     *
     * @param stored a table of a new attempt, which reads the live state and has none of the body's writes.
     */
    boolean holds(AttemptTable stored);

    /** Runs outside any transaction before the check is repeated, and may write so that it has less to read. */
    void prepareRetry();
}
