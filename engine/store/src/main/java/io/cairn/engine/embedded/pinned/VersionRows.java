package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.Version;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.key.RangeBounds;

import java.lang.ref.Reference;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Function;

/**
 * Iterates over a range in one pinned version of the state. A version that it owns is released at the last row, unless {@link #seek} has been called.
 * If the iterator is abandoned without being closed, a cleaner releases that version and logs a warning.
 */
public final class VersionRows implements RowIterator {
    private final long index;
    /** Null if it is unknown. */
    private final StreamPosition position;
    private final KeyRange range;
    private final RowSource source;
    /** Null if the iterator has no version to release. */
    private final VersionRelease release;
    private long rowsLeft;
    /** True if a seek may follow the last row. */
    private boolean staysOpen;
    private boolean isReleased;
    private boolean isClosed;

    /** @param owned the version to release, or null. */
    private VersionRows(final long index, final StreamPosition position, final KeyRange range, final RowSource source, final Version owned) {
        this.index = index;
        this.position = position;
        this.range = range;
        this.source = source;
        rowsLeft = !source.hasNext() ? 0 : range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        release = owned == null ? null : new VersionRelease(this, owned);
        if (rowsLeft == 0) {
            releaseVersion();
        }
    }

    /** Returns an iterator that owns the version, which is closed if this throws. */
    public static RowIterator owning(final Version version, final int tableId, final KeyRange range) {
        return owning(version, tableId, range, true, null);
    }

    /**
     * Returns the query for the first page of an iterator that owns its version.
     *
     * @param mayStopEarly true for a stream that may want only its first rows, whatever its range.
     */
    public static byte[] firstScan(final int tableId, final KeyRange range, final boolean withValues, final boolean mayStopEarly) {
        return RangeQueries.scan(tableId, range.atMost(PagedRows.firstPageRows(range, mayStopEarly)), withValues);
    }

    /**
     * If the first page has the whole range, the version is closed at once. A short iterator that is abandoned then holds no pages.
     *
     * @param answer that to the {@link #firstScan}, or null if it has not been run.
     */
    public static RowIterator owning(
        final Version version, final int tableId, final KeyRange range, final boolean withValues, final Version.Answer answer) {
        try {
            final ViewCursor cursor = answer == null ? ViewCursor.open(version, tableId, range, withValues) : null;
            final Page first = answer != null ? pageOf(answer) : cursor != null ? cursor.pageIfShort(range.rowsMax()) : null;
            if (first != null && !first.hasMore()) {
                version.close();
                return copied(version.index(), version.position(), first, range);
            }
            final Function<KeyRange, Page> pages = part -> pageOf(version.query(RangeQueries.scan(tableId, part, withValues)));
            final int firstRows = answer != null ? first.rows().size() : PagedRows.firstPageRows(range, false);
            final RowSource source = ViewRows.open(cursor, first, range, pages, firstRows);
            return new VersionRows(version.index(), version.position(), range, source, version);
        } catch (final Throwable ex) {
            version.close();
            throw ex;
        }
    }

    /** Returns an iterator over a page that has the whole range. It needs no version. */
    public static RowIterator copied(final long index, final StreamPosition position, final Page whole, final KeyRange range) {
        return new VersionRows(index, position, range, new CopiedRows(whole.rows()), null);
    }

    /** Returns an iterator without a version, which gets the rows after its first page from a function. */
    public static RowIterator paged(final long index, final Page first, final KeyRange range, final Function<KeyRange, Page> pages) {
        return new VersionRows(index, null, range, new PagedRows(pages, range, first.rows().size(), first), null);
    }

    /** Returns an iterator that borrows a version. It can seek even after its last row, and starts with a small page, as a join needs. */
    public static RowIterator borrowing(final PinnedReads reads, final int tableId, final KeyRange range) {
        final ViewCursor cursor = ViewCursor.open(reads.version(), tableId, range, true);
        return borrowing(reads, range, ViewRows.open(cursor, null, range, part -> reads.page(tableId, part), PagedRows.SEEK_ROWS));
    }

    /** Returns an iterator that borrows a version, and whose rows have empty values. */
    static RowIterator ofKeys(final PinnedReads reads, final int tableId, final KeyRange range) {
        return borrowing(reads, range, new PagedRows(part -> reads.pageKeys(tableId, part), range, PagedRows.SEEK_ROWS, null));
    }

    private static RowIterator borrowing(final PinnedReads reads, final KeyRange range, final RowSource source) {
        final VersionRows rows = new VersionRows(reads.version().index(), reads.version().position(), range, source, null);
        rows.staysOpen = true;
        return rows;
    }

    private static Page pageOf(final Version.Answer answer) {
        if (answer.status() != ApplyStatus.OK) {
            throw new KeyValueException(answer.status());
        }
        return RowReplies.page(new KeyValueReplies().wrap(answer.body(), 0, answer.body().capacity()));
    }

    @Override
    public boolean hasNext() {
        requireOpen();
        return rowsLeft > 0 && source.hasNext();
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the iterator is closed");
        }
    }

    @Override
    public Row next() {
        if (!hasNext()) {
            throw new NoSuchElementException("there are no more rows");
        }
        final Row row = source.next(rowsLeft);
        rowsLeft--;
        if (!staysOpen && !hasNext()) {
            isReleased = true;
            releaseVersion();
        }
        Reference.reachabilityFence(this);
        return row;
    }

    @Override
    public void seek(final byte[] key) {
        Objects.requireNonNull(key, "key");
        requireOpen();
        if (isReleased) {
            throw new IllegalStateException(
                "the iterator released its state at the last row: seek once before that to keep it until close(), or open a new iterator");
        }
        staysOpen = true;
        if (rowsLeft > 0) {
            final KeyBounds all = KeyBounds.of(range);
            source.seek(range.isReversed() ? all.to(RangeBounds.successor(key)) : all.from(key.clone()), rowsLeft);
        }
        Reference.reachabilityFence(this);
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public StreamPosition position() {
        return position != null ? position : RowIterator.super.position();
    }

    @Override
    public void close() {
        isClosed = true;
        releaseVersion();
    }

    private void releaseVersion() {
        if (release != null) {
            release.close();
        }
        Reference.reachabilityFence(this);
    }
}
