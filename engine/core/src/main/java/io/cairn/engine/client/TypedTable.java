package io.cairn.engine.client;

import java.time.Duration;
import java.time.Instant;
import java.util.AbstractMap;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * A view of an embedded or remote {@link KeyValueTable} whose keys and values are objects. It has the same guarantees, errors and thread safety as
 * that table. Open one with {@link KeyValueStore#table(String, KeyCodec, Codec)}; the constructor does not check the codecs. For futures and
 * batches, use {@link #raw()} with the codecs.
 *
 * <p>If a stored key or value cannot be decoded, an {@link IllegalArgumentException} names the table and the key. An exception of another type from a
 * codec without a name is thrown as it is, with that one as a suppressed exception.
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

    /**
     * A key, its value and its expiry.
     *
     * @param expiry the log time at which the key expires; null for never.
     */
    public record Row<K, V>(K key, V value, Instant expiry) {
    }

    /** Receives the committed changes of one table. Each method also gets the undecoded change, which has the index and the time. */
    public interface Listener<K, V> {
        /** A key was set. */
        void onPut(K key, V value, KeyValueChange change);

        /** A key was deleted, or it expired and {@code withAllEvents} was requested. */
        void onDelete(K key, KeyValueChange change);

        /** All keys that match the predicate were deleted, by a range delete or because the table was dropped. */
        void onDeleteRange(Predicate<K> isDeleted, KeyValueChange change);

        /** A number was added to a key, which counts as 0 if it was absent. The log does not hold the sum. The default throws. */
        default void onIncrement(final K key, final long delta, final KeyValueChange change) {
            throw new IllegalStateException("entry " + change.index() + " increments the key " + key + ": implement Listener.onIncrement");
        }
    }

    /** Returns the exact number of keys, excluding expired ones. */
    public long count() {
        return raw.count();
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

    /** Sets a key with a time to live if it is absent. Returns true if the key was set. */
    public boolean putIfAbsent(final K key, final V value, final Duration timeToLive) {
        return raw.putIfAbsent(keys.encode(key), encode(value), timeToLive);
    }

    /**
     * Sets a key, without an expiry, if its stored bytes equal the encoding of the expected value. Returns true if the key was set.
     *
     * @param expected null if the key must be absent.
     */
    public boolean compareAndSet(final K key, final V expected, final V value) {
        return compareAndSet(key, expected, value, Duration.ZERO);
    }

    /** Like {@link #compareAndSet(Object, Object, Object)}, with a time to live. */
    public boolean compareAndSet(final K key, final V expected, final V value, final Duration timeToLive) {
        return raw.compareAndSet(keys.encode(key), expected == null ? null : encode(expected), encode(value), timeToLive);
    }

    /**
     * Atomically adds to a number, keeps its expiry, and returns the sum. An absent key counts as 0.
     *
     * @throws UnsupportedOperationException unless the values are {@link Codec#DECIMAL}.
     */
    public long increment(final K key, final long delta) {
        if (!Codec.DECIMAL.name().equals(values.name())) {
            throw new UnsupportedOperationException(
                "table '" + raw.name() + "' cannot increment, because its values are not Codec.DECIMAL; use a transaction");
        }
        return raw.increment(keys.encode(key), delta);
    }

    /** Returns the value of a key, or null if the key is absent. */
    public V get(final K key) {
        return decode(key, raw.get(keys.encode(key)));
    }

    /** Returns the value and expiry of a key, or null if the key is absent. */
    public Row<K, V> getRow(final K key) {
        return row(key, raw.getRow(keys.encode(key)));
    }

    /** Returns a value for each key, in the same order, and null for an absent key. See {@link KeyValueTable#multiGet}. */
    public List<V> multiGet(final List<K> wanted) {
        final Iterator<byte[]> stored = raw.multiGet(wanted.stream().map(keys::encode).toList()).iterator();
        final List<V> found = new ArrayList<>(wanted.size());
        wanted.forEach(key -> found.add(decode(key, stored.next())));
        return found;
    }

    /** Deletes a key. Returns true if the key existed. */
    public boolean delete(final K key) {
        return raw.delete(keys.encode(key));
    }

    /**
     * Deletes the keys of a range atomically, and returns their number. A limit selects the lowest keys.
     *
     * @throws IllegalArgumentException if the range is reversed and has a limit.
     */
    public long deleteRange(final KeyRange range) {
        if (requireMatchingKeys(range).isReversed() && range.limit() != KeyRange.UNLIMITED) {
            throw new IllegalArgumentException("a range delete with a limit begins at the lowest key; scan and delete in a transaction instead");
        }
        return raw.deleteRange(range.lowerBound(), range.end(), range.limit()).removed();
    }

    /**
     * Reads all rows of a range into memory, like {@link KeyValueTable#scan(KeyRange)}.
     *
     * @param range a range from {@link KeyRange#all}, {@link KeyCodec#between}, {@link KeyCodec#withPrefix} or {@link KeyCodec#startingWith}.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        return raw.scan(requireMatchingKeys(range)).stream().map(row -> entry(row.key(), row.value())).toList();
    }

    /** Returns an iterator over a range of any size in one consistent state, like {@link KeyValueTable#iterate}. The caller must close it. */
    public EntryIterator<K, V> iterate(final KeyRange range) {
        return new EntryIterator<>(this, raw.iterate(requireMatchingKeys(range)));
    }

    /**
     * Visits a range of any size in one consistent state, like {@link KeyValueTable#iterate}.
     *
     * @return the index of that state. A change stream from the next index delivers all later changes.
     */
    public long forEach(final KeyRange range, final BiConsumer<? super K, ? super V> action) {
        try (EntryIterator<K, V> entries = iterate(range)) {
            entries.forEachRemaining(entry -> action.accept(entry.getKey(), entry.getValue()));
            return entries.index();
        }
    }

    /** Returns this table within a transaction. The result is valid only while the transaction's body runs. */
    public InTransaction<K, V> in(final Transaction transaction) {
        return new InTransaction<>(this, transaction.table(raw));
    }

    /** Returns a consumer for {@code KeyValueChanges} that passes the changes of this table to the listener, and ignores those of other tables. */
    public Consumer<KeyValueChange> watch(final Listener<K, V> listener) {
        return filterByTable(change -> {
            switch (change.kind()) {
                case PUT -> {
                    final K key = decodeKey(change.key());
                    listener.onPut(key, decode(key, change.value()), change);
                }
                case INCREMENT -> listener.onIncrement(decodeKey(change.key()), change.number(), change);
                case DELETE_RANGE -> listener.onDeleteRange(key -> isBetween(keys.encode(key), change.key(), change.value()), change);
                case DROP_TABLE -> listener.onDeleteRange(key -> true, change);
                default -> listener.onDelete(decodeKey(change.key()), change);
            }
        });
    }

    private static boolean isBetween(final byte[] key, final byte[] from, final byte[] to) {
        return Arrays.compareUnsigned(key, from) >= 0 && (to.length == 0 || Arrays.compareUnsigned(key, to) < 0);
    }

    /**
     * Returns a consumer for {@code KeyValueChanges} that decodes the changes of this table and ignores those of other tables.
     *
     * @deprecated an increment has a null value, like a delete. Use {@link #watch}.
     */
    @Deprecated
    public Consumer<KeyValueChange> changes(final Consumer<Change<K, V>> consumer) {
        return filterByTable(change -> {
            final KeyValueChange.Kind kind = change.kind();
            final K key = kind == KeyValueChange.Kind.DROP_TABLE || kind == KeyValueChange.Kind.DELETE_RANGE ? null : decodeKey(change.key());
            consumer.accept(new Change<>(key, kind == KeyValueChange.Kind.PUT ? decode(key, change.value()) : null, change));
        });
    }

    private Consumer<KeyValueChange> filterByTable(final Consumer<KeyValueChange> consumer) {
        final byte[] name = Utf8.encode(raw.name());
        return change -> {
            final boolean isByName = change.kind() == KeyValueChange.Kind.DROP_TABLE && change.tableId() < 0;
            final boolean isOwn = isByName ? Arrays.equals(name, change.key()) : change.tableId() == raw.id();
            if (isOwn && change.kind() != KeyValueChange.Kind.CREATE_TABLE) {
                consumer.accept(change);
            }
        };
    }

    private KeyRange requireMatchingKeys(final KeyRange range) {
        return RangeEncoding.requireMatch(range, keys, "table", raw.name());
    }

    private byte[] encode(final V value) {
        return values.encode(Objects.requireNonNull(value, "value is null; use delete to remove a key"));
    }

    private K decodeKey(final byte[] bytes) {
        try {
            return keys.decode(bytes);
        } catch (final RuntimeException ex) {
            throw DecodeFailures.ofKey(raw.name(), bytes, keys, ex);
        }
    }

    private V decode(final K key, final byte[] bytes) {
        try {
            return bytes == null ? null : values.decode(bytes);
        } catch (final RuntimeException ex) {
            throw DecodeFailures.ofValue(raw.name(), key, values, ex);
        }
    }

    private Map.Entry<K, V> entry(final byte[] keyBytes, final byte[] value) {
        final K key = decodeKey(keyBytes);
        return new AbstractMap.SimpleImmutableEntry<>(key, decode(key, value));
    }

    private Row<K, V> row(final K key, final KeyValueTable.Row row) {
        return row == null ? null :
            new Row<>(key, decode(key, row.value()), row.expiryMs() == Long.MAX_VALUE ? null : Instant.ofEpochMilli(row.expiryMs()));
    }

    /** A {@link RowIterator} that decodes its rows. Not thread-safe. */
    public static final class EntryIterator<K, V> implements Iterator<Map.Entry<K, V>>, AutoCloseable {
        private final TypedTable<K, V> table;
        private final RowIterator rows;

        private EntryIterator(final TypedTable<K, V> table, final RowIterator rows) {
            this.table = table;
            this.rows = rows;
        }

        @Override
        public boolean hasNext() {
            return rows.hasNext();
        }

        @Override
        public Map.Entry<K, V> next() {
            final KeyValueTable.Row row = rows.next();
            return table.entry(row.key(), row.value());
        }

        /** Moves to a key within the range, like {@link RowIterator#seek}. */
        public void seek(final K key) {
            rows.seek(table.keys.encode(key));
        }

        /** Returns the index of the last entry that the iterated state includes. */
        public long index() {
            return rows.index();
        }

        @Override
        public void close() {
            rows.close();
        }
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
            return table.decode(key, raw.get(table.keys.encode(key)));
        }

        /** Returns the value and expiry of a key, or null if the key is absent. See {@link Transaction#getRow}. */
        public Row<K, V> getRow(final K key) {
            return table.row(key, raw.getRow(table.keys.encode(key)));
        }

        /** Returns the rows of a range, like {@link Transaction#scan}. */
        public List<Map.Entry<K, V>> scan(final KeyRange range) {
            return raw.scan(table.requireMatchingKeys(range)).stream().map(row -> table.entry(row.key(), row.value())).toList();
        }

        /** Sets the value of a key, and removes its expiry. */
        public void put(final K key, final V value) {
            put(key, value, Duration.ZERO);
        }

        /** Sets the value of a key with a time to live, which is measured from the commit. */
        public void put(final K key, final V value, final Duration timeToLive) {
            raw.put(table.keys.encode(key), table.encode(value), timeToLive);
        }

        /** Sets the value of a key and keeps its expiry. An absent key gets none. */
        public void putKeepingExpiry(final K key, final V value) {
            raw.putKeepingExpiry(table.keys.encode(key), table.encode(value));
        }

        /** Deletes a key, which may be absent. */
        public void delete(final K key) {
            raw.delete(table.keys.encode(key));
        }
    }
}
