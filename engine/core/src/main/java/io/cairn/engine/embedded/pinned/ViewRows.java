package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.Version;

/** Supplies the rows of a local version from a {@link ViewCursor}, and by queries while that is broken. */
final class ViewRows implements RowSource {
    private final Version version;
    private final int tableId;
    private final boolean isReversed;
    private final ViewCursor cursor;
    /** Reads what the cursor has left unread; null until that has broken, and after a seek. */
    private PagedRows queried;

    private ViewRows(final Version version, final int tableId, final boolean isReversed, final ViewCursor cursor) {
        this.version = version;
        this.tableId = tableId;
        this.isReversed = isReversed;
        this.cursor = cursor;
    }

    /** Returns null if the range must be read by queries. */
    static ViewRows open(final Version version, final int tableId, final KeyRange range) {
        final ViewCursor cursor = ViewCursor.open(version, tableId, range, true);
        return cursor == null ? null : new ViewRows(version, tableId, range.isReversed(), cursor);
    }

    @Override
    public void seek(final KeyBounds bounds, final long rowsLeft) {
        queried = null;
        cursor.seek(bounds);
        if (cursor.isBroken()) {
            queried();
        }
    }

    @Override
    public boolean hasNext() {
        return cursor.isBroken() ? queried().hasNext() : cursor.hasNext();
    }

    @Override
    public Row next(final long rowsLeft) {
        final Row copied = cursor.isBroken() ? null : cursor.next();
        return copied != null ? copied : queried().next(rowsLeft);
    }

    private PagedRows queried() {
        if (queried == null) {
            final PinnedReads reads = PinnedReads.byQueries(version);
            queried = new PagedRows(part -> reads.page(tableId, part), cursor.unread().toRange(isReversed), PagedRows.SEEK_ROWS, null);
        }
        return queried;
    }
}
