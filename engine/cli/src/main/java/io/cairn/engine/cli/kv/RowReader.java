package io.cairn.engine.cli.kv;

import io.cairn.fsm.Bytes;

import java.io.IOException;
import java.util.List;

/** Splits the lines of {@code kv load} into keys and values. Not thread-safe. */
interface RowReader {
    /**
     * Reads the next row. Its key and value are valid until the next call, and are both empty for a blank or skipped line.
     *
     * @return false at the end of the input.
     * @throws IOException if the row cannot be read or is invalid. The message gives the remedy, but not the line's number.
     */
    boolean next(Bytes key, Bytes value) throws IOException;

    /** Returns the number of the last line of the row that was just read, starting at 1. */
    long lineNumber();

    /** Returns the expiry that the line gives the row that was just read. */
    default long expiryMs() {
        return ExpiryColumn.NEVER;
    }

    /** Returns a warning for each kind of row that was valid, but may have been meant otherwise. */
    default List<String> warnings() {
        return List.of();
    }
}
