package io.cairn.engine.client;

import java.time.Duration;
import java.util.AbstractMap;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * A {@link KeyValueTable}, embedded or remote, whose keys and values are objects. It only converts: guarantees, errors and threads are those of the
 * table. For anything else, such as futures and batches, use {@link #raw()} with the codecs.
 *
 * @param raw    the table.
 * @param keys   converts keys.
 * @param values converts values.
 * @param <K>    type of the keys.
 * @param <V>    type of the values.
 */
public record TypedTable<K, V>(KeyValueTable raw, KeyCodec<K> keys, Codec<V> values) {
    /**
     * A committed change of a typed table.
     *
     * @param key   null for {@code DELETE_RANGE} and {@code DROP_TABLE}. The bounds of a range need not be keys, so they are only in {@code raw}.
     * @param value null unless the kind is {@code PUT}.
     * @param raw   has the kind, the index and the time.
     */
    public record Change<K, V>(K key, V value, KeyValueChange raw) {
    }

    /** @return the log index of the command. */
    public long put(final K key, final V value) {
        return raw.put(keys.encode(key), encode(value));
    }

    /** Sets a key that expires. @return the log index of the command. */
    public long put(final K key, final V value, final Duration timeToLive) {
        return raw.put(keys.encode(key), encode(value), timeToLive);
    }

    /** @return true if the key was absent, and is set now. */
    public boolean putIfAbsent(final K key, final V value) {
        return raw.putIfAbsent(keys.encode(key), encode(value));
    }

    /** @return the value, or null if the key is absent. */
    public V get(final K key) {
        return decode(raw.get(keys.encode(key)));
    }

    /** @return true if the key existed. */
    public boolean delete(final K key) {
        return raw.delete(keys.encode(key));
    }

    /**
     * As {@link KeyValueTable#scan(KeyRange)}.
     *
     * @param range such as {@link KeyRange#all}, {@link KeyCodec#between} or {@link KeyCodec#startingWith}.
     * @return the rows, all in memory.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        return raw.scan(range).stream().map(row -> entry(row.key(), row.value())).toList();
    }

    /**
     * Visits a range of any size in one consistent state, as {@link KeyValueTable#iterate} does.
     *
     * @return the index of that state. A change stream from the next index continues it.
     */
    public long forEach(final KeyRange range, final BiConsumer<? super K, ? super V> action) {
        try (RowIterator rows = raw.iterate(range)) {
            rows.forEachRemaining(row -> action.accept(keys.decode(row.key()), values.decode(row.value())));
            return rows.index();
        }
    }

    /** @return this table within the transaction, for the time of its body. */
    public InTransaction<K, V> in(final Transaction transaction) {
        return new InTransaction<>(this, transaction.table(raw));
    }

    /** @return a consumer for {@code KeyValueChanges}. It passes on the changes of this table, and ignores those of others. */
    public Consumer<KeyValueChange> changes(final Consumer<Change<K, V>> consumer) {
        final byte[] name = Utf8.encode(raw.name());
        return change -> {
            final KeyValueChange.Kind kind = change.kind();
            final boolean isDrop = kind == KeyValueChange.Kind.DROP_TABLE;
            final boolean isOwn = isDrop && change.tableId() < 0 ? Arrays.equals(name, change.key()) : change.tableId() == raw.id();
            if (isOwn && kind != KeyValueChange.Kind.CREATE_TABLE) {
                final K key = isDrop || kind == KeyValueChange.Kind.DELETE_RANGE ? null : keys.decode(change.key());
                consumer.accept(new Change<>(key, kind == KeyValueChange.Kind.PUT ? values.decode(change.value()) : null, change));
            }
        };
    }

    private byte[] encode(final V value) {
        return values.encode(Objects.requireNonNull(value, "value is null; use delete to remove a key"));
    }

    private V decode(final byte[] bytes) {
        return bytes == null ? null : values.decode(bytes);
    }

    private Map.Entry<K, V> entry(final byte[] key, final byte[] value) {
        return new AbstractMap.SimpleImmutableEntry<>(keys.decode(key), values.decode(value));
    }

    /** A typed table within a {@link Transaction}. One thread, and only while the body runs. */
    public static final class InTransaction<K, V> {
        private final TypedTable<K, V> table;
        private final Transaction raw;

        private InTransaction(final TypedTable<K, V> table, final Transaction raw) {
            this.table = table;
            this.raw = raw;
        }

        /** @return the value, or null if the key is absent. */
        public V get(final K key) {
            return table.decode(raw.get(table.keys.encode(key)));
        }

        /** As {@link Transaction#scan}. */
        public List<Map.Entry<K, V>> scan(final KeyRange range) {
            return raw.scan(range).stream().map(row -> table.entry(row.key(), row.value())).toList();
        }

        /** Sets a key. */
        public void put(final K key, final V value) {
            put(key, value, Duration.ZERO);
        }

        /** Sets a key that expires, counted from the commit. */
        public void put(final K key, final V value, final Duration timeToLive) {
            raw.put(table.keys.encode(key), table.encode(value), timeToLive);
        }

        /** Removes a key, which may be absent. */
        public void delete(final K key) {
            raw.delete(table.keys.encode(key));
        }
    }
}
