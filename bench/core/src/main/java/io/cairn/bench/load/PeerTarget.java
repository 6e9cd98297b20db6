package io.cairn.bench.load;

import java.nio.file.Path;

/**
 * Another product's embedded store, which {@code latency} measures beside Cairn. It is in the module of the peers, with its library. Owned by the
 * generator thread.
 */
public interface PeerTarget extends AutoCloseable {
    /** Returns the product's version and settings on one line. */
    String configuration();

    /** Opens the store, loads all keys the first time, and returns a target that makes one blocking call at a time. */
    Target open(Path directory, boolean isSynced) throws Exception;

    /** Writes the changes since the last flush from memory into the store's files, and waits for that. Any thread may call this. */
    void flush();

    /** Closes the store if it is open. It can be opened again. */
    @Override
    void close();
}
