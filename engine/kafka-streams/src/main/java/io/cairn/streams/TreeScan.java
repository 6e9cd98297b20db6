package io.cairn.streams;

import io.cairn.fsm.page.BTreeCursor;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.NavigableSet;
import java.util.TreeSet;

/**
 * Scans a key range of a B-tree in either direction. The tree must not change during the scan. {@link LongKeys} are decoded and returned in the order
 * of their full keys.
 */
final class TreeScan {
    private final BTreeCursor cursor;
    private final byte[] from;
    private final byte[] to;
    private final boolean isForward;
    private final UnsafeBuffer view = new UnsafeBuffer(0, 0);
    /** The remaining long keys that share the current prefix, in scan order; null if the current key is not a long key. */
    private NavigableSet<byte[]> group;
    private boolean isStarted;
    private boolean isEnded;
    private byte[] key;

    /**
     * Creates a scan that is positioned before the first entry.
     *
     * @param from the lowest key, inclusive; null for no lower bound.
     * @param to the highest key, inclusive; null for no upper bound.
     * @param isForward true for ascending order, false for descending.
     */
    TreeScan(final BTreeCursor cursor, final byte[] from, final byte[] to, final boolean isForward) {
        this.cursor = cursor;
        this.from = from;
        this.to = to;
        this.isForward = isForward;
    }

    /** Advances to the next entry. Returns false at the end of the range, and on every later call. */
    boolean next() {
        while (!isEnded && advance()) {
            final byte[] end = isForward ? to : from;
            if (end != null && compare(key, end) > 0) {
                break;
            }
            // A seek lands at the edge of a group of long keys, so skip those that precede the start of the range.
            final byte[] begin = isForward ? from : to;
            if (group == null || begin == null || compare(key, begin) >= 0) {
                return true;
            }
        }
        isEnded = true;
        return false;
    }

    /** Compares two keys in scan order, which is reversed for a backward scan. */
    private int compare(final byte[] first, final byte[] second) {
        return isForward ? Arrays.compareUnsigned(first, second) : Arrays.compareUnsigned(second, first);
    }

    private boolean advance() {
        if (group == null || group.isEmpty()) {
            if (!moveCursor()) {
                return false;
            }
            key = cursorKey();
            group = LongKeys.isLong(key) ? readGroup() : null;
        }
        if (group != null) {
            key = group.pollFirst();
        }
        return true;
    }

    private boolean moveCursor() {
        if (group != null) {
            return isForward ? seek(LongKeys.afterGroup(key)) : seekBefore(LongKeys.beforeGroup(key));
        }
        if (isStarted) {
            return isForward ? cursor.next() : cursor.previous();
        }
        isStarted = true;
        if (isForward) {
            return from == null ? cursor.seekFirst() : seek(LongKeys.isLong(from) ? LongKeys.beforeGroup(from) : from);
        }
        return to == null ? cursor.seekLast() : seekBefore(LongKeys.isLong(to) ? LongKeys.afterGroup(to) : Arrays.copyOf(to, to.length + 1));
    }

    private NavigableSet<byte[]> readGroup() {
        final NavigableSet<byte[]> keys = new TreeSet<>(this::compare);
        final byte[] end = LongKeys.afterGroup(key);
        for (boolean isOn = seek(LongKeys.beforeGroup(key)); isOn && Arrays.compareUnsigned(cursorKey(), end) < 0; isOn = cursor.next()) {
            keys.add(LongKeys.key(key, cursorValue()));
        }
        return keys;
    }

    private boolean seek(final byte[] stored) {
        view.wrap(stored);
        return cursor.seek(view, 0, stored.length);
    }

    private boolean seekBefore(final byte[] stored) {
        view.wrap(stored);
        return cursor.seekBefore(view, 0, stored.length);
    }

    private byte[] cursorKey() {
        final byte[] bytes = new byte[cursor.keyLength()];
        view.wrap(bytes);
        cursor.copyKey(view, 0);
        return bytes;
    }

    private byte[] cursorValue() {
        final byte[] bytes = new byte[cursor.valueLength()];
        view.wrap(bytes);
        cursor.copyValue(view, 0, bytes.length);
        return bytes;
    }

    byte[] key() {
        return key;
    }

    byte[] value() {
        if (group == null) {
            return cursorValue();
        }
        seek(LongKeys.storedKey(key));
        return LongKeys.value(cursorValue());
    }
}
