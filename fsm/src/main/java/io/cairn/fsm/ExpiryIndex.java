package io.cairn.fsm;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Keys ordered by the log time at which they expire, in a reserved table:
 * <pre>
 *   key   | i64 expiryMs, big-endian | i64 expiryId, big-endian |
 *   value | i32 tableId, little-endian | key bytes ... |
 * </pre>
 * The id is that of the command that set the expiry: entry index × 4,096 + position in its batch; so a row always belongs to one value. A row whose
 * value was removed in bulk (delete-range, a dropped table) changes nothing when it is due, unless the {@link ExpirySweep} removes it first.
 * <p>
 * {@link #evict} takes a bounded number of rows per entry. Owner: the Applier.
 */
final class ExpiryIndex {
    static final int ROW_KEY_LENGTH = Long.BYTES + Long.BYTES;

    private static final int POSITION_BITS = 12;
    private static final int DUE_ROWS_PER_COUNT_MAX = 1 << 16;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ExpirySweep sweep;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer rowKey = new UnsafeBuffer(new byte[ROW_KEY_LENGTH]);
    private final UnsafeBuffer row = new UnsafeBuffer(new byte[Integer.BYTES + Limits.KEY_BYTES_MAX]);
    private final Bytes rowValue = new Bytes();
    /** No row is due before this; it may be early, never late. */
    private long nextMs;

    ExpiryIndex(final Tables tables) {
        final BTree existing = tables.table(KeyValueStateMachine.EXPIRIES_TABLE_NAME);
        rows = existing == null ? tables.create(KeyValueStateMachine.EXPIRIES_TABLE_NAME) : existing;
        cursor = rows.cursor();
        sweep = new ExpirySweep(rows);
        nextMs = firstMs();
    }

    ExpirySweep sweep() {
        return sweep;
    }

    boolean isEmpty() {
        return size() == 0;
    }

    long size() {
        return sweep.rowCount();
    }

    /** @return no row is due before this. */
    long nextMs() {
        return nextMs;
    }

    boolean isDue(final long timestampMs) {
        return nextMs <= timestampMs;
    }

    /** @return number of rows that are due, counted up to a limit. */
    int countDue(final long timestampMs, final int limit) {
        int count = 0;
        boolean isOn = isDue(timestampMs) && cursor.seekFirst();
        while (isOn && count < limit && cursor.key().getLong(0, BIG_ENDIAN) <= timestampMs) {
            count++;
            isOn = cursor.next();
        }
        return count;
    }

    /** @return number of keys of one table that have expired but are not evicted yet. Reads only the rows of the index that are due. */
    static long countExpired(final BTreeCursor index, final int treeId, final ReadTable table, final long timestampMs) {
        final ExpandableArrayBuffer row = new ExpandableArrayBuffer();
        final ValueView value = new ValueView();
        long count = 0;
        for (boolean isOn = index.seekFirst(); isOn && index.key().getLong(0, BIG_ENDIAN) <= timestampMs; isOn = index.next()) {
            final long expiryId = index.key().getLong(Long.BYTES, BIG_ENDIAN);
            row.checkLimit(index.valueLength());
            final int keyLength = index.copyValue(row, 0, row.capacity()) - Integer.BYTES;
            if (row.getInt(0, LITTLE_ENDIAN) == treeId && table.find(row, Integer.BYTES, keyLength, value) &&
                StoredValue.isExpired(value.head(), 0, timestampMs) && StoredValue.expiryId(value.head(), 0) == expiryId) {
                count++;
            }
        }
        return count;
    }

    /**
     * Counts the keys of a range that have expired but are not evicted yet, from the rows that are due.
     *
     * @param to end, exclusive; empty: after the last key.
     * @return their number, or -1 when so many rows are due that looking at the range itself may be cheaper.
     */
    long countExpired(final BTree tree, final Bytes from, final Bytes to, final long timestampMs) {
        long count = 0;
        int visited = 0;
        boolean isOn = isDue(timestampMs) && cursor.seekFirst();
        for (; isOn && cursor.key().getLong(0, BIG_ENDIAN) <= timestampMs; isOn = cursor.next()) {
            if (++visited > DUE_ROWS_PER_COUNT_MAX) {
                return -1;
            }
            final long expiryId = cursor.key().getLong(Long.BYTES, BIG_ENDIAN);
            rowValue.wrap(row, Integer.BYTES, cursor.copyValue(row, 0, row.capacity()) - Integer.BYTES);
            final boolean isInside = row.getInt(0, LITTLE_ENDIAN) == tree.tableId() && rowValue.compareTo(from) >= 0 &&
                (to.isEmpty() || rowValue.compareTo(to) < 0);
            if (isInside && tree.find(row, Integer.BYTES, rowValue.length(), view) && StoredValue.isExpired(view.head(), 0, timestampMs) &&
                StoredValue.expiryId(view.head(), 0) == expiryId) {
                count++;
            }
        }
        return count;
    }

    static long expiryId(final long index, final int position) {
        return (index << POSITION_BITS) + position;
    }

    static long expiryMs(final long timestampMs, final long ttlMs) {
        return ttlMs >= Long.MAX_VALUE - timestampMs ? Long.MAX_VALUE - 1 : timestampMs + ttlMs;
    }

    void add(final long expiryMs, final long expiryId, final int tableId, final Bytes key) {
        sweep.beforeAdd();
        wrapRowKey(expiryMs, expiryId);
        row.putInt(0, tableId, LITTLE_ENDIAN);
        row.putBytes(Integer.BYTES, key.buffer(), key.offset(), key.length());
        rows.put(rowKey, 0, ROW_KEY_LENGTH, row, 0, Integer.BYTES + key.length());
        nextMs = Math.min(nextMs, expiryMs);
    }

    void remove(final long expiryMs, final long expiryId) {
        wrapRowKey(expiryMs, expiryId);
        rows.remove(rowKey, 0, ROW_KEY_LENGTH);
    }

    /**
     * Removes keys that are due, at most {@link Limits#EXPIRIES_PER_ENTRY_MAX} and fewer if they are long, earliest first.
     *
     * @param entry      gives the log time, and takes the keys that are removed.
     * @param userTables to remove from.
     */
    void evict(final LogEntry entry, final UserTables userTables) {
        int keyBytes = 0;
        for (int i = 0; i < Limits.EXPIRIES_PER_ENTRY_MAX && keyBytes < Limits.EXPIRED_KEY_BYTES_PER_ENTRY; i++) {
            nextMs = firstMs();
            if (nextMs > entry.timestampMs()) {
                return;
            }
            final long expiryId = cursor.key().getLong(Long.BYTES, BIG_ENDIAN);
            final int length = cursor.copyValue(row, 0, row.capacity());
            evictKey(nextMs, userTables, length - Integer.BYTES, entry.details());
            remove(nextMs, expiryId);
            keyBytes += length - Integer.BYTES;
        }
    }

    /** Removes the key unless its value has another expiry by now. Two rows of one expiry time may name one value: it is due by either. */
    private void evictKey(final long expiryMs, final UserTables userTables, final int keyLength, final ChangeDetails details) {
        final BTree tree = userTables.treeById(row.getInt(0, LITTLE_ENDIAN));
        if (tree == null || !tree.find(row, Integer.BYTES, keyLength, view)) {
            return;
        }
        final DirectBuffer stored = view.head();
        if (StoredValue.expiryMs(stored, 0) == expiryMs) {
            tree.remove(row, Integer.BYTES, keyLength);
            details.add(ChangeDetails.EXPIRED, userTables.idOf(tree), row, Integer.BYTES, keyLength);
        }
    }

    private long firstMs() {
        return cursor.seekFirst() ? cursor.key().getLong(0, BIG_ENDIAN) : Long.MAX_VALUE;
    }

    private void wrapRowKey(final long expiryMs, final long expiryId) {
        rowKey.putLong(0, expiryMs, BIG_ENDIAN);
        rowKey.putLong(Long.BYTES, expiryId, BIG_ENDIAN);
    }
}
