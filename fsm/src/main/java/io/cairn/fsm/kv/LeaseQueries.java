package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;
import io.cairn.fsm.Reply;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Lists leases and their keys, from the live tables or a pinned state. It allocates, because these queries are rare. Not thread-safe. */
public final class LeaseQueries {
    private static final int LEASE_BYTES = 3 * Long.BYTES;
    /** The rows that one query visits, which bounds how long it occupies the Applier. */
    private static final int ROWS_MAX = 1_024;

    private LeaseQueries() {
    }

    /** Replies with {@code i64 id, i64 ttlMs, i64 remainingMs} for each lease. The reply is empty only if no lease is left. */
    public static void list(final ReadTableSource tables, final long fromId, final long rowsMax, final Reply reply) {
        final BTreeCursor cursor = tables.reservedCursor(LeaseTable.NAME);
        if (cursor == null || !cursor.seekFirst()) {
            return;
        }
        final UnsafeBuffer row = new UnsafeBuffer(new byte[LeaseTable.CLOCK_LENGTH]);
        cursor.copyValue(row, 0, row.capacity());
        final long leaseTimeMs = row.getLong(0, LITTLE_ENDIAN);
        row.putByte(0, LeaseTable.LEASE);
        row.putLong(1, fromId, BIG_ENDIAN);
        final long limit = Math.min(rowsMax == 0 ? ROWS_MAX : Math.min(rowsMax, ROWS_MAX), reply.capacity() / LEASE_BYTES);
        boolean isOn = cursor.seek(row, 0, LeaseTable.LEASE_KEY_LENGTH);
        if (isOn && limit == 0) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        }
        for (int i = 0; isOn && i < limit; i++, isOn = cursor.next()) {
            cursor.copyValue(row, 0, row.capacity());
            reply.appendLong(cursor.key().getLong(1, BIG_ENDIAN));
            reply.appendLong(row.getLong(0, LITTLE_ENDIAN));
            reply.appendLong(Math.max(0, row.getLong(LeaseTable.DEADLINE_OFFSET, LITTLE_ENDIAN) - leaseTimeMs));
        }
    }

    /** Replies with the position of the next page, or -1 after the last, and {@code i32 tableId, i32 keyLength, key} for each key. */
    public static void keys(final ReadTableSource tables, final long leaseId, final long position, final Reply reply) {
        final BTreeCursor cursor = tables.reservedCursor(UserTables.EXPIRIES_TABLE_NAME);
        final UnsafeBuffer row = new UnsafeBuffer(new byte[Integer.BYTES + Limits.KEY_BYTES_MAX]);
        final ValueView value = new ValueView();
        row.putLong(0, leaseId, BIG_ENDIAN);
        row.putLong(Long.BYTES, position, BIG_ENDIAN);
        if (!reply.appendLong(-1)) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
            return;
        }
        boolean isOn = cursor != null && cursor.seek(row, 0, ExpiryIndex.ROW_KEY_LENGTH);
        for (int visited = 0; isOn && cursor.key().getLong(0, BIG_ENDIAN) == leaseId; visited++, isOn = cursor.next()) {
            final long expiryId = cursor.key().getLong(Long.BYTES, BIG_ENDIAN);
            final int keyLength = cursor.copyValue(row, 0, row.capacity()) - Integer.BYTES;
            if (visited == ROWS_MAX || reply.length() + 2 * Integer.BYTES + keyLength > reply.capacity()) {
                reply.buffer().putLong(reply.offset(), expiryId, LITTLE_ENDIAN);
                if (visited == 0) {
                    reply.only(ApplyStatus.REPLY_TOO_LONG);
                }
                return;
            }
            final int tableId = tables.tableIdOfTree(row.getInt(0, LITTLE_ENDIAN));
            final ReadTable table = tables.readTable(tableId);
            final boolean isCurrent = table != null && table.find(row, Integer.BYTES, keyLength, value) &&
                StoredValue.expiryMs(value.head(), 0) == leaseId && StoredValue.expiryId(value.head(), 0) == expiryId;
            if (isCurrent) {
                reply.appendInt(tableId);
                reply.appendInt(keyLength);
                reply.append(row, Integer.BYTES, keyLength);
            }
        }
    }
}
