package io.cairn.engine.cli.command;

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
 * Recovers the exact bytes of the command-line arguments. The JVM decodes arguments by the locale before {@code main} runs, and replaces every
 * undecodable byte with the same character, so two different keys could become equal. This class reads the raw bytes from {@code /proc/self/cmdline}
 * instead.
 *
 * <p>Arguments are decoded as UTF-8. An invalid byte becomes a lone low surrogate from U+DC80 to U+DCFF, which valid text never contains, so
 * {@link #encode} can restore the original bytes. If the locale has another charset, such as ISO-8859-1, the JVM's decoding is kept.
 */
public final class Arguments {
    private static final Path COMMAND_LINE = Path.of("/proc/self/cmdline");
    private static final String FILE_NAME_CHARSET_PROPERTY = "sun.jnu.encoding";
    private static final char RAW_BYTE_ESCAPE = 0xDC00;

    private Arguments() {
    }

    /** Returns the arguments decoded losslessly from their raw bytes, or the JVM's own decoding if the raw bytes are unavailable. */
    public static String[] decodeLosslessly(final String[] decoded) {
        final Charset charset = charset();
        if (!StandardCharsets.UTF_8.equals(charset) && !StandardCharsets.US_ASCII.equals(charset)) {
            return decoded;
        }
        try {
            return extractArguments(Files.readAllBytes(COMMAND_LINE), decoded, charset);
        } catch (final IOException ex) {
            return decoded;
        }
    }

    private static Charset charset() {
        final String name = System.getProperty(FILE_NAME_CHARSET_PROPERTY, "");
        try {
            return Charset.forName(name);
        } catch (final IllegalArgumentException ex) {
            return StandardCharsets.US_ASCII;
        }
    }

    /**
     * Extracts the program's arguments from the end of a NUL-separated process command line.
     *
     * @param commandLine the raw command line, including the JVM's own flags.
     * @param decoded the arguments as the JVM decoded them with {@code charset}.
     * @return the losslessly decoded arguments, or {@code decoded} if the raw bytes do not match it.
     */
    static String[] extractArguments(final byte[] commandLine, final String[] decoded, final Charset charset) {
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
            words[i] = decode(Arrays.copyOfRange(commandLine, start, end));
            end = start - 1;
        }
        return words;
    }

    /** Decodes bytes as UTF-8, escaping invalid bytes so that {@link #encode} can reverse the conversion. */
    public static String decode(final byte[] bytes) {
        final CharsetDecoder decoder = StandardCharsets.UTF_8.newDecoder();
        final ByteBuffer source = ByteBuffer.wrap(bytes);
        final CharBuffer target = CharBuffer.allocate(bytes.length);
        CoderResult result = decoder.decode(source, target, true);
        while (result.isError()) {
            target.put((char)(RAW_BYTE_ESCAPE | source.get() & 0xFF));
            result = decoder.reset().decode(source, target, true);
        }
        return target.flip().toString();
    }

    /** Returns the original bytes of an argument, or of a substring of one. */
    public static byte[] encode(final String word) {
        if (isText(word)) {
            return word.getBytes(StandardCharsets.UTF_8);
        }
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream(word.length() * 2);
        int done = 0;
        for (int i = 0; i < word.length(); i++) {
            if (isRawByte(word, i)) {
                bytes.writeBytes(word.substring(done, i).getBytes(StandardCharsets.UTF_8));
                bytes.write(word.charAt(i));
                done = i + 1;
            }
        }
        bytes.writeBytes(word.substring(done).getBytes(StandardCharsets.UTF_8));
        return bytes.toByteArray();
    }

    /** Returns true if the argument was valid UTF-8. */
    public static boolean isText(final String word) {
        for (int i = 0; i < word.length(); i++) {
            if (isRawByte(word, i)) {
                return false;
            }
        }
        return true;
    }

    private static boolean isRawByte(final String word, final int i) {
        final char c = word.charAt(i);
        final boolean isInEscapeRange = c >= (RAW_BYTE_ESCAPE | 0x80) && c <= (RAW_BYTE_ESCAPE | 0xFF);
        final boolean endsSurrogatePair = i > 0 && Character.isHighSurrogate(word.charAt(i - 1));
        return isInEscapeRange && !endsSurrogatePair;
    }

    /** Formats an argument for a message, showing bytes that are not valid UTF-8 as {@code \xNN}. */
    static String formatForMessage(final String word) {
        if (isText(word)) {
            return word;
        }
        final StringBuilder shown = new StringBuilder(word.length() + 16);
        for (int i = 0; i < word.length(); i++) {
            shown.append(isRawByte(word, i) ? String.format("\\x%02x", word.charAt(i) & 0xFF) : word.substring(i, i + 1));
        }
        return shown.toString();
    }

    /**
     * Converts an argument to a path.
     *
     * @throws CliFailure if the JVM cannot represent the file name.
     */
    public static Path path(final String word) {
        try {
            return Path.of(word);
        } catch (final InvalidPathException ex) {
            throw new CliFailure(explainInvalidPath(ex), ex);
        }
    }

    /** Returns a message that explains why the file name is invalid and how to fix it. */
    static String explainInvalidPath(final InvalidPathException ex) {
        final String name = ex.getInput();
        final String reason = name.indexOf(0) >= 0 ? "a file name cannot contain a NUL character; use another name" :
            !isText(name) ? "the name is not valid UTF-8; rename the file, or link to it under another name" :
            "this JVM supports only " + charset() + " file names; set LC_ALL=C.UTF-8, or another installed UTF-8 locale";
        return formatForMessage(name) + ": " + reason;
    }
}
