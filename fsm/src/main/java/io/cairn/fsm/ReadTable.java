package io.cairn.fsm;

import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/** The read operations that queries need on a table, whether it is live or pinned. Not thread-safe. */
interface ReadTable {
    /** Copies up to {@code capacity} bytes of a key's stored value. Returns the value's full length, or -1 if the key does not exist. */
    int get(DirectBuffer key, int keyOffset, int keyLength, MutableDirectBuffer target, int targetOffset, int capacity);

    /** Points {@code view} at a key's stored value without copying it. Returns false if the key does not exist. */
    boolean find(DirectBuffer key, int keyOffset, int keyLength, ValueView view);

    /** Adds a key that is about to be read to a prefetch batch. */
    void expect(LookupBatch lookups, Bytes key);

    /** Returns the table's cursor. Every call returns the same instance. */
    BTreeCursor cursor();
}
