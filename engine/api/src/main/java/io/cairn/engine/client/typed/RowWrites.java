package io.cairn.engine.client.typed;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;

import java.time.Duration;
import java.util.Iterator;

/** The writes of a {@link TypedTable}, on encoded keys and values. The methods are those of {@link KeyValueTable}, unless they say otherwise. */
public interface RowWrites {
    long put(byte[] key, byte[] value, Duration timeToLive);

    /** A null {@code expected} means that the key must be absent. */
    boolean compareAndSet(byte[] key, byte[] expected, byte[] value, Duration timeToLive);

    /** Deletes a key if it has the expected value, and returns true if it did. */
    boolean compareAndDelete(byte[] key, byte[] expected);

    boolean delete(byte[] key);

    long increment(byte[] key, long delta);

    /** Deletes the lowest keys of a range, whatever its direction, up to its limit. Returns their number. */
    long deleteRange(KeyRange range);

    /** The time to live applies to the rows without an expiry. */
    void putAll(Iterator<Row> rows, Duration timeToLive);

    /** Returns the table within a transaction. */
    Transaction in(Transaction transaction);
}
