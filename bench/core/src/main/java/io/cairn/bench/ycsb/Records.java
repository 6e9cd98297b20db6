package io.cairn.bench.ycsb;

import site.ycsb.ByteArrayByteIterator;
import site.ycsb.ByteIterator;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Stores a YCSB record as one value. All bindings use it, so that they do the same work. */
public final class Records {
    private Records() {
    }

    public static byte[] bytes(final String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    public static Map<String, byte[]> drain(final Map<String, ByteIterator> values) {
        final Map<String, byte[]> fields = new LinkedHashMap<>();
        values.forEach((name, value) -> fields.put(name, value.toArray()));
        return fields;
    }

    public static HashMap<String, ByteIterator> select(final byte[] value, final Set<String> names) {
        final HashMap<String, ByteIterator> selected = new HashMap<>();
        decode(value).forEach((name, content) -> {
            if (names == null || names.contains(name)) {
                selected.put(name, new ByteArrayByteIterator(content));
            }
        });
        return selected;
    }

    /** Encodes a record as alternating field names and contents, each prefixed with its four-byte length. */
    public static byte[] encode(final Map<String, byte[]> fields) {
        final List<byte[]> parts = new ArrayList<>();
        fields.forEach((name, content) -> Collections.addAll(parts, bytes(name), content));
        final ByteBuffer value = ByteBuffer.allocate(parts.stream().mapToInt(part -> Integer.BYTES + part.length).sum());
        parts.forEach(part -> value.putInt(part.length).put(part));
        return value.array();
    }

    public static Map<String, byte[]> decode(final byte[] value) {
        final Map<String, byte[]> fields = new LinkedHashMap<>();
        final ByteBuffer parts = ByteBuffer.wrap(value);
        while (parts.hasRemaining()) {
            fields.put(new String(nextPart(parts), StandardCharsets.UTF_8), nextPart(parts));
        }
        return fields;
    }

    private static byte[] nextPart(final ByteBuffer parts) {
        final byte[] part = new byte[parts.getInt()];
        parts.get(part);
        return part;
    }
}
