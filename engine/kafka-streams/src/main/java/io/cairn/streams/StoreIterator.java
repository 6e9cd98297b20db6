package io.cairn.streams;

import io.cairn.fsm.page.BTreeCursor;
import io.cairn.fsm.page.PageStateException;
import io.cairn.fsm.page.Pin;
import org.apache.kafka.streams.KeyValue;
import org.apache.kafka.streams.errors.InvalidStateStoreException;
import org.apache.kafka.streams.state.KeyValueIterator;

import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.NoSuchElementException;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/**
 * Iterates over a key range in a sequence of tables. Like Kafka's RocksDB iterators, it sees each table as it was when the iterator reached it.
 *
 * <p>Rows are copied in batches under the store's lock. A range that fits in one batch pins no pages. A longer range pins the version that it started
 * on. If {@link PinnedIterators} takes that version away, the iterator pins it again at its next batch, or throws if rows have changed since.
 *
 * <p>Used by one reader at a time. The store's lock guards the pin and the cursor.
 *
 * @param <K> the type of key returned to the caller.
 */
final class StoreIterator<K> implements KeyValueIterator<K, byte[]> {
    private static final int BATCH_ROWS_MIN = 16;
    private static final int BATCH_ROWS_MAX = 256;
    private static final int BATCH_BYTES = 256 << 10;

    private final StorePages pages;
    private final Iterator<Source> sources;
    private final KeyRange range;
    private final boolean isCommitted;
    private final Function<byte[], K> keys;
    private final Deque<KeyValue<K, byte[]>> rows = new ArrayDeque<>(BATCH_ROWS_MIN);
    /** The table being read; null between two tables. */
    private Source source;
    /** The stored key after which the next batch resumes; null before the first batch of a table. */
    private byte[] lastKey;
    private Pin pin;
    /** The {@link StorePages#changeCount} of the version that was pinned last. */
    private long changeCount;
    private BTreeCursor pinnedCursor;
    private int batchRows = BATCH_ROWS_MIN;
    private boolean isClosed;
    private boolean isVersionLost;
    private boolean isFailingWhenStoreCloses;

    /**
     * One table for the iterator to scan.
     *
     * @param values the table that holds the values if {@code table} is an index; otherwise null.
     * @param valueKey maps an index key to the corresponding key in {@code values}.
     */
    record Source(Table table, Table values, UnaryOperator<byte[]> valueKey) {
        Source(final Table table) {
            this(table, null, null);
        }
    }

    /** Creates an iterator that reads lazily. After its store is closed it has no more rows, as Kafka requires of window and session stores. */
    StoreIterator(
        final StorePages pages, final List<Source> sources, final KeyRange range, final boolean isCommitted, final Function<byte[], K> keys) {
        this.pages = pages;
        this.sources = sources.iterator();
        this.range = range;
        this.isCommitted = isCommitted;
        this.keys = keys;
    }

    /** Returns an iterator over the current contents of one table. The iterator throws if it is used after its store is closed. */
    static <K> StoreIterator<K> ofTable(
        final StorePages pages, final Table table, final KeyRange range, final boolean isCommitted, final Function<byte[], K> keys) {
        final StoreIterator<K> iterator = new StoreIterator<>(pages, List.of(new Source(table)), range, isCommitted, keys);
        iterator.isFailingWhenStoreCloses = true;
        iterator.fill();
        return iterator;
    }

    private boolean hasMoreSources() {
        return source != null || sources.hasNext();
    }

    @Override
    public boolean hasNext() {
        if (isClosed) {
            throw closedError(pages.name());
        }
        while (pages.isOpen() && rows.isEmpty() && hasMoreSources()) {
            fill();
        }
        if (!pages.isOpen()) {
            if (isFailingWhenStoreCloses) {
                throw new InvalidStateStoreException("An iterator of store " + pages.name() + " was used after the store was closed");
            }
            return false;
        }
        return !rows.isEmpty();
    }

    static InvalidStateStoreException closedError(final String store) {
        return new InvalidStateStoreException("An iterator of store " + store + " was used after it was closed");
    }

    private void fill() {
        synchronized (pages) {
            if (!pages.isOpen()) {
                return;
            }
            pages.checkReadable();
            if (isVersionLost && changeCount != pages.changeCount(isCommitted)) {
                throw new InvalidStateStoreException("An iterator of store " + pages.name() +
                    " lost its version, because too many others were open: close iterators after use, and read the range again");
            }
            isVersionLost = false;
            if (source == null) {
                source = sources.next();
                lastKey = null;
            }
            final boolean hasMore;
            try {
                hasMore = readBatch();
            } catch (final PageStateException ex) {
                throw pages.fail(ex);
            }
            if (hasMore) {
                if (pin == null) {
                    pin = pages.pin(isCommitted);
                    changeCount = pages.changeCount(isCommitted);
                }
                pages.iterators().onUsed(this);
                batchRows = Math.min(2 * batchRows, BATCH_ROWS_MAX);
            } else {
                unpin();
                source = null;
            }
        }
    }

    /** Copies the next batch of rows. Returns false if the end of the current table was reached. */
    private boolean readBatch() {
        final Pin version = pin == null ? pages.version(isCommitted) : pin;
        final BTreeCursor cursor = pinnedCursor == null ? pages.cursor(source.table, version) : pinnedCursor;
        if (cursor == null) {
            return false;
        }
        pinnedCursor = pin == null ? null : cursor;
        final byte[] resumeKey = lastKey;
        final boolean isForward = range.isForward();
        final TreeScan scan = new TreeScan(
            cursor, resumeKey != null && isForward ? resumeKey : range.from(), resumeKey != null && !isForward ? resumeKey : range.to(), isForward);
        long bytes = 0;
        for (int i = 0; scan.next(); i++) {
            if (i > 0 || !Arrays.equals(scan.key(), resumeKey)) {
                bytes += copyRow(scan, version);
                if (i >= batchRows || bytes >= BATCH_BYTES) {
                    // Clone the key, because the application may modify the array that it receives.
                    lastKey = scan.key().clone();
                    return true;
                }
            }
        }
        return false;
    }

    /** Copies the scan's current row unless it is filtered out. Returns the number of bytes copied. */
    private int copyRow(final TreeScan scan, final Pin version) {
        final byte[] key = range.select().apply(scan.key());
        if (key == null) {
            return 0;
        }
        final byte[] value = source.values == null ? scan.value() : pages.get(source.values, source.valueKey.apply(scan.key()), version);
        rows.add(KeyValue.pair(keys.apply(key), value));
        return key.length + value.length;
    }

    /** Takes the pinned version away before the iterator has finished with it. The caller holds the store's lock. */
    void loseVersion() {
        isVersionLost = true;
        unpin();
    }

    private void unpin() {
        if (pin != null) {
            pin.release();
            pin = null;
            pinnedCursor = null;
            pages.iterators().onReleased(this);
        }
    }

    @Override
    public KeyValue<K, byte[]> next() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return rows.remove();
    }

    @Override
    public K peekNextKey() {
        if (!hasNext()) {
            throw new NoSuchElementException();
        }
        return rows.element().key;
    }

    @Override
    public void close() {
        isClosed = true;
        rows.clear();
        if (source != null) {
            synchronized (pages) {
                unpin();
            }
        }
    }
}
