package io.cairn.engine.cli;

import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.List;

/**
 * The cells of a row as spreadsheets save them: between separators, in quotes where they hold one, an end of line or a quote, which is doubled then.
 * One thread.
 */
final class Cells {
    /** What stands between cells. */
    enum Separator {
        /** A tab. */
        TAB('\t'),
        /** A comma. */
        COMMA(','),
        /** A semicolon. */
        SEMICOLON(';'),
        /** A tab between key and value, and quotes that are part of them. */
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
    private boolean isOpen;
    private boolean isWhole = true;

    Cells(final Separator separator) {
        this.separator = separator.character();
    }

    /**
     * Takes a line.
     *
     * @param length of it, without its end.
     * @return whether the row is whole; otherwise a cell goes on in the next line.
     */
    boolean add(final byte[] source, final int offset, final int length) {
        if (isWhole) {
            cells.clear();
            cell.reset();
        } else {
            cell.write('\n');
        }
        boolean isFirst = isWhole;
        for (int i = offset; i < offset + length; i++) {
            final byte value = source[i];
            if (value == '"' && (isOpen || isFirst)) {
                final boolean isDoubled = isOpen && i + 1 < offset + length && source[i + 1] == '"';
                if (isDoubled) {
                    cell.write(value);
                    i++;
                } else {
                    isOpen = !isOpen;
                }
                isFirst = false;
            } else if (value == separator && !isOpen) {
                end();
                isFirst = true;
            } else {
                cell.write(value);
                isFirst = false;
            }
        }
        isWhole = !isOpen;
        if (isWhole) {
            end();
        }
        return isWhole;
    }

    private void end() {
        cells.add(cell.toByteArray());
        cell.reset();
    }

    /** @return whether the last row ended. */
    boolean isWhole() {
        return isWhole;
    }

    /** @return how many cells there are, those without content at the end left out. */
    int count() {
        int count = cells.size();
        while (count > 0 && cells.get(count - 1).length == 0) {
            count--;
        }
        return count;
    }

    /** @return the content of a cell, none where there is no such cell. */
    byte[] get(final int number) {
        return number < cells.size() ? cells.get(number) : new byte[0];
    }
}
