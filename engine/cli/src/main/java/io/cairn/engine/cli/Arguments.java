package io.cairn.engine.cli;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.CoderResult;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Arrays;

/**
 * The words of a command line as the bytes that were typed. Java decodes them by the locale before {@code main} sees them, and what that does not
 * know (all but ASCII where none is set) becomes one and the same character: two keys would be one. So they are read where the system has them.
 *
 * <p>A word is UTF-8. A byte of it that is none becomes a low surrogate that stands alone, U+DC80 to U+DCFF, which no text has: {@link #bytes} gives
 * back what was typed, whatever it was. Where the locale has a charset of its own, such as ISO-8859-1, words are text in that one.
 */
final class Arguments {
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");
    private static final String NAMES_CHARSET = "sun.jnu.encoding";
    private static final char FOREIGN = 0xDC00;

    private Arguments() {
    }

    /**
     * The words as they were typed.
     *
     * @param decoded as Java gives them.
     * @return the same words; those that were given where the system does not say more.
     */
    static String[] asTyped(final String[] decoded) {
        final Charset charset = charset();
        if (!StandardCharsets.UTF_8.equals(charset) && !StandardCharsets.US_ASCII.equals(charset)) {
            return decoded;
        }
        try {
            return last(Files.readAllBytes(COMMAND_LINE), decoded, charset);
        } catch (final IOException ex) {
            return decoded;
        }
    }

    private static Charset charset() {
        final String name = System.getProperty(NAMES_CHARSET, "");
        try {
            return Charset.forName(name);
        } catch (final IllegalArgumentException ex) {
            return StandardCharsets.US_ASCII;
        }
    }

    /**
     * The last words of a command line, each of which ends with a zero.
     *
     * @param commandLine of the process, the flags of the JVM among it.
     * @param decoded     what Java made of the last ones.
     * @param charset     by which it did.
     * @return the words; those that were given where they do not fit, so that nothing is made up.
     */
    static String[] last(final byte[] commandLine, final String[] decoded, final Charset charset) {
        final String[] words = new String[decoded.length];
        int end = commandLine.length - 1;
        for (int i = decoded.length - 1; i >= 0; i--) {
            int start = end;
            while (start > 0 && commandLine[start - 1] != 0) {
                start--;
            }
            if (end < 0 || commandLine[end] != 0 || !new String(commandLine, start, end - start, charset).equals(decoded[i])) {
                return decoded;
            }
            words[i] = text(Arrays.copyOfRange(commandLine, start, end));
            end = start - 1;
        }
        return words;
    }

    /**
     * Bytes as a word.
     *
     * @return what {@link #bytes} turns into the same.
     */
    static String text(final byte[] bytes) {
        final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        final ByteBuffer source = ByteBuffer.wrap(bytes);
        final CharBuffer target = CharBuffer.allocate(bytes.length);
        CoderResult result = decoder.decode(source, target, true);
        while (result.isError()) {
            target.put((char)(FOREIGN | source.get() & 0xFF));
            result = decoder.reset().decode(source, target, true);
        }
        return target.flip().toString();
    }

    /**
     * The bytes of a word.
     *
     * @param word or a part of one.
     */
    static byte[] bytes(final String word) {
        if (isText(word)) {
            return word.getBytes(StandardCharsets.UTF_8);
        }
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream(word.length() * 2);
        int done = 0;
        for (int i = 0; i < word.length(); i++) {
            if (isForeign(word, i)) {
                bytes.writeBytes(word.substring(done, i).getBytes(StandardCharsets.UTF_8));
                bytes.write(word.charAt(i));
                done = i + 1;
            }
        }
        bytes.writeBytes(word.substring(done).getBytes(StandardCharsets.UTF_8));
        return bytes.toByteArray();
    }

    /** @return whether it was typed in UTF-8. */
    static boolean isText(final String word) {
        for (int i = 0; i < word.length(); i++) {
            if (isForeign(word, i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isForeign(final String word, final int i) {
        final char c = word.charAt(i);
        return c >= (FOREIGN | 0x80) && c <= (FOREIGN | 0xFF) && (i == 0 || !Character.isHighSurrogate(word.charAt(i - 1)));
    }

    /** @return the word with {@code \xNN} for what is no text, for a message. */
    static String shown(final String word) {
        if (isText(word)) {
            return word;
        }
        final StringBuilder shown = new StringBuilder(word.length() + 16);
        for (int i = 0; i < word.length(); i++) {
            shown.append(isForeign(word, i) ? String.format("\\x%02x", word.charAt(i) & 0xFF) : word.substring(i, i + 1));
        }
        return shown.toString();
    }

    /**
     * The file of that name.
     *
     * @throws CliFailure where Java cannot name the file.
     */
    static Path path(final String word) {
        try {
            return Path.of(word);
        } catch (final InvalidPathException ex) {
            throw new CliFailure(unnamed(ex), ex);
        }
    }

    /** @return why no file has that name here, and what to do. */
    static String unnamed(final InvalidPathException ex) {
        final String name = ex.getInput();
        final String reason = name.indexOf(0) >= 0 ? "a file name cannot contain a NUL character; use another name" :
            !isText(name) ? "the name is not valid UTF-8; rename the file, or link to it under another name" :
            "this JVM supports only " + charset() + " file names; set LC_ALL=C.UTF-8, or another installed UTF-8 locale";
        return shown(name) + ": " + reason;
    }
}
