package io.cairn.engine.config;

import java.io.ByteArrayInputStream;
import java.io.EOFException;
import java.io.FilterInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.io.Reader;
import java.io.SequenceInputStream;
import java.nio.ByteBuffer;
import java.nio.CharBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.Charset;
import java.nio.charset.CharsetDecoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.zip.GZIPInputStream;
import java.util.zip.ZipException;

/**
 * A stream that converts a text file to UTF-8 without a byte-order mark. It detects byte-order marks and gzip compression from the first bytes. Input
 * with neither is passed through unchanged, unless a charset is given. Not thread-safe.
 *
 * @hidden
 */
public final class SavedText extends InputStream {
    private static final int HEAD_BYTES = 4096;
    private static final int TEXT_BYTES_MAX = 64 << 20;
    private static final int SHOWN_BYTES_MAX = 40;
    private static final int GZIP_DEPTH_MAX = 2;
    private static final byte[] UTF_8_MARK = {(byte)0xEF, (byte)0xBB, (byte)0xBF};
    private static final byte[] GZIP = {0x1F, (byte)0x8B, 8};
    private static final Map<String, String> UNREADABLE = Map.of(
        "PK\3\4", "a zip archive or a spreadsheet (xlsx, ods): save it as text with tabs between the cells",
        "\u00D0\u00CF\u0011\u00E0\u00A1\u00B1\u001A\u00E1", "a spreadsheet (xls): save it as text with tabs between the cells",
        "\u00FD7zXZ\0", "compressed with xz: unpack it first",
        "(\u00B5/\u00FD", "compressed with zstd: unpack it first",
        "BZh91AY&SY", "compressed with bzip2: unpack it first");

    /** Thrown if the input's format is unsupported or ambiguous. The message gives the remedy. */
    public static final class UnreadableException extends IOException {
        private static final long serialVersionUID = 1L;

        private UnreadableException(final String message) {
            super(message);
        }
    }

    private final InputStream source;
    private final Charset defaultCharset;
    private final int gzipDepth;
    private final byte[] head = new byte[HEAD_BYTES];
    private int headLength;
    private boolean isEnded;
    private InputStream content;

    /**
     * Creates a stream that detects the source's format on the first read, and closes the source when it is closed.
     *
     * @param defaultCharset the charset of input without a byte-order mark; null for UTF-8 or binary data.
     */
    public SavedText(final InputStream source, final Charset defaultCharset) {
        this(source, defaultCharset, 0);
    }

    private SavedText(final InputStream source, final Charset defaultCharset, final int gzipDepth) {
        this.source = source;
        this.defaultCharset = defaultCharset;
        this.gzipDepth = gzipDepth;
    }

    /**
     * Reads a whole text file, which must be UTF-8 or have a byte-order mark.
     *
     * @throws IOException if the file cannot be read or is not valid text; the message names the line and the remedy.
     */
    public static String read(final Path file) throws IOException {
        final byte[] bytes;
        try (InputStream text = new SavedText(Files.newInputStream(file), null)) {
            bytes = text.readNBytes(TEXT_BYTES_MAX + 1);
        }
        if (bytes.length > TEXT_BYTES_MAX) {
            throw new UnreadableException("it is longer than " + TEXT_BYTES_MAX + " bytes");
        }
        final ByteBuffer rest = ByteBuffer.wrap(bytes);
        final CharBuffer text = CharBuffer.allocate(bytes.length);
        if (StandardCharsets.UTF_8.newDecoder().decode(rest, text, true).isError()) {
            int number = 1;
            int start = 0;
            for (int i = 0; i < rest.position(); i++) {
                if (bytes[i] == '\n') {
                    number++;
                    start = i + 1;
                }
            }
            throw new UnreadableException("line " + number + " is not valid UTF-8: '" + printablePrefix(bytes, start) + "'; save the file as UTF-8");
        }
        return text.flip().toString();
    }

    private static String printablePrefix(final byte[] bytes, final int start) {
        final StringBuilder shown = new StringBuilder();
        for (int i = start; i < bytes.length && bytes[i] != '\n' && bytes[i] != '\r'; i++) {
            if (i - start == SHOWN_BYTES_MAX) {
                return shown + "...";
            }
            shown.append(bytes[i] < ' ' || bytes[i] == 0x7F ? String.format("\\x%02x", bytes[i] & 0xFF) : String.valueOf((char)bytes[i]));
        }
        return shown.toString();
    }

    private InputStream detectEncoding() throws IOException {
        if (startsWith(UTF_8_MARK)) {
            return streamFrom(UTF_8_MARK.length);
        }
        if (startsWith(GZIP)) {
            if (gzipDepth == GZIP_DEPTH_MAX) {
                throw new UnreadableException("it is compressed more than " + GZIP_DEPTH_MAX + " times: unpack it first");
            }
            return new SavedText(new GZIPInputStream(streamFrom(0), HEAD_BYTES), defaultCharset, gzipDepth + 1);
        }
        for (final Map.Entry<String, String> form : UNREADABLE.entrySet()) {
            if (startsWith(form.getKey().getBytes(StandardCharsets.ISO_8859_1))) {
                throw new UnreadableException("it is " + form.getValue());
            }
        }
        for (final Charset wide : new Charset[] {StandardCharsets.UTF_16LE, StandardCharsets.UTF_16BE}) {
            final byte[] mark = "\uFEFF".getBytes(wide);
            if (startsWith(mark) && isTextIn(wide, mark.length)) {
                return new Transcoded(streamFrom(mark.length), wide);
            }
            if (defaultCharset == null && looksLikeUtf16(wide)) {
                throw new UnreadableException("it looks like " + wide + " without a byte-order mark: save it as UTF-8");
            }
        }
        return defaultCharset == null || StandardCharsets.UTF_8.equals(defaultCharset) ? streamFrom(0) : new Transcoded(
            streamFrom(0), defaultCharset);
    }

    private InputStream streamFrom(final int offset) {
        final InputStream rest = new FilterInputStream(source) {
            @Override
            public void close() {
                // Keep the source open: SequenceInputStream closes each part at its end, but available() may still use it. SavedText.close() closes
                // it.
            }
        };
        return new SequenceInputStream(new ByteArrayInputStream(head, offset, headLength - offset), rest);
    }

    /**
     * Returns true if the input starts with the given bytes. Blocks only for the bytes needed to decide, because an interactive writer may be waiting
     * for a response to its first line.
     */
    private boolean startsWith(final byte[] mark) throws IOException {
        for (int i = 0; i < mark.length; i++) {
            if (i == headLength && !readMore() || head[i] != mark[i]) {
                return false;
            }
        }
        return true;
    }

    private boolean readMore() throws IOException {
        final int count = isEnded || headLength == head.length ? -1 : source.read(head, headLength, head.length - headLength);
        isEnded |= count < 0;
        headLength += Math.max(0, count);
        return count > 0;
    }

    /** Checks that the input after an apparent byte-order mark is really UTF-16 text. The same two bytes could also begin a binary key. */
    private boolean isTextIn(final Charset wide, final int offset) throws IOException {
        while (true) {
            final boolean isAll = isEnded;
            final CharsetDecoder decoder = wide.newDecoder();
            final CharBuffer text = CharBuffer.allocate(HEAD_BYTES);
            if (decoder.decode(ByteBuffer.wrap(head, offset, headLength - offset), text, isAll).isError()) {
                return false;
            }
            if (text.flip().chars().anyMatch(c -> c == '\n' || c == '\r' || c == '\t')) {
                return true;
            }
            if (isAll) {
                return new String(head, offset, headLength - offset, StandardCharsets.ISO_8859_1).indexOf('\n') < 0;
            }
            if (!readMore() && !isEnded) {
                return false;
            }
        }
    }

    /** Returns true if the first eight bytes alternate between printable ASCII and zero, as UTF-16 does. */
    private boolean looksLikeUtf16(final Charset wide) {
        final int zero = StandardCharsets.UTF_16LE.equals(wide) ? 1 : 0;
        for (int i = 0; i < 8; i++) {
            if (i >= headLength) {
                return false;
            }
            final boolean isPrintable = head[i] >= ' ' && head[i] < 0x7F || head[i] == '\t';
            final boolean isExpected = (i & 1) == zero ? head[i] == 0 : isPrintable;
            if (!isExpected) {
                return false;
            }
        }
        return true;
    }

    private InputStream content() throws IOException {
        if (content == null) {
            content = detectEncoding();
        }
        return content;
    }

    @Override
    public int read() throws IOException {
        final byte[] one = new byte[1];
        return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
    }

    @Override
    public int read(final byte[] target, final int offset, final int length) throws IOException {
        try {
            return content().read(target, offset, length);
        } catch (final EOFException | ZipException ex) {
            throw new UnreadableException("the compressed data is damaged or truncated; compress it again, or unpack it first");
        }
    }

    /** Returns the bytes available in the source, ignoring the few that are buffered here. Callers use it to tell whether a read may block. */
    @Override
    public int available() throws IOException {
        return source.available();
    }

    @Override
    public void close() throws IOException {
        source.close();
    }

    /** Converts a stream from another charset to UTF-8. */
    private static final class Transcoded extends InputStream {
        private final Reader reader;
        private final Charset charset;
        private final char[] chars = new char[HEAD_BYTES];
        private ByteArrayInputStream pending = new ByteArrayInputStream(new byte[0]);

        private Transcoded(final InputStream source, final Charset charset) {
            this.charset = charset;
            reader = new InputStreamReader(source, charset.newDecoder());
        }

        @Override
        public int read() throws IOException {
            final byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : one[0] & 0xFF;
        }

        @Override
        public int read(final byte[] target, final int offset, final int length) throws IOException {
            if (length == 0) {
                return 0;
            }
            return pending.available() > 0 || fill() ? pending.read(target, offset, length) : -1;
        }

        private boolean fill() throws IOException {
            try {
                int count = reader.read(chars, 0, chars.length - 1);
                if (count <= 0) {
                    return false;
                }
                if (Character.isHighSurrogate(chars[count - 1])) {
                    // Complete the surrogate pair. The decoder either returns both halves or reports an error.
                    count += Math.max(0, reader.read(chars, count, 1));
                }
                pending = new ByteArrayInputStream(new String(chars, 0, count).getBytes(StandardCharsets.UTF_8));
                return true;
            } catch (final CharacterCodingException ex) {
                throw new UnreadableException("the rest is not valid " + charset + "; save it as UTF-8");
            }
        }

        @Override
        public void close() throws IOException {
            reader.close();
        }
    }
}
