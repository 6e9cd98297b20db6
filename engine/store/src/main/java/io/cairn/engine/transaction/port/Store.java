package io.cairn.engine.transaction.port;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.WriteBatch;

import java.util.function.LongConsumer;

/** The store that runs a transaction. Its calls block, and fail with a {@link KeyValueException}. Thread-safe. */
public interface Store {
    Table defaultTable();

    /**
     * Returns the table behind one that the application passed. Returns null for a wrapper that hides it.
     *
     * @throws IllegalArgumentException if it belongs to a pinned version, or to another engine or cluster.
     */
    Table unwrap(KeyValueTable table);

    /** Returns null if there is no such table. */
    Table findTable(String name);

    /** Returns true if both stores belong to the same engine or cluster. */
    boolean sharesStateWith(Store other);

    /** Pins a version that is at least as recent as a read that begins now. Returns null if none can be pinned. */
    Pin tryPin();

    /** Like {@link #tryPin}, but competes only with other open transactions. */
    Pin tryPinForOpenTransaction(boolean mayWait);

    /** Closes a resource when the store is closed. Returns what cancels that. */
    Runnable closeWithStore(AutoCloseable resource);

    /** @param onQueued runs on this thread before the wait, once later calls follow this one; null for nothing. A refusal may skip it. */
    BatchResult write(WriteBatch batch, Runnable onQueued);

    default BatchResult write(final WriteBatch batch) {
        return write(batch, null);
    }

    /** Evaluates a batch of conditions as a linearizable query. */
    BatchResult check(WriteBatch conditions);

    /** Returns true if a query would now wait for a long entry, whereas a version can be pinned at once. */
    boolean isBesideLongEntry();

    /** Returns what ends a wait behind other callers in an outage: it gets the length of the wait, and throws. Null if there is no such thing. */
    LongConsumer outageCheck();

    void requireOpen();
}
