package io.cairn.engine.cli.kv;

import io.cairn.engine.cli.command.Escapes;
import io.cairn.fsm.Bytes;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.regex.Pattern;

/**
 * Detects title and header rows in the input of {@code kv load}. These are leading lines that lack a trait shared by all following lines, such as
 * being numeric, or a first line of common column names. Not thread-safe.
 */
final class HeaderLines {
    private static final int LINES_MAX = 100;
    private static final int HEADERS_MAX = 5;
    private static final int NAME_BYTES_MAX = 40;
    /** At least this many data lines are needed to recognize a pattern. */
    private static final int DATA_LINES_MIN = 3;
    /** Bit flags for the traits of a field. A line's value uses the same flags shifted by {@code VALUE_SHIFT}. */
    private static final int NOT_EMPTY = 1;
    private static final int HAS_DIGIT = 2;
    private static final int NUMBER = 4;
    private static final int JSON = 8;
    private static final int ADDRESS = 16;
    private static final int VALUE_SHIFT = 8;
    private static final Pattern COLUMN_NAME = Pattern.compile("(?i)(\\w+[ _-])?(key|value|id|name|code|title|label|type|description|text|user|" +
        "customer|product|item|sku|email|city|country|address|phone|status|date|price|amount|count|quantity|url)");

    private final int[] lineFlags = new int[LINES_MAX];
    private final long[] lineNumbers = new long[LINES_MAX];
    private int length;
    private String firstKey;
    private String columnNames;

    void add(final long lineNumber, final Bytes key, final Bytes value) {
        if (length == 0) {
            firstKey = Escapes.abbreviate(key.toArray(), 0, key.length());
        }
        if (lineNumber == 1 && isColumnName(key) && isColumnName(value)) {
            columnNames = firstKey + " " + Escapes.abbreviate(value.toArray(), 0, value.length());
        } else if (length == 1 && isColumnName(key) && isColumnName(value)) {
            columnNames = null;
        }
        if (length < LINES_MAX) {
            lineNumbers[length] = lineNumber;
            lineFlags[length++] = flagsOf(key.toArray()) | flagsOf(value.toArray()) << VALUE_SHIFT;
        }
    }

    private static boolean isColumnName(final Bytes field) {
        return field.length() <= NAME_BYTES_MAX && COLUMN_NAME.matcher(new String(field.toArray(), StandardCharsets.ISO_8859_1)).matches();
    }

    /** Returns the cells of the first line if both are common names of columns, and those of the next line are not. Otherwise returns null. */
    String columnNames() {
        return columnNames;
    }

    private static int flagsOf(final byte[] field) {
        if (field.length == 0) {
            return 0;
        }
        int found = NOT_EMPTY | (field[0] == '{' || field[0] == '[' ? JSON : 0);
        boolean isNumber = true;
        for (final byte each : field) {
            final boolean isDigit = each >= '0' && each <= '9';
            found |= isDigit ? HAS_DIGIT : each == '@' || each == '/' ? ADDRESS : 0;
            isNumber &= isDigit || "+-.,".indexOf(each) >= 0;
        }
        return isNumber && (found & HAS_DIGIT) != 0 ? found | NUMBER : found;
    }

    /** Returns how many leading lines look like headers rather than data. */
    int headerCount() {
        for (int count = Math.min(HEADERS_MAX, length - DATA_LINES_MIN); count > 0; count--) {
            final int shared = Arrays.stream(lineFlags, count, length).reduce(-1, (left, right) -> left & right);
            if (count < length - count && Arrays.stream(lineFlags, 0, count).allMatch(line -> (shared & ~line) != 0)) {
                return count;
            }
        }
        return 0;
    }

    /** Returns a warning about the suspected header lines. Call it only if {@link #headerCount} is positive. */
    String warning() {
        final int count = headerCount();
        return (count == 1 ? "the first line, '" + firstKey + "', does not look like the rest, and was loaded as data; if it is" :
            "the first " + count + " lines, from '" + firstKey + "' on, do not look like the rest, and were loaded as data; if they are") +
            " a title or header, use --skip=" + lineNumbers[count - 1];
    }
}
