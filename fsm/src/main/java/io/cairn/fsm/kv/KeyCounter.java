package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Counts the keys in a range of a live or pinned table. The tree knows how many it stores. Those that have expired but are not evicted yet are
 * found through the due rows of the {@link ExpiryIndex}, or by reading the range if that has fewer rows. An empty bound leaves that end open.
 */
public final class KeyCounter {
    private KeyCounter() {
    }

    /**
     * Returns the number of unexpired keys in a range of a table, which must exist.
     *
     * @param workMax limits the keys that are checked for expiry, and the pages that are read below branches without an entry count.
     * @return -1 if the limit is too low.
     */
    public static long count(
        final ReadTableSource tables, final int tableId, final Bytes from, final Bytes to, final long timeMs, final long workMax) {
        final ReadTable table = tables.readTable(tableId);
        final BTreeCursor rows = table.cursor();
        final long stored = rows.count(new UnsafeBuffer(from.toArray()), new UnsafeBuffer(to.toArray()), workMax);
        final BTreeCursor index = stored <= 0 ? null : tables.reservedCursor(UserTables.EXPIRIES_TABLE_NAME);
        if (index == null) {
            return stored;
        }
        final long expired = new ExpiredKeys(index).count(tables.treeIdOfTable(tableId), table, from, to, timeMs, Math.min(stored, workMax));
        if (expired >= 0) {
            return stored - expired;
        }
        return stored <= workMax ? countUnexpired(rows, from, stored, timeMs) : -1;
    }

    private static long countUnexpired(final BTreeCursor rows, final Bytes from, final long stored, final long timeMs) {
        final ValueView value = new ValueView();
        long count = 0;
        boolean isOn = rows.seek(from.buffer(), from.offset(), from.length());
        for (long i = 0; isOn && i < stored; i++, isOn = rows.next()) {
            rows.value(value);
            count += StoredValue.isExpired(value.head(), 0, timeMs) ? 0 : 1;
        }
        return count;
    }
}
