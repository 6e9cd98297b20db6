package io.cairn.fsm.trace;

import org.agrona.DirectBuffer;

/**
 * Observes the logical changes to a table's rows, independent of page layout. Operations that change nothing are not reported. Callbacks run on the
 * writer's thread, and their buffers are valid only during the call.
 */
public interface WriteListener {
    /** Reports that a row was inserted or replaced. */
    void onPut(String table, DirectBuffer key, int keyOffset, int keyLength, DirectBuffer value, int valueOffset, int valueLength);

    /**
     * Reports that {@code rows} consecutive rows were removed.
     *
     * @param key a key at or before the first removed row, or null if the table was cleared.
     */
    void onRemove(String table, DirectBuffer key, int keyOffset, int keyLength, long rows);
}
