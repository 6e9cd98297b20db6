package io.cairn.fsm;

import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Removes the rows of the {@link ExpiryIndex} whose keys went with a range or a table, from feature level 2 on. Such a removal does not read its
 * keys, so it only counts them as suspects. Once they amount to a quarter of the index, a pass checks every row, a few in each tick. So a removed key
 * costs at most four lookups, and between passes less than a quarter of the rows are stale.
 * <p>
 * A pass runs from the latest expiry to the earliest, away from the rows that writers add. Its progress is replicated state, in the last row of the
 * index, so a member that restarts or installs a snapshot continues as the others do:
 * <pre>
 *   key   | i64 2^63 - 1 | i64 0 |
 *   value | i64 suspects, little-endian | key of the last row checked, only during a pass |
 * </pre>
 * An index with rows but without this one was written below level 2, and gets one pass. Owner: the Applier.
 */
final class ExpirySweep {
    private static final int FEATURE_LEVEL = 2;
    private static final int ROWS_PER_SUSPECT = 4;
    private static final int KEY_LENGTH = ExpiryIndex.ROW_KEY_LENGTH;
    private static final int POSITION_OFFSET = Long.BYTES;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer progressKey = new UnsafeBuffer(new byte[KEY_LENGTH]);
    private final UnsafeBuffer progress = new UnsafeBuffer(new byte[POSITION_OFFSET + KEY_LENGTH]);
    private final UnsafeBuffer row = new UnsafeBuffer(new byte[Integer.BYTES + Limits.KEY_BYTES_MAX]);
    private boolean hasProgressRow;
    private boolean isInPass;
    private long suspects;
    /** By the last entry. False after a restore, which only delays the request for ticks. */
    private boolean isEnabled;

    ExpirySweep(final BTree rows) {
        this.rows = rows;
        cursor = rows.cursor();
        progressKey.putLong(0, Long.MAX_VALUE, BIG_ENDIAN);
        final int length = rows.get(progressKey, 0, KEY_LENGTH, progress, 0, progress.capacity());
        hasProgressRow = length >= 0;
        isInPass = length == progress.capacity();
        suspects = hasProgressRow ? progress.getLong(0, LITTLE_ENDIAN) : 0;
    }

    /** Before anything else of an entry. */
    void onEntry(final LogEntry entry) {
        isEnabled = entry.featureLevel() >= FEATURE_LEVEL;
    }

    /** @return rows of the index that name a key. */
    long rowCount() {
        return rows.size() - (hasProgressRow ? 1 : 0);
    }

    /** @return whether a tick has rows to check. */
    boolean isDue() {
        return isEnabled && rowCount() > 0 && (!hasProgressRow || isInPass || suspects * ROWS_PER_SUSPECT >= rowCount());
    }

    /** An empty index has no stale rows, whatever was removed before. */
    void beforeAdd() {
        if (isEnabled && rowCount() == 0 && (!hasProgressRow || isInPass || suspects != 0)) {
            isInPass = false;
            suspects = 0;
            store();
        }
    }

    /** Keys were removed without a look at their expiries. */
    void suspect(final long keys) {
        if (isEnabled && hasProgressRow && keys > 0 && rowCount() > 0) {
            suspects = Math.min(suspects + keys, rowCount());
            store();
        }
    }

    /** Checks as many rows as an entry may evict, if a pass is due. */
    void tick(final UserTables tables) {
        if (!isDue()) {
            return;
        }
        if (!isInPass) {
            isInPass = true;
            suspects = 0;
            progress.putBytes(POSITION_OFFSET, progressKey, 0, KEY_LENGTH);
        }
        int keyBytes = 0;
        for (int i = 0; isInPass && i < Limits.EXPIRIES_PER_ENTRY_MAX && keyBytes < Limits.EXPIRED_KEY_BYTES_PER_ENTRY; i++) {
            isInPass = cursor.seekBefore(progress, POSITION_OFFSET, KEY_LENGTH);
            if (isInPass) {
                cursor.copyKey(progress, POSITION_OFFSET);
                final int keyLength = cursor.copyValue(row, 0, row.capacity()) - Integer.BYTES;
                keyBytes += keyLength;
                if (isStale(tables, keyLength)) {
                    rows.remove(progress, POSITION_OFFSET, KEY_LENGTH);
                }
            }
        }
        store();
    }

    /** The key may exist again, with another expiry or none. */
    private boolean isStale(final UserTables tables, final int keyLength) {
        final BTree tree = tables.treeById(row.getInt(0, LITTLE_ENDIAN));
        return tree == null || !tree.find(row, Integer.BYTES, keyLength, view) ||
            StoredValue.expiryMs(view.head(), 0) != progress.getLong(POSITION_OFFSET, BIG_ENDIAN) ||
            StoredValue.expiryId(view.head(), 0) != progress.getLong(POSITION_OFFSET + Long.BYTES, BIG_ENDIAN);
    }

    private void store() {
        progress.putLong(0, suspects, LITTLE_ENDIAN);
        rows.put(progressKey, 0, KEY_LENGTH, progress, 0, isInPass ? progress.capacity() : POSITION_OFFSET);
        hasProgressRow = true;
    }
}
