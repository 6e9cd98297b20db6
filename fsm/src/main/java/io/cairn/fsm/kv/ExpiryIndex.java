package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ChangeDetails;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.Tables;
import io.cairn.fsm.page.ValueView;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * An index of keys ordered by the log time at which they expire, stored in a reserved table:
 *
 * <pre>
 *   key   | i64 expiryMs, big-endian | i64 expiryId, big-endian |
 *   value | i32 tableId, little-endian | key bytes ... |
 * </pre>
 *
 * <p>The expiry id orders the rows of one expiry time by their writes (see {@link #nextId}), and each row belongs to one value. A
 * range delete or a dropped table can leave stale rows. A stale row has no effect when it becomes due, and the {@link ExpirySweep} may remove it
 * earlier. The keys of a lease are listed here too, with its id as their expiry time (see {@link LeaseTable}).
 *
 * <p>{@link #evict} processes a bounded number of rows per log entry. Owned by the Applier thread.
 */
public final class ExpiryIndex {
    static final int ROW_KEY_LENGTH = Long.BYTES + Long.BYTES;

    private static final int POSITION_BITS = 12;
    private static final int DUE_ROWS_PER_COUNT_MAX = 1 << 16;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ExpirySweep sweep;
    private final ExpiredKeys expired;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer rowKey = new UnsafeBuffer(new byte[ROW_KEY_LENGTH]);
    private final UnsafeBuffer row = new UnsafeBuffer(0, 0);
    /** A lower bound on the earliest expiry time in the index. */
    private long nextMs;
    /** The key of the row that was added last. No row with that time has a higher id. Only saves a lookup. */
    private long addedMs = -1;
    private long addedId;

    /** @param onProgress runs for each due row that a range delete reads. */
    public ExpiryIndex(final Tables tables, final Runnable onProgress) {
        final BTree existing = tables.table(UserTables.EXPIRIES_TABLE_NAME);
        rows = existing == null ? tables.create(UserTables.EXPIRIES_TABLE_NAME) : existing;
        cursor = rows.cursor();
        sweep = new ExpirySweep(rows);
        expired = ExpiredKeys.forRangeDeletes(cursor, onProgress);
        nextMs = firstMs();
    }

    public ExpirySweep sweep() {
        return sweep;
    }

    public boolean isEmpty() {
        return size() == 0;
    }

    public long size() {
        return sweep.rowCount();
    }

    /** Returns a lower bound on the earliest expiry time in the index. */
    public long nextMs() {
        return nextMs;
    }

    public boolean isDue(final long timestampMs) {
        return nextMs <= timestampMs;
    }

    /** Counts the index rows whose expiry time has been reached, stopping at {@code limit}. */
    public int countDue(final long timestampMs, final int limit) {
        int count = 0;
        boolean isOn = isDue(timestampMs) && cursor.seekFirst();
        while (isOn && count < limit && cursor.key().getLong(0, BIG_ENDIAN) <= timestampMs) {
            count++;
            isOn = cursor.next();
        }
        return count;
    }

    /**
     * Counts the keys in a range that have expired but have not been evicted yet. Reads only the index rows that are due.
     *
     * @param to the exclusive end of the range, or empty for no upper bound.
     * @return the count, or -1 if so many rows are due that scanning the range itself may be cheaper.
     */
    long countExpired(final BTree tree, final Bytes from, final Bytes to, final long timestampMs) {
        return isDue(timestampMs) ? expired.count(tree.tableId(), new ReadTable(tree), from, to, timestampMs, DUE_ROWS_PER_COUNT_MAX) : 0;
    }

    /**
     * Returns the id for a new row: entry index × 4,096 + position in the batch. A large batch runs into the ids of later entries, so the id is
     * raised above all others of its expiry time.
     */
    long nextId(final long expiryMs, final LogEntry entry, final int position) {
        final long id = (entry.index() << POSITION_BITS) + position;
        final boolean isKnownHighest = expiryMs == addedMs && id > addedId;
        if (isKnownHighest || !ReplayRules.raisesExpiryIds(entry.featureLevel())) {
            return id;
        }
        wrapRowKey(expiryMs, Long.MAX_VALUE);
        final boolean hasRows = cursor.seekBefore(rowKey, 0, ROW_KEY_LENGTH) && isAt(expiryMs);
        return hasRows ? Math.max(id, cursor.key().getLong(Long.BYTES, BIG_ENDIAN) + 1) : id;
    }

    static long expiryMs(final long timestampMs, final long ttlMs) {
        return ttlMs >= Long.MAX_VALUE - timestampMs ? Long.MAX_VALUE - 1 : timestampMs + ttlMs;
    }

    void add(final long expiryMs, final long expiryId, final int tableId, final Bytes key) {
        sweep.beforeAdd();
        wrapRowKey(expiryMs, expiryId);
        row().putInt(0, tableId, LITTLE_ENDIAN);
        row.putBytes(Integer.BYTES, key.buffer(), key.offset(), key.length());
        rows.put(rowKey, 0, ROW_KEY_LENGTH, row, 0, Integer.BYTES + key.length());
        nextMs = Math.min(nextMs, expiryMs);
        addedMs = expiryMs;
        addedId = expiryId;
    }

    void remove(final long expiryMs, final long expiryId) {
        wrapRowKey(expiryMs, expiryId);
        rows.remove(rowKey, 0, ROW_KEY_LENGTH);
    }

    /**
     * Evicts keys that have expired at the entry's log time, earliest first, and records them in the entry's change details. Evicts at most
     * {@code limit} keys, or fewer if the keys are long.
     */
    public void evict(final LogEntry entry, final UserTables userTables, final int limit) {
        int keyBytes = 0;
        for (int i = 0; i < limit && keyBytes < Limits.EXPIRED_KEY_BYTES_PER_ENTRY; i++) {
            nextMs = firstMs();
            if (nextMs > entry.timestampMs()) {
                return;
            }
            final long expiryId = cursor.key().getLong(Long.BYTES, BIG_ENDIAN);
            final int length = cursor.copyValue(row(), 0, row.capacity());
            evictKey(nextMs, userTables, length - Integer.BYTES, entry.details());
            remove(nextMs, expiryId);
            keyBytes += length - Integer.BYTES;
        }
    }

    /** Counts the index rows with exactly this expiry time, which for the id of a lease are its keys. Stops at {@code limit}. */
    int countAt(final long expiryMs, final int limit) {
        int count = 0;
        for (boolean isOn = seekAt(expiryMs); isOn && count < limit; isOn = cursor.next() && isAt(expiryMs)) {
            count++;
        }
        return count;
    }

    /** Evicts the keys of a lease as {@link #evict} does those that have expired. Returns the number of index rows removed. */
    int evictAt(final long leaseId, final int limit, final LogEntry entry, final UserTables userTables) {
        int count = 0;
        for (; count < limit && mayEvictMore(entry) && seekAt(leaseId); count++) {
            final long expiryId = cursor.key().getLong(Long.BYTES, BIG_ENDIAN);
            evictKey(leaseId, userTables, cursor.copyValue(row(), 0, row.capacity()) - Integer.BYTES, entry.details());
            remove(leaseId, expiryId);
        }
        return count;
    }

    /** Returns false once an entry has recorded so many bytes of evicted keys that it must remove no more keys of leases. */
    static boolean mayEvictMore(final LogEntry entry) {
        return entry.details().length() < Limits.EXPIRED_KEY_BYTES_PER_ENTRY;
    }

    private boolean seekAt(final long expiryMs) {
        wrapRowKey(expiryMs, 0);
        return cursor.seek(rowKey, 0, ROW_KEY_LENGTH) && isAt(expiryMs);
    }

    private boolean isAt(final long expiryMs) {
        return cursor.key().getLong(0, BIG_ENDIAN) == expiryMs;
    }

    /**
     * Removes the key unless its expiry time has changed since the index row was written. The expiry id is not compared: if two rows have the same
     * key and expiry time, either may evict the value.
     */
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

    /** Returns true if a row has one of this table's forms. A salvage relies on it, so it must accept every row that is ever written. */
    static boolean mayHold(final byte[] key, final byte[] value, final int nextTableId) {
        if (key.length != ROW_KEY_LENGTH || value.length <= Integer.BYTES) {
            return false;
        }
        final boolean isSweep = new UnsafeBuffer(key).getLong(0, BIG_ENDIAN) == Long.MAX_VALUE;
        return isSweep || Integer.toUnsignedLong(new UnsafeBuffer(value).getInt(0, LITTLE_ENDIAN)) < nextTableId;
    }

    /** Allocates the buffer at its first use, which a store without expiries never makes. */
    private UnsafeBuffer row() {
        if (row.capacity() == 0) {
            row.wrap(new byte[Integer.BYTES + Limits.KEY_BYTES_MAX]);
        }
        return row;
    }
}
