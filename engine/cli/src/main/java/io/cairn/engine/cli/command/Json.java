package io.cairn.engine.cli.command;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.Separators;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.util.regex.Pattern;

/** Builds a single-line JSON document. It wraps Jackson's generator with chained calls and unchecked exceptions. Not thread-safe. */
public final class Json {
    private static final JsonFactory FACTORY = JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();
    private static final Separators SPACED = Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER)
        .withObjectEntrySpacing(Separators.Spacing.AFTER).withArrayValueSpacing(Separators.Spacing.AFTER)
        .withObjectEmptySeparator("").withArrayEmptySeparator("");
    /** Characters that Jackson leaves unescaped but this class escapes, mainly because a lone surrogate cannot be encoded in UTF-8. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\x7f\\x{d800}-\\x{dfff}\\x{10000}-\\x{10ffff}]");

    private final StringWriter text = new StringWriter();
    private JsonGenerator generator;

    private interface Step {
        void run() throws IOException;
    }

    public Json() {
        write(() -> generator = FACTORY.createGenerator(text)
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

    /** Prints and discards the text written so far, so that a long document need not be held in memory. */
    public void drainTo(final PrintWriter out) {
        out.append(toString());
        text.getBuffer().setLength(0);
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
        return UNPRINTABLE.matcher(text.getBuffer())
            .replaceAll(found -> found.group().chars().mapToObj(c -> String.format("\\\\u%04x", c)).reduce("", String::concat));
    }
}
