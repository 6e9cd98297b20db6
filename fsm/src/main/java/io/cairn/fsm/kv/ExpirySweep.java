package io.cairn.fsm.kv;

import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.page.BTree;
import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.ValueView;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.BIG_ENDIAN;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Removes the stale {@link ExpiryIndex} rows that range deletes and dropped tables leave, from feature level 2 on. Those operations do not read the
 * keys that they remove, so they only add the number of keys to a count of possibly stale rows ("suspects"). When that count reaches a quarter of the
 * index, a pass checks every row, a few per tick. Each removed key therefore costs at most four lookups, and less than a quarter of the rows are
 * stale between passes.
 *
 * <p>A pass runs from the latest expiry time to the earliest, moving away from the rows that writers add. Its progress is replicated in the last row
 * of the index, so a member that restarts or installs a snapshot continues at the same position as the others:
 *
 * <pre>
 *   key   | i64 2^63 - 1 | i64 0 |
 *   value | i64 suspects, little-endian | key of the last row checked, only during a pass |
 * </pre>
 *
 * <p>A non-empty index without this progress row was written below level 2 and gets one pass. Owned by the Applier thread.
 */
public final class ExpirySweep {
    private static final int ROWS_PER_STALE_ROW = 4;
    private static final int KEY_LENGTH = ExpiryIndex.ROW_KEY_LENGTH;
    private static final int POSITION_OFFSET = Long.BYTES;

    private final BTree rows;
    private final BTreeCursor cursor;
    private final ValueView view = new ValueView();
    private final UnsafeBuffer progressKey = new UnsafeBuffer(new byte[KEY_LENGTH]);
    private final UnsafeBuffer progress = new UnsafeBuffer(new byte[POSITION_OFFSET + KEY_LENGTH]);
    private final UnsafeBuffer row = new UnsafeBuffer(0, 0);
    private boolean hasProgressRow;
    private boolean isInPass;
    private long staleRowsMax;
    /**
     * True if the last applied entry's feature level enables the sweep. After a restore it is false until the next entry, which only delays the
     * request for ticks.
     */
    private boolean isEnabled;

    ExpirySweep(final BTree rows) {
        this.rows = rows;
        cursor = rows.cursor();
        progressKey.putLong(0, Long.MAX_VALUE, BIG_ENDIAN);
        final int length = rows.get(progressKey, 0, KEY_LENGTH, progress, 0, progress.capacity());
        hasProgressRow = length >= 0;
        isInPass = length == progress.capacity();
        staleRowsMax = hasProgressRow ? progress.getLong(0, LITTLE_ENDIAN) : 0;
    }

    /** Enables or disables the sweep according to the entry's feature level. Must be called before the entry has any other effect. */
    public void onEntry(final LogEntry entry) {
        isEnabled = ReplayRules.sweepsExpiries(entry.featureLevel());
    }

    /** Returns the number of rows in the expiry index, excluding the progress row. */
    long rowCount() {
        return rows.size() - (hasProgressRow ? 1 : 0);
    }

    /** Returns true if a sweep pass is in progress or should start at the next tick. */
    public boolean isDue() {
        if (!isEnabled || rowCount() <= 0) {
            return false;
        }
        return !hasProgressRow || isInPass || staleRowsMax * ROWS_PER_STALE_ROW >= rowCount();
    }

    /** Called before a row is added to the expiry index. Resets the sweep if the index is empty, since it then has no stale rows. */
    void beforeAdd() {
        final boolean isReset = hasProgressRow && !isInPass && staleRowsMax == 0;
        if (isEnabled && rowCount() == 0 && !isReset) {
            isInPass = false;
            staleRowsMax = 0;
            store();
        }
    }

    /** Records that {@code keys} keys were deleted without removing their expiry index rows, which may now be stale. */
    public void onKeysDeleted(final long keys) {
        if (isEnabled && hasProgressRow && keys > 0 && rowCount() > 0) {
            staleRowsMax = Math.min(staleRowsMax + keys, rowCount());
            store();
        }
    }

    /** Starts or continues a pass if one is due. Checks at most as many rows as one log entry may evict. */
    public void tick(final UserTables tables) {
        if (!isDue()) {
            return;
        }
        if (!isInPass) {
            isInPass = true;
            staleRowsMax = 0;
            progress.putBytes(POSITION_OFFSET, progressKey, 0, KEY_LENGTH);
        }
        int keyBytes = 0;
        for (int i = 0; isInPass && i < Limits.EXPIRIES_PER_ENTRY_MAX && keyBytes < Limits.EXPIRED_KEY_BYTES_PER_ENTRY; i++) {
            isInPass = cursor.seekBefore(progress, POSITION_OFFSET, KEY_LENGTH);
            if (isInPass) {
                cursor.copyKey(progress, POSITION_OFFSET);
                final int keyLength = cursor.copyValue(row(), 0, row.capacity()) - Integer.BYTES;
                keyBytes += keyLength;
                if (isStale(tables, keyLength)) {
                    rows.remove(progress, POSITION_OFFSET, KEY_LENGTH);
                }
            }
        }
        store();
    }

    /** Returns true if the current index row is stale: its key no longer exists, or has been rewritten with a different expiry or none. */
    private boolean isStale(final UserTables tables, final int keyLength) {
        final BTree tree = tables.treeById(row.getInt(0, LITTLE_ENDIAN));
        return tree == null || !tree.find(row, Integer.BYTES, keyLength, view) ||
            StoredValue.expiryMs(view.head(), 0) != progress.getLong(POSITION_OFFSET, BIG_ENDIAN) ||
            StoredValue.expiryId(view.head(), 0) != progress.getLong(POSITION_OFFSET + Long.BYTES, BIG_ENDIAN);
    }

    private void store() {
        progress.putLong(0, staleRowsMax, LITTLE_ENDIAN);
        rows.put(progressKey, 0, KEY_LENGTH, progress, 0, isInPass ? progress.capacity() : POSITION_OFFSET);
        hasProgressRow = true;
    }

    /** Allocates the buffer at its first use, which a store without expiries never makes. */
    private UnsafeBuffer row() {
        if (row.capacity() == 0) {
            row.wrap(new byte[Integer.BYTES + Limits.KEY_BYTES_MAX]);
        }
        return row;
    }
}
