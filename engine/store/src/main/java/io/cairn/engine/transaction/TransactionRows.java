package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.RowIterator;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.transaction.port.Reads;
import io.cairn.engine.transaction.port.Table;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.NoSuchElementException;
import java.util.Objects;

/**
 * Merges the stored rows of a range with the writes of a transaction. It looks the writes up at each step, and so sees those made meanwhile. Stored
 * rows are fetched in pages, but a row and the gap before it become conditions only when the merge reaches them. The application gets
 * the arrays of the page, so nothing here refers to those of a row that was returned.
 */
final class TransactionRows implements RowIterator {
    /** Many iterators take only a row or a few, and a local page costs little beyond its rows. */
    private static final int FIRST_LOCAL_PAGE_ROWS = 4;
    private static final int FIRST_PAGE_ROWS = 16;
    private static final int PAGE_ROWS_MAX = 1_024;
    private static final int PAGE_GROWTH = 4;
    /** Fewer hidden rows in a row are cheaper to read again than to skip, which takes another query. */
    private static final int HIDDEN_ROWS_MIN = 16;

    private final OptimisticTransaction transaction;
    private final Table table;
    private final WriteSet writes;
    /** Null if the reads are unchecked. */
    private final ReadSet reads;
    private final HiddenRanges hidden;
    private final KeyBounds requested;
    private final boolean isReversed;
    private long rowsLeft;
    /** True for a scan, which wants all rows and no expiries. */
    private boolean isScan;
    private boolean isClosed;
    /** The one source of all unchecked pages; null if each takes its own. */
    private Reads uncheckedSource;

    /** The keys after the last returned row. */
    private KeyBounds unreturned;
    /** The keys whose stored rows the merge has not reached. */
    private KeyBounds unread;
    /** A stored row that was reached but not returned, or null. */
    private Row reached;

    /** The keys from the last seek or skip to the next hidden range, or to the end. What is read of them is one condition. */
    private KeyBounds section;
    /** The first and last key of the hidden range that ends the section, or null. */
    private Map.Entry<byte[], byte[]> nextHidden;
    /** Null until a part of the section is read. */
    private ScannedRange scanned;

    /** Null until the section's first fetch. */
    private Page page;
    private int pageOffset;
    private int pageRows;
    private long pageMoveCount;

    TransactionRows(
        final OptimisticTransaction transaction,
        final Table table,
        final KeyRange range,
        final WriteSet writes,
        final ReadSet reads,
        final HiddenRanges hidden) {
        transaction.checkActive();
        this.transaction = transaction;
        this.table = table;
        this.writes = writes;
        this.reads = reads;
        this.hidden = hidden;
        requested = KeyBounds.of(Objects.requireNonNull(range, "range"));
        isReversed = range.isReversed();
        rowsLeft = range.limit() == KeyRange.UNLIMITED ? Long.MAX_VALUE : range.limit();
        unreturned = requested;
        beginSection(requested);
    }

    /** Reads all unchecked pages through one source, which can then tell whether they were of one state. */
    TransactionRows from(final Reads source) {
        uncheckedSource = source;
        return this;
    }

    /** Reads all rows, and closes the iterator. */
    List<Transaction.Entry> toEntries() {
        isScan = true;
        final ArrayList<Transaction.Entry> entries = new ArrayList<>();
        Page tried = null;
        for (byte[] key = peek(); key != null; key = peek()) {
            final boolean isStored = isReached(key);
            final Row row = take(key);
            entries.add(new Transaction.Entry(row.key(), row.value()));
            if (isStored && page != tried) {
                tried = page;
                takeRestOfPage(entries);
            }
        }
        close();
        return Collections.unmodifiableList(entries);
    }

    /** Takes the rows that follow a stored one without merging them, unless the transaction has written among them. */
    private void takeRestOfPage(final ArrayList<Transaction.Entry> entries) {
        final List<Row> rows = page.rows();
        final int count = (int)Math.min(rows.size() - pageOffset, rowsLeft);
        if (count == 0 || writes.mayChange(before(unread, rows.get(pageOffset + count - 1).key(), true))) {
            return;
        }
        readThrough(rows.get(pageOffset + count - 1).key());
        unreturned = unread;
        rowsLeft -= count;
        entries.ensureCapacity(entries.size() + count);
        for (int i = 0; i < count; i++) {
            final Row row = rows.get(pageOffset++);
            if (reads != null) {
                reads.addScanned(scanned, row);
            }
            entries.add(new Transaction.Entry(row.key(), row.value()));
        }
    }

    @Override
    public boolean hasNext() {
        return peek() != null;
    }

    @Override
    public Row next() {
        final byte[] key = peek();
        if (key == null) {
            throw new NoSuchElementException("there are no more rows");
        }
        return take(key);
    }

    private boolean isReached(final byte[] key) {
        return reached != null && key == reached.key();
    }

    /** Returns the row of the key that {@link #peek} has just returned, and moves past it. */
    private Row take(final byte[] key) {
        rowsLeft--;
        if (!isReached(key)) {
            unreturned = after(unreturned, key, false);
            return writes.get(key).toRow(key.clone());
        }
        final Row row = reached;
        reached = null;
        unreturned = unread;
        return row;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the iterator is closed");
        }
        transaction.checkActive();
    }

    /** Returns the key of the next row, or null at the end. */
    private byte[] peek() {
        requireOpen();
        if (rowsLeft == 0) {
            return null;
        }
        final byte[] own = writes.firstPut(unreturned, isReversed);
        if (reached == null || writes.contains(reached.key())) {
            reached = reachStoredBefore(own);
        }
        return reached != null && precedes(reached.key(), own) ? reached.key() : own;
    }

    /** Reads up to the first stored row that no write hides, and returns it. Returns null if the own put, or the end, comes first. */
    private Row reachStoredBefore(final byte[] own) {
        byte[] firstHidden = null;
        byte[] lastHidden = null;
        long hiddenCount = 0;
        Row found = null;
        while (found == null && hasUnreadBefore(own)) {
            final Row row = peekStored();
            if (row != null && precedes(row.key(), own)) {
                final KeyBounds deleted = writes.deletedRangeOf(row.key());
                if (deleted != null) {
                    cover(before(section, row.key(), false));
                    beginSection(unread.beyond(deleted, isReversed));
                } else if (readStored(row)) {
                    found = row;
                } else {
                    firstHidden = firstHidden == null ? row.key() : firstHidden;
                    lastHidden = row.key();
                    hiddenCount++;
                }
            } else if (own != null && section.contains(own)) {
                cover(before(section, own, false));
                unread = after(unread, own, true);
            } else {
                cover(section);
                if (nextHidden != null) {
                    firstHidden = firstHidden == null ? nextHidden.getKey() : firstHidden;
                    lastHidden = nextHidden.getValue();
                    hiddenCount += HIDDEN_ROWS_MIN;
                }
                beginSection(nextHidden == null ? KeyBounds.NONE : after(unread, lastHidden, false));
            }
        }
        if (hiddenCount >= HIDDEN_ROWS_MIN) {
            hidden.add(isReversed ? lastHidden : firstHidden, isReversed ? firstHidden : lastHidden);
            if (transaction.isTentative()) {
                transaction.onDiscard(hidden::clear);
            }
        }
        return found;
    }

    private boolean hasUnreadBefore(final byte[] own) {
        if (own == null || isReversed) {
            return !(own == null ? unread : before(unread, own, false)).isEmpty();
        }
        return !unread.isEmpty() && KeyBounds.ORDER.compare(unread.low(), own) < 0;
    }

    /** Takes the next row of the page, and returns true if it is visible. A hidden one is a condition too, because the range's count includes it. */
    private boolean readStored(final Row row) {
        pageOffset++;
        readThrough(row.key());
        if (reads != null) {
            reads.addScanned(scanned, row);
        }
        return !writes.contains(row.key());
    }

    /** Extends the part of the section that has been read to a key of the page. */
    private void readThrough(final byte[] key) {
        unread = after(unread, isReversed ? key.clone() : key, false);
        if (reads != null) {
            cover(isReversed ? new KeyBounds(unread.high(), section.high()) : new KeyBounds(section.low(), unread.low()));
        }
    }

    /** Returns the first unread row of the section, or null. A page is void once the transaction has moved to a later version. */
    private Row peekStored() {
        final boolean isVoid = page == null || pageMoveCount != moveCount();
        final boolean isUsedUp = !isVoid && pageOffset == page.rows().size() && page.hasMore();
        if (isVoid || isUsedUp) {
            final KeyBounds rest = nextHidden == null ? unread : before(unread, nextHidden.getKey(), false);
            if (rest.isEmpty()) {
                return null;
            }
            final int firstRows = isScan || table.isRemote() ? FIRST_PAGE_ROWS : FIRST_LOCAL_PAGE_ROWS;
            final long grown = isVoid ? Math.min(rowsLeft, firstRows) : Math.min((long)PAGE_GROWTH * pageRows, PAGE_ROWS_MAX);
            pageRows = (int)Math.min(isScan ? Math.max(grown, rowsLeft) : grown, Integer.MAX_VALUE);
            final KeyRange part = rest.toRange(isReversed).atMost(pageRows);
            page = source().page(table, part);
            pageOffset = 0;
            pageMoveCount = moveCount();
        }
        return pageOffset < page.rows().size() ? page.rows().get(pageOffset) : null;
    }

    private Reads source() {
        if (reads != null) {
            return transaction.source();
        }
        return uncheckedSource != null ? uncheckedSource : transaction.source().unchecked();
    }

    private long moveCount() {
        return reads == null ? 0 : transaction.source().moveCount();
    }

    private void cover(final KeyBounds covered) {
        if (reads != null && !covered.isEmpty()) {
            if (scanned == null) {
                scanned = reads.beginScan(requested, !isScan);
            }
            scanned.cover(covered);
        }
    }

    private void beginSection(final KeyBounds rest) {
        if (scanned != null) {
            reads.finishScan(scanned);
        }
        scanned = null;
        page = null;
        reached = null;
        unread = rest;
        nextHidden = hidden.first(rest, isReversed);
        section = nextHidden == null ? rest : before(rest, nextHidden.getKey(), false);
    }

    private boolean precedes(final byte[] key, final byte[] own) {
        return own == null || (isReversed ? Arrays.compareUnsigned(own, key) : Arrays.compareUnsigned(key, own)) < 0;
    }

    private KeyBounds before(final KeyBounds bounds, final byte[] key, final boolean isInclusive) {
        return bounds.beside(key, !isReversed, isInclusive);
    }

    private KeyBounds after(final KeyBounds bounds, final byte[] key, final boolean isInclusive) {
        return bounds.beside(key, isReversed, isInclusive);
    }

    @Override
    public void seek(final byte[] key) {
        requireOpen();
        unreturned = after(requested, Objects.requireNonNull(key, "key").clone(), true);
        beginSection(unreturned);
    }

    @Override
    public long index() {
        throw new UnsupportedOperationException("an iterator of a transaction has no log index; use commitIndex() after the commit");
    }

    @Override
    public void close() {
        isClosed = true;
        if (!transaction.isEnded()) {
            beginSection(KeyBounds.NONE);
        }
    }
}
