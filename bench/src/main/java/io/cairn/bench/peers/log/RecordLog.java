package io.cairn.bench.peers.log;

import org.agrona.DirectBuffer;

import java.nio.file.Path;

/**
 * An append-only log under test. A record is the entire content of an off-heap buffer, which is consumed before the call returns. Not thread-safe.
 */
interface RecordLog {
    /** Returns the product's version and settings on one line. */
    String configuration();

    /**
     * Creates a new log.
     *
     * @param directory an empty directory for the log's exclusive use.
     * @param isSynced true if {@link #append} must fsync before it returns.
     */
    void open(Path directory, boolean isSynced) throws Exception;

    /** Appends one record. On return it survives a process crash, and also a power loss if the log was opened with fsync. */
    void append(DirectBuffer record) throws Exception;

    /** Appends the record {@code records} times by the product's fastest method, without fsync. */
    void appendGroup(DirectBuffer record, int records) throws Exception;

    /** Waits until all records from {@link #appendGroup} are as durable as those from {@link #append}. */
    default void drain() throws Exception {
    }

    /** Closes the log, if it is open. */
    void close() throws Exception;
}
