package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.ExpandableArrayBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Counts the keys that have expired but are not evicted yet, by reading the due rows of the {@link ExpiryIndex}. Not thread-safe. */
final class ExpiredKeys {
    private final BTreeCursor index;
    private final ExpandableArrayBuffer row = new ExpandableArrayBuffer();
    private final Bytes key = new Bytes();
    private final ValueView value = new ValueView();

    ExpiredKeys(final BTreeCursor index) {
        this.index = index;
    }

    /** Returns their number in a range, or -1 if more than {@code dueMax} rows of all tables are due. An empty bound leaves that end open. */
    long count(final int treeId, final ReadTable table, final Bytes from, final Bytes to, final long timeMs, final long dueMax) {
        long count = 0;
        long visited = 0;
        for (boolean isOn = index.seekFirst(); isOn && index.key().getLong(0, BIG_ENDIAN) <= timeMs; isOn = index.next()) {
            if (++visited > dueMax) {
                return -1;
            }
            final long expiryId = index.key().getLong(Long.BYTES, BIG_ENDIAN);
            row.checkLimit(index.valueLength());
            key.wrap(row, Integer.BYTES, index.copyValue(row, 0, row.capacity()) - Integer.BYTES);
            final boolean isInside = row.getInt(0, LITTLE_ENDIAN) == treeId && key.compareTo(from) >= 0 && (to.isEmpty() || key.compareTo(to) < 0);
            if (isInside && table.find(row, Integer.BYTES, key.length(), value) &&
                StoredValue.isExpired(value.head(), 0, timeMs) && StoredValue.expiryId(value.head(), 0) == expiryId) {
                count++;
            }
        }
        return count;
    }
}
