package io.cairn.fsm;

import io.cairn.fsm.kv.ReadTable;
import io.cairn.fsm.page.BTreeCursor;

/**
 * The cursors of one table of a {@link ReadView}. Each belongs to a {@link ScanRange} object, so a program that reuses its ranges also reuses its
 * cursors, and scans of different ranges do not disturb each other. Not thread-safe.
 */
final class ViewCursors {
    private static final int KEPT_MAX = 16;

    private final ReadView view;
    /** Null if the table does not exist. */
    private final ReadTable table;
    private final ScanRange[] ranges = new ScanRange[KEPT_MAX];
    private final ScanCursor[] cursors = new ScanCursor[KEPT_MAX];
    private final BTreeCursor[] treeCursors = new BTreeCursor[KEPT_MAX];
    private int oldest;

    ViewCursors(final ReadView view, final ReadTable table) {
        this.view = view;
        this.table = table;
    }

    ScanCursor begin(final ScanRange range) {
        int slot = 0;
        while (slot < KEPT_MAX && ranges[slot] != range) {
            slot++;
        }
        if (slot == KEPT_MAX) {
            slot = replaceOldest(range);
        } else if (!cursors[slot].isEnded()) {
            cursors[slot] = cursors[slot].supersede();
        }
        return cursors[slot].begin(treeCursors[slot], range, view.logTimeMs());
    }

    /** If the oldest scan has not ended, it keeps its buffers and can go on. */
    private int replaceOldest(final ScanRange range) {
        final int slot = oldest;
        oldest = (oldest + 1) % KEPT_MAX;
        if (cursors[slot] != null && cursors[slot].isEnded()) {
            cursors[slot] = cursors[slot].supersede();
        } else {
            treeCursors[slot] = table == null ? null : table.newCursor();
            cursors[slot] = new ScanCursor(view);
        }
        ranges[slot] = range;
        return slot;
    }
}
