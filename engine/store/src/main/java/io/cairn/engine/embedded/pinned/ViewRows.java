package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;

import java.util.Collections;
import java.util.Iterator;
import java.util.function.Function;

/** Supplies the rows of a local version from a {@link ViewCursor}, and by queries while that is broken. */
final class ViewRows implements RowSource {
    private final Function<KeyRange, Page> pages;
    private final boolean isReversed;
    private final ViewCursor cursor;
    /** The rows that were taken from the cursor, but not returned yet. */
    private Iterator<Row> taken;
    /** Reads what the cursor has left unread; null until that has broken, and after a seek. */
    private PagedRows queried;

    private ViewRows(final Function<KeyRange, Page> pages, final boolean isReversed, final ViewCursor cursor, final Page first) {
        this.pages = pages;
        this.isReversed = isReversed;
        this.cursor = cursor;
        taken = first == null ? Collections.emptyIterator() : first.rows().iterator();
    }

    /**
     * Returns a source of this kind if there is a cursor that works, and otherwise one that only queries.
     *
     * @param first the rows that the cursor or a query has already returned, or null.
     * @param pages fetches the first page of a range by a query, with the errors that the iterator should throw.
     */
    static RowSource open(
        final ViewCursor cursor, final Page first, final KeyRange range, final Function<KeyRange, Page> pages, final int firstRows) {
        final boolean hasCursor = cursor != null && !cursor.isBroken();
        return hasCursor ? new ViewRows(pages, range.isReversed(), cursor, first) : new PagedRows(pages, range, firstRows, first);
    }

    @Override
    public void seek(final KeyBounds bounds, final long rowsLeft) {
        taken = Collections.emptyIterator();
        queried = null;
        cursor.seek(bounds);
        if (cursor.isBroken()) {
            queried();
        }
    }

    @Override
    public boolean hasNext() {
        return taken.hasNext() || (cursor.isBroken() ? queried().hasNext() : cursor.hasNext());
    }

    @Override
    public Row next(final long rowsLeft) {
        if (taken.hasNext()) {
            return taken.next();
        }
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
