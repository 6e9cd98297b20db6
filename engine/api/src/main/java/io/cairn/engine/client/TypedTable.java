package io.cairn.engine.client;

import io.cairn.engine.client.typed.DecodingList;
import io.cairn.engine.client.typed.IndexAccess;
import io.cairn.engine.client.typed.PlainWrites;
import io.cairn.engine.client.typed.RowWrites;
import io.cairn.engine.client.typed.TableIndexes;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.engine.client.typed.TypedTables;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.IntFunction;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * A view of an embedded or remote {@link KeyValueTable} whose keys and values are objects. It has the same guarantees, errors and thread safety as
 * that table. Open one with {@link KeyValueStore#table(String, KeyCodec, Codec)}; the constructor does not check the codecs. For futures and
 * batches, use {@link #raw()} with the codecs.
 *
 * <p>If the table has {@linkplain Index indexes}, each write is a transaction that also changes them. Inside another transaction, use {@link #in}.
 * Writes through {@link #raw()}, or through a table from the constructor, are indexed by the next lookup. If an index is unique, their puts
 * are refused.
 *
 * <p>If a stored key or value cannot be decoded, an {@link IllegalArgumentException} names the table and the key. An exception of another type from a
 * codec without a name is thrown as it is, with that one as a suppressed exception.
 *
 * @param <K> the type of the keys.
 * @param <V> the type of the values.
 */
public final class TypedTable<K, V> {
    private final KeyValueTable raw;
    private final KeyCodec<K> keys;
    private final TypedRows<K, V> typed;
    private final RowWrites writes;
    /** Null unless the table had indexes when it was opened. */
    private final TableIndexes<K, V> indexes;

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

        /** A key was deleted, or its time to live or lease has ended. */
        void onDelete(K key, KeyValueChange change);

        /** All keys that match the predicate were deleted, by a range delete or because the table was dropped. */
        void onDeleteRange(Predicate<K> isDeleted, KeyValueChange change);

        /** A number was added to a key, which counts as 0 if it was absent. The log does not hold the sum. The default throws. */
        default void onIncrement(final K key, final long delta, final KeyValueChange change) {
            throw new IllegalStateException("entry " + change.index() + " increments the key " + key + ": implement Listener.onIncrement");
        }
    }

    /** Creates a view of a table, without its indexes. */
    public TypedTable(final KeyValueTable raw, final KeyCodec<K> keys, final Codec<V> values) {
        this(new TypedRows<>(raw, keys, values), null);
    }

    TypedTable(final TypedRows<K, V> typed, final TableIndexes<K, V> indexes) {
        this.typed = typed;
        this.indexes = indexes;
        raw = typed.raw();
        keys = typed.keys();
        writes = indexes == null ? new PlainWrites(raw) : indexes.writes();
    }

    /** Returns the underlying table. */
    public KeyValueTable raw() {
        return raw;
    }

    /** Returns the codec for keys. */
    public KeyCodec<K> keys() {
        return keys;
    }

    /** Returns the codec for values. */
    public Codec<V> values() {
        return typed.values();
    }

    /** Returns the exact number of keys, excluding expired ones. */
    public long count() {
        return raw.count();
    }

    /** Returns the exact number of keys in a range, like {@link KeyValueTable#count(KeyRange)}. */
    public long count(final KeyRange range) {
        return raw.count(requireMatchingKeys(range));
    }

    /** Estimates the size of the whole table, without its indexes. See {@link KeyValueTable#estimateSize(KeyRange)}. */
    public KeyValueTable.SizeEstimate estimateSize() {
        return raw.estimateSize();
    }

    /** Estimates the size of a range, like {@link KeyValueTable#estimateSize(KeyRange)}. */
    public KeyValueTable.SizeEstimate estimateSize(final KeyRange range) {
        return raw.estimateSize(requireMatchingKeys(range));
    }

    /** Sets the value of a key, and returns the log index of the command. */
    public long put(final K key, final V value) {
        return put(key, value, TimeToLive.NONE);
    }

    /** Sets the value of a key with a time to live, and returns the log index of the command. */
    public long put(final K key, final V value, final Duration timeToLive) {
        return writes.put(keys.encode(key), typed.encode(value), timeToLive);
    }

    /** Writes a map of any size in batches. It is not atomic: after a failure the earlier batches stay, and the call can be repeated. */
    public void putAll(final Map<? extends K, ? extends V> rows) {
        putAll(rows.entrySet());
    }

    /** Like {@link #putAll(Map)}, for rows in any order. The last row of a key wins. */
    public void putAll(final Iterable<? extends Map.Entry<? extends K, ? extends V>> rows) {
        putAll(rows, TimeToLive.NONE);
    }

    /** Like {@link #putAll(Iterable)}, with a time to live that starts when a row's batch is written. */
    public void putAll(final Iterable<? extends Map.Entry<? extends K, ? extends V>> rows, final Duration timeToLive) {
        writes.putAll(StreamSupport.stream(rows.spliterator(), false)
            .map(row -> new KeyValueTable.Row(keys.encode(row.getKey()), typed.encode(row.getValue()))).iterator(), timeToLive);
    }

    /** Sets a key if it is absent. Returns true if the key was set. */
    public boolean putIfAbsent(final K key, final V value) {
        return compareAndSet(key, null, value);
    }

    /** Sets a key with a time to live if it is absent. Returns true if the key was set. */
    public boolean putIfAbsent(final K key, final V value, final Duration timeToLive) {
        return compareAndSet(key, null, value, timeToLive);
    }

    /**
     * Sets a key, without an expiry, if its value has the same encoding as the expected one. A value that is stored in an older format is
     * decoded and encoded again for that. Returns true if the key was set.
     *
     * <p>A field that the codec ignores is therefore not compared, and is erased, even if a newer program has just added it. To fail in that case,
     * call {@link KeyValueTable#compareAndSet} on {@link #raw()} with the encoded values, which compares the stored bytes.
     *
     * @param expected null if the key must be absent.
     */
    public boolean compareAndSet(final K key, final V expected, final V value) {
        return compareAndSet(key, expected, value, TimeToLive.NONE);
    }

    /** Like {@link #compareAndSet(Object, Object, Object)}, with a time to live. */
    public boolean compareAndSet(final K key, final V expected, final V value, final Duration timeToLive) {
        final byte[] keyBytes = keys.encode(key);
        final byte[] expectedBytes = expected == null ? null : typed.encodeToKeep(expected);
        final byte[] wanted = typed.encodeToKeep(value);
        byte[] stored = expectedBytes;
        // Beyond the second, an attempt is made only if another writer has succeeded meanwhile.
        while (!writes.compareAndSet(keyBytes, stored, wanted, timeToLive)) {
            stored = expected == null ? null : raw.get(keyBytes);
            if (stored == null || !isEncodedAs(stored, expectedBytes)) {
                return false;
            }
        }
        return true;
    }

    /** It does not use {@code equals}, which may compare only an id, and would then lose updates. */
    private boolean isEncodedAs(final byte[] stored, final byte[] expected) {
        try {
            return Arrays.equals(typed.encode(values().decode(stored.clone())), expected);
        } catch (final RuntimeException undecodable) {
            return false;
        }
    }

    /**
     * Atomically adds to a number, keeps its expiry, and returns the sum. An absent key counts as 0.
     *
     * @throws UnsupportedOperationException unless the values are {@link Codec#DECIMAL}.
     */
    public long increment(final K key, final long delta) {
        requireNumbers();
        return writes.increment(keys.encode(key), delta);
    }

    private void requireNumbers() {
        if (!Codec.DECIMAL.name().equals(values().name())) {
            throw new UnsupportedOperationException(
                "table '" + raw.name() + "' cannot increment, because its values are not Codec.DECIMAL; use a transaction with get and put");
        }
    }

    /** Returns the value of a key, or null if the key is absent. */
    public V get(final K key) {
        return typed.decode(key, raw.get(keys.encode(key)));
    }

    /** Returns true if the key exists. Its value is not read. */
    public boolean containsKey(final K key) {
        return raw.containsKey(keys.encode(key));
    }

    /** Returns the row with the lowest key, or null if the table is empty. */
    public Map.Entry<K, V> first() {
        return typed.firstOf(KeyRange.all());
    }

    /** Returns the row with the highest key, or null if the table is empty. */
    public Map.Entry<K, V> last() {
        return typed.firstOf(KeyRange.all().reversed());
    }

    /** Returns the row with the highest key that is at most the given one, or null if there is none. */
    public Map.Entry<K, V> floor(final K key) {
        return typed.firstOf(KeyRange.all().below(keys.encode(key), true).reversed());
    }

    /** Returns the row with the lowest key that is at least the given one, or null if there is none. */
    public Map.Entry<K, V> ceiling(final K key) {
        return typed.firstOf(KeyRange.all().above(keys.encode(key), true));
    }

    /** Returns the value and expiry of a key, or null if the key is absent. */
    public Row<K, V> getRow(final K key) {
        return row(key, raw.getRow(keys.encode(key)));
    }

    /** Returns a value for each key, in the same order, and null for an absent key. See {@link KeyValueTable#multiGet}. */
    public List<V> multiGet(final List<K> wanted) {
        final List<byte[]> keyBytes = wanted.stream().map(keys::encode).toList();
        final List<byte[]> stored = raw.multiGet(keyBytes);
        final List<V> found = new ArrayList<>(wanted.size());
        stored.forEach(value -> found.add(typed.decodeValue(keyBytes.get(found.size()), value)));
        return DecodingList.ifShared(found, i -> typed.decodeValue(keyBytes.get(i), stored.get(i)));
    }

    /** Deletes a key. Returns true if the key existed. */
    public boolean delete(final K key) {
        return writes.delete(keys.encode(key));
    }

    /**
     * Deletes the keys of a range atomically, and returns their number. A limit selects the lowest keys.
     *
     * @throws IllegalArgumentException if the range is reversed and has a limit.
     */
    public long deleteRange(final KeyRange range) {
        return writes.deleteRange(requireMatchingKeys(range).requireDeletable());
    }

    /**
     * Reads all rows of a range into memory, like {@link KeyValueTable#scan(KeyRange)}.
     *
     * @param range {@link KeyRange#all}, or a range from the codec of the keys or of their leading parts, such as {@link KeyCodec#between}.
     * @throws IllegalArgumentException if a codec with another encoding made the range. All methods that take a range check this.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        final List<KeyValueTable.Row> rows = raw.scan(requireMatchingKeys(range));
        return entries(rows.size(), i -> typed.entry(rows.get(i).key(), rows.get(i).value()));
    }

    private static <K, V> List<Map.Entry<K, V>> entries(final int count, final IntFunction<Map.Entry<K, V>> decoder) {
        return DecodingList.ifRowsShare(IntStream.range(0, count).mapToObj(decoder).toList(), decoder);
    }

    /** Reads the keys of a range into memory, from one state and without their values. */
    public List<K> scanKeys(final KeyRange range) {
        final List<byte[]> stored = raw.scanKeys(requireMatchingKeys(range));
        return Collections.unmodifiableList(
            DecodingList.ifShared(stored.stream().map(typed::decodeKey).toList(), i -> typed.decodeKey(stored.get(i))));
    }

    /**
     * Reads a range of any size on demand, from the state in which its first row is read. The stream needs no closing: its terminal operation
     * releases that state. If writers need the room that the state takes, or too many streams are left unfinished through their iterators, the
     * store takes it away. A later read then throws {@link KeyValueException} with {@code UNAVAILABLE}. {@link #iterate} keeps its state.
     */
    public Stream<Map.Entry<K, V>> stream(final KeyRange range) {
        return typed.stream(requireMatchingKeys(range), true, row -> typed.entry(row.key(), row.value()));
    }

    /** Like {@link #stream}, for the keys without their values. */
    public Stream<K> streamKeys(final KeyRange range) {
        return typed.streamKeys(requireMatchingKeys(range));
    }

    /**
     * Returns a live view of this table as a map, in the order of the key codec, without null keys or values. Operations on one key are atomic, also
     * between processes; the function of {@code compute} or {@code merge} may run more than once. A write removes the key's time to live. Two values
     * match if they are equal or have the same encoding. Iterators and {@code forEach} read page after page, see later writes, and need no
     * closing. The {@code toArray} and the {@linkplain #stream stream} of a view read one state. The size of a view is a {@link #count(KeyRange)}.
     */
    public ConcurrentNavigableMap<K, V> asMap() {
        return TypedTables.of(raw).asMap(typed, writes);
    }

    /**
     * Returns one of the indexes that this table was opened with.
     *
     * @throws IllegalArgumentException if it was opened without that index.
     */
    public <I> TableIndex<K, V, I> by(final Index<V, I> index) {
        final IndexAccess<K, V> access = indexes == null ? null : indexes.find(index.definition());
        if (access == null) {
            throw new IllegalArgumentException(
                "table '" + raw.name() + "' was opened without this index '" + index.name() + "'; pass it to table(name, keys, values, indexes)");
        }
        return new TableIndex<>(index, access);
    }

    /** Returns the names of the indexes that the store now records for this table, whether or not it was opened with them. */
    public List<String> indexNames() {
        return TypedTables.of(raw).indexNames(raw);
    }

    /** Drops an index with all its entries, whether or not this table was opened with it. Returns true if it existed. */
    public boolean dropIndex(final String name) {
        return TypedTables.of(raw).dropIndex(raw, name);
    }

    /**
     * Empties all recorded indexes and marks them incomplete, whether or not this table was opened with them. Lookups then throw, and a write of
     * a new unique key reads all rows, until {@link TableIndex#build()}, or the next open with the indexes, has built them.
     */
    public void invalidateIndexes() {
        TypedTables.of(raw).invalidateIndexes(raw);
    }

    boolean hasIndexes() {
        return indexes != null;
    }

    /** Returns an iterator over a range of any size in one consistent state, like {@link KeyValueTable#iterate}. The caller must close it. */
    public EntryIterator<K, V> iterate(final KeyRange range) {
        return new EntryIterator<>(this, raw.iterate(requireMatchingKeys(range)));
    }

    /**
     * Visits a range of any size in one consistent state, like {@link KeyValueTable#iterate}.
     *
     * @return the index of that state. To follow the later changes, use {@link #forEachWithPosition}.
     */
    public long forEach(final KeyRange range, final BiConsumer<? super K, ? super V> action) {
        try (EntryIterator<K, V> entries = iterate(range)) {
            entries.forEachRemaining(entry -> action.accept(entry.getKey(), entry.getValue()));
            return entries.index();
        }
    }

    /**
     * Like {@link #forEach}, but returns the position of the state. A change stream from there delivers exactly the later changes.
     *
     * @throws KeyValueException before the first row if the state has no position; see {@link RowIterator#position()}.
     */
    public StreamPosition forEachWithPosition(final KeyRange range, final BiConsumer<? super K, ? super V> action) {
        try (EntryIterator<K, V> entries = iterate(range)) {
            final StreamPosition position = entries.position();
            entries.forEachRemaining(entry -> action.accept(entry.getKey(), entry.getValue()));
            return position;
        }
    }

    /** Returns this table within a transaction. The result is valid as long as the transaction. */
    public InTransaction<K, V> in(final Transaction transaction) {
        return new InTransaction<>(this, writes.in(transaction));
    }

    /** Returns a consumer for {@code KeyValueChanges} that passes the changes of this table to the listener, and ignores those of other tables. */
    public Consumer<KeyValueChange> watch(final Listener<K, V> listener) {
        return filterByTable(change -> {
            switch (change.kind()) {
                case PUT -> {
                    final K key = typed.decodeKey(change.key());
                    listener.onPut(key, typed.decode(key, change.value()), change);
                }
                case INCREMENT -> listener.onIncrement(typed.decodeKey(change.key()), change.number(), change);
                case DELETE_RANGE -> listener.onDeleteRange(key -> isBetween(keys.encode(key), change.key(), change.value()), change);
                case DROP_TABLE -> listener.onDeleteRange(key -> true, change);
                default -> listener.onDelete(typed.decodeKey(change.key()), change);
            }
        });
    }

    private static boolean isBetween(final byte[] key, final byte[] from, final byte[] to) {
        return Arrays.compareUnsigned(key, from) >= 0 && (to.length == 0 || Arrays.compareUnsigned(key, to) < 0);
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

    /** Two views are equal if their tables and codecs are. A view with indexes equals only itself. */
    @Override
    public boolean equals(final Object other) {
        return other instanceof TypedTable<?, ?> that && typed.equals(that.typed) && indexes == that.indexes;
    }

    @Override
    public int hashCode() {
        return typed.hashCode();
    }

    @Override
    public String toString() {
        return "TypedTable[raw=" + raw + ", keys=" + keys + ", values=" + values() + "]";
    }

    private KeyRange requireMatchingKeys(final KeyRange range) {
        return RangeEncoding.requireOfTable(range, keys, raw.name());
    }

    private Row<K, V> row(final K key, final KeyValueTable.Row row) {
        return row == null ? null :
            new Row<>(key, typed.decode(key, row.value()), row.expiryMs() == Long.MAX_VALUE ? null : Instant.ofEpochMilli(row.expiryMs()));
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
            return table.typed.entry(row.key(), row.value());
        }

        /** Moves to a key within the range, like {@link RowIterator#seek}. */
        public void seek(final K key) {
            rows.seek(table.keys.encode(key));
        }

        /** Returns the index of the last entry that the iterated state includes. */
        public long index() {
            return rows.index();
        }

        /** Returns the position of the iterated state, like {@link RowIterator#position}. */
        public StreamPosition position() {
            return rows.position();
        }

        @Override
        public void close() {
            rows.close();
        }
    }

    /** A typed table within a {@link Transaction}. Not thread-safe, and valid as long as the transaction. */
    public static final class InTransaction<K, V> {
        private final TypedTable<K, V> table;
        private final Transaction raw;

        private InTransaction(final TypedTable<K, V> table, final Transaction raw) {
            this.table = table;
            this.raw = raw;
        }

        /** Returns the value of a key, or null if the key is absent. */
        public V get(final K key) {
            return table.typed.decode(key, raw.get(table.keys.encode(key)));
        }

        /** Returns true if the key exists. */
        public boolean containsKey(final K key) {
            return raw.get(table.keys.encode(key)) != null;
        }

        /** Returns the value and expiry of a key, or null if the key is absent. See {@link Transaction#getRow}. */
        public Row<K, V> getRow(final K key) {
            return table.row(key, raw.getRow(table.keys.encode(key)));
        }

        /** Returns the rows of a range, like {@link Transaction#scan}. */
        public List<Map.Entry<K, V>> scan(final KeyRange range) {
            final List<Transaction.Entry> rows = raw.scan(table.requireMatchingKeys(range));
            return entries(rows.size(), i -> table.typed.entry(rows.get(i).key(), rows.get(i).value()));
        }

        /** Returns the number of keys in a range, like {@link Transaction#count}. */
        public long count(final KeyRange range) {
            return raw.count(table.requireMatchingKeys(range));
        }

        /** Returns an iterator that sees the transaction's writes, like {@link Transaction#iterate}. */
        public EntryIterator<K, V> iterate(final KeyRange range) {
            return new EntryIterator<>(table, raw.iterate(table.requireMatchingKeys(range)));
        }

        /** Sets the value of a key, and removes its expiry. */
        public void put(final K key, final V value) {
            put(key, value, TimeToLive.NONE);
        }

        /** Sets the value of a key with a time to live, which is measured from the commit. */
        public void put(final K key, final V value, final Duration timeToLive) {
            raw.put(table.keys.encode(key), table.typed.encode(value), timeToLive);
        }

        /** Sets the value of a key and keeps its expiry. An absent key gets none. */
        public void putKeepingExpiry(final K key, final V value) {
            raw.putKeepingExpiry(table.keys.encode(key), table.typed.encode(value));
        }

        /** Adds to a number like {@link TypedTable#increment}, and returns the sum. See {@link Transaction#increment}. */
        public long increment(final K key, final long delta) {
            table.requireNumbers();
            return raw.increment(table.keys.encode(key), delta);
        }

        /** Deletes a key, which may be absent. */
        public void delete(final K key) {
            raw.delete(table.keys.encode(key));
        }

        /** Deletes the keys of a range, like {@link Transaction#deleteRange(KeyRange)}. In a table with indexes, this reads each row. */
        public void deleteRange(final KeyRange range) {
            raw.deleteRange(table.requireMatchingKeys(range));
        }
    }
}
