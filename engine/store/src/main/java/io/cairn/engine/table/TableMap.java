package io.cairn.engine.table;

import io.cairn.engine.client.KeyCodec;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.TimeToLive;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.TypedTable;
import io.cairn.engine.client.attempt.AttemptTable;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.QueryRefusals;
import io.cairn.engine.client.typed.RowWrites;
import io.cairn.engine.client.typed.TypedRows;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Limits;

import java.util.AbstractMap;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentNavigableMap;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Implements {@link TypedTable#asMap()}, and its views of a part of the keys. Immutable. An update of a key is a transaction, so that the
 * threads of one client take turns on a contended key.
 */
final class TableMap<K, V> extends AbstractMap<K, V> implements ConcurrentNavigableMap<K, V> {
    private final TypedRows<K, V> table;
    private final RowWrites writes;
    /** The bounds in the table's order, whatever this view's direction; null for none. */
    private final Bound low;
    private final Bound high;
    private final boolean isDescending;

    private record Bound(byte[] key, boolean isInclusive) {
    }

    private record KeyOrder<K>(KeyCodec<K> codec) implements Comparator<K> {
        @Override
        public int compare(final K left, final K right) {
            return Arrays.compareUnsigned(codec.encode(left), codec.encode(right));
        }
    }

    TableMap(final TypedRows<K, V> table, final RowWrites writes) {
        this(table, writes, null, null, false);
    }

    private TableMap(final TypedRows<K, V> table, final RowWrites writes, final Bound low, final Bound high, final boolean isDescending) {
        this.table = table;
        this.writes = writes;
        this.low = low;
        this.high = high;
        this.isDescending = isDescending;
    }

    /** A key of another type fails in the codec, with the {@link ClassCastException} that {@link Map} allows. */
    @SuppressWarnings("unchecked")
    private byte[] encodeKey(final Object key) {
        return table.keys().encode((K)key);
    }

    /** Returns true if a key is within this view. With {@code isClosed}, an exclusive bound counts as within. */
    private boolean isWithin(final byte[] key, final boolean isClosed) {
        final int aboveLow = low == null ? 1 : Arrays.compareUnsigned(key, low.key());
        final int belowHigh = high == null ? 1 : Arrays.compareUnsigned(high.key(), key);
        return (aboveLow > 0 || aboveLow == 0 && (isClosed || low.isInclusive())) &&
            (belowHigh > 0 || belowHigh == 0 && (isClosed || high.isInclusive()));
    }

    private boolean canHold(final byte[] key) {
        return key.length > 0 && key.length <= Limits.KEY_BYTES_MAX && isWithin(key, false);
    }

    private byte[] encodeNewKey(final K key) {
        return requireHoldable(key, encodeKey(key));
    }

    private byte[] requireHoldable(final K key, final byte[] bytes) {
        if (!canHold(bytes)) {
            throw new IllegalArgumentException("table '" + table.raw().name() + "': " + (isWithin(bytes, false) ?
                "a key has 1 to " + Limits.KEY_BYTES_MAX + " bytes, not " + bytes.length : "the key " + key + " is outside this view's range"));
        }
        return bytes;
    }

    private KeyRange range() {
        final KeyRange all = isDescending ? KeyRange.all().reversed() : KeyRange.all();
        final KeyRange above = low == null ? all : all.above(low.key(), low.isInclusive());
        return high == null ? above : above.below(high.key(), high.isInclusive());
    }

    private byte[] read(final byte[] key) {
        return canHold(key) ? table.raw().get(key) : null;
    }

    /** Replaces the bytes of a key, where null means absent, and returns the previous ones. A change that returns its argument writes nothing. */
    private byte[] update(final byte[] key, final UnaryOperator<byte[]> change) {
        final byte[][] previous = new byte[1][];
        try {
            if (canHold(key) && Transactions.tryRun(table.raw(), transaction -> previous[0] = update(transaction, key, change))) {
                return previous[0];
            }
        } catch (final KeyValueException ex) {
            if (ex.status() != ApplyStatus.NOT_MATCHED && ex.status() != ReplyStatus.TOO_LARGE) {
                throw ex;
            }
        }
        return compareAndUpdate(key, change);
    }

    private byte[] update(final Transaction transaction, final byte[] key, final UnaryOperator<byte[]> change) {
        final Transaction rows = writes.in(transaction);
        final byte[] stored = rows.get(key);
        // The application's function does not know of this transaction, and may use the store.
        final byte[] wanted = transaction instanceof AttemptTable attempt ? attempt.detached(() -> change.apply(stored)) : change.apply(stored);
        if (wanted == stored) {
            return stored;
        }
        if (wanted == null) {
            rows.delete(key);
        } else {
            rows.put(key, wanted);
        }
        return stored;
    }

    /**
     * Updates a key where a transaction cannot: inside another, at the very limit of a command's size, or after too many conflicts with other
     * clients. It repeats only if another writer has succeeded meanwhile, as the JDK's concurrent maps do.
     */
    private byte[] compareAndUpdate(final byte[] key, final UnaryOperator<byte[]> change) {
        while (true) {
            final byte[] stored = read(key);
            final byte[] wanted = change.apply(stored);
            if (wanted == stored || (wanted == null ? writes.compareAndDelete(key, stored) :
                writes.compareAndSet(key, stored, wanted, TimeToLive.NONE))) {
                return stored;
            }
        }
    }

    @Override
    public V get(final Object key) {
        final byte[] bytes = encodeKey(key);
        return table.decodeValue(bytes, read(bytes));
    }

    @Override
    public boolean containsKey(final Object key) {
        final byte[] bytes = encodeKey(key);
        return canHold(bytes) && table.raw().containsKey(bytes);
    }

    boolean contains(final Object key, final Object value) {
        final GivenValue<V> given = GivenValue.of(table, value);
        final byte[] bytes = encodeKey(key);
        return given.matches(bytes, read(bytes));
    }

    @Override
    public boolean containsValue(final Object value) {
        final GivenValue<V> wanted = GivenValue.of(table, Objects.requireNonNull(value, "value"));
        return rowStream(Function.identity()).anyMatch(row -> wanted.matches(row.key(), row.value()));
    }

    /** Removes the first row that has the value. Returns false if there is none. */
    boolean removeValue(final Object value) {
        final GivenValue<V> wanted = GivenValue.of(table, value);
        return PagedIterator.ofRows(range(), table.raw()::page).stream()
            .anyMatch(row -> wanted.matches(row.key(), row.value()) && swapIfMatched(row.key(), wanted, null));
    }

    @Override
    public int size() {
        return (int)Math.min(count(), Integer.MAX_VALUE);
    }

    /** A custom machine that serves scans, such as that on RocksDB, may refuse a count. */
    private long count() {
        try {
            return table.raw().count(range());
        } catch (final KeyValueException ex) {
            if (!QueryRefusals.isUnsupported(ex)) {
                throw ex;
            }
            return table.stream(range(), false, Function.identity()).count();
        }
    }

    @Override
    public boolean isEmpty() {
        return table.raw().pageKeys(range().atMost(1)).rows().isEmpty();
    }

    @Override
    public V put(final K key, final V value) {
        final byte[] bytes = encodeNewKey(key);
        final byte[] wanted = table.encodeToKeep(value);
        return table.decodeValue(bytes, update(bytes, stored -> wanted));
    }

    /** Like {@link #put}, without reading the previous value. Returns the new row. */
    Row set(final byte[] key, final V value) {
        final Row row = new Row(key, table.encodeToKeep(value));
        writes.put(key, row.value(), TimeToLive.NONE);
        return row;
    }

    @Override
    public void putAll(final Map<? extends K, ? extends V> rows) {
        writes.putAll(
            rows.entrySet().stream().map(row -> new Row(encodeNewKey(row.getKey()), table.encode(row.getValue()))).iterator(), TimeToLive.NONE);
    }

    @Override
    public V putIfAbsent(final K key, final V value) {
        final byte[] bytes = encodeNewKey(key);
        final byte[] wanted = table.encodeToKeep(value);
        return table.decodeValue(bytes, update(bytes, stored -> stored == null ? wanted : stored));
    }

    @Override
    public V replace(final K key, final V value) {
        final byte[] bytes = encodeKey(key);
        final byte[] wanted = table.encodeToKeep(value);
        return table.decodeValue(bytes, update(bytes, stored -> stored == null ? null : wanted));
    }

    @Override
    public boolean replace(final K key, final V expected, final V value) {
        final byte[] bytes = encodeKey(key);
        final byte[] wanted = table.encodeToKeep(value);
        Objects.requireNonNull(expected, "expected");
        return swapIfMatched(bytes, expected == value ? new GivenValue<>(table, wanted) : GivenValue.of(table, expected), wanted);
    }

    @Override
    public V remove(final Object key) {
        final byte[] bytes = encodeKey(key);
        return table.decodeValue(bytes, update(bytes, stored -> null));
    }

    @Override
    public boolean remove(final Object key, final Object expected) {
        return swapIfMatched(encodeKey(key), GivenValue.of(table, expected), null);
    }

    /** Like {@link #remove(Object)}, without reading the value. Returns true if the key existed. */
    boolean delete(final Object key) {
        final byte[] bytes = encodeKey(key);
        return canHold(bytes) && writes.delete(bytes);
    }

    void deleteRow(final Row row) {
        writes.delete(row.key());
    }

    /** Removes a row unless its value has changed since it was read. */
    boolean removeIfUnchanged(final Row row) {
        return writes.compareAndDelete(row.key(), row.value());
    }

    private boolean swapIfMatched(final byte[] key, final GivenValue<V> given, final byte[] wanted) {
        final boolean[] isMatched = new boolean[1];
        update(key, stored -> {
            isMatched[0] = given.matches(key, stored);
            return isMatched[0] ? wanted : stored;
        });
        return isMatched[0];
    }

    @Override
    public V compute(final K key, final BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        final byte[] bytes = encodeKey(key);
        final Map.Entry<K, V> result = new SimpleEntry<>(key, null);
        update(bytes, stored -> {
            result.setValue(function.apply(key, decodeCopy(bytes, stored)));
            return encodeResult(key, bytes, result.getValue());
        });
        return result.getValue();
    }

    /** Codec.BYTES hands out its argument, which a function may change, and the write must still expect the old bytes. */
    private V decodeCopy(final byte[] key, final byte[] stored) {
        return table.decodeValue(key, stored == null ? null : stored.clone());
    }

    private byte[] encodeResult(final K key, final byte[] keyBytes, final V result) {
        if (result == null) {
            return null;
        }
        requireHoldable(key, keyBytes);
        return table.encodeToKeep(result);
    }

    @Override
    public V computeIfPresent(final K key, final BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        return compute(key, (same, value) -> value == null ? null : function.apply(key, value));
    }

    @Override
    public V merge(final K key, final V value, final BiFunction<? super V, ? super V, ? extends V> function) {
        Objects.requireNonNull(value, "value");
        Objects.requireNonNull(function, "function");
        final byte[] bytes = encodeNewKey(key);
        final byte[] encoded = table.encodeToKeep(value);
        final GivenValue<V> given = new GivenValue<>(table, encoded);
        final Map.Entry<K, V> result = new SimpleEntry<>(key, null);
        update(bytes, stored -> {
            if (stored == null) {
                result.setValue(value);
                return encoded;
            }
            final V added = given.beside(bytes, stored, value);
            result.setValue(function.apply(decodeCopy(bytes, stored), added));
            return encodeResult(key, bytes, result.getValue());
        });
        return result.getValue();
    }

    @Override
    public void replaceAll(final BiFunction<? super K, ? super V, ? extends V> function) {
        Objects.requireNonNull(function, "function");
        keyIterator().forEachRemaining(key -> computeIfPresent(key, (same, value) -> Objects.requireNonNull(function.apply(key, value), "value")));
    }

    @Override
    public void clear() {
        writes.deleteRange(range());
    }

    Iterator<K> keyIterator() {
        return new TableMapViews.ViewIterator<>(PagedIterator.ofRows(range(), table.raw()::pageKeys), row -> table.decodeKey(row.key()),
            this::deleteRow);
    }

    Iterator<Row> rowIterator() {
        return PagedIterator.ofRows(range(), table.raw()::page);
    }

    Stream<K> keyStream() {
        return table.streamKeys(range());
    }

    <T> Stream<T> rowStream(final Function<Row, T> decoder) {
        return table.stream(range(), true, decoder);
    }

    /** Returns the keys of one state. */
    List<K> keyList() {
        return table.raw().scanKeys(range()).stream().map(table::decodeKey).toList();
    }

    /** Returns the rows of one state. */
    List<Row> rowList() {
        return table.raw().scan(range());
    }

    Map.Entry<K, V> decode(final Row row) {
        return table.entry(row.key(), row.value());
    }

    /** The codec may change its input, and a conditional write needs the row as it was read. */
    Map.Entry<K, V> decodeCopy(final Row row) {
        return table.entry(row.key(), row.value().clone());
    }

    @Override
    public Set<Map.Entry<K, V>> entrySet() {
        return new TableMapViews.Entries<>(this);
    }

    @Override
    public Collection<V> values() {
        return new TableMapViews.Values<>(this);
    }

    @Override
    public NavigableSet<K> keySet() {
        return new TableKeySet<>(this);
    }

    @Override
    public NavigableSet<K> navigableKeySet() {
        return keySet();
    }

    @Override
    public NavigableSet<K> descendingKeySet() {
        return descendingMap().keySet();
    }

    @Override
    public Comparator<? super K> comparator() {
        final Comparator<K> ascending = new KeyOrder<>(table.keys());
        return isDescending ? ascending.reversed() : ascending;
    }

    /** Returns the part of this view that follows a key, in this view's direction. */
    private KeyRange following(final K key, final boolean isInclusive) {
        return isDescending ? range().below(encodeKey(key), isInclusive) : range().above(encodeKey(key), isInclusive);
    }

    private K firstKeyOf(final KeyRange range) {
        return table.streamKeys(range.atMost(1)).findFirst().orElse(null);
    }

    @Override
    public Map.Entry<K, V> firstEntry() {
        return table.firstOf(range());
    }

    @Override
    public Map.Entry<K, V> lastEntry() {
        return descendingMap().firstEntry();
    }

    @Override
    public K firstKey() {
        return table.streamKeys(range().atMost(1)).findFirst().orElseThrow();
    }

    @Override
    public K lastKey() {
        return descendingMap().firstKey();
    }

    @Override
    public Map.Entry<K, V> ceilingEntry(final K key) {
        return table.firstOf(following(key, true));
    }

    @Override
    public K ceilingKey(final K key) {
        return firstKeyOf(following(key, true));
    }

    @Override
    public Map.Entry<K, V> higherEntry(final K key) {
        return table.firstOf(following(key, false));
    }

    @Override
    public K higherKey(final K key) {
        return firstKeyOf(following(key, false));
    }

    @Override
    public Map.Entry<K, V> floorEntry(final K key) {
        return descendingMap().ceilingEntry(key);
    }

    @Override
    public K floorKey(final K key) {
        return descendingMap().ceilingKey(key);
    }

    @Override
    public Map.Entry<K, V> lowerEntry(final K key) {
        return descendingMap().higherEntry(key);
    }

    @Override
    public K lowerKey(final K key) {
        return descendingMap().higherKey(key);
    }

    @Override
    public Map.Entry<K, V> pollFirstEntry() {
        while (true) {
            final Row row = table.raw().page(range().atMost(1)).rows().stream().findFirst().orElse(null);
            if (row == null) {
                return null;
            }
            // Decode first, so that a row that cannot be returned is not lost, and again, because an indexed delete may decode other rows.
            decodeCopy(row);
            if (writes.compareAndDelete(row.key(), row.value())) {
                return decode(row);
            }
        }
    }

    @Override
    public Map.Entry<K, V> pollLastEntry() {
        return descendingMap().pollFirstEntry();
    }

    @Override
    public TableMap<K, V> descendingMap() {
        return new TableMap<>(table, writes, low, high, !isDescending);
    }

    private Bound bound(final K key, final boolean isInclusive) {
        final byte[] bytes = encodeKey(key);
        if (!isWithin(bytes, !isInclusive)) {
            throw new IllegalArgumentException("table '" + table.raw().name() + "': the key " + key + " is outside this view's range");
        }
        return new Bound(bytes, isInclusive);
    }

    /** Returns the view between two bounds in this view's direction. A null bound stays as it is. */
    private TableMap<K, V> view(final Bound from, final Bound to) {
        final Bound newLow = isDescending ? to : from;
        final Bound newHigh = isDescending ? from : to;
        return new TableMap<>(table, writes, newLow == null ? low : newLow, newHigh == null ? high : newHigh, isDescending);
    }

    @Override
    public TableMap<K, V> subMap(final K from, final boolean isFromInclusive, final K to, final boolean isToInclusive) {
        if (comparator().compare(from, to) > 0) {
            throw new IllegalArgumentException("table '" + table.raw().name() + "': the key " + from + " comes after " + to);
        }
        return view(bound(from, isFromInclusive), bound(to, isToInclusive));
    }

    @Override
    public TableMap<K, V> headMap(final K to, final boolean isInclusive) {
        return view(null, bound(to, isInclusive));
    }

    @Override
    public TableMap<K, V> tailMap(final K from, final boolean isInclusive) {
        return view(bound(from, isInclusive), null);
    }

    @Override
    public TableMap<K, V> subMap(final K from, final K to) {
        return subMap(from, true, to, false);
    }

    @Override
    public TableMap<K, V> headMap(final K to) {
        return headMap(to, false);
    }

    @Override
    public TableMap<K, V> tailMap(final K from) {
        return tailMap(from, true);
    }
}
