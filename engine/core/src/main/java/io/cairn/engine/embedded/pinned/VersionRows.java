package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.node.events.ApiEvents;
import io.cairn.engine.transaction.KeyBounds;
import io.cairn.engine.versions.ReadPositions;
import io.cairn.engine.versions.Version;
import io.cairn.engine.versions.VersionScan;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueCommands;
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

    public VersionRows(final Version version, final int tableId, final KeyRange range) {
        this.range = range;
        index = version.index();
        position = version.position();
        pages = part -> query(version, tableId, part);
        final Release action = new Release(version);
        final Cleaner.Cleanable cleanable = LeakCleaner.SHARED.register(this, action);
        release = () -> {
            action.isLeaked = false;
            cleanable.clean();
        };
        try {
            begin();
        } catch (final RuntimeException ex) {
            close();
            throw ex;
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
        begin();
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
        begin();
    }

    private void begin() {
        rowsLeft = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        fetch(range);
        if (!page.hasNext()) {
            rowsLeft = 0;
            release.run();
        }
    }

    private void fetch(final KeyRange part) {
        final KeyValueTable.Page fetched = pages.apply(part.atMost((int)Math.min(rowsLeft, pageRows)));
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

    private static KeyValueTable.Page query(final Version version, final int tableId, final KeyRange part) {
        final ExpandableArrayBuffer query = new ExpandableArrayBuffer();
        final int length = encodeScan(query, tableId, part);
        return RowReplies.page(VersionScan.query(version, Arrays.copyOf(query.byteArray(), length)));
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
