package io.cairn.engine.lease.port;

import io.cairn.engine.ChangeStream;

/** A {@link ChangeStream} together with its handler. For one thread. */
public interface Watch extends AutoCloseable {
    /** Waits for entries, and delivers their changes. Returns false if the stream is compacted or closed. */
    boolean poll(long timeoutNs);

    /** Returns the index of the first entry that has not been delivered. */
    long nextIndex();

    /** Asks the store, and returns true if it has reached a later term than the last entry delivered. Returns false if terms are unknown. */
    default boolean isInEarlierTerm() {
        return false;
    }

    @Override
    void close();
}
