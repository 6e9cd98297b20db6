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
 * A view of an embedded or remote {@link KeyValueTable} whose keys and values are objects. It has the same guarantees, errors and thread safety as
 * that table. For other operations, such as futures and batches, use {@link #raw()} with the codecs.
 *
 * @param raw the underlying table.
 * @param keys the codec for keys.
 * @param values the codec for values.
 * @param <K> the type of the keys.
 * @param <V> the type of the values.
 */
public record TypedTable<K, V>(KeyValueTable raw, KeyCodec<K> keys, Codec<V> values) {
    /**
     * A committed change to a typed table.
     *
     * @param key null for {@code DELETE_RANGE} and {@code DROP_TABLE}. The bounds of a range need not be valid keys, so they are only in {@code raw}.
     * @param value null unless the kind is {@code PUT}.
     * @param raw the undecoded change, which has the kind, index and time.
     */
    public record Change<K, V>(K key, V value, KeyValueChange raw) {
    }

    /** Sets the value of a key, and returns the log index of the command. */
    public long put(final K key, final V value) {
        return raw.put(keys.encode(key), encode(value));
    }

    /** Sets the value of a key with a time to live, and returns the log index of the command. */
    public long put(final K key, final V value, final Duration timeToLive) {
        return raw.put(keys.encode(key), encode(value), timeToLive);
    }

    /** Sets a key if it is absent. Returns true if the key was set. */
    public boolean putIfAbsent(final K key, final V value) {
        return raw.putIfAbsent(keys.encode(key), encode(value));
    }

    /** Returns the value of a key, or null if the key is absent. */
    public V get(final K key) {
        return decode(raw.get(keys.encode(key)));
    }

    /** Deletes a key. Returns true if the key existed. */
    public boolean delete(final K key) {
        return raw.delete(keys.encode(key));
    }

    /**
     * Reads all rows of a range into memory, like {@link KeyValueTable#scan(KeyRange)}.
     *
     * @param range a range from {@link KeyRange#all}, {@link KeyCodec#between} or {@link KeyCodec#startingWith}, for example.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        return raw.scan(range).stream().map(row -> entry(row.key(), row.value())).toList();
    }

    /**
     * Visits a range of any size in one consistent state, like {@link KeyValueTable#iterate}.
     *
     * @return the index of that state. A change stream from the next index delivers all later changes.
     */
    public long forEach(final KeyRange range, final BiConsumer<? super K, ? super V> action) {
        try (RowIterator rows = raw.iterate(range)) {
            rows.forEachRemaining(row -> action.accept(keys.decode(row.key()), values.decode(row.value())));
            return rows.index();
        }
    }

    /** Returns this table within a transaction. The result is valid only while the transaction's body runs. */
    public InTransaction<K, V> in(final Transaction transaction) {
        return new InTransaction<>(this, transaction.table(raw));
    }

    /** Returns a consumer for {@code KeyValueChanges} that decodes the changes of this table and ignores those of other tables. */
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

    /** A typed table within a {@link Transaction}. Not thread-safe, and valid only while the body runs. */
    public static final class InTransaction<K, V> {
        private final TypedTable<K, V> table;
        private final Transaction raw;

        private InTransaction(final TypedTable<K, V> table, final Transaction raw) {
            this.table = table;
            this.raw = raw;
        }

        /** Returns the value of a key, or null if the key is absent. */
        public V get(final K key) {
            return table.decode(raw.get(table.keys.encode(key)));
        }

        /** Returns the rows of a range, like {@link Transaction#scan}. */
        public List<Map.Entry<K, V>> scan(final KeyRange range) {
            return raw.scan(range).stream().map(row -> table.entry(row.key(), row.value())).toList();
        }

        /** Sets the value of a key. */
        public void put(final K key, final V value) {
            put(key, value, Duration.ZERO);
        }

        /** Sets the value of a key with a time to live, which is measured from the commit. */
        public void put(final K key, final V value, final Duration timeToLive) {
            raw.put(table.keys.encode(key), table.encode(value), timeToLive);
        }

        /** Deletes a key, which may be absent. */
        public void delete(final K key) {
            raw.delete(table.keys.encode(key));
        }
    }
}
