package io.cairn.engine.cli.kv;

import io.cairn.fsm.Bytes;

/** Writes the rows of {@code cairn kv load} to a table. Not thread-safe. */
interface LineWriter extends AutoCloseable {
    /**
     * The first line that the store has refused. The lines before it are stored.
     *
     * @param ackedLine the last line before it that has a row.
     */
    record Refusal(long line, long ackedLine, String reason) {
    }

    /**
     * Takes the row of a line, and returns false if no more may follow, because the store has refused this one or an earlier one.
     *
     * @param expiryMs when the row expires; with {@link ExpiryColumn#NEVER} it gets the load's time to live, if there is one.
     */
    boolean put(long line, Bytes key, Bytes value, long expiryMs);

    /** Runs before the reader blocks for input, which may never come. */
    void beforeBlocking();

    /** Waits until the rows are durable, and returns the refusal, or null if there was none. */
    Refusal finish();

    @Override
    void close();
}
