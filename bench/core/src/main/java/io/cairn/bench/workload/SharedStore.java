package io.cairn.bench.workload;

import io.cairn.engine.client.KeyValueTable.Row;

import java.nio.file.Path;
import java.util.List;

/**
 * A store that many threads share through blocking calls on byte arrays. Everything that is read is copied to the heap. One thread opens and closes
 * it, possibly several times.
 */
public interface SharedStore {
    /** One thread's access. Arguments may be reused when a call has returned. */
    interface Client extends AutoCloseable {
        /** The value, or null. */
        byte[] get(byte[] key) throws Exception;

        void put(byte[] key, byte[] value) throws Exception;

        /** Writes one atomic batch. */
        void putAll(List<Row> rows) throws Exception;

        /** Deletes keys in one atomic batch. */
        void deleteAll(List<byte[]> keys) throws Exception;

        /** Rows in key order, starting at {@code from} inclusive. */
        List<Row> scan(byte[] from, int rowsMax) throws Exception;

        @Override
        default void close() {
        }
    }

    /** Version and settings, on one line. */
    String configuration();

    /** Opens or creates it; if {@code isSynced}, a write returns only after an fsync. */
    void open(Path directory, boolean isSynced) throws Exception;

    /** Called by the thread that will use the client. */
    Client newClient();

    /** Does what the product advises after a bulk load. */
    default void finishLoad() throws Exception {
    }

    /** Gives back the disk of deleted rows, where the product can do that in place. */
    default void compact() throws Exception {
    }

    /** Brings the store into its steady state before writes are measured. */
    default void prepareWrites() throws Exception {
    }

    /** Closes it, after all clients; does nothing if it is not open. */
    void close();
}
