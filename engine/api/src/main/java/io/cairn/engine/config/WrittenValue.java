package io.cairn.engine.config;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;

/**
 * Parses a value from a configuration file or {@code --set}. It strips surrounding quotes, and a trailing comment after a number or word. A free-form
 * value such as a path is rejected if it is ambiguous, because data written to an unintended directory may go unnoticed until it is needed.
 */
final class WrittenValue {
    private static final String PLAIN_QUOTES = "\"'";
    private static final String TYPOGRAPHIC_QUOTES = "\u201C\u201D\u201E\u2018\u2019\u201A\u00AB\u00BB`";

    private WrittenValue() {
    }

    /**
     * Returns the value without quotes or a comment.
     *
     * @param isText true for a free-form value.
     * @throws IllegalArgumentException if the value is malformed or ambiguous; the message is meant to be appended to the value.
     */
    static String read(final String written, final boolean isText) {
        final String value = trim(written);
        if (value.isEmpty()) {
            return value;
        }
        final String meant = isQuote(value.charAt(0)) ? unquoted(value) : uncommented(value, isText);
        if (isText) {
            check(meant);
        }
        return meant;
    }

    /** Returns the value without quotes or a comment, or all of it if it is malformed. */
    static String withoutComment(final String written) {
        try {
            return read(written, false);
        } catch (final IllegalArgumentException reportedWhenRead) {
            return written;
        }
    }

    /** Trims white space, including the non-breaking and zero-width spaces that come with text copied from a web page. */
    private static String trim(final String text) {
        int start = 0;
        int end = text.length();
        while (start < end && isBlank(text.charAt(start))) {
            start++;
        }
        while (start < end && isBlank(text.charAt(end - 1))) {
            end--;
        }
        return text.substring(start, end);
    }

    private static boolean isBlank(final char c) {
        return Character.isWhitespace(c) || Character.isSpaceChar(c) || c == '\uFEFF' || c == '\u200B';
    }

    private static boolean isQuote(final char c) {
        return PLAIN_QUOTES.indexOf(c) >= 0 || TYPOGRAPHIC_QUOTES.indexOf(c) >= 0;
    }

    private static String unquoted(final String value) {
        final String opening = value.substring(0, 1);
        final String closing = PLAIN_QUOTES.contains(opening) ? opening : TYPOGRAPHIC_QUOTES;
        int end = 1;
        while (end < value.length() && closing.indexOf(value.charAt(end)) < 0) {
            end++;
        }
        final String rest = end < value.length() ? trim(value.substring(end + 1)) : "";
        if (end == value.length() || !rest.isEmpty() && commentPosition(" " + rest) != 1) {
            throw new IllegalArgumentException("does not end with the quote that it begins with; write all of it between two quotes, or none");
        }
        return value.substring(1, end);
    }

    private static String uncommented(final String value, final boolean isText) {
        final int comment = commentPosition(value);
        if (comment >= 0 && isText) {
            throw new IllegalArgumentException(
                "may end with a comment; write that on a line of its own, or quotes around the value if all of it is meant");
        }
        if (isText && isQuote(value.charAt(value.length() - 1))) {
            throw new IllegalArgumentException("ends with a quote that it does not begin with; write all of it between two quotes, or none");
        }
        return comment < 0 ? value : trim(value.substring(0, comment));
    }

    /** Returns the position of a comment marker at the start or after white space; -1 if there is none. */
    private static int commentPosition(final String value) {
        for (int i = 0; i < value.length(); i++) {
            final char c = value.charAt(i);
            final boolean isTrailingMark = i > 0 && (c == '!' || value.startsWith("//", i));
            final boolean isMark = c == '#' || c == ';' || isTrailingMark;
            if (isMark && (i == 0 || isBlank(value.charAt(i - 1)))) {
                return i;
            }
        }
        return -1;
    }

    private static void check(final String meant) {
        if (meant.startsWith("~")) {
            final boolean isOwn = meant.length() == 1 || meant.charAt(1) == '/';
            throw new IllegalArgumentException("begins with ~, which only a shell replaces; write the whole path" +
                (isOwn ? ", such as " + System.getProperty("user.home") + meant.substring(1) : ""));
        }
        for (int i = 0; i < meant.length(); i++) {
            final int c = meant.codePointAt(i);
            final boolean isControl = c < ' ' || c == 0x7F;
            final boolean isUnpairedSurrogate = c >= Character.MIN_SURROGATE && c <= Character.MAX_SURROGATE;
            if (isControl || isUnpairedSurrogate) {
                throw new IllegalArgumentException("contains a non-text character (at position " + (i + 1) + "); remove it" +
                    ("\t\n\r\f".indexOf(c) < 0 ? "" : ", or double the backslash if one was meant"));
            }
            i += Character.charCount(c) - 1;
        }
        try {
            Path.of(meant);
        } catch (final InvalidPathException ex) {
            throw new IllegalArgumentException("cannot be the name of a file here, since this JVM knows names in " +
                System.getProperty("sun.jnu.encoding") + " alone; start it with LC_ALL=C.UTF-8", ex);
        }
    }
}
