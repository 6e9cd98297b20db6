package io.cairn.fsm.trace;

import org.agrona.DirectBuffer;

/**
 * Sees each change to the rows of a table, in terms that do not depend on how pages are laid out. A call that changes nothing is not reported. Called
 * on the writer's thread; the buffers are valid during the call only.
 */
public interface WriteListener {
    /** A row was inserted or replaced. */
    void onPut(String table, DirectBuffer key, int keyOffset, int keyLength, DirectBuffer value, int valueOffset, int valueLength);

    /**
     * Consecutive rows were removed.
     *
     * @param key  at or before the first of them; null if the table was cleared.
     * @param rows how many.
     */
    void onRemove(String table, DirectBuffer key, int keyOffset, int keyLength, long rows);
}
