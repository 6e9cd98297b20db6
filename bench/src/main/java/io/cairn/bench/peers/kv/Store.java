package io.cairn.bench.peers.kv;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A key-value store with a blocking API. Keys and values are the bytes from position to limit of direct buffers. A call consumes them before it
 * returns and may change their positions. Not thread-safe.
 */
interface Store {
    /** Returned by {@link #get} if the key is absent or its value has the wrong length. */
    long MISSING = -1;

    /**
     * Opens or creates the store with the settings that {@link #configuration} describes.
     *
     * @param isForced true if {@link #put} and {@link #commit} must fsync before they return.
     */
    void open(Path directory, boolean isForced) throws Exception;

    /** Brings the loaded store into its steady state before it is measured. */
    default void prepare() throws Exception {
    }

    /** Returns the product's version and settings on one line. */
    String configuration();

    /** Writes one key outside any batch. */
    void put(ByteBuffer key, ByteBuffer value) throws Exception;

    /** Begins an atomic batch. */
    void begin() throws Exception;

    /** Adds a put to the current batch. */
    void add(ByteBuffer key, ByteBuffer value) throws Exception;

    /** Commits the current batch. */
    void commit() throws Exception;

    /** Returns the first eight bytes of the key's value as a little-endian long, or {@link #MISSING}. */
    long get(ByteBuffer key) throws Exception;

    /**
     * Reads up to {@code rowsMax} entries in key order, starting at {@code from}.
     *
     * @return a sum over the entries, which prevents dead-code elimination, or {@link #MISSING} if there were none.
     */
    long scan(ByteBuffer from, int rowsMax) throws Exception;

    /** Pins a snapshot of the current state. Reads use that snapshot until {@link #release}. */
    void pin() throws Exception;

    /** Releases the pinned snapshot, so that reads see the latest state again. */
    void release() throws Exception;

    /** Closes the store, releasing any pinned snapshot. */
    void close() throws Exception;
}
