package io.cairn.snapshot.catalog;

/**
 * Throttles the reads that verify and restore a snapshot while the node is serving. Reading a gigabyte at full speed would take a core and memory
 * bandwidth away from client requests. Opening a store is not throttled, because no client is served until it completes.
 */
@FunctionalInterface
public interface ReadPace {
    /** Applies no throttling. */
    ReadPace NONE = bytes -> { };

    /** Called after {@code bytes} have been read and verified or restored. It may block the calling thread to enforce a rate. */
    void onRead(long bytes);
}
