package io.cairn.engine.cli.text;

import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.typed.KeyParts;

import java.io.ByteArrayOutputStream;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;
import java.util.regex.Pattern;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

/** The text of one built-in key codec, as a part of a tuple. It has no comma, tab or line break. Immutable. */
sealed interface Part {
    /** Returns the part with this codec name, or null. */
    static Part named(final String name) {
        return "string".equals(name) || "bytes".equals(name) ? new Text("string".equals(name)) :
            Fixed.ALL.stream().filter(part -> part.codec().name().equals(name)).findFirst().orElse(null);
    }

    String example();

    /** Appends the stored bytes for a text. Throws {@link IllegalArgumentException} or {@link java.time.DateTimeException} if it does not parse. */
    void parse(byte[] text, int offset, int length, ByteArrayOutputStream stored);

    /** Reads one part and appends its text. Throws {@link IllegalArgumentException} or {@link java.nio.BufferUnderflowException} if there is none. */
    void print(ByteBuffer stored, ByteArrayOutputStream text);

    /** A string or an array, with escapes. */
    record Text(boolean isString) implements Part {
        @Override
        public String example() {
            return "abc";
        }

        @Override
        public void parse(final byte[] text, final int offset, final int length, final ByteArrayOutputStream stored) {
            KeyParts.writeBytes(checked(Escapes.unescape(text, offset, length)), stored);
        }

        @Override
        public void print(final ByteBuffer stored, final ByteArrayOutputStream text) {
            Escapes.writePart(checked(KeyParts.readBytes(stored)), text);
        }

        private byte[] checked(final byte[] bytes) {
            if (isString && !Escapes.isUtf8(bytes)) {
                throw new IllegalArgumentException("not UTF-8");
            }
            return bytes;
        }
    }

    /** A type of fixed length, written as Java prints it. */
    record Fixed<T>(KeyCodec<T> codec, int lengthBytes, Function<String, T> parser, String example) implements Part {
        private static final Pattern DIGITS = Pattern.compile("[-+.0-9eE]+");
        private static final List<Fixed<?>> ALL = List.of(
            of(KeyCodec.BOOLEAN, Fixed::parseBoolean, "true"),
            of(KeyCodec.INT, Integer::valueOf, "42"),
            of(KeyCodec.LONG, Long::valueOf, "42"),
            of(KeyCodec.DOUBLE, Fixed::parseDouble, "1.5"),
            of(KeyCodec.UUID, Fixed::parseUuid, "123e4567-e89b-12d3-a456-426614174000"),
            of(KeyCodec.INSTANT, Instant::parse, "2026-12-01T00:00:00Z"));

        private static <T> Fixed<T> of(final KeyCodec<T> codec, final Function<String, T> parser, final String example) {
            return new Fixed<>(codec, codec.encode(parser.apply(example)).length, parser, example);
        }

        /** {@link Boolean#valueOf} takes any other word for false. */
        private static Boolean parseBoolean(final String text) {
            final Boolean value = Boolean.valueOf(text);
            return require(value.toString().equalsIgnoreCase(text), value);
        }

        /** {@link Double#valueOf} takes "7d" for 7, and a number that is too large for infinity. */
        private static Double parseDouble(final String text) {
            final Double value = Double.valueOf(text);
            return require(Double.isFinite(value) ? DIGITS.matcher(text).matches() : value.toString().equals(text), value);
        }

        /** {@link UUID#fromString} takes an id that has lost digits for another id. */
        private static UUID parseUuid(final String text) {
            final UUID value = UUID.fromString(text);
            return require(value.toString().equalsIgnoreCase(text), value);
        }

        private static <T> T require(final boolean isExact, final T value) {
            if (!isExact) {
                throw new IllegalArgumentException("not exactly " + value);
            }
            return value;
        }

        @Override
        public void parse(final byte[] text, final int offset, final int length, final ByteArrayOutputStream stored) {
            stored.writeBytes(codec.encode(parser.apply(new String(text, offset, length, ISO_8859_1))));
        }

        @Override
        public void print(final ByteBuffer stored, final ByteArrayOutputStream text) {
            final byte[] bytes = new byte[lengthBytes];
            stored.get(bytes);
            final T value = codec.decode(bytes);
            // Bytes that no program wrote may decode as another key, such as an instant with more than a second of nanoseconds.
            require(Arrays.equals(bytes, codec.encode(value)), value);
            text.writeBytes(value.toString().getBytes(ISO_8859_1));
        }
    }
}
