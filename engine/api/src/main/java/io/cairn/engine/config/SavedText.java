package io.cairn.engine.config;

import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PushbackInputStream;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.regex.Pattern;

/**
 * Reads a whole text file that a user has saved: as UTF-16 if it begins with that byte-order mark, and otherwise as UTF-8.
 *
 * <p>Invalid bytes become U+FFFD, so that an accent of another encoding does no harm in a comment. A caller must refuse that character in what it
 * uses, unless its syntax does so already.
 *
 * @hidden
 */
public final class SavedText {
    private static final int CHUNK_CHARS = 8192;
    /** A file that was joined from several has a mark where each of them began. */
    private static final Pattern MARKS = Pattern.compile("(?m)^\uFEFF+");

    /** Thrown if a file is not text, or is too long. The message begins with "it is", and gives the remedy. */
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        private UnreadableException(final String message) {
            super(message);
        }
    }

    private SavedText() {
    }

    /** Returns the text of a file, without byte-order marks. */
    public static String read(final Path file) throws IOException {
        return read(file, Integer.MAX_VALUE);
    }

    /** Like {@link #read(Path)}, for a kind of file that is never longer than {@code charsMax}. */
    public static String read(final Path file, final int charsMax) throws IOException {
        return read(file, charsMax, false);
    }

    /** Like {@link #read(Path, int)}, for a kind of file that may have any bytes between the parts that are used. */
    public static String readAllowingNul(final Path file, final int charsMax) throws IOException {
        return read(file, charsMax, true);
    }

    private static String read(final Path file, final int charsMax, final boolean allowsNul) throws IOException {
        try (PushbackInputStream bytes = new PushbackInputStream(Files.newInputStream(file), 2)) {
            final byte[] head = bytes.readNBytes(2);
            bytes.unread(head);
            final int mark = head.length < 2 ? 0 : (head[0] & 0xFF) << Byte.SIZE | head[1] & 0xFF;
            final Reader reader = new InputStreamReader(bytes, mark == 0xFEFF || mark == 0xFFFE ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8);
            final StringBuilder text = new StringBuilder();
            final char[] chunk = new char[CHUNK_CHARS];
            for (int count = reader.read(chunk); count >= 0; count = reader.read(chunk)) {
                text.append(chunk, 0, count);
                if (!allowsNul && text.indexOf("\0", text.length() - count) >= 0) {
                    throw new UnreadableException("it is not text in UTF-8, or in UTF-16 with a byte-order mark; save it as UTF-8");
                }
                if (text.length() > charsMax) {
                    throw new UnreadableException("it is longer than " + charsMax + " characters; name another file");
                }
            }
            return MARKS.matcher(text).replaceAll("");
        }
    }
}
