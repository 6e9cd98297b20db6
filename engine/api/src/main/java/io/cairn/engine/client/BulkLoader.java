package io.cairn.engine.client;

import io.cairn.fsm.Limits;

import java.nio.file.Path;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Consumer;

/**
 * Loads many rows quickly, in bounded memory. It takes rows in any order and for any tables of its store, sorts them, and writes them as ordinary
 * batches. The last put of a key wins, and replaces a row that the table has. Thread-safe.
 *
 * <pre>{@code
 * try (BulkLoader loader = store.bulkLoader()) {
 *     orders.forEach(order -> loader.put(table, order.id(), order));
 *     loader.finish();
 * }
 * }</pre>
 *
 * <p>A load is not atomic. Each row is written at some time between its put and the return of {@link #finish()}, and readers see it from then on.
 * After a crash, a failure or an {@link #abort()} any of the rows may be stored, and repeating the load is safe.
 *
 * <p>A put that is refused for its own arguments changes nothing, and the load goes on. Any other failure ends the load, and is thrown by a later
 * put or by {@code finish}: a {@link KeyValueException} if the store refused a batch or the thread was interrupted, and an {@link EngineException} if
 * the spill file failed. Once the load has ended, these methods throw {@link IllegalStateException}.
 */
public interface BulkLoader extends AutoCloseable {
    /**
     * Adds a row, and copies its key and value. Blocks while the loader's memory is full.
     *
     * @throws KeyValueException if the key or the value is beyond a limit. A remote client does not know the members' {@code wal.record.max}, so a
     *     row beyond that fails the load when it is written.
     * @throws IllegalArgumentException if the table is not one of this store.
     */
    default void put(final KeyValueTable table, final byte[] key, final byte[] value) {
        put(table, key, value, TimeToLive.NONE);
    }

    /** Adds a row with a time to live, which begins when the row is written. {@link TimeToLive#NONE} means no expiry. */
    void put(KeyValueTable table, byte[] key, byte[] value, Duration timeToLive);

    /** Adds a row that expires at a log time, like {@link WriteBatch#putUntil}. */
    void putUntil(KeyValueTable table, byte[] key, byte[] value, long expiryMs);

    /**
     * Adds a row of a typed table.
     *
     * @throws IllegalArgumentException if the table has indexes, which a load would bypass.
     */
    default <K, V> void put(final TypedTable<K, V> table, final K key, final V value) {
        put(table, key, value, TimeToLive.NONE);
    }

    /** Adds a row of a typed table with a time to live, which begins when the row is written. */
    default <K, V> void put(final TypedTable<K, V> table, final K key, final V value, final Duration timeToLive) {
        if (table.hasIndexes()) {
            throw new IllegalArgumentException("table '" + table.raw().name() + "' has indexes, which a bulk load would bypass; use putAll, " +
                "or drop them, load, and open the table with them again");
        }
        put(table.raw(), table.keys().encode(key), table.values().encode(Objects.requireNonNull(value, "value")), timeToLive);
    }

    /**
     * Writes the remaining rows, waits until all are durable as {@link KeyValueStore#sync()} does, and closes this loader.
     *
     * @return the log index up to which all entries are durable.
     */
    default long finish() {
        return finish(progress -> { });
    }

    /** Like {@link #finish()}. The listener runs on this thread, twice a second and at the end, and may throw to abandon the load. */
    long finish(Consumer<Progress> listener);

    /** Returns the progress so far, without waiting. It can still be called after the load has ended. */
    Progress progress();

    /** Discards the rows that are not written yet, and closes this loader. Rows that are written stay. Does nothing once the load has ended. */
    void abort();

    /**
     * Frees the memory and the spill file. Closing the store does this too.
     *
     * @throws IllegalStateException if the loader has accepted rows, and the load has been neither finished nor aborted and has not failed. It is
     *     aborted then.
     */
    @Override
    void close();

    /**
     * The progress of a load. A key that was put twice counts twice.
     *
     * @param rowsPut the rows that the loader has accepted.
     * @param rowsWritten those of them that the store has acknowledged.
     * @param spillBytes the disk space that the spill file takes now.
     */
    record Progress(long rowsPut, long rowsWritten, long spillBytes) {
    }

    /** The settings of a loader. Immutable. */
    final class Options {
        /** 96 MiB of memory, and the default spill directory. */
        public static final Options DEFAULT = new Options(96L << 20, null);

        private final long memoryBytes;
        private final Path spillDirectory;

        private Options(final long memoryBytes, final Path spillDirectory) {
            this.memoryBytes = memoryBytes;
            this.spillDirectory = spillDirectory;
        }

        /**
         * Sets the off-heap memory for sorting, from 1 MiB to 1 GiB. Each of six buffers can exceed its share to hold one large row, of at most
         * {@link Limits#VALUE_BYTES_CAP}.
         */
        public Options withMemoryBytes(final long bytes) {
            if (bytes < 1 << 20 || bytes > 1 << 30) {
                throw new IllegalArgumentException("the memory of a bulk loader is between 1 MiB and 1 GiB, not " + bytes + " bytes");
            }
            return new Options(bytes, spillDirectory);
        }

        /**
         * Sets the directory of the spill file, which is created if it is missing. The default is an embedded engine's snapshot directory. For a
         * remote client it is {@code java.io.tmpdir}, or {@code /var/tmp} if that is in memory.
         *
         * @param directory null for the default.
         */
        public Options withSpillDirectory(final Path directory) {
            return new Options(memoryBytes, directory);
        }

        /** Returns the off-heap memory for sorting. */
        public long memoryBytes() {
            return memoryBytes;
        }

        /** Returns the directory of the spill file, or null for the default. */
        public Path spillDirectory() {
            return spillDirectory;
        }
    }
}
