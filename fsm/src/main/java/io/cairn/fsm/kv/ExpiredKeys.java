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
    private final boolean comparesTimes;
    private final Runnable onProgress;
    private final ExpandableArrayBuffer row = new ExpandableArrayBuffer();
    private final Bytes key = new Bytes();
    private final ValueView value = new ValueView();

    private ExpiredKeys(final BTreeCursor index, final boolean comparesTimes, final Runnable onProgress) {
        this.index = index;
        this.comparesTimes = comparesTimes;
        this.onProgress = onProgress;
    }

    /** @param onProgress runs for each due row. */
    static ExpiredKeys forCounts(final BTreeCursor index, final Runnable onProgress) {
        return new ExpiredKeys(index, true, onProgress);
    }

    /**
     * An expiry id is unique only among the rows of one time, so a stale row can have the id of its key's current one. A range delete then counts
     * that key twice. Its reply is a part of the session's state, which every replay of the entry must reproduce.
     */
    static ExpiredKeys forRangeDeletes(final BTreeCursor index, final Runnable onProgress) {
        return new ExpiredKeys(index, false, onProgress);
    }

    /** Returns their number in a range, or -1 if more than {@code dueMax} rows of all tables are due. An empty bound leaves that end open. */
    long count(final int treeId, final ReadTable table, final Bytes from, final Bytes to, final long timeMs, final long dueMax) {
        long count = 0;
        long visited = 0;
        for (boolean isOn = index.seekFirst(); isOn && index.key().getLong(0, BIG_ENDIAN) <= timeMs; isOn = index.next()) {
            if (++visited > dueMax) {
                return -1;
            }
            onProgress.run();
            row.checkLimit(index.valueLength());
            key.wrap(row, Integer.BYTES, index.copyValue(row, 0, row.capacity()) - Integer.BYTES);
            final boolean isInside = row.getInt(0, LITTLE_ENDIAN) == treeId && key.compareTo(from) >= 0 && (to.isEmpty() || key.compareTo(to) < 0);
            if (isInside && table.find(row, Integer.BYTES, key.length(), value) &&
                StoredValue.isExpired(value.head(), 0, timeMs) && isRowOfValue()) {
                count++;
            }
        }
        return count;
    }

    private boolean isRowOfValue() {
        final boolean hasTime = !comparesTimes || StoredValue.expiryMs(value.head(), 0) == index.key().getLong(0, BIG_ENDIAN);
        return hasTime && StoredValue.expiryId(value.head(), 0) == index.key().getLong(Long.BYTES, BIG_ENDIAN);
    }
}
