package io.cairn.engine.cli.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import org.agrona.ExpandableArrayBuffer;
import org.apache.commons.csv.CSVException;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVRecord;

import java.io.IOException;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.Iterator;

/** Reads rows of two cells as spreadsheets save them (RFC 4180), through Commons CSV. */
final class CellRows implements RowReader {
    /** Longer than any row that can be stored, even if it is all doubled quotes. It keeps an open quote from filling the heap. */
    private static final int ROW_BYTES_MAX = 3 * Limits.VALUE_BYTES_CAP;
    private static final String BAD_QUOTES = "a cell begins with a quote, but does not end with one; quote all of it, and double its own quotes";

    private final ByteLines lines;
    private final Separator separator;
    private final Iterator<CSVRecord> records;
    private final ExpandableArrayBuffer keyBuffer = new ExpandableArrayBuffer();
    private final ExpandableArrayBuffer valueBuffer = new ExpandableArrayBuffer();
    private long rowBytes;
    private boolean hasRows;

    CellRows(final ByteLines lines, final Separator separator) throws IOException {
        this.lines = lines;
        this.separator = separator;
        records = CSVFormat.RFC4180.builder().setDelimiter(separator.character()).get().parse(new LineChars()).iterator();
    }

    @Override
    public boolean next(final Bytes key, final Bytes value) throws IOException {
        rowBytes = 0;
        try {
            if (!records.hasNext()) {
                return false;
            }
        } catch (final UncheckedIOException ex) {
            throw ex.getCause() instanceof CSVException ? new IOException(BAD_QUOTES, ex) : ex.getCause();
        }
        final CSVRecord cells = records.next();
        // A spreadsheet adds empty cells up to the last column that was ever used.
        int count = cells.size();
        while (count > 2 && cells.get(count - 1).isEmpty()) {
            count--;
        }
        if (count > 2) {
            throw new IOException("there are " + count + " cells, but only a key and a value can be loaded; remove the others, or quote a value " +
                "that contains the separator");
        }
        // Excel names the separator in a first line such as "sep=;".
        final boolean namesSeparator = lines.lineNumber() == 1 && count == 2 && "sep=".equals(cells.get(0)) && cells.get(1).isEmpty();
        if (namesSeparator || count == 1 && cells.get(0).isBlank()) {
            key.clear();
            value.clear();
            return true;
        }
        wrap(key, keyBuffer, cells.get(0));
        if (count == 1) {
            throw new IOException(separator.describeMissing(key.toArray(), hasRows ? 0 : lines.lineNumber()));
        }
        wrap(value, valueBuffer, cells.get(1));
        hasRows |= !key.isEmpty();
        return true;
    }

    private static void wrap(final Bytes field, final ExpandableArrayBuffer buffer, final String cell) {
        buffer.checkLimit(cell.length());
        final byte[] bytes = buffer.byteArray();
        for (int i = 0; i < cell.length(); i++) {
            bytes[i] = (byte)cell.charAt(i);
        }
        field.wrap(buffer, 0, cell.length());
    }

    /**
     * Gives the parser one character for each byte, so that cells keep their bytes. A read ends with its line, so the current line is always the last
     * one of the parsed row.
     */
    private final class LineChars extends Reader {
        /** Hides a line break that is data from the parser. The cast back to a byte removes it. */
        private static final int DATA = 0x100;

        /** How much of the current line and its line feed has been read; 0 between lines. */
        private int position;

        @Override
        public int read(final char[] target, final int offset, final int length) throws IOException {
            if (position == 0) {
                if (rowBytes > ROW_BYTES_MAX) {
                    throw new IOException(BAD_QUOTES);
                }
                if (!lines.next()) {
                    return -1;
                }
                rowBytes += lines.length() + 1;
            }
            final byte[] line = lines.buffer();
            final int start = lines.offset() + position;
            final int count = Math.min(length, lines.length() - position);
            for (int i = 0; i < count; i++) {
                final int value = line[start + i] & 0xFF;
                target[offset + i] = (char)(value == '\r' || value == '\n' ? value | DATA : value);
            }
            if (count == length) {
                position += count;
                return count;
            }
            target[offset + count] = '\n';
            position = 0;
            return count + 1;
        }

        @Override
        public void close() {
            // The load closes its input.
        }
    }
}
