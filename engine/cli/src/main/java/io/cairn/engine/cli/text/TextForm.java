package io.cairn.engine.cli.text;

import io.cairn.engine.cli.command.CliFailure;
import io.cairn.engine.cli.command.Json;

import java.io.ByteArrayOutputStream;

/**
 * How the keys, or the values, of one table are written on the command line. Text is passed as bytes, because it need not be UTF-8. Immutable.
 *
 * <p>A <i>field</i> is text in a line of {@code kv batch} or {@code watch}, which is escaped so that it has no tab and no line break.
 */
public sealed interface TextForm permits PlainForm, PartsForm {
    /** What a text stands for. */
    enum Use {
        /** A key or a value. */
        WHOLE,
        /** A bound of a range, which may be the leading parts of a tuple. */
        BOUND,
        /** The start of the keys in a range. */
        PREFIX
    }

    /**
     * Returns the stored bytes for a text.
     *
     * @throws CliFailure if the text does not parse. The message names the codec, and gives an example or the remedy.
     */
    byte[] parse(byte[] text, Use use);

    /** Like {@link #parse}, for a field. */
    byte[] parseField(byte[] field, Use use);

    /**
     * Returns the value to store for the content of a file.
     *
     * @throws CliFailure if the content is no value, or could be meant either as text or as stored bytes.
     */
    byte[] parseFile(byte[] content);

    /**
     * Appends the text of a key or value.
     *
     * @throws CliFailure if the codec cannot have written these bytes.
     */
    void print(byte[] stored, ByteArrayOutputStream target);

    /** Returns the field for stored bytes. If the codec cannot have written them, it has {@code \xNN} for each, which parses as no key or value. */
    String field(byte[] stored, Use use);

    /** Writes the text as a JSON string. If there is none, writes null, and the escaped bytes in a second member with the suffix "Escaped". */
    void put(Json json, String name, byte[] stored, Use use);

    /** Returns true if {@link #print} appends the stored bytes unchanged, so that the text may have tabs and line breaks. */
    boolean isVerbatim();

    /**
     * Checks that a value may be the decimal text that an increment stores.
     *
     * @throws CliFailure if the codec might not read it.
     */
    void requireDecimal();
}
