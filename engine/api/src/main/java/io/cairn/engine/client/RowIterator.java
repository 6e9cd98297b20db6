package io.cairn.engine.client;

import java.util.Iterator;

/**
 * Iterates over a range of any size in one consistent state, unaffected by concurrent writes. Close it promptly, because the pages of that state
 * cannot be reused while it is open. After {@link #close}, reading it throws {@link IllegalStateException}. Not thread-safe.
 */
public interface RowIterator extends Iterator<KeyValueTable.Row>, AutoCloseable {
    /** Returns the index of the last entry that the iterated state includes. */
    long index();

    /**
     * Returns the position of the iterated state. A change stream from there delivers exactly the later changes.
     *
     * @throws KeyValueException with {@code UNSUPPORTED} in a transaction that can write, and in a store that was opened read-only.
     */
    default StreamPosition position() {
        throw new KeyValueException(ReplyStatus.UNSUPPORTED, "this iterator has no position; iterate outside a transaction, on a running store");
    }

    /**
     * Moves forward or backward within the range, in the same state. The next row is the first with a key ≥ the given key, or ≤ it in a reversed
     * range. The range's limit counts all rows returned, across seeks. After a seek, the state stays pinned until the iterator is closed.
     *
     * @param key the key to seek to, which need not exist.
     * @throws IllegalStateException if the iterator is closed, or has released its state by returning its last row before any seek.
     */
    void seek(byte[] key);

    @Override
    void close();
}
