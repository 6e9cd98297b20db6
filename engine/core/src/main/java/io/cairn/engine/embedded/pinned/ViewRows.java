package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.Version;

import java.util.function.Function;

/** Supplies the rows of a local version from a {@link ViewCursor}, and by queries while that is broken. */
final class ViewRows implements RowSource {
    private final Function<KeyRange, Page> pages;
    private final boolean isReversed;
    private final ViewCursor cursor;
    /** Reads what the cursor has left unread; null until that has broken, and after a seek. */
    private PagedRows queried;

    private ViewRows(final Function<KeyRange, Page> pages, final boolean isReversed, final ViewCursor cursor) {
        this.pages = pages;
        this.isReversed = isReversed;
        this.cursor = cursor;
    }

    /**
     * Returns a source of this kind if the version allows it, and otherwise one that only queries.
     *
     * @param pages fetches the first page of a range by a query, with the errors that the iterator should throw.
     */
    static RowSource open(
        final Version version, final int tableId, final KeyRange range, final Function<KeyRange, Page> pages, final int firstRows) {
        final ViewCursor cursor = ViewCursor.open(version, tableId, range, true);
        return cursor == null ? new PagedRows(pages, range, firstRows, null) : new ViewRows(pages, range.isReversed(), cursor);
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
            queried = new PagedRows(pages, cursor.unread().toRange(isReversed), PagedRows.SEEK_ROWS, null);
        }
        return queried;
    }
}
