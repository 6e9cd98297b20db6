package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.ReadPositions;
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
    private final Version version;
    private final KeyRange range;
    private final RowSource source;
    /** Null if the iterator has no version to release. */
    private final VersionRelease release;
    private long rowsLeft;
    /** True if a seek may follow the last row. */
    private boolean staysOpen;
    private boolean isReleased;
    private boolean isClosed;

    private VersionRows(final Version version, final KeyRange range, final RowSource source, final boolean ownsVersion) {
        this.version = version;
        this.range = range;
        this.source = source;
        rowsLeft = !source.hasNext() ? 0 : range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        release = ownsVersion ? new VersionRelease(this, version) : null;
        if (rowsLeft == 0) {
            releaseVersion();
        }
    }

    /** Returns an iterator that owns the version, which is closed if this throws. */
    public static RowIterator owning(final Version version, final int tableId, final KeyRange range) {
        return owning(version, tableId, range, null);
    }

    /** Returns the query for the first page of an iterator that owns its version. */
    public static byte[] firstScan(final int tableId, final KeyRange range) {
        return RangeQueries.scan(tableId, range.atMost(PagedRows.firstPageRows(range)));
    }

    /** @param answer that to the {@link #firstScan}, or null if it has not been run. If it has the whole range, the version is closed at once. */
    public static RowIterator owning(final Version version, final int tableId, final KeyRange range, final Version.Answer answer) {
        try {
            final Page first = answer == null ? null : pageOf(answer);
            if (first != null && !first.hasMore()) {
                version.close();
                return new VersionRows(version, range, new PagedRows(part -> within(first, part), range, Integer.MAX_VALUE, null), false);
            }
            final Function<KeyRange, Page> pages = part -> pageOf(version.query(RangeQueries.scan(tableId, part)));
            final int firstRows = PagedRows.firstPageRows(range);
            final RowSource source =
                first == null ? ViewRows.open(version, tableId, range, pages, firstRows) : new PagedRows(pages, range, firstRows, first);
            return new VersionRows(version, range, source, true);
        } catch (final Throwable ex) {
            version.close();
            throw ex;
        }
    }

    /** Returns an iterator that borrows a version. It can seek even after its last row, and starts with a small page, as a join needs. */
    public static RowIterator borrowing(final PinnedReads reads, final int tableId, final KeyRange range) {
        return borrowing(reads, range, ViewRows.open(reads.version(), tableId, range, part -> reads.page(tableId, part), PagedRows.SEEK_ROWS));
    }

    /** Returns an iterator that borrows a version, and whose rows have empty values. */
    static RowIterator ofKeys(final PinnedReads reads, final int tableId, final KeyRange range) {
        return borrowing(reads, range, new PagedRows(part -> reads.pageKeys(tableId, part), range, PagedRows.SEEK_ROWS, null));
    }

    private static RowIterator borrowing(final PinnedReads reads, final KeyRange range, final RowSource source) {
        final VersionRows rows = new VersionRows(reads.version(), range, source, false);
        rows.staysOpen = true;
        return rows;
    }

    private static Page pageOf(final Version.Answer answer) {
        if (answer.status() != ApplyStatus.OK) {
            throw new KeyValueException(answer.status());
        }
        return RowReplies.page(new KeyValueReplies().wrap(answer.body(), 0, answer.body().capacity()));
    }

    /** Returns copies, because a seek may bring a row back after its caller has changed the arrays. */
    private static Page within(final Page whole, final KeyRange part) {
        final KeyBounds bounds = KeyBounds.of(part);
        return new Page(whole.rows().stream().filter(row -> bounds.contains(row.key()))
            .map(row -> new Row(row.key().clone(), row.value().clone(), row.expiryMs())).toList(), false);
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
        ReadPositions.add(version.position());
        return version.index();
    }

    @Override
    public StreamPosition position() {
        return version.position() != null ? version.position() : RowIterator.super.position();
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
