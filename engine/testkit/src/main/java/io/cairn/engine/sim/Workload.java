package io.cairn.engine.sim;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Generates the operations of one simulated client and checks their replies. The client itself handles leaders, sessions and retries.
 * Single-threaded.
 */
interface Workload {
    /**
     * Chooses the next operation, whose invocation time is now.
     *
     * @param life the client's incarnation number, which increases after a client crash or a session expiry.
     */
    void next(int life);

    /** Returns true if the current operation is read-only. Queries are sent outside the session. */
    boolean isQuery();

    /** Encodes the current operation at the start of the buffer, and returns its length. */
    int encode(MutableDirectBuffer buffer);

    /**
     * Handles the reply to the current operation.
     *
     * @param index the log index that the reply refers to.
     * @param status the reply's status. The client handles retryable statuses itself and never passes them here.
     */
    void onAnswer(long index, int status, DirectBuffer buffer, int offset, int length);

    /**
     * Encodes a query to pipeline after the current command on the same connection. The query must observe the command's effect.
     *
     * @return the query's length, or 0 to send none.
     */
    default int encodeReadBack(final MutableDirectBuffer buffer) {
        return 0;
    }

    /**
     * Handles the reply to the pipelined query, which may arrive before or after the command's reply.
     *
     * @param status negative if the query was rejected.
     */
    default void onReadBack(final int status, final DirectBuffer buffer, final int offset, final int length) {
        // By default no query is pipelined.
    }

    /** Reports that the current operation was sent but its outcome will never be known. */
    void onUnknown();

    /** Reports that the cluster was restored from a backup, so writes acknowledged after that backup may be lost. */
    default void onRestored() {
        // Most workloads keep no state that a restore invalidates.
    }
}
