package io.cairn.engine.cli.text;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Escapes;
import io.cairn.engine.cli.command.Json;
import io.cairn.engine.client.Codec;

import java.io.ByteArrayOutputStream;

import static java.nio.charset.StandardCharsets.UTF_8;

/**
 * The form of keys or values that are printed as they are stored.
 *
 * @param subject the start of a message, such as "table 'users' has values of string".
 */
record PlainForm(Kind kind, String subject) implements TextForm {
    /** Which text is accepted. */
    enum Kind {
        /** Any bytes. */
        BYTES,
        /** Any bytes, given and printed with escapes. */
        ESCAPED,
        STRING,
        DECIMAL,
        /** None, because the codec is a program's own. */
        UNKNOWN
    }

    @Override
    public byte[] parse(final byte[] text, final Use use) {
        return switch (kind) {
            case BYTES -> text;
            case ESCAPED -> unescape(text);
            case STRING -> {
                if (!Escapes.isUtf8(text)) {
                    throw refusal(text, "UTF-8 text, such as abc; use --escaped for the stored bytes");
                }
                yield text;
            }
            case DECIMAL -> {
                try {
                    yield Codec.DECIMAL.encode(Codec.DECIMAL.decode(text));
                } catch (final IllegalArgumentException ex) {
                    throw refusal(text, "a whole number of 64 bits, such as 42");
                }
            }
            case UNKNOWN -> throw unknownCodec();
        };
    }

    private static byte[] unescape(final byte[] text) {
        try {
            return Escapes.unescape(text, 0, text.length);
        } catch (final IllegalArgumentException ex) {
            throw new CliFailure(ex.getMessage(), ex);
        }
    }

    private CliFailure refusal(final byte[] text, final String wanted) {
        return new CliFailure(subject + ", and '" + Escapes.abbreviate(text, 0, text.length) + "' is not " + wanted);
    }

    private CliFailure unknownCodec() {
        return new CliFailure(subject + ", a codec that the command line does not know; use --escaped, and write keys and values as " +
            "'cairn kv scan --escaped' prints them, such as '\\x80\\x01'");
    }

    @Override
    public byte[] parseField(final byte[] field, final Use use) {
        return parse(kind == Kind.ESCAPED ? field : unescape(field), use);
    }

    @Override
    public byte[] parseFile(final byte[] content) {
        return kind == Kind.STRING || kind == Kind.DECIMAL ? parse(content, Use.WHOLE) : content;
    }

    @Override
    public void print(final byte[] stored, final ByteArrayOutputStream target) {
        if (kind == Kind.ESCAPED) {
            Escapes.write(stored, 0, stored.length, target);
        } else {
            target.write(stored, 0, stored.length);
        }
    }

    @Override
    public String field(final byte[] stored, final Use use) {
        return Escapes.toEscapedString(stored);
    }

    @Override
    public void put(final Json json, final String name, final byte[] stored, final Use use) {
        if (Escapes.isUtf8(stored)) {
            json.put(name, new String(stored, UTF_8));
        } else {
            putEscaped(json, name, stored);
        }
    }

    static void putEscaped(final Json json, final String name, final byte[] stored) {
        json.put(name, null).put(name + "Escaped", Escapes.toEscapedString(stored));
    }

    @Override
    public boolean isVerbatim() {
        return kind != Kind.ESCAPED;
    }

    @Override
    public void requireDecimal() {
        if (kind == Kind.UNKNOWN) {
            throw unknownCodec();
        }
    }
}
