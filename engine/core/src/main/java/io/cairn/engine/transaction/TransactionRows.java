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
 * rows are fetched in pages, but a row and the gap before it become conditions only when the merge reaches them.
 */
final class TransactionRows implements RowIterator {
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
    private ReadSet.ScannedRange scanned;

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
        final List<Transaction.Entry> entries = new ArrayList<>();
        for (Row row = peek(); row != null; row = peek()) {
            pass(row);
            entries.add(new Transaction.Entry(row.key().clone(), row.value().clone()));
        }
        close();
        return Collections.unmodifiableList(entries);
    }

    @Override
    public boolean hasNext() {
        return peek() != null;
    }

    @Override
    public Row next() {
        final Row row = peek();
        if (row == null) {
            throw new NoSuchElementException("there are no more rows");
        }
        pass(row);
        return new Row(row.key().clone(), row.value().clone(), row.expiryMs());
    }

    private void pass(final Row row) {
        unreturned = row == reached ? unread : after(unreturned, row.key(), false);
        reached = row == reached ? null : reached;
        rowsLeft--;
    }

    private void requireOpen() {
        if (isClosed) {
            throw new IllegalStateException("the iterator is closed");
        }
        transaction.checkActive();
    }

    private Row peek() {
        requireOpen();
        if (rowsLeft == 0) {
            return null;
        }
        final Row own = writes.firstPut(unreturned, isReversed);
        if (reached == null || writes.contains(reached.key())) {
            reached = reachStoredBefore(own);
        }
        return reached != null && precedes(reached.key(), own) ? reached : own;
    }

    /** Reads up to the first stored row that no write hides, and returns it. Returns null if the own put, or the end, comes first. */
    private Row reachStoredBefore(final Row own) {
        byte[] firstHidden = null;
        byte[] lastHidden = null;
        long hiddenCount = 0;
        Row found = null;
        while (found == null && !(own == null ? unread : before(unread, own.key(), false)).isEmpty()) {
            final Row row = peekStored();
            if (row != null && precedes(row.key(), own)) {
                if (readStored(row)) {
                    found = row;
                } else {
                    firstHidden = firstHidden == null ? row.key() : firstHidden;
                    lastHidden = row.key();
                    hiddenCount++;
                }
            } else if (own != null && section.contains(own.key())) {
                cover(before(section, own.key(), false), 0);
                unread = after(unread, own.key(), true);
            } else {
                cover(section, 0);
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

    /** Takes the next row of the page, and returns true if it is visible. A hidden one is a condition too, because the range's count includes it. */
    private boolean readStored(final Row row) {
        final boolean isVisible = !writes.contains(row.key());
        pageOffset++;
        unread = after(unread, row.key(), false);
        if (reads != null) {
            reads.add(row.key(), row, isVisible && !isScan);
            cover(isReversed ? new KeyBounds(unread.high(), section.high()) : new KeyBounds(section.low(), unread.low()), 1);
        }
        return isVisible;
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
            final long grown = isVoid ? Math.min(rowsLeft, FIRST_PAGE_ROWS) : Math.min((long)PAGE_GROWTH * pageRows, PAGE_ROWS_MAX);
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

    private void cover(final KeyBounds covered, final int moreRows) {
        if (reads != null && !covered.isEmpty()) {
            if (scanned == null) {
                scanned = reads.beginScan(requested);
            }
            scanned.extend(covered, moreRows);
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

    private boolean precedes(final byte[] key, final Row own) {
        return own == null || (isReversed ? Arrays.compareUnsigned(own.key(), key) : Arrays.compareUnsigned(key, own.key())) < 0;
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
        beginSection(KeyBounds.NONE);
    }
}
