package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Escapes;
import io.cairn.fsm.Bytes;
import org.agrona.concurrent.UnsafeBuffer;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Reads rows as {@code kv scan} prints them: the first tab of a line ends the key, and the rest is the value and any {@link ExpiryColumn}. */
final class TabRows implements RowReader {
    private static final String QUOTES_REMEDY = "use --cells=tab if a spreadsheet added the quotes, or --cells=none if they are data";

    private final ByteLines lines;
    private final boolean isEscaped;
    private final boolean mayBeCells;
    private final long skipLines;
    private final UnsafeBuffer keyBuffer = new UnsafeBuffer(new byte[0]);
    private final UnsafeBuffer valueBuffer = new UnsafeBuffer(new byte[0]);
    private boolean hasRows;
    private long expiryMs;
    private long firstQuotedLine;
    private long firstThirdColumnLine;

    /** @param mayBeCells true unless an option says that quotes and further tabs are data. */
    TabRows(final ByteLines lines, final boolean isEscaped, final boolean mayBeCells, final long skipLines) {
        this.lines = lines;
        this.isEscaped = isEscaped;
        this.mayBeCells = mayBeCells;
        this.skipLines = skipLines;
    }

    @Override
    public boolean next(final Bytes key, final Bytes value) throws IOException {
        if (lines.lineNumber() < skipLines) {
            key.clear();
            value.clear();
            return lines.skip();
        }
        if (!lines.next()) {
            return false;
        }
        final byte[] line = lines.buffer();
        final int start = lines.offset();
        final int end = start + lines.length();
        int tab = start;
        while (tab < end && line[tab] != '\t') {
            tab++;
        }
        // Spaces before a tab are a key, because a scan prints a key of spaces that way.
        if ((tab == start || tab == end) && isBlank(line, start, end)) {
            key.clear();
            value.clear();
            return true;
        }
        if (tab == end) {
            throw missingTab();
        }
        hasRows = true;
        if (mayBeCells) {
            checkForCells(line, start, tab, end);
        }
        wrap(key, keyBuffer, start, tab);
        final int valueEnd = isEscaped ? ExpiryColumn.valueEnd(line, tab + 1, end) : end;
        wrap(value, valueBuffer, tab + 1, valueEnd);
        expiryMs = valueEnd == end ? ExpiryColumn.NEVER : ExpiryColumn.parse(line, valueEnd + 1, end);
        return true;
    }

    @Override
    public long expiryMs() {
        return expiryMs;
    }

    @Override
    public long lineNumber() {
        return lines.lineNumber();
    }

    private static boolean isBlank(final byte[] line, final int start, final int end) {
        int i = start;
        while (i < end && (line[i] == ' ' || line[i] == '\t')) {
            i++;
        }
        return i == end;
    }

    private IOException missingTab() {
        final boolean mayContinueCell = firstQuotedLine > 0 && firstQuotedLine == lines.lineNumber() - 1;
        return new IOException(Separator.NONE.describeMissing(lines.toArray(), hasRows ? 0 : lines.lineNumber()) +
            (mayContinueCell ? ", or use --cells=tab if it continues a quoted cell" : ""));
    }

    /** Refuses quotes as only a spreadsheet writes them. A value that is merely quoted may be a JSON string. */
    private void checkForCells(final byte[] line, final int start, final int tab, final int end) throws IOException {
        final boolean isValueCell = isQuoted(line, tab + 1, end) && (lines.tabCount() > 1 || hasDoubledQuote(line, tab + 2, end - 1));
        if (isValueCell || isQuoted(line, start, tab)) {
            throw new IOException("'" + Escapes.abbreviate(line, start, end - start) + "' has quoted cells; " + QUOTES_REMEDY);
        }
        if (firstQuotedLine == 0 && tab + 1 < end && line[tab + 1] == '"') {
            firstQuotedLine = lines.lineNumber();
        }
        if (firstThirdColumnLine == 0 && lines.tabCount() > 1) {
            firstThirdColumnLine = lines.lineNumber();
        }
    }

    private static boolean isQuoted(final byte[] line, final int start, final int end) {
        return end - start > 1 && line[start] == '"' && line[end - 1] == '"';
    }

    private static boolean hasDoubledQuote(final byte[] line, final int start, final int end) {
        int i = start;
        while (i < end && line[i] != '"') {
            i++;
        }
        return i + 1 < end && line[i + 1] == '"';
    }

    private void wrap(final Bytes field, final UnsafeBuffer buffer, final int start, final int end) throws IOException {
        if (isEscaped) {
            try {
                buffer.wrap(Escapes.unescape(lines.buffer(), start, end - start));
            } catch (final IllegalArgumentException ex) {
                throw new IOException(ex.getMessage(), ex);
            }
        } else {
            buffer.wrap(lines.buffer(), start, end - start);
        }
        field.wrap(buffer, 0, buffer.capacity());
    }

    @Override
    public List<String> warnings() {
        final List<String> warnings = new ArrayList<>();
        if (firstQuotedLine > 0) {
            warnings.add("the value of line " + firstQuotedLine + " was loaded with its quotes; " + QUOTES_REMEDY);
        }
        if (firstThirdColumnLine > 0) {
            warnings.add("line " + firstThirdColumnLine + " has more than two columns, and all after the first were loaded as its value; remove the "
                + "others, or use --cells=none if values contain tabs");
        }
        return warnings;
    }
}
