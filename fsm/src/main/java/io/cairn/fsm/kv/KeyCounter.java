package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Counts the keys in a range of a live or pinned table. The tree knows how many it stores. Those that have expired but are not evicted yet are
 * found through the due rows of the {@link ExpiryIndex}, or by reading the range if that has fewer rows. An empty bound leaves that end open. Not
 * thread-safe.
 */
public final class KeyCounter {
    private final ReadTableSource tables;
    private final Runnable onProgress;
    private final ValueView value = new ValueView();
    private final UnsafeBuffer fromView = new UnsafeBuffer(0, 0);
    private final UnsafeBuffer toView = new UnsafeBuffer(0, 0);
    /** Null until a count has found an expiry index. */
    private ExpiredKeys expiredKeys;

    /** @param onProgress runs for each page or row that a count reads. */
    public KeyCounter(final ReadTableSource tables, final Runnable onProgress) {
        this.tables = tables;
        this.onProgress = onProgress;
    }

    /**
     * Returns the number of unexpired keys in a range of a table, which must exist.
     *
     * @param workMax limits the keys that are checked for expiry, and the pages that are read below branches without an entry count.
     * @return -1 if the limit is too low.
     */
    public long count(final int tableId, final Bytes from, final Bytes to, final long timeMs, final long workMax) {
        final ReadTable table = tables.readTable(tableId);
        final BTreeCursor rows = table.cursor();
        final long stored = rows.count(wrap(fromView, from), wrap(toView, to), workMax, onProgress);
        if (stored <= 0 || !hasExpiryIndex()) {
            return stored;
        }
        final long expired = expiredKeys.count(tables.treeIdOfTable(tableId), table, from, to, timeMs, Math.min(stored, workMax));
        if (expired >= 0) {
            return stored - expired;
        }
        return stored <= workMax ? countUnexpired(rows, from, stored, timeMs) : -1;
    }

    private static UnsafeBuffer wrap(final UnsafeBuffer view, final Bytes bound) {
        if (bound.isEmpty()) {
            view.wrap(0, 0);
        } else {
            view.wrap(bound.buffer(), bound.offset(), bound.length());
        }
        return view;
    }

    private boolean hasExpiryIndex() {
        if (expiredKeys == null) {
            final BTreeCursor index = tables.reservedCursor(UserTables.EXPIRIES_TABLE_NAME);
            expiredKeys = index == null ? null : ExpiredKeys.forCounts(index, onProgress);
        }
        return expiredKeys != null;
    }

    private long countUnexpired(final BTreeCursor rows, final Bytes from, final long stored, final long timeMs) {
        long count = 0;
        boolean isOn = rows.seek(from.buffer(), from.offset(), from.length());
        for (long i = 0; isOn && i < stored; i++, isOn = rows.next()) {
            onProgress.run();
            rows.value(value);
            count += StoredValue.isExpired(value.head(), 0, timeMs) ? 0 : 1;
        }
        return count;
    }
}
