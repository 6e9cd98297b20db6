package io.cairn.engine.cli.command;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.util.HexFormat;

/** Builds a single-line JSON document. It wraps Jackson's generator with chained calls and unchecked exceptions. Not thread-safe. */
public final class Json {
    private static final JsonFactory FACTORY = JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();
    private static final Separators SPACED = Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER)
        .withObjectEntrySpacing(Separators.Spacing.AFTER).withArrayValueSpacing(Separators.Spacing.AFTER)
        .withObjectEmptySeparator("").withArrayEmptySeparator("");

    private final Writer target;
    private JsonGenerator generator;

    private interface Step {
        void run() throws IOException;
    }

    /** Escapes what Jackson leaves unescaped, mainly because a lone surrogate cannot be encoded in UTF-8. */
    private static final class Escaping extends Writer {
        private final Writer target;

        Escaping(final Writer target) {
            this.target = target;
        }

        @Override
        public void write(final char[] chars, final int offset, final int length) throws IOException {
            int start = offset;
            for (int i = offset; i < offset + length; i++) {
                if (chars[i] == 0x7F || Character.isSurrogate(chars[i])) {
                    target.write(chars, start, i - start);
                    target.write("\\u" + HexFormat.of().toHexDigits(chars[i]));
                    start = i + 1;
                }
            }
            target.write(chars, start, offset + length - start);
        }

        @Override
        public void flush() throws IOException {
            target.flush();
        }

        @Override
        public void close() throws IOException {
            flush();
        }
    }

    /** Begins a short document, which {@link #toString} returns. */
    public Json() {
        this(new StringWriter());
    }

    /** Begins a document that may grow with the data. It goes to the target as it is written, and must end with {@link #endLine}. */
    public Json(final Writer target) {
        this.target = target;
        write(() -> generator = FACTORY.createGenerator(new Escaping(target))
            .setPrettyPrinter(new DefaultPrettyPrinter(SPACED).withObjectIndenter(null).withArrayIndenter(null)));
    }

    public Json object() {
        return write(generator::writeStartObject);
    }

    public Json object(final String name) {
        return write(() -> generator.writeObjectFieldStart(name));
    }

    public Json array() {
        return write(generator::writeStartArray);
    }

    public Json array(final String name) {
        return write(() -> generator.writeArrayFieldStart(name));
    }

    public Json endObject() {
        return write(generator::writeEndObject);
    }

    public Json endArray() {
        return write(generator::writeEndArray);
    }

    /** Writes a field whose value is a string, number, boolean or null. NaN and infinity are written as null. */
    public Json put(final String name, final Object value) {
        return write(() -> generator.writeFieldName(name)).add(value);
    }

    /** Writes an array element. It accepts the same values as {@link #put}. */
    public Json add(final Object value) {
        return write(() -> generator.writeObject(value instanceof Double number && !Double.isFinite(number) ? null : value));
    }

    /** Ends the line of the document, and flushes the target. */
    public void endLine() {
        write(() -> generator.writeRaw(System.lineSeparator())).write(generator::flush);
    }

    private Json write(final Step step) {
        try {
            step.run();
            return this;
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    @Override
    public String toString() {
        write(generator::flush);
        return target.toString();
    }
}
