package io.cairn.engine.embedded.pinned;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.transaction.KeyBounds;

/** Supplies the rows of a {@link VersionRows}, whose limit it gets only as a hint. Not thread-safe. */
interface RowSource {
    /** Moves to the first row within the bounds, in the direction of the range. */
    void seek(KeyBounds bounds, long rowsLeft);

    boolean hasNext();

    Row next(long rowsLeft);
}
