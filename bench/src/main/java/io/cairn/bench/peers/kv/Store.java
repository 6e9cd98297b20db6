package io.cairn.bench.peers.kv;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A key-value store whose calls return when the operation is done. Keys and values are direct buffers from position to limit, read before the call
 * returns; their positions may change. One thread.
 */
interface Store {
    /** Returned by {@link #get} where there is no value, or one of another length. */
    long MISSING = -1;

    /**
     * Opens or creates it; everything it has to say about itself is in {@link #configuration}.
     *
     * @param isForced  whether {@link #put} and {@link #commit} return only when a loss of power takes nothing back.
     * @throws Exception if it cannot be opened.
     */
    void open(Path directory, boolean isForced) throws Exception;

    /** Brings the loaded store into its steady state before it is measured. */
    default void prepare() throws Exception {
    }

    /** Version and settings, on one line. */
    String configuration();

    /** Stores a value, by itself. */
    void put(ByteBuffer key, ByteBuffer value) throws Exception;

    /** Begins an atomic batch. */
    void begin() throws Exception;

    /** Adds to the batch. */
    void add(ByteBuffer key, ByteBuffer value) throws Exception;

    /** Makes the batch take effect. */
    void commit() throws Exception;

    /**
     * Reads a value.
     *
     * @return its first eight bytes, little endian, or {@link #MISSING}.
     */
    long get(ByteBuffer key) throws Exception;

    /**
     * Reads keys and values in order.
     *
     * @return a mix of what was read, so that nothing is left out; {@link #MISSING} where there was none.
     */
    long scan(ByteBuffer from, int rowsMax) throws Exception;

    /** From here on reads see the state as of now, whatever is written. */
    void pin() throws Exception;

    /** From here on reads see the newest state again. */
    void release() throws Exception;

    /** Closes what is open, a pinned state too. */
    void close() throws Exception;
}
