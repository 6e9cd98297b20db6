package io.cairn.bench.report;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParseException;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.PrettyPrinter;
import com.fasterxml.jackson.core.StreamReadConstraints;
import com.fasterxml.jackson.core.util.DefaultPrettyPrinter;
import com.fasterxml.jackson.core.util.JsonGeneratorDelegate;
import com.fasterxml.jackson.core.util.JsonParserDelegate;
import com.fasterxml.jackson.core.util.Separators;
import com.fasterxml.jackson.jr.ob.JSON;

import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * Converts between JSON and plain Java values with Jackson: maps (in their order), lists, strings, {@code Long}, {@code Double}, booleans and null.
 */
public final class Json {
    private static final JsonFactory FACTORY = JsonFactory.builder()
        .disable(JsonFactory.Feature.CHARSET_DETECTION)
        .streamReadConstraints(StreamReadConstraints.builder().maxNestingDepth(64).build()).build();
    private static final JSON VALUES = JSON.std.with(JSON.Feature.WRITE_NULL_PROPERTIES).without(JSON.Feature.HANDLE_JAVA_BEANS);
    private static final DefaultPrettyPrinter INDENTED = new DefaultPrettyPrinter(Separators.createDefaultInstance()
        .withObjectFieldValueSpacing(Separators.Spacing.AFTER).withArrayValueSpacing(Separators.Spacing.AFTER)
        .withObjectEmptySeparator("").withArrayEmptySeparator("")).withArrayIndenter(null);

    /** Reads every whole number as a {@code Long}, so that a value's type does not depend on its size. */
    private static final class LongParser extends JsonParserDelegate {
        private LongParser(final JsonParser parser) {
            super(parser);
        }

        @Override
        public NumberType getNumberType() {
            return hasToken(JsonToken.VALUE_NUMBER_INT) ? NumberType.LONG : NumberType.DOUBLE;
        }
    }

    private static final class RoundingGenerator extends JsonGeneratorDelegate {
        private RoundingGenerator(final JsonGenerator generator) {
            super(generator);
        }

        @Override
        public void writeNumber(final double value) throws IOException {
            delegate.writeObject(rounded(value));
        }
    }

    private Json() {
    }

    /** Returns a mutable object of the given names and values, in their order. Unlike with {@code Map.of}, values may be null. */
    public static Map<String, Object> object(final Object... namesAndValues) {
        final Map<String, Object> json = new LinkedHashMap<>();
        for (int i = 0; i < namesAndValues.length; i += 2) {
            json.put((String) namesAndValues[i], namesAndValues[i + 1]);
        }
        return json;
    }

    /** Returns a mutable copy of a parsed object, which is empty if the value is no object. */
    static Map<String, Object> fields(final Object value) {
        final Map<String, Object> fields = new LinkedHashMap<>();
        if (value instanceof final Map<?, ?> map) {
            map.forEach((name, field) -> fields.put(String.valueOf(name), field));
        }
        return fields;
    }

    /** Returns the items of a parsed array, or none if the value is no array. */
    static List<?> list(final Object value) {
        return value instanceof final List<?> items ? items : List.of();
    }

    /** Returns the objects among the items of a parsed array. */
    static Stream<Map<String, Object>> objects(final Object value) {
        return list(value).stream().filter(Map.class::isInstance).map(Json::fields);
    }

    /**
     * Parses one JSON value.
     *
     * @throws IllegalArgumentException if the text is not valid JSON. The message gives the position.
     */
    public static Object read(final String text) {
        try (JsonParser parser = new LongParser(FACTORY.createParser(text.getBytes(StandardCharsets.UTF_8)))) {
            try {
                if (parser.nextToken() == null) {
                    throw new JsonParseException(parser, "no value");
                }
                final Object value = VALUES.anyFrom(parser);
                if (parser.nextToken() != null) {
                    throw new JsonParseException(parser, "more than one value");
                }
                return value;
            } catch (final JsonProcessingException ex) {
                // Strip the rest of Jackson's message, which is advice for programmers rather than users.
                final String reason = ex.getOriginalMessage().split(": | \\([a-z]+ marker|\\R", 2)[0];
                throw new IllegalArgumentException("not JSON: " + reason + " at character " + parser.currentLocation().getByteOffset(), ex);
            }
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
    }

    /** Returns indented JSON that ends with a line feed. Numbers are rounded to six decimal places, and unsupported types are written as strings. */
    public static String write(final Object value) {
        return text(value, INDENTED.createInstance()) + '\n';
    }

    /** Returns JSON on one line, without a line feed, escaped so that it is safe inside an HTML script element. */
    public static String writeCompact(final Object value) {
        return text(value, null).replace("</", "<\\/").replace("<!--", "<\\u0021--");
    }

    private static String text(final Object value, final PrettyPrinter printer) {
        final StringWriter text = new StringWriter();
        try (JsonGenerator out = new RoundingGenerator(FACTORY.createGenerator(text).setPrettyPrinter(printer))) {
            VALUES.write(value, out);
        } catch (final IOException ex) {
            throw new UncheckedIOException(ex);
        }
        return text.toString().replace("\u2028", "\\u2028").replace("\u2029", "\\u2029");
    }

    /** Rounds to six decimal places. Returns a {@code Long} for an integral value, and null for NaN or infinity. */
    private static Number rounded(final double exact) {
        final double value = Math.abs(exact) < 1e9 ? Math.round(exact * 1e6) / 1e6 : exact;
        if (value == Math.rint(value) && Math.abs(value) < 1e15) {
            return (long)value;
        }
        return Double.isFinite(value) ? value : null;
    }
}
