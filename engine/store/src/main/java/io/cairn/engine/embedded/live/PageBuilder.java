package io.cairn.engine.embedded.live;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.fsm.KeyValueReplies;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;

/** Builds one page of a scan by merging the tree's rows with the puts in the write buffer, up to the row and byte limits. Not thread-safe. */
final class PageBuilder {
    static final byte[] NO_VALUE = new byte[0];

    private final NavigableMap<byte[], byte[]> buffered;
    private final boolean hasValues;
    private final boolean isReversed;
    private final int rowsMax;
    private final int bytesMax;
    private final List<Row> rows;
    private Map.Entry<byte[], byte[]> nextBuffered;
    private long length = KeyValueReplies.ROWS_HEADER;
    private boolean hasMore;

    /** @param buffered the puts in the range that are newer than the tree; the builder removes them from this map. */
    PageBuilder(final KeyRange range, final NavigableMap<byte[], byte[]> buffered, final int bytesMax, final boolean hasValues) {
        this.hasValues = hasValues;
        this.buffered = buffered;
        this.bytesMax = bytesMax;
        isReversed = range.isReversed();
        rowsMax = range.limit() == KeyRange.UNLIMITED ? Integer.MAX_VALUE : range.limit();
        rows = new ArrayList<>(Math.min(rowsMax, 64));
        nextBuffered = pollBuffered();
    }

    /** Adds the tree's next row, after any buffered puts that precede it. Returns false once the page is full. */
    boolean add(final Row row) {
        while (nextBuffered != null) {
            final int order = Arrays.compareUnsigned(nextBuffered.getKey(), row.key());
            if (isReversed ? order < 0 : order > 0) {
                break;
            }
            if (!appendBuffered() || order == 0) {
                return !hasMore;
            }
        }
        return append(row);
    }

    /** Returns true if the page has reached its limit of rows, so that it will take no other. */
    boolean hasAllRows() {
        return rows.size() == rowsMax;
    }

    /** Adds the remaining buffered puts and returns the page. Call after the tree's last row, or once the page is full. */
    Page build() {
        while (nextBuffered != null && !hasMore) {
            appendBuffered();
        }
        return new Page(rows, hasMore);
    }

    private boolean appendBuffered() {
        final Map.Entry<byte[], byte[]> put = nextBuffered;
        nextBuffered = pollBuffered();
        return append(new Row(put.getKey(), hasValues ? put.getValue() : NO_VALUE, Long.MAX_VALUE));
    }

    private Map.Entry<byte[], byte[]> pollBuffered() {
        return isReversed ? buffered.pollLastEntry() : buffered.pollFirstEntry();
    }

    private boolean append(final Row row) {
        length += KeyValueReplies.ROW_HEADER + row.key().length + row.value().length;
        hasMore = rows.size() == rowsMax || length > bytesMax;
        if (!hasMore) {
            rows.add(row);
        }
        return !hasMore;
    }
}
