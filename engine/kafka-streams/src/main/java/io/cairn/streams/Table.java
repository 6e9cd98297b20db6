package io.cairn.streams;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Wraps the current version of one B-tree with a byte-array API that accepts keys of any length. Guarded by the lock of the {@link StorePages},
 * through which all changes are made.
 */
final class Table {
    private final BTree tree;
    private final UnsafeBuffer keyView = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer valueView = new UnsafeBuffer(0, 0);
    private final ValueView foundValue = new ValueView();
    private BTreeCursor cursor;
    private boolean isDropped;

    Table(final BTree tree) {
        this.tree = tree;
    }

    int id() {
        return tree.tableId();
    }

    long size() {
        return tree.size();
    }

    void markDropped() {
        isDropped = true;
    }

    /** Returns the table's shared cursor, or null if the table was dropped. The scan must end before the store's lock is released. */
    BTreeCursor cursor() {
        if (cursor == null && !isDropped) {
            cursor = tree.cursor();
        }
        return isDropped ? null : cursor;
    }

    /** Stores the value, or removes the key if the value is null. */
    void put(final byte[] key, final byte[] value) {
        final boolean isLong = LongKeys.isLong(key);
        keyView.wrap(isLong ? LongKeys.storedKey(key) : key);
        if (value == null) {
            tree.remove(keyView, 0, keyView.capacity());
        } else {
            valueView.wrap(isLong ? LongKeys.storedValue(key, value) : value);
            tree.put(keyView, 0, keyView.capacity(), valueView, 0, valueView.capacity());
        }
    }

    byte[] get(final byte[] key) {
        final boolean isLong = LongKeys.isLong(key);
        keyView.wrap(isLong ? LongKeys.storedKey(key) : key);
        if (!tree.find(keyView, 0, keyView.capacity(), foundValue)) {
            return null;
        }
        final byte[] value = new byte[foundValue.length()];
        valueView.wrap(value);
        foundValue.copyTo(0, valueView, 0, value.length);
        return isLong ? LongKeys.value(value) : value;
    }
}
