package io.cairn.engine.cli;

import io.cairn.fsm.Bytes;

import java.util.Arrays;

/** Notices titles and header rows in a load: first lines that lack a trait which all of the next ones share, such as a number. One thread. */
final class HeaderLines {
    private static final int LINES_MAX = 100;
    private static final int HEADERS_MAX = 5;
    /** Fewer lines show no pattern. */
    private static final int DATA_LINES_MIN = 3;
    /** Traits of a field; those of a value are shifted. */
    private static final int NOT_EMPTY = 1;
    private static final int HAS_DIGIT = 2;
    private static final int NUMBER = 4;
    private static final int JSON = 8;
    private static final int ADDRESS = 16;
    private static final int VALUE_SHIFT = 8;

    private final int[] traits = new int[LINES_MAX];
    private final long[] numbers = new long[LINES_MAX];
    private int length;
    private String firstKey;

    void add(final long lineNumber, final Bytes key, final Bytes value) {
        if (length == 0) {
            firstKey = Escapes.start(key.toArray(), 0, key.length());
        }
        if (length < LINES_MAX) {
            numbers[length] = lineNumber;
            traits[length++] = traitsOf(key.toArray()) | traitsOf(value.toArray()) << VALUE_SHIFT;
        }
    }

    private static int traitsOf(final byte[] field) {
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

    /** @return how many of the first lines do not look like the rest. */
    int count() {
        for (int count = Math.min(HEADERS_MAX, length - DATA_LINES_MIN); count > 0; count--) {
            final int shared = Arrays.stream(traits, count, length).reduce(-1, (left, right) -> left & right);
            if (count < length - count && Arrays.stream(traits, 0, count).allMatch(line -> (shared & ~line) != 0)) {
                return count;
            }
        }
        return 0;
    }

    /** Only if {@link #count} is above zero. */
    String remark() {
        final int count = count();
        return (count == 1 ? "the first line, '" + firstKey + "', does not look like the rest, and was loaded as data; if it is" :
            "the first " + count + " lines, from '" + firstKey + "' on, do not look like the rest, and were loaded as data; if they are") +
            " a title or header, use --skip=" + numbers[count - 1];
    }
}
