package io.cairn.fsm;

import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * Iterates over the unexpired rows in a {@link ScanRange}: {@code while (cursor.next()) …}. A cursor over a live tree becomes invalid when the tree
 * changes. It allocates only for a bound that is longer than any before. Not thread-safe.
 */
public final class ScanCursor {
    /** The view being scanned, or null for a scan of the live state. */
    private final ReadView owner;
    private final ValueView view;
    private final ExpandableArrayBuffer prefixEndBytes;
    private final ExpandableArrayBuffer boundBytes;
    private final Bytes prefixEnd;
    /** The tightest bound at which the scan ends, or empty if there is none. */
    private final Bytes stop;
    private BTreeCursor cursor;
    private boolean isReverse;
    private boolean isBegun;
    private boolean isOnRow;
    private boolean hasMore;
    private long logTimeMs;
    private long rowsLeft;
    private int header;
    private final Bytes start;
    private boolean skipsStart;
    private boolean isSuperseded;

    ScanCursor() {
        this((ReadView)null);
    }

    ScanCursor(final ReadView owner) {
        this.owner = owner;
        view = new ValueView();
        prefixEndBytes = new ExpandableArrayBuffer();
        boundBytes = owner == null ? null : new ExpandableArrayBuffer();
        prefixEnd = new Bytes();
        start = new Bytes();
        stop = new Bytes();
    }

    private ScanCursor(final ScanCursor previous) {
        owner = previous.owner;
        view = previous.view;
        prefixEndBytes = previous.prefixEndBytes;
        boundBytes = previous.boundBytes;
        prefixEnd = previous.prefixEnd;
        start = previous.start;
        stop = previous.stop;
    }

    /** Returns a cursor that takes over this one's buffers. This one throws from now on, unless its scan has ended. */
    ScanCursor supersede() {
        isSuperseded = true;
        return new ScanCursor(this);
    }

    boolean isEnded() {
        final boolean isPastLastRow = isBegun && !isOnRow;
        return cursor == null || isPastLastRow;
    }

    /** Ends the scan before its last row, so that the next scan of its range and table allocates nothing. */
    public void end() {
        isBegun = true;
        isOnRow = false;
    }

    /**
     * Positions this cursor before the first row of a range.
     *
     * @param tableCursor the table's B-tree cursor, or null for a scan without rows.
     * @param range its bounds must stay unchanged until the scan ends, unless it is that of a view.
     * @param timeMs rows that expire at or before this log time are skipped.
     */
    ScanCursor begin(final BTreeCursor tableCursor, final ScanRange range, final long timeMs) {
        cursor = tableCursor;
        isReverse = range.isReverse();
        isBegun = false;
        isOnRow = false;
        hasMore = false;
        logTimeMs = timeMs;
        rowsLeft = range.rowsMax() == 0 ? Long.MAX_VALUE : range.rowsMax();
        wrapPrefixEnd(range.prefix());
        if (isReverse) {
            start.wrap(minUpperBound(minUpperBound(range.to(), prefixEnd), range.startAfter()));
            stop.wrap(max(range.from(), range.prefix()));
            skipsStart = false;
        } else {
            start.wrap(max(max(range.from(), range.prefix()), range.startAfter()));
            stop.wrap(minUpperBound(range.to(), prefixEnd));
            skipsStart = !range.startAfter().isEmpty() && start.compareTo(range.startAfter()) == 0;
        }
        if (owner != null) {
            boundBytes.checkLimit(start.length() + stop.length());
            copyBound(start, 0);
            copyBound(stop, start.length());
        }
        return this;
    }

    private void copyBound(final Bytes bound, final int offset) {
        if (!bound.isEmpty()) {
            boundBytes.putBytes(offset, bound.buffer(), bound.offset(), bound.length());
            bound.wrap(boundBytes, offset, bound.length());
        }
    }

    /** Advances to the next row. Returns false at the end of the range or at the row limit. */
    public boolean next() {
        if (isEnded()) {
            return false;
        }
        if (owner != null) {
            owner.awaitFrames();
        }
        checkOpen();
        final boolean found = toLiveRow();
        checkOpen();
        if (rowsLeft == 0) {
            hasMore = found;
            isOnRow = false;
            return false;
        }
        rowsLeft--;
        return found;
    }

    /** Returns true if the scan stopped at its row limit and more rows remain in the range. */
    public boolean hasMore() {
        return hasMore;
    }

    /** Returns a buffer that contains exactly the current row's key. It is valid until the next call to {@link #next()}. */
    public DirectBuffer key() {
        checkOnRow();
        return cursor.key();
    }

    /** Returns the length of the current row's key in bytes. */
    public int keyLength() {
        checkOnRow();
        return cursor.keyLength();
    }

    /** Returns the length of the current row's value in bytes. */
    public int valueLength() {
        checkOnRow();
        return view.length() - header;
    }

    /** Returns the log time at which the current row expires, or {@link Long#MAX_VALUE} if it never expires. */
    public long expiryMs() {
        checkOnRow();
        return StoredValue.expiryMs(view.head(), 0);
    }

    /** Copies up to {@code capacity} bytes of the current row's value, and returns the number of bytes copied. */
    public int copyValue(final MutableDirectBuffer target, final int offset, final int capacity) {
        checkOnRow();
        final int copied = view.copyTo(header, target, offset, Math.min(capacity, view.length() - header));
        checkOpen();
        return copied;
    }

    private void checkOnRow() {
        if (!isOnRow) {
            throw new IllegalStateException("the scan is not positioned on a row: call next() first, and check its result");
        }
        checkOpen();
    }

    private void checkOpen() {
        if (isSuperseded) {
            throw new IllegalStateException("a later scan of this table with the same ScanRange object ended this one: give each its own range");
        }
        if (owner != null) {
            owner.checkOpen();
        }
    }

    private boolean toLiveRow() {
        isOnRow = isBegun ? step() : first();
        isBegun = true;
        while (isOnRow) {
            if (isPastStop()) {
                isOnRow = false;
                return false;
            }
            cursor.value(view);
            final DirectBuffer stored = view.head();
            if (!StoredValue.isExpired(stored, 0, logTimeMs)) {
                header = StoredValue.headerLength(stored, 0);
                return true;
            }
            isOnRow = step();
        }
        return false;
    }

    private boolean first() {
        if (isReverse) {
            return start.isEmpty() ? cursor.seekLast() : cursor.seekBefore(start.buffer(), start.offset(), start.length());
        }
        if (start.isEmpty()) {
            return cursor.seekFirst();
        }
        final boolean found = cursor.seek(start.buffer(), start.offset(), start.length());
        final boolean isStart = found && skipsStart && compareKey(start) == 0;
        return isStart ? cursor.next() : found;
    }

    private boolean step() {
        return isReverse ? cursor.previous() : cursor.next();
    }

    private boolean isPastStop() {
        if (stop.isEmpty()) {
            return false;
        }
        final int order = compareKey(stop);
        return isReverse ? order < 0 : order >= 0;
    }

    private int compareKey(final Bytes bound) {
        final DirectBuffer key = cursor.key();
        return Bytes.compare(key, 0, cursor.keyLength(), bound.buffer(), bound.offset(), bound.length());
    }

    /** Sets {@code prefixEnd} to the smallest key that sorts after all keys with the prefix, or to empty if there is no such key. */
    private void wrapPrefixEnd(final Bytes prefix) {
        int length = prefix.length();
        while (length > 0 && prefix.buffer().getByte(prefix.offset() + length - 1) == (byte) 0xFF) {
            length--;
        }
        if (length == 0) {
            prefixEnd.clear();
            return;
        }
        prefixEndBytes.putBytes(0, prefix.buffer(), prefix.offset(), length);
        prefixEndBytes.putByte(length - 1, (byte) (prefixEndBytes.getByte(length - 1) + 1));
        prefixEnd.wrap(prefixEndBytes, 0, length);
    }

    private static Bytes max(final Bytes a, final Bytes b) {
        return a.compareTo(b) >= 0 ? a : b;
    }

    private static Bytes minUpperBound(final Bytes a, final Bytes b) {
        if (a.isEmpty() || b.isEmpty()) {
            return a.isEmpty() ? b : a;
        }
        return a.compareTo(b) <= 0 ? a : b;
    }
}
