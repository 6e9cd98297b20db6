package io.cairn.bench.workload;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;

import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A store under test that many threads share through blocking calls on byte arrays. Reads copy their results to the heap. One thread opens and closes
 * the store, possibly several times.
 */
public interface SharedStore {
    /** A handle for use by one thread. The caller may reuse argument arrays after a call returns. */
    interface Client extends AutoCloseable {
        /** Returns the key's value, or null if the key is absent. */
        byte[] get(byte[] key) throws Exception;

        void put(byte[] key, byte[] value) throws Exception;

        /** Writes a key that expires, or never does if {@code timeToLive} is null. */
        default void put(final byte[] key, final byte[] value, final Duration timeToLive) throws Exception {
            requireNoExpiry(timeToLive);
            put(key, value);
        }

        /** Returns a value or null for each key. */
        default List<byte[]> multiGet(final List<byte[]> keys) throws Exception {
            final List<byte[]> values = new ArrayList<>(keys.size());
            for (final byte[] key : keys) {
                values.add(get(key));
            }
            return values;
        }

        /** Starts a put, and returns its future. A store without asynchronous writes completes it first. */
        default CompletableFuture<?> putAsync(final byte[] key, final byte[] value, final Duration timeToLive) throws Exception {
            put(key, value, timeToLive);
            return CompletableFuture.completedFuture(null);
        }

        /** Atomically adds 1 to a counter, which starts at 0. */
        default void increment(final byte[] key) throws Exception {
            throw new UnsupportedOperationException("the store has no counters");
        }

        /** Writes the rows in one atomic batch. */
        void putAll(List<Row> rows) throws Exception;

        /** Writes rows in one atomic batch. They expire, unless {@code timeToLive} is null. */
        default void putAll(final List<Row> rows, final Duration timeToLive) throws Exception {
            requireNoExpiry(timeToLive);
            putAll(rows);
        }

        private static void requireNoExpiry(final Duration timeToLive) {
            if (timeToLive != null) {
                throw new UnsupportedOperationException("the store has no times to live");
            }
        }

        /**
         * Reads the keys of all rows and then overwrites those that are present, in one serializable transaction that is retried after a conflict.
         *
         * @param timeToLive that of the new values, or null.
         * @return the value that was read, or null, for each row.
         */
        default List<byte[]> replace(final List<Row> rows, final Duration timeToLive) throws Exception {
            throw new UnsupportedOperationException("the store has no transactions");
        }

        default void delete(final byte[] key) throws Exception {
            deleteAll(List.of(key));
        }

        /** Deletes keys in one atomic batch. */
        default void deleteAll(final List<byte[]> keys) throws Exception {
            throw new UnsupportedOperationException("no suite deletes from this store");
        }

        /** Deletes ranges in one atomic batch. Each is given by its two bounds. */
        default void deleteRanges(final List<KeyRange> ranges) throws Exception {
            throw new UnsupportedOperationException("no suite deletes ranges from this store");
        }

        /** Returns up to {@code rowsMax} rows in key order, starting at {@code from} inclusive. */
        default List<Row> scan(final byte[] from, final int rowsMax) throws Exception {
            throw new UnsupportedOperationException("no suite scans this store");
        }

        /** Like {@link #scan}, through an iterator that is opened without an end and closed after these rows. Most stores scan that way. */
        default List<Row> iterate(final byte[] from, final int rowsMax) throws Exception {
            return scan(from, rowsMax);
        }

        /** Returns the exact number of keys from {@code from} inclusive to {@code to} exclusive, in one state. */
        default long count(final byte[] from, final byte[] to) throws Exception {
            throw new UnsupportedOperationException("no suite counts the keys of this store");
        }

        /** Generates the next command or query of a custom state machine. */
        default byte[] nextRequest(final boolean isQuery) {
            throw new UnsupportedOperationException("the store has no custom state machine");
        }

        /** Sends such a request. Returns false if the machine answers with an error status of its own. */
        default boolean send(final boolean isQuery, final byte[] request) {
            throw new UnsupportedOperationException("the store has no custom state machine");
        }

        @Override
        default void close() {
        }
    }

    /** Returns the product's version and settings on one line. */
    String configuration();

    /** Returns true for a baseline. It is not compared like a product, and it is not reopened after the load, because it keeps no data. */
    default boolean isBaseline() {
        return false;
    }

    /** Returns true for a running cluster, which has its own directories and durability. */
    default boolean isRemote() {
        return false;
    }

    /** Returns the reason why the store cannot run the workload, if there is one. */
    default Optional<String> unsupported(final Workload workload) {
        return Optional.empty();
    }

    /** Opens or creates the store. If {@code isSynced} is true, a write returns only after an fsync. */
    void open(Path directory, boolean isSynced) throws Exception;

    /** Creates a client. Must be called by the thread that will use it. */
    Client newClient();

    /** Returns how often the open store has done each kind of background work, with the kind that writes cause first. Any thread may call this. */
    default Map<String, Long> backgroundWork() {
        return Map.of();
    }

    /** Performs the maintenance that the product recommends after a bulk load. */
    default void finishLoad() throws Exception {
    }

    /** Reclaims the disk space of deleted rows, if the product can do so in place. */
    default void compact() throws Exception {
    }

    /** Brings the store into its steady state before writes are measured. */
    default void prepareWrites() throws Exception {
    }

    /** Closes the store, or does nothing if it is not open. All clients must be closed first. */
    void close();
}
