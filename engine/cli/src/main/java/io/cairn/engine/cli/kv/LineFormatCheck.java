package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Escapes;

import java.util.ArrayList;
import java.util.List;

/**
 * Detects input lines that were probably saved in another format, such as a legacy encoding, CSV, or a file with a header. A problem that would store
 * wrong keys or values is an error (objection) before the line is stored. One that affects only a few lines is a warning (remark) at the end. Not
 * thread-safe.
 */
final class LineFormatCheck {
    private final ByteLines lines;
    private final boolean isEscaped;
    private final boolean mayBeSpreadsheet;
    private boolean isBinary;
    private boolean isSeparatorChecked;
    private long firstNonUtf8Line;
    private long firstThirdColumnLine;
    private long openQuoteLine;
    private String title;

    /**
     * @param isEscaped whether the lines use the escape sequences of {@code kv batch}, where all other bytes are literal.
     * @param mayBeSpreadsheet true if {@code --cells} was not given, so that the input could be an undeclared spreadsheet.
     */
    LineFormatCheck(final ByteLines lines, final boolean isEscaped, final boolean mayBeSpreadsheet) {
        this.lines = lines;
        this.isEscaped = isEscaped;
        this.mayBeSpreadsheet = mayBeSpreadsheet;
    }

    /**
     * Checks the current line.
     *
     * @param keyLength the number of bytes before the line's first tab.
     * @return an error message with a remedy, or null if the line is unambiguous.
     */
    String checkLine(final int keyLength) {
        final byte[] buffer = lines.buffer();
        final int start = lines.offset();
        final int length = lines.length();
        if (!isBinary && !Escapes.isUtf8(buffer, start, length)) {
            isBinary = hasControlCharacters();
            if (!isBinary && !isEscaped) {
                return "'" + Escapes.abbreviate(
                    buffer, start, length) + "' is not valid UTF-8; specify its encoding, such as --charset=windows-1252, or "
                    + "use --charset=bytes for binary data";
            }
            firstNonUtf8Line = isBinary || firstNonUtf8Line > 0 ? firstNonUtf8Line : lines.lineNumber();
        }
        if (isEscaped || !mayBeSpreadsheet || isBinary) {
            return null;
        }
        final String separator = isSeparatorChecked ? null : detectSeparator();
        if (separator != null) {
            return "neither this line nor the following ones have a tab, and all have a " + separator + "; use --cells=" + separator +
                ", or --cells=none if each line is a key";
        }
        for (int i = keyLength + 1; i < length && firstThirdColumnLine == 0; i++) {
            firstThirdColumnLine = buffer[start + i] == '\t' ? lines.lineNumber() : 0;
        }
        return checkQuotes(buffer, start, keyLength, length);
    }

    /** Returns true if the buffered input contains control characters other than white space, which indicates binary data. */
    private boolean hasControlCharacters() {
        final byte[] buffer = lines.buffer();
        for (int i = lines.offset(); i < lines.limit(); i++) {
            final boolean isControl = buffer[i] >= 0 && buffer[i] < ' ';
            final boolean isWhiteSpace = buffer[i] >= '\t' && buffer[i] <= '\r';
            if (isControl && !isWhiteSpace) {
                return true;
            }
        }
        return false;
    }

    /** Returns "comma" or "semicolon" if all buffered lines seem to use that separator instead of tabs, and otherwise null. Runs only once. */
    private String detectSeparator() {
        isSeparatorChecked = true;
        final byte[] buffer = lines.buffer();
        final int[] commas = {-1, 0};
        final int[] semicolons = {-1, 0};
        int rows = 0;
        int tabs = 0;
        int start = lines.offset();
        for (int i = start; i < lines.limit(); i++) {
            tabs += buffer[i] == '\t' ? 1 : 0;
            commas[1] += buffer[i] == ',' ? 1 : 0;
            semicolons[1] += buffer[i] == ';' ? 1 : 0;
            if (buffer[i] == '\n' || i + 1 == lines.limit()) {
                if (rows == 0 && tabs == 0) {
                    title = Escapes.abbreviate(buffer, start, i - start - (i > start && buffer[i - 1] == '\r' ? 1 : 0));
                }
                final boolean isRow = i - start > 1 && !DecorationLines.isFence(buffer, start, i - start);
                // Skip an unterminated last line if there are enough others, because the buffer may hold only part of it.
                final boolean isSkipped = buffer[i] != '\n' && rows >= 2;
                if (isRow && !isSkipped) {
                    rows++;
                    mergeCounts(commas);
                    mergeCounts(semicolons);
                }
                start = i + 1;
            }
        }
        title = tabs > 0 ? title : null;
        if (rows < 2 || tabs > 0) {
            return null;
        }
        return semicolons[0] > 0 ? "semicolon" : commas[0] > 0 ? "comma" : null;
    }

    /**
     * Merges the current line's separator count, {@code counts[1]}, into {@code counts[0]}, which is the count common to all lines or 0 if they
     * differ.
     */
    private static void mergeCounts(final int[] counts) {
        counts[0] = counts[0] < 0 || counts[0] == counts[1] ? counts[1] : 0;
        counts[1] = 0;
    }

    /**
     * Returns an error message if the line looks like quoted spreadsheet cells: it has a quoted key, or doubled quotes in its value. A value that is
     * merely quoted is taken to be JSON.
     */
    private String checkQuotes(final byte[] buffer, final int start, final int keyLength, final int length) {
        final int valueStart = Math.min(length, keyLength + 1);
        final int valueLength = length - valueStart;
        final boolean isValueQuoted = isQuoted(buffer, start + valueStart, valueLength);
        final boolean isKeyQuoted = isQuoted(buffer, start, keyLength);
        final boolean isFullyQuoted = isKeyQuoted && (isValueQuoted || valueLength == 0);
        final boolean isValueCell = isValueQuoted && hasDoubledQuotes(buffer, start + valueStart, valueLength);
        final boolean followsOpenQuote = openQuoteLine == lines.lineNumber() - 1 && openQuoteLine > 0;
        final boolean isEndOfCell = followsOpenQuote && keyLength == length && length > 0 && buffer[start + length - 1] == '"';
        openQuoteLine = valueLength > 0 && buffer[start + valueStart] == '"' && countQuotes(buffer, start + valueStart, valueLength) % 2 == 1 ?
            lines.lineNumber() : 0;
        if (isFullyQuoted || isValueCell || isEndOfCell) {
            return "'" + Escapes.abbreviate(
                buffer, start, length) + "' looks like cells of a spreadsheet in quotes; use --cells=tab to read them, or "
                + "--cells=none if the quotes are part of the data";
        }
        return null;
    }

    private static boolean isQuoted(final byte[] buffer, final int start, final int length) {
        return length > 1 && buffer[start] == '"' && buffer[start + length - 1] == '"';
    }

    private static boolean hasDoubledQuotes(final byte[] buffer, final int start, final int length) {
        int pairs = 0;
        for (int i = start + 1; i < start + length - 1; i++) {
            if (buffer[i] == '"') {
                i++;
                if (buffer[i] != '"' || i == start + length - 1) {
                    return false;
                }
                pairs++;
            }
        }
        return pairs > 0;
    }

    private static int countQuotes(final byte[] buffer, final int start, final int length) {
        int count = 0;
        for (int i = start; i < start + length; i++) {
            count += buffer[i] == '"' ? 1 : 0;
        }
        return count;
    }

    /**
     * Returns warnings, each with a remedy, about lines that were stored literally but may have been meant otherwise.
     *
     * @param header the header detector that has seen the first lines.
     * @param decorations the detector that has seen all keys.
     */
    List<String> warnings(final HeaderLines header, final DecorationLines decorations) {
        final List<String> remarks = new ArrayList<>();
        if (firstNonUtf8Line > 0) {
            remarks.add("line " + firstNonUtf8Line +
                " is not valid UTF-8, and was loaded as raw bytes; if it is text, specify its encoding, such as --charset=windows-1252");
        }
        if (lines.crLineCount() > 0 && !isBinary) {
            remarks.add("line " + lines.firstCrLine() + " ends with a carriage return, which was kept as data (" + lines.crLineCount() +
                " of all lines do, the others not); to strip it, use --line-ends=crlf");
        }
        if (firstThirdColumnLine > 0 && !isBinary) {
            remarks.add("line " + firstThirdColumnLine + " has more than two columns, and all after the first were loaded as its value; remove the "
                + "others, or use --cells=none if values contain tabs");
        }
        final int headerCount = isBinary ? 0 : header.headerCount();
        if (headerCount > 1) {
            remarks.add(header.warning());
        } else if (title != null && !isBinary && mayBeSpreadsheet) {
            remarks.add("the first line has no tab and the next ones have: '" + title + "' was loaded as a key; if it is a title, use --skip=1");
        } else if (header.columnNames() != null) {
            remarks.add("the first line was loaded as a key, '" + header.columnNames() + "'; if it is a header, use --skip=1");
        } else if (headerCount == 1) {
            remarks.add(header.warning());
        }
        if (!isBinary) {
            remarks.addAll(decorations.warnings());
        }
        return remarks;
    }
}
