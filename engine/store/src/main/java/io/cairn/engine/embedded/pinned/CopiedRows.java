package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;

import java.util.List;

/** Supplies the rows of a range that has been read whole. */
final class CopiedRows implements RowSource {
    /** In the direction of the range. */
    private final List<Row> rows;
    private int next;

    CopiedRows(final List<Row> rows) {
        this.rows = rows;
    }

    /** A seek moves only the start of the range, so all rows after the first within the bounds are within them too. */
    @Override
    public void seek(final KeyBounds bounds, final long rowsLeft) {
        next = 0;
        while (hasNext() && !bounds.contains(rows.get(next).key())) {
            next++;
        }
    }

    @Override
    public boolean hasNext() {
        return next < rows.size();
    }

    /** Returns a copy, because a seek may bring a row back after its caller has changed the arrays. */
    @Override
    public Row next(final long rowsLeft) {
        final Row row = rows.get(next++);
        return new Row(row.key().clone(), row.value().clone(), row.expiryMs());
    }
}
