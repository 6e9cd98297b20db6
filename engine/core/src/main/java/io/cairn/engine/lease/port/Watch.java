package io.cairn.engine.lease.port;

import io.cairn.engine.ChangeStream;

/** A {@link ChangeStream} together with its handler. For one thread. */
public interface Watch extends AutoCloseable {
    /** Waits for entries, and delivers their changes. Returns false if the stream is compacted or closed. */
    boolean poll(long timeoutNs);

    /** Returns the index of the first entry that has not been delivered. */
    long nextIndex();

    @Override
    void close();
}
