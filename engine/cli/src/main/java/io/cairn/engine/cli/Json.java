package io.cairn.engine.cli;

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

/** Writes one JSON document on one line: Jackson's generator with chained calls and without checked exceptions. One thread. */
public final class Json {
    private static final JsonFactory FACTORY = JsonFactory.builder().disable(JsonWriteFeature.WRITE_HEX_UPPER_CASE).build();
    private static final Separators SPACED = Separators.createDefaultInstance().withObjectFieldValueSpacing(Separators.Spacing.AFTER)
        .withObjectEntrySpacing(Separators.Spacing.AFTER).withArrayValueSpacing(Separators.Spacing.AFTER)
        .withObjectEmptySeparator("").withArrayEmptySeparator("");
    /** Jackson leaves these unescaped, but a lone surrogate has no encoding in UTF-8. */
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

    /** @param value a string, number, boolean or null. A number that is not finite is written as null. */
    public Json put(final String name, final Object value) {
        return write(() -> generator.writeFieldName(name)).add(value);
    }

    /** Writes an element of an array, as {@link #put} does a field. */
    public Json add(final Object value) {
        return write(() -> generator.writeObject(value instanceof Double number && !Double.isFinite(number) ? null : value));
    }

    /** Prints and forgets what was written so far, so that a long document need not be held. */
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
