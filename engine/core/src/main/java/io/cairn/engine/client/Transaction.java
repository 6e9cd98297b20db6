package io.cairn.engine.client;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * One table within a {@linkplain KeyValueStore#transaction transaction}. Reads see the transaction's own writes. Writes are buffered until the body
 * returns. Arrays are copied. One thread, and only while the body runs.
 */
public interface Transaction {
    /**
     * A row of a scan.
     *
     * @param key   a copy.
     * @param value a copy.
     */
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
     * @param table of the same engine or cluster.
     * @return that table within this transaction.
     * @throws IllegalArgumentException if it belongs to another one.
     */
    Transaction table(KeyValueTable table);

    /**
     * @param key to read.
     * @return its value, or null.
     */
    byte[] get(byte[] key);

    /**
     * Reads a key and its expiry. The transaction then also conflicts with a change of the expiry alone. To commit writes after this, a cluster needs
     * feature level 2.
     *
     * @param key to read.
     * @return its row, or null.
     * @throws IllegalStateException if this transaction gave the key a time to live, which only the commit turns into an expiry.
     */
    default KeyValueTable.Row getRow(final byte[] key) {
        throw new UnsupportedOperationException("this transaction cannot read expiries");
    }

    /**
     * Reads a range. The transaction conflicts with any change to the part that was read, also with a new key in it.
     *
     * @param range to read.
     * @return its rows.
     */
    List<Entry> scan(KeyRange range);

    /**
     * @param key   to set.
     * @param value to store.
     */
    default void put(final byte[] key, final byte[] value) {
        put(key, value, Duration.ZERO);
    }

    /**
     * @param key        to set.
     * @param value      to store.
     * @param timeToLive counted from the commit; zero for none.
     */
    void put(byte[] key, byte[] value, Duration timeToLive);

    /**
     * Sets a key and leaves its expiry exactly as it is. A key that is absent gets none. This reads the key, as {@link #getRow} does.
     *
     * @param key   to set.
     * @param value to store.
     */
    default void putKeepingExpiry(final byte[] key, final byte[] value) {
        throw new UnsupportedOperationException("this transaction cannot keep expiries");
    }

    /** @param key to remove; it may be absent. */
    void delete(byte[] key);
}
