package io.cairn.engine.client.typed;

import static java.nio.charset.StandardCharsets.UTF_8;

/** The value of a row in the table of codecs (docs/formats/codecs.md): a table's id, and the names of the codecs of its keys and values. */
public record CodecRow(int tableId, String keys, String values) {
    private static final String VERSION = "1";

    /** Returns null if the value has another format. */
    public static CodecRow parse(final byte[] stored) {
        final String[] fields = new String(stored, UTF_8).split(" ");
        try {
            return fields.length == 4 && VERSION.equals(fields[0]) ? new CodecRow(Integer.parseInt(fields[1]), fields[2], fields[3]) : null;
        } catch (final NumberFormatException otherFormat) {
            return null;
        }
    }

    public byte[] toBytes() {
        return String.join(" ", VERSION, Integer.toString(tableId), keys, values).getBytes(UTF_8);
    }
}
