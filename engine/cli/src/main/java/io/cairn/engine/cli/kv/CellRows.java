package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.ErrorMessages;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import org.agrona.concurrent.UnsafeBuffer;
import org.apache.commons.csv.CSVException;
import org.apache.commons.csv.CSVFormat;
import org.apache.commons.csv.CSVParser;
import org.apache.commons.csv.CSVRecord;

import java.io.IOException;
import java.io.InputStream;
import java.io.Reader;
import java.io.UncheckedIOException;
import java.util.Iterator;
import java.util.regex.Pattern;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/**
 * Reads rows of two cells as spreadsheets save them (RFC 4180). Commons CSV alone finds the records and counts the lines. It gets one character for
 * each byte, so that cells keep their bytes.
 */
final class CellRows implements RowReader {
    /** Longer than any row that can be stored, even if it is all doubled quotes. An open quote ends here, or where the heap does. */
    private static final int ROW_BYTES_MAX = 3 * Limits.VALUE_BYTES_CAP;
    private static final int BUFFER_BYTES = 8192;
    private static final String BAD_QUOTES = "a cell begins with a quote, but does not end with one; quote all of it, and double its own quotes";
    private static final String UTF_8_MARK = "\u00EF\u00BB\u00BF";
    private static final Pattern SEPARATOR_LINE = Pattern.compile("(" + UTF_8_MARK + ")?(?i)sep=[,;\t]?");

    private final String charset;
    private final Separator separator;
    private final long skipLines;
    private final CSVParser parser;
    private final Iterator<CSVRecord> records;
    private final UnsafeBuffer keyBuffer = new UnsafeBuffer(new byte[0]);
    private final UnsafeBuffer valueBuffer = new UnsafeBuffer(new byte[0]);
    private long rowBytes;
    private boolean hasRows;

    /** @param skipLines a record that begins within this many lines is skipped whole. */
    CellRows(final LineInput.Decoded input, final Separator separator, final long skipLines) throws IOException {
        this.charset = input.charset();
        this.separator = separator;
        this.skipLines = skipLines;
        parser = CSVFormat.RFC4180.builder().setDelimiter(separator.character()).get().parse(new ByteChars(input.bytes()));
        records = parser.iterator();
    }

    @Override
    public boolean next(final Bytes key, final Bytes value) throws IOException {
        final boolean isSkipped = lineNumber() < skipLines;
        rowBytes = 0;
        try {
            if (!records.hasNext()) {
                return false;
            }
        } catch (final UncheckedIOException ex) {
            throw ex.getCause() instanceof CSVException ? new IOException(BAD_QUOTES, ex) : ex.getCause();
        } catch (final OutOfMemoryError ex) {
            throw new IOException("either " + BAD_QUOTES + "; or else " + ErrorMessages.describe(ex), ex);
        }
        final CSVRecord cells = records.next();
        // A spreadsheet adds empty cells up to the last column that was ever used.
        int count = cells.size();
        while (count > 1 && cells.get(count - 1).isEmpty()) {
            count--;
        }
        key.clear();
        value.clear();
        if (cells.getRecordNumber() == 1 && count == 1 && SEPARATOR_LINE.matcher(cells.get(0)).matches()) {
            checkSeparatorLine(cells.get(0));
        } else if (!isSkipped) {
            read(cells, count, key, value);
        }
        return true;
    }

    @Override
    public long lineNumber() {
        return parser.getCurrentLineNumber();
    }

    /** Excel names the separator in a first line such as "sep=;", which it does not show as a row. */
    private void checkSeparatorLine(final String cell) throws IOException {
        if (!cell.endsWith("=") && cell.charAt(cell.length() - 1) != separator.character()) {
            throw new IOException(separator.describeMissing(cell.getBytes(ISO_8859_1), 0));
        }
        if (skipLines == 1) {
            throw new IOException("--skip=1 would skip only the line 'sep=', which is never a row; use --skip=2 if a header follows it, and " +
                "otherwise leave out --skip");
        }
    }

    private void read(final CSVRecord cells, final int count, final Bytes key, final Bytes value) throws IOException {
        final String first = withoutMarks(cells.get(0));
        if (cells.size() == 1 && first.isBlank()) {
            return;
        }
        wrap(key, keyBuffer, first);
        if (cells.size() == 1) {
            throw new IOException(separator.describeMissing(key.toArray(), hasRows ? 0 : lineNumber()));
        }
        if (count > 2) {
            throw new IOException("there are " + count + " cells, but only a key and a value can be loaded; remove the others, or quote a value " +
                "that contains the separator");
        }
        wrap(value, valueBuffer, cells.get(1));
        hasRows |= !key.isEmpty();
    }

    /** A file that was joined from several has a byte-order mark where each of them began. */
    private String withoutMarks(final String cell) throws IOException {
        int start = 0;
        while (charset != null && cell.startsWith(UTF_8_MARK, start)) {
            start += UTF_8_MARK.length();
        }
        if (start > 0 && cell.startsWith("\"", start)) {
            throw new IOException("a byte-order mark precedes a quoted cell, as in a file that was joined from several; load each by itself");
        }
        return cell.substring(start);
    }

    private void wrap(final Bytes field, final UnsafeBuffer buffer, final String cell) throws IOException {
        final byte[] bytes = cell.getBytes(ISO_8859_1);
        if (charset != null && !Escapes.isUtf8(bytes)) {
            throw new IOException("'" + Escapes.abbreviate(bytes, 0, bytes.length) + "' " + LineInput.NOT_UTF_8);
        }
        buffer.wrap(bytes);
        field.wrap(buffer, 0, bytes.length);
    }

    /** The input's bytes as characters. Text fails at its first NUL, but only once the parser has used all that precedes it. */
    private final class ByteChars extends Reader {
        private final InputStream source;
        private final byte[] bytes = new byte[BUFFER_BYTES];
        private boolean isAtNul;
        private boolean isExhausted;

        ByteChars(final InputStream source) {
            this.source = source;
        }

        @Override
        public int read(final char[] target, final int offset, final int length) throws IOException {
            if (isAtNul) {
                throw new IOException("the row " + LineInput.describeNul(charset));
            }
            if (rowBytes > ROW_BYTES_MAX) {
                throw new IOException(BAD_QUOTES);
            }
            // A terminal reports the end of its input only once.
            final int count = isExhausted ? -1 : source.read(bytes, 0, Math.min(length, bytes.length));
            isExhausted = count < 0;
            for (int i = 0; i < count; i++) {
                if (bytes[i] == 0 && charset != null) {
                    isAtNul = true;
                    return i > 0 ? i : read(target, offset, length);
                }
                target[offset + i] = (char)(bytes[i] & 0xFF);
            }
            rowBytes += count;
            return count;
        }

        @Override
        public void close() {
            // The load closes its input.
        }
    }
}
