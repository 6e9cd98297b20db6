package io.cairn.engine.cli.kv;

import io.cairn.engine.config.SavedText;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

import java.io.InputStream;
import java.nio.charset.Charset;

/**
 * The options {@code --charset} and {@code --line-ends}, which describe a command's input. If they are absent, the encoding and line terminator are
 * detected.
 */
final class LineInput {
    /** The charset name that disables decoding, so that input bytes are used unchanged. */
    private static final String BYTES = "bytes";

    @Option(names = "--charset", paramLabel = "NAME", converter = Name.class,
        description = "Input encoding, such as windows-1252, if there is no byte-order mark (default: UTF-8). bytes: no decoding.")
    private String charset;

    @Option(names = "--line-ends", paramLabel = "WHAT",
        description = "lf, crlf (a carriage return before a line feed is never part of the line) or cr (default: crlf where all of the first lines "
            + "end so, otherwise lf).")
    private ByteLines.LineEnding ends;

    /** Parses and validates the value of {@code --charset}. */
    static final class Name implements ITypeConverter<String> {
        @Override
        public String convert(final String value) {
            try {
                return BYTES.equalsIgnoreCase(value) ? BYTES : Charset.forName(value).name();
            } catch (final IllegalArgumentException ex) {
                throw new TypeConversionException("'" + value +
                    "' is not a known charset: use one such as UTF-8, UTF-16LE, windows-1252 or GBK, or bytes");
            }
        }
    }

    /** Returns false for {@code --charset=bytes}. Otherwise the input is text, and invalid text should be reported. */
    boolean isText() {
        return !BYTES.equals(charset);
    }

    ByteLines lines(final InputStream source) {
        final ByteLines.LineEnding otherwise = isText() ? ByteLines.LineEnding.AUTO : ByteLines.LineEnding.LF;
        return new ByteLines(
            isText() ? new SavedText(source, charset == null ? null : Charset.forName(charset)) : source, ends == null ? otherwise : ends);
    }
}
