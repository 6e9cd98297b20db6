package io.cairn.engine.client;

import java.util.List;

/**
 * How a {@link KeyCodec} encoded the bounds of a range. On keys of another encoding the same bytes would silently select other rows.
 *
 * @param parts the encoding of each part of a bound.
 * @param indexName the index that made the range, or null if a codec did.
 */
record RangeEncoding(List<String> parts, Keys keys, String indexName) {
    /** The encoding of strings and arrays. */
    static final String TEXT = "text";

    /** The keys that the bounds fit. Strings and arrays have another encoding inside a tuple than as a whole key. */
    enum Keys {
        ANY, TUPLES, PLAIN
    }

    RangeEncoding(final List<String> parts, final Keys keys) {
        this(parts, keys, null);
    }

    /** Like {@link #requireMatch}, but also refuses the range of an index, whose keys may be encoded like those of the table. */
    static KeyRange requireOfTable(final KeyRange range, final KeyCodec<?> codec, final String name) {
        return requireMatch(requireNotOfIndex(range, name), codec, "table", name);
    }

    static KeyRange requireNotOfIndex(final KeyRange range, final String name) {
        if (range.encoding() != null && range.encoding().indexName() != null) {
            throw new IllegalArgumentException("table '" + name + "' was given a range of the index '" + range.encoding().indexName() +
                "', which would select other rows; pass it to the same method of by(index)");
        }
        return range;
    }

    /**
     * Returns the range if it is raw, or encoded like the codec's keys or their leading parts.
     *
     * @param kind "table" or "index", for the message.
     */
    static KeyRange requireMatch(final KeyRange range, final KeyCodec<?> codec, final String kind, final String name) {
        final String mismatch = range.encoding() == null ? null : range.encoding().mismatch(codec);
        if (mismatch != null) {
            throw new IllegalArgumentException(kind + " '" + name + "' " + mismatch);
        }
        return range;
    }

    private String mismatch(final KeyCodec<?> codec) {
        if (!isLeadingPartOf(codec.partEncodings())) {
            return "has keys of (" + String.join(",", codec.partEncodings()) + "), and this range is for (" + String.join(",", parts) +
                "); make it with the codec of the keys, or of their leading parts";
        }
        if (keys == Keys.TUPLES && codec.isUnescaped()) {
            return "has plain keys, and this range selects the parts of a tuple; use keys().withPrefix(prefix)";
        }
        if (keys == Keys.PLAIN && !codec.isUnescaped()) {
            return "has no plain keys, and this range is for those; make it with the codec of a tuple";
        }
        return null;
    }

    /** Compares the joined encodings, because an instant is one part that is encoded like a long and an int. */
    private boolean isLeadingPartOf(final List<String> keyParts) {
        final String own = String.join(",", parts);
        for (int count = keyParts.size(); count > 0; count--) {
            if (own.equals(String.join(",", keyParts.subList(0, count)))) {
                return true;
            }
        }
        return false;
    }
}
