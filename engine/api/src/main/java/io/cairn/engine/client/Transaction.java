package io.cairn.engine.client;

import io.cairn.engine.client.buffer.BufferParts;
import io.cairn.engine.client.typed.Increments;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * One table within a transaction, from {@link KeyValueStore#transaction} or {@link KeyValueStore#begin}. Reads see the transaction's own writes.
 * Writes are buffered until the commit, and arrays are copied. Not thread-safe, and valid only until the body returns or the transaction ends.
 */
public interface Transaction {
    /** The expiry that {@link #iterate} gives for a row whose time to live starts at this transaction's commit. */
    long EXPIRY_UNKNOWN = -1;

    /** A row of a scan. Both arrays are copies. */
    record Entry(byte[] key, byte[] value) {
        @Override
        public boolean equals(final Object other) {
            return other instanceof Entry that && Arrays.equals(key, that.key) && Arrays.equals(value, that.value);
        }

        @Override
        public int hashCode() {
            return Objects.hash(Arrays.hashCode(key), Arrays.hashCode(value));
        }
    }

    /**
     * Returns another table within this transaction.
     *
     * @throws IllegalArgumentException if the table belongs to another engine or cluster.
     */
    Transaction table(KeyValueTable table);

    /** Returns the value of a key, or null if the key is absent. */
    byte[] get(byte[] key);

    /** Like {@link #get}, but copies the value into a part of a buffer, as {@link KeyValueTable#getInto} does. Returns its length, or -1. */
    default int getInto(
        final DirectBuffer key, final int keyOffset, final int keyLength, final MutableDirectBuffer value, final int valueOffset,
        final int valueCapacity) {
        final byte[] keyBytes = BufferParts.copy("key", key, keyOffset, keyLength);
        BufferParts.check("value", value, valueOffset, valueCapacity);
        return BufferParts.fill(value, valueOffset, valueCapacity, get(keyBytes));
    }

    /**
     * Returns the value and expiry of a key, or null if the key is absent. The transaction then also conflicts with a change to the expiry alone.
     * Committing writes after this call needs feature level 2 in a cluster.
     *
     * @throws IllegalStateException if this transaction gave the key a time to live, because the expiry is not known until the commit.
     */
    KeyValueTable.Row getRow(byte[] key);

    /** Returns a value for each key, in the same order, and null for an absent key. It needs fewer queries than a {@link #get} of each. */
    default List<byte[]> multiGet(final List<byte[]> keys) {
        return keys.stream().map(this::get).toList();
    }

    /** Returns the rows of a range. The transaction conflicts with any change to the part that was read, including the insertion of a key. */
    List<Entry> scan(KeyRange range);

    /**
     * Returns the number of rows that {@link #scan} would return, like {@link KeyValueTable#count(KeyRange)}. The transaction conflicts if the number
     * of stored keys in the range changes, even beyond its limit. The keys in the range that the transaction has written so far count as read.
     */
    long count(KeyRange range);

    /**
     * Returns an iterator that reads a range on demand. It sees the transaction's writes ahead of its position, also those made while it is open.
     * The transaction conflicts with a change to the rows that {@code hasNext} or {@code next} has reached, including their expiry, and with an
     * insertion among them. Once the iterator has reached its end, that includes the rest of the range. A later row causes no conflict, even if it
     * was prefetched, and neither does one that a seek skips.
     *
     * <p>The iterator pins nothing, can seek until it is closed, and ends with the transaction. It does not support {@link RowIterator#index}.
     */
    RowIterator iterate(KeyRange range);

    /**
     * Returns a view of this table, and through {@link #table} of the others, whose reads cause no conflict and are not kept in memory. They see the
     * transaction's own writes, and otherwise committed data that is no older than the transaction. Two calls, or two rows of an iterator, may be
     * from different states. Writes through the view are ordinary writes: what they read, to keep an expiry or an index, is checked. So are a
     * lock's fence, and the range that an index deletes.
     *
     * <p>These reads may miss a row that another writer adds to a range whose rows this transaction has all deleted.
     */
    Transaction unchecked();

    /** Sets the value of a key. */
    default void put(final byte[] key, final byte[] value) {
        put(key, value, TimeToLive.NONE);
    }

    /**
     * Sets the value of a key with a time to live.
     *
     * @param timeToLive measured from the commit; at least one millisecond, or {@link TimeToLive#NONE}.
     */
    void put(byte[] key, byte[] value, Duration timeToLive);

    /**
     * Like {@link #put(byte[], byte[])}, for parts of buffers. Both are copied at once.
     *
     * @throws IndexOutOfBoundsException if a part is outside its buffer.
     */
    default void put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength) {
        put(key, keyOffset, keyLength, value, valueOffset, valueLength, TimeToLive.NONE);
    }

    /** Like {@link #put(byte[], byte[], Duration)}, for parts of buffers. */
    default void put(
        final DirectBuffer key, final int keyOffset, final int keyLength, final DirectBuffer value, final int valueOffset, final int valueLength,
        final Duration timeToLive) {
        put(BufferParts.copy("key", key, keyOffset, keyLength), BufferParts.copy("value", value, valueOffset, valueLength), timeToLive);
    }

    /** Sets the value of a key and keeps its expiry. An absent key gets no expiry. This counts as a read of the key, like {@link #getRow}. */
    void putKeepingExpiry(byte[] key, byte[] value);

    /**
     * Adds to a 64-bit integer stored as decimal text, keeps its expiry, and returns the sum. An absent key counts as 0. This counts as a read of the
     * key, like {@link #getRow}.
     *
     * @throws KeyValueException with {@code NOT_A_NUMBER} or {@code OVERFLOW}; the key is then unchanged.
     */
    default long increment(final byte[] key, final long delta) {
        return Increments.apply(this, this, key, delta);
    }

    /**
     * Sets a key that expires together with a key of any table, as this transaction sees that key now. This counts as a read of that key, like
     * {@link #getRow}. If it is absent, the new key gets no expiry.
     *
     * @param source the table of {@code sourceKey}, within this transaction.
     */
    void putWithExpiryOf(byte[] key, byte[] value, Transaction source, byte[] sourceKey);

    /**
     * Makes the transaction commit only if a lease is alive. Otherwise it throws {@link LeaseLostException}, and is not run again. Even a transaction
     * without writes is then logged, within the limits of one that writes.
     */
    void requireLease(long leaseId);

    /** Sets a key that is removed when a lease ends. This implies {@link #requireLease}. */
    void putLeased(byte[] key, byte[] value, long leaseId);

    /** Deletes a key, which may be absent. */
    void delete(byte[] key);

    /** Like {@link #delete}, for a part of a buffer. */
    default void deleteKey(final DirectBuffer key, final int keyOffset, final int keyLength) {
        delete(BufferParts.copy("key", key, keyOffset, keyLength));
    }

    /**
     * Deletes the keys that a range holds at the commit, and those that the transaction has set in it so far. It reads nothing, and so causes no
     * conflict.
     *
     * @param from the inclusive lower bound; empty for none.
     * @param to the exclusive upper bound; empty for none.
     */
    default void deleteRange(final byte[] from, final byte[] to) {
        deleteEach(KeyRange.between(from, to));
    }

    /**
     * Like {@link #deleteRange(byte[], byte[])}. A range with a limit is read as by {@link #iterate}, and its rows are deleted one by one.
     *
     * @throws IllegalArgumentException if the range is from an {@link Index}.
     */
    default void deleteRange(final KeyRange range) {
        if (RangeEncoding.requireNotOfIndex(range, "tx").limit() == KeyRange.UNLIMITED) {
            deleteRange(range.lowerBound(), range.end());
        } else {
            deleteEach(range);
        }
    }

    private void deleteEach(final KeyRange range) {
        try (RowIterator rows = iterate(range)) {
            rows.forEachRemaining(row -> delete(row.key()));
        }
    }

    /** Returns the log index at which this attempt's writes were committed, or −1 if they were not. It is the one method to call after the end. */
    default long commitIndex() {
        return -1;
    }
}
