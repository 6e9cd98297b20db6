package io.cairn.engine.cli.command;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The text format of {@code kv batch}. Fields are separated by tabs. Tabs, newlines, backslashes and unprintable bytes are escaped as {@code \t},
 * {@code \n}, {@code \\} or {@code \xNN}. Printable UTF-8 is written unchanged.
 */
public final class Escapes {
    /** The most bytes of a field that {@link #abbreviate} shows. */
    public static final int SHOWN_BYTES_MAX = 40;

    private static final int DECODED_CHARS_MAX = 4_096;
    private static final byte[] HEX = "0123456789abcdef".getBytes(StandardCharsets.US_ASCII);

    private Escapes() {
    }

    /** Splits a line, given without its terminator, at its tabs. The result has at least one field, and its fields are still escaped. */
    public static List<byte[]> fields(final byte[] line) {
        final List<byte[]> fields = new ArrayList<>(4);
        int start = 0;
        for (int i = 0; i <= line.length; i++) {
            if (i == line.length || line[i] == '\t') {
                fields.add(Arrays.copyOfRange(line, start, i));
                start = i + 1;
            }
        }
        return fields;
    }

    /**
     * Unescapes one field.
     *
     * @throws IllegalArgumentException if an escape sequence is invalid.
     */
    public static byte[] unescape(final byte[] source, final int offset, final int length) {
        final byte[] field = new byte[length];
        final int end = offset + length;
        int count = 0;
        int i = offset;
        while (i < end) {
            final byte value = source[i];
            if (value != '\\') {
                field[count++] = value;
                i++;
                continue;
            }
            final int letter = i + 1 < end ? source[i + 1] : -1;
            switch (letter) {
                case 't' -> field[count++] = '\t';
                case 'n' -> field[count++] = '\n';
                case '\\' -> field[count++] = '\\';
                case 'x' -> {
                    field[count++] = hex(source, i, end);
                    i += 2;
                }
                default -> throw invalidEscape(source, i, Math.min(i + 2, end));
            }
            i += 2;
        }
        return count == length ? field : Arrays.copyOf(field, count);
    }

    private static byte hex(final byte[] source, final int start, final int end) {
        if (start + 4 > end) {
            throw invalidEscape(source, start, end);
        }
        final int high = Character.digit(source[start + 2], 16);
        final int low = Character.digit(source[start + 3], 16);
        if (high < 0 || low < 0) {
            throw invalidEscape(source, start, start + 4);
        }
        return (byte)(high << 4 | low);
    }

    private static IllegalArgumentException invalidEscape(final byte[] source, final int start, final int end) {
        final ByteArrayOutputStream written = new ByteArrayOutputStream();
        write(source, start, end - start, written);
        return new IllegalArgumentException(
            "'" + written.toString(StandardCharsets.UTF_8) + "' is not a valid escape: use \\t, \\n, \\\\ and \\xNN");
    }

    /** Escapes one field and appends it to the target. */
    public static void write(final byte[] source, final int offset, final int length, final ByteArrayOutputStream target) {
        write(source, offset, length, false, target);
    }

    /** Like {@link #write}, for a part of a tuple. It also escapes commas, which separate the parts, and a first quote, which would begin a cell. */
    public static void writePart(final byte[] source, final ByteArrayOutputStream target) {
        write(source, 0, source.length, true, target);
    }

    private static void write(final byte[] source, final int offset, final int length, final boolean isPart, final ByteArrayOutputStream target) {
        final boolean isText = isUtf8(source, offset, length);
        // Escape a leading UTF-8 byte-order mark, which would be stripped if it were read from the start of a file.
        final int markEnd = length >= 3 && source[offset] == (byte)0xEF && source[offset + 1] == (byte)0xBB && source[offset + 2] == (byte)0xBF ?
            offset + 3 : offset;
        for (int i = offset; i < offset + length; i++) {
            final byte value = source[i];
            final boolean isControl = value >= 0 && value < ' ' || value == 0x7F;
            final boolean isBinary = value < 0 && (!isText || i < markEnd);
            if (value == '\t') {
                escape('t', target);
            } else if (value == '\n') {
                escape('n', target);
            } else if (value == '\\') {
                escape('\\', target);
            } else if (isControl || isBinary || isPart && (value == ',' || value == '"' && i == offset)) {
                escape('x', target);
                target.write(HEX[value >> 4 & 0xF]);
                target.write(HEX[value & 0xF]);
            } else {
                target.write(value);
            }
        }
    }

    private static void escape(final char letter, final ByteArrayOutputStream target) {
        target.write('\\');
        target.write(letter);
    }

    /** Returns the escaped form of a field as a string. */
    public static String toEscapedString(final byte[] bytes) {
        final ByteArrayOutputStream target = new ByteArrayOutputStream(bytes.length + 8);
        write(bytes, 0, bytes.length, target);
        return target.toString(StandardCharsets.UTF_8);
    }

    /** Returns the escaped start of a field for use in a message, followed by "..." if it was shortened. */
    public static String abbreviate(final byte[] source, final int offset, final int length) {
        int end = offset + Math.min(length, SHOWN_BYTES_MAX);
        // Half a character would make all of the text look binary.
        for (int i = 0; i < 3 && end < offset + length && (source[end] & 0xC0) == 0x80; i++) {
            end--;
        }
        return toEscapedString(Arrays.copyOfRange(source, offset, end)) + (length > SHOWN_BYTES_MAX ? "..." : "");
    }

    public static boolean isUtf8(final byte[] source) {
        return isUtf8(source, 0, source.length);
    }

    public static boolean isUtf8(final byte[] source, final int offset, final int length) {
        int i = offset;
        while (i < offset + length && source[i] >= 0) {
            i++;
        }
        if (i == offset + length) {
            return true;
        }
        final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        final ByteBuffer bytes = ByteBuffer.wrap(source, offset, length);
        final CharBuffer part = CharBuffer.allocate(Math.min(length, DECODED_CHARS_MAX));
        CoderResult result;
        do {
            result = decoder.decode(bytes, part.clear(), true);
        } while (result.isOverflow());
        return !result.isError();
    }
}
