package io.cairn.engine.config;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the backslashes of Windows paths in a properties file. The format drops a backslash that begins no escape sequence, and joins a line that
 * ends with one to the next. Here a line is taken literally if it has a drive letter with a single backslash, or a backslash before a letter or digit
 * that begins no escape sequence. Correctly escaped lines keep their meaning.
 */
final class LiteralBackslashes {
    private static final Pattern LINE = Pattern.compile("[^\r\n]+");
    private static final Pattern ESCAPE = Pattern.compile("\\\\(u\\p{XDigit}{4}|[tnrf]|[^\\p{L}\\p{N}])");
    private static final Pattern STRAY_BACKSLASH = Pattern.compile("\\\\[\\p{L}\\p{N}]");
    private static final Pattern DRIVE = Pattern.compile("[=:\\s\"'][A-Za-z]:\\\\(?!\\\\)");

    private LiteralBackslashes() {
    }

    /** Returns the text with every backslash of such lines doubled. */
    static String escape(final String text) {
        return LINE.matcher(text).replaceAll(
            found -> Matcher.quoteReplacement(isLiteral(found.group()) ? found.group().replace("\\", "\\\\") : found.group()));
    }

    private static boolean isLiteral(final String line) {
        return DRIVE.matcher(line).find() || STRAY_BACKSLASH.matcher(ESCAPE.matcher(line).replaceAll("")).find();
    }
}
