package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;

import java.util.Iterator;
import java.util.function.Function;

/** Fetches the rows of a version by queries, in pages that grow, so that a reader who stops early has fetched few. */
final class PagedRows implements RowSource {
    /** The size of the first page after a seek, which is often followed by few reads. Each later page is four times as large. */
    static final int SEEK_ROWS = 8;
    /** The size of the first page of a range without an end, whose reader usually stops early. */
    private static final int OPEN_RANGE_ROWS = 16;
    /** The size of the first page of any other range, which is usually read to its end. */
    private static final int BOUNDED_RANGE_ROWS = 128;

    /** Fetches the first page of a range. */
    private final Function<KeyRange, Page> pages;
    private final boolean isReversed;
    private Iterator<Row> page;
    /** The part of the range after the current page; null on the last page. */
    private KeyRange remainingRange;
    private int pageRows;

    /** @param first the first page if it is known, and otherwise null. */
    PagedRows(final Function<KeyRange, Page> pages, final KeyRange range, final int firstRows, final Page first) {
        this.pages = pages;
        isReversed = range.isReversed();
        pageRows = firstRows;
        if (first == null) {
            fetch(range, range.rowsMax());
        } else {
            onPage(range, first);
        }
    }

    /** Returns the size of the first page of an iterator that owns its version. */
    static int firstPageRows(final KeyRange range, final boolean mayStopEarly) {
        if (mayStopEarly) {
            return Math.min(range.rowsMax(), OPEN_RANGE_ROWS);
        }
        if (range.limit() != KeyRange.UNLIMITED) {
            return Math.min(range.limit(), BOUNDED_RANGE_ROWS);
        }
        final boolean hasEnd = range.prefix().length > 0 || (range.isReversed() ? range.from() : range.to()).length > 0;
        return hasEnd ? BOUNDED_RANGE_ROWS : OPEN_RANGE_ROWS;
    }

    @Override
    public void seek(final KeyBounds bounds, final long rowsLeft) {
        pageRows = SEEK_ROWS;
        fetch(bounds.toRange(isReversed), rowsLeft);
    }

    @Override
    public boolean hasNext() {
        return page.hasNext() || remainingRange != null;
    }

    @Override
    public Row next(final long rowsLeft) {
        if (!page.hasNext()) {
            fetch(remainingRange, rowsLeft);
        }
        return page.next();
    }

    private void fetch(final KeyRange part, final long rowsLeft) {
        onPage(part, pages.apply(part.atMost((int)Math.min(rowsLeft, pageRows))));
    }

    private void onPage(final KeyRange part, final Page fetched) {
        pageRows = (int)Math.min(4L * pageRows, Integer.MAX_VALUE);
        page = fetched.rows().iterator();
        remainingRange = fetched.hasMore() ? part.after(fetched.rows().get(fetched.rows().size() - 1).key()) : null;
    }
}
