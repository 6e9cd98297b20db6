package io.cairn.engine.client.typed;

import io.cairn.engine.client.Codec;
import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;

import java.util.AbstractMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/** A table with its codecs: converts its rows, and names the table and the key if a row cannot be decoded. It knows nothing of indexes. */
public record TypedRows<K, V>(KeyValueTable raw, KeyCodec<K> keys, Codec<V> values) {
    public byte[] encode(final V value) {
        return values.encode(Objects.requireNonNull(value, "value is null; use delete to remove a key"));
    }

    /** Like {@link #encode}, for bytes that must outlast the codec's next call. */
    public byte[] encodeToKeep(final V value) {
        return encode(value).clone();
    }

    public K decodeKey(final byte[] bytes) {
        try {
            return keys.decode(bytes);
        } catch (final RuntimeException ex) {
            throw DecodeFailures.ofKey(raw.name(), bytes, keys, ex);
        }
    }

    public V decode(final K key, final byte[] bytes) {
        try {
            return bytes == null ? null : values.decode(bytes);
        } catch (final RuntimeException ex) {
            throw DecodeFailures.ofValue(raw.name(), key, values, ex);
        }
    }

    /** Decodes a value, which may be null. The key is decoded only to name it in a failure. */
    public V decodeValue(final byte[] keyBytes, final byte[] value) {
        try {
            return value == null ? null : values.decode(value);
        } catch (final RuntimeException ex) {
            throw DecodeFailures.ofValue(raw.name(), decodeKey(keyBytes), values, ex);
        }
    }

    public Map.Entry<K, V> entry(final byte[] keyBytes, final byte[] value) {
        final K key = decodeKey(keyBytes);
        return new AbstractMap.SimpleImmutableEntry<>(key, decode(key, value));
    }

    public Map.Entry<K, V> firstOf(final KeyRange range) {
        final List<KeyValueTable.Row> rows = raw.page(range.atMost(1)).rows();
        return rows.isEmpty() ? null : entry(rows.get(0).key(), rows.get(0).value());
    }

    public Stream<K> streamKeys(final KeyRange range) {
        return stream(range, false, row -> decodeKey(row.key()));
    }

    /** Returns the decoded rows of a range, from one state. */
    public <T> Stream<T> stream(final KeyRange range, final boolean withValues, final Function<KeyValueTable.Row, T> decoder) {
        return OneStateStream.of(new TableRows(raw, range, withValues), decoder);
    }
}
