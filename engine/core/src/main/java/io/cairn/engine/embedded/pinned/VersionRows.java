package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.ReadPositions;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.lang.ref.Cleaner;
import java.lang.ref.Reference;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.Objects;
import java.util.function.Function;

/**
 * Iterates over a range in one pinned version of the state, fetching a page at a time. The version is released at the last row, unless {@link #seek}
 * has been called. If the iterator is abandoned without being closed, a cleaner releases the version and logs a warning.
 */
public final class VersionRows implements RowIterator {

    /** The size of the first page after a seek, which is often followed by few reads. Each later page is four times as large. */
    private static final int SEEK_ROWS = 8;
    /** The size of the first page of a range without an end, whose reader usually stops early. */
    private static final int OPEN_RANGE_ROWS = 16;
    /** The size of the first page of any other range, which is usually read to its end. */
    private static final int BOUNDED_RANGE_ROWS = 128;

    private final long index;
    /** Null if it is unknown. */
    private final StreamPosition position;
    private final KeyRange range;
    /** Fetches the first page of a range. */
    private final Function<KeyRange, KeyValueTable.Page> pages;
    private final Runnable release;
    private Iterator<Row> page;
    /** The part of the range after the current page; null on the last page. */
    private KeyRange remainingRange;
    private long rowsLeft;
    private int pageRows = Integer.MAX_VALUE;
    private boolean hasSought;
    private boolean isReleased;
    private boolean isClosed;

    /** The cleaner's action. It must not reference the iterator, which would then never be collected. */
    private static final class Release implements Runnable {
        private final Version version;
        private final String openingThreadName = Thread.currentThread().getName();
        private volatile boolean isLeaked = true;

        Release(final Version version) {
            this.version = version;
        }

        @Override
        public void run() {
            version.close();
            if (isLeaked) {
                ApiEvents.onIteratorLeaked(openingThreadName, version.index());
            }
        }
    }

    /** Creates an iterator that owns the version. */
    public VersionRows(final Version version, final int tableId, final KeyRange range) {
        this(version, tableId, range, null);
    }

    /** @param first the reply to the {@link #firstScan}, or null if it has yet to be run. */
    private VersionRows(final Version version, final int tableId, final KeyRange range, final KeyValueTable.Page first) {
        this.range = range;
        pageRows = firstPageRows(range);
        index = version.index();
        position = version.position();
        pages = part -> RowReplies.page(VersionScan.query(version, scan(tableId, part)));
        final Release action = new Release(version);
        final Cleaner.Cleanable cleanable = LeakCleaner.SHARED.register(this, action);
        release = () -> {
            action.isLeaked = false;
            cleanable.clean();
        };
        try {
            begin(first);
        } catch (final RuntimeException ex) {
            close();
            throw ex;
        }
    }

    /** Returns the query for the first page of an iterator that owns its version. */
    public static byte[] firstScan(final int tableId, final KeyRange range) {
        return scan(tableId, range.atMost(firstPageRows(range)));
    }

    private static int firstPageRows(final KeyRange range) {
        if (range.limit() != KeyRange.UNLIMITED) {
            return Math.min(range.limit(), BOUNDED_RANGE_ROWS);
        }
        final boolean hasEnd = range.prefix().length > 0 || (range.isReversed() ? range.from() : range.to()).length > 0;
        return hasEnd ? BOUNDED_RANGE_ROWS : OPEN_RANGE_ROWS;
    }

    /** Returns an iterator that begins with the answer to the {@link #firstScan}. It closes the version at once if that has the whole range. */
    public static VersionRows after(final Version version, final int tableId, final KeyRange range, final Version.Answer first) {
        KeyValueTable.Page page = null;
        try {
            if (first.status() != ApplyStatus.OK) {
                throw new KeyValueException(first.status());
            }
            page = RowReplies.page(new KeyValueReplies().wrap(first.body(), 0, first.body().capacity()));
            return page.hasMore() ? new VersionRows(version, tableId, range, page) :
                new VersionRows(version.index(), version.position(), page.rows(), range);
        } finally {
            if (page == null || !page.hasMore()) {
                version.close();
            }
        }
    }

    /** Creates an iterator that borrows a version. It starts with a small page, as a join needs, and can seek even after its last row. */
    public VersionRows(final PinnedReads reads, final int tableId, final KeyRange range) {
        this(reads, range, part -> reads.page(tableId, part));
    }

    /** Returns an iterator that borrows a version, and whose rows have empty values. */
    static VersionRows ofKeys(final PinnedReads reads, final int tableId, final KeyRange range) {
        return new VersionRows(reads, range, part -> reads.pageKeys(tableId, part));
    }

    private VersionRows(final PinnedReads reads, final KeyRange range, final Function<KeyRange, KeyValueTable.Page> pages) {
        this.range = range;
        this.pages = pages;
        index = reads.version().index();
        position = reads.version().position();
        release = () -> { };
        hasSought = true;
        pageRows = SEEK_ROWS;
        begin(null);
    }

    /** Creates an iterator over a small range that has already been read, so no version is pinned. */
    public VersionRows(final long index, final StreamPosition position, final List<Row> rows, final KeyRange range) {
        this.index = index;
        this.position = position;
        this.range = range;
        pages = part -> {
            final KeyBounds bounds = KeyBounds.of(part);
            return new KeyValueTable.Page(rows.stream().filter(row -> bounds.contains(row.key()))
                .map(row -> new Row(row.key().clone(), row.value().clone(), row.expiryMs())).toList(), false);
        };
        release = () -> { };
        begin(null);
    }

    private void begin(final KeyValueTable.Page first) {
        rowsLeft = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        if (first == null) {
            fetch(range);
        } else {
            onPage(range, first);
        }
        if (!page.hasNext()) {
            rowsLeft = 0;
            release.run();
        }
    }

    private void fetch(final KeyRange part) {
        onPage(part, pages.apply(part.atMost((int)Math.min(rowsLeft, pageRows))));
    }

    private void onPage(final KeyRange part, final KeyValueTable.Page fetched) {
        pageRows = (int)Math.min(4L * pageRows, Integer.MAX_VALUE);
        page = fetched.rows().iterator();
        remainingRange = fetched.hasMore() ? part.after(fetched.rows().get(fetched.rows().size() - 1).key()) : null;
        Reference.reachabilityFence(this);
    }

    /** Encodes a scan query at offset 0 and returns its length. */
    static int encodeScan(final ExpandableArrayBuffer query, final int tableId, final KeyRange part) {
        return encodeScan(query, tableId, part, 0);
    }

    /** @param bytesMax the longest reply that the reader can take; 0 for any. */
    static int encodeScan(final ExpandableArrayBuffer query, final int tableId, final KeyRange part, final int bytesMax) {
        final ScanRange scan = new ScanRange().reverse(part.isReversed()).rowsMax(part.limit()).bytesMax(bytesMax);
        wrap(scan.prefix(), part.prefix());
        wrap(scan.from(), part.from());
        wrap(scan.to(), part.to());
        wrap(scan.startAfter(), part.after());
        return new KeyValueCommands().encodeScan(query, 0, tableId, scan);
    }

    private static byte[] scan(final int tableId, final KeyRange part) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = encodeScan(query, tableId, part);
        return Arrays.copyOf(query.byteArray(), length);
    }

    private static void wrap(final Bytes bound, final byte[] value) {
        bound.wrap(new UnsafeBuffer(value), 0, value.length);
    }

    @Override
    public boolean hasNext() {
        requireOpen();
        return rowsLeft > 0 && (page.hasNext() || remainingRange != null);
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
        if (!page.hasNext()) {
            fetch(remainingRange);
        }
        final Row row = page.next();
        rowsLeft--;
        if (!hasNext() && !hasSought) {
            isReleased = true;
            release.run();
        }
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
        hasSought = true;
        pageRows = SEEK_ROWS;
        if (rowsLeft > 0) {
            final KeyBounds all = KeyBounds.of(range);
            final KeyBounds bounds = (range.isReversed() ? all.to(RangeBounds.successor(key)) : all.from(key)).shortened();
            final KeyRange part = KeyRange.between(bounds.low(), bounds.high());
            fetch(range.isReversed() ? part.reversed() : part);
        }
    }

    @Override
    public long index() {
        ReadPositions.add(position);
        return index;
    }

    @Override
    public StreamPosition position() {
        return position != null ? position : RowIterator.super.position();
    }

    @Override
    public void close() {
        isClosed = true;
        release.run();
    }
}
