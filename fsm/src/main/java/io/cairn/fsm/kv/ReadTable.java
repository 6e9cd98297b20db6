package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.ReadTree;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/** The read operations that queries need on a table, whether it is live or pinned. Not thread-safe. */
public final class ReadTable {
    /** The tree of a live table, or null if the table is pinned. */
    final BTree live;
    private final ReadTree pinned;
    private BTreeCursor cursor;

    ReadTable(final BTree tree) {
        live = tree;
        pinned = null;
    }

    ReadTable(final ReadTree tree) {
        live = null;
        pinned = tree;
    }

    /** Copies up to {@code capacity} bytes of a key's stored value. Returns the value's full length, or -1 if the key does not exist. */
    public int get(
        final DirectBuffer key, final int keyOffset, final int keyLength,
        final MutableDirectBuffer target, final int targetOffset, final int capacity) {
        return live != null ?
            live.get(key, keyOffset, keyLength, target, targetOffset, capacity) :
            pinned.get(key, keyOffset, keyLength, target, targetOffset, capacity);
    }

    /** Points {@code view} at a key's stored value without copying it. Returns false if the key does not exist. */
    public boolean find(final DirectBuffer key, final int keyOffset, final int keyLength, final ValueView view) {
        return live != null ? live.find(key, keyOffset, keyLength, view) : pinned.find(key, keyOffset, keyLength, view);
    }

    /** Adds a key that is about to be read to a prefetch batch. */
    public void addPrefetch(final LookupBatch lookups, final Bytes key) {
        if (live != null) {
            lookups.add(live, key.buffer(), key.offset(), key.length());
        } else {
            lookups.add(pinned, key.buffer(), key.offset(), key.length());
        }
    }

    /** Returns the table's cursor. Every call returns the same instance. */
    public BTreeCursor cursor() {
        if (cursor == null) {
            cursor = newCursor();
        }
        return cursor;
    }

    public BTreeCursor newCursor() {
        return live != null ? live.cursor() : pinned.cursor();
    }
}
