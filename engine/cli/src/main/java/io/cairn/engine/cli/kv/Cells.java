package io.cairn.engine.cli.kv;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * Parses CSV or TSV rows as spreadsheets save them. A cell is quoted if it contains a separator, a line break or a quote, and quotes inside it are
 * doubled. Not thread-safe.
 */
final class Cells {
    /** The character that separates cells. */
    enum Separator {
        TAB('\t'),
        COMMA(','),
        SEMICOLON(';'),
        /** Disables cell parsing: a tab separates key and value, and quotes are ordinary data. */
        NONE('\t');

        private final char character;

        Separator(final char character) {
            this.character = character;
        }

        char character() {
            return character;
        }
    }

    private final char separator;
    private final List<byte[]> cells = new ArrayList<>(4);
    private final ByteArrayOutputStream cell = new ByteArrayOutputStream();
    private boolean isInQuotes;
    private boolean isRowComplete = true;

    Cells(final Separator separator) {
        this.separator = separator.character();
    }

    /** Parses one line, given without its terminator. Returns true if the row is complete, or false if a quoted cell continues on the next line. */
    boolean add(final byte[] source, final int offset, final int length) {
        if (isRowComplete) {
            cells.clear();
            cell.reset();
        } else {
            cell.write('\n');
        }
        boolean isFirst = isRowComplete;
        for (int i = offset; i < offset + length; i++) {
            final byte value = source[i];
            if (value == '"' && (isInQuotes || isFirst)) {
                final boolean isDoubled = isInQuotes && i + 1 < offset + length && source[i + 1] == '"';
                if (isDoubled) {
                    cell.write(value);
                    i++;
                } else {
                    isInQuotes = !isInQuotes;
                }
                isFirst = false;
            } else if (value == separator && !isInQuotes) {
                end();
                isFirst = true;
            } else {
                cell.write(value);
                isFirst = false;
            }
        }
        isRowComplete = !isInQuotes;
        if (isRowComplete) {
            end();
        }
        return isRowComplete;
    }

    private void end() {
        cells.add(cell.toByteArray());
        cell.reset();
    }

    /** Returns true if the row has a separator outside quotes. */
    boolean hasSeparator() {
        return cells.size() > 1;
    }

    /** Returns true if the last row is complete, meaning that no quoted cell is still open. */
    boolean isRowComplete() {
        return isRowComplete;
    }

    /** Returns the number of cells in the row, ignoring trailing empty cells. */
    int count() {
        int count = cells.size();
        while (count > 0 && cells.get(count - 1).length == 0) {
            count--;
        }
        return count;
    }

    /** Returns the contents of a cell, or an empty array if the row has no such cell. */
    byte[] get(final int number) {
        return number < cells.size() ? cells.get(number) : new byte[0];
    }
}
