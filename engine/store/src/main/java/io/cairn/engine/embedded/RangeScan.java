package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.pinned.PinnedReads;
import io.cairn.engine.embedded.pinned.RowReplies;
import io.cairn.engine.transaction.port.ReadSpan;
import io.cairn.fsm.KeyValueReplies;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks for the rows of a range.
 *
 * @param lastKey the key of the last row that has been read; null before the first.
 * @param readCount the number of rows that have been read, which count against the range's limit.
 */
record RangeScan(KeyRange range, boolean withValues, ByteBuffer lastKey, int readCount) implements RowsQuery {
    RangeScan(final KeyRange range, final boolean withValues) {
        this(range, withValues, null, 0);
    }

    KeyRange unread() {
        if (lastKey == null) {
            return range;
        }
        final KeyRange after = range.after(lastKey.array());
        return range.limit() == KeyRange.UNLIMITED ? after : after.atMost(range.limit() - readCount);
    }

    private Part partOf(final Page page) {
        final List<Row> rows = page.rows();
        final int count = readCount + rows.size();
        final boolean isLast = !page.hasMore() || count == range.limit();
        return new Part(rows, isLast ? null : new RangeScan(range, withValues, ByteBuffer.wrap(rows.get(rows.size() - 1).key()), count));
    }

    @Override
    public CompletableFuture<Part> firstPart(final TableReads table, final ReadSpan span) {
        return table.page(unread(), withValues, span).thenApply(this::partOf);
    }

    @Override
    public Part firstPart(final PinnedReads pinned, final int tableId) {
        return partOf(withValues ? pinned.page(tableId, unread()) : pinned.pageKeys(tableId, unread()));
    }

    @Override
    public Call.Request request(final TableReads table) {
        return table.pageRequest(unread(), withValues);
    }

    @Override
    public Part decode(final KeyValueReplies answer) {
        return partOf(RowReplies.page(answer));
    }
}
