package io.cairn.engine.table;

import io.cairn.engine.client.KeyValueTable.Row;

import java.util.AbstractCollection;
import java.util.AbstractMap;
import java.util.AbstractSet;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The entries and the values of a {@link TableMap}. */
final class TableMapViews {
    private TableMapViews() {
    }

    /** A stream's own spliterator would never split, and would lack the characteristics that a set must report. */
    private static <E> Spliterator<E> spliteratorOf(final Stream<E> stream, final int more) {
        return Spliterators.spliteratorUnknownSize(stream.iterator(), Spliterator.ORDERED | Spliterator.NONNULL | more);
    }

    /** Converts the elements of another iterator, and removes them from the map. Not thread-safe. */
    static final class ViewIterator<S, T> implements Iterator<T> {
        private final Iterator<S> source;
        private final Function<S, T> convert;
        private final Consumer<S> remover;
        /** Null before the first element and after a removal. */
        private S last;

        ViewIterator(final Iterator<S> source, final Function<S, T> convert, final Consumer<S> remover) {
            this.source = source;
            this.convert = convert;
            this.remover = remover;
        }

        @Override
        public boolean hasNext() {
            return source.hasNext();
        }

        @Override
        public T next() {
            last = source.next();
            return convert.apply(last);
        }

        @Override
        public void remove() {
            if (last == null) {
                throw new IllegalStateException("remove needs a call of next before it");
            }
            remover.accept(last);
            last = null;
        }
    }

    /** An entry whose {@code setValue} writes to the table. */
    private static final class WritingEntry<K, V> extends AbstractMap.SimpleEntry<K, V> {
        private static final long serialVersionUID = 1L;

        private final transient TableMap<K, V> map;
        /** The row as it was read or last set. The decoded key and value may be objects that their codecs reuse. */
        private transient Row row;

        WritingEntry(final TableMap<K, V> map, final Row row, final Map.Entry<K, V> decoded) {
            super(decoded);
            this.row = row;
            this.map = map;
        }

        @Override
        public V setValue(final V value) {
            row = map.set(row.key(), value);
            return super.setValue(value);
        }
    }

    /** A set with one element for each row of the map. */
    abstract static class SetView<K, V, E> extends AbstractSet<E> {
        final TableMap<K, V> map;

        SetView(final TableMap<K, V> map) {
            this.map = map;
        }

        /** Returns the elements of one state, which the iterator does not. */
        abstract List<E> toList();

        @Override
        public Object[] toArray() {
            return toList().toArray();
        }

        @Override
        public <T> T[] toArray(final T[] array) {
            return toList().toArray(array);
        }

        @Override
        public Spliterator<E> spliterator() {
            return spliteratorOf(stream(), Spliterator.DISTINCT);
        }

        /** Reads one state too. */
        @Override
        public abstract Stream<E> stream();

        @Override
        public Stream<E> parallelStream() {
            return stream().parallel();
        }

        @Override
        public int size() {
            return map.size();
        }

        @Override
        public boolean isEmpty() {
            return map.isEmpty();
        }

        @Override
        public void clear() {
            map.clear();
        }
    }

    static final class Entries<K, V> extends SetView<K, V, Map.Entry<K, V>> {
        Entries(final TableMap<K, V> map) {
            super(map);
        }

        @Override
        public Iterator<Map.Entry<K, V>> iterator() {
            return new ViewIterator<>(map.rowIterator(), row -> new WritingEntry<>(map, row, map.decode(row)), map::deleteRow);
        }

        @Override
        public Stream<Map.Entry<K, V>> stream() {
            return map.rowStream(row -> new WritingEntry<>(map, row, map.decode(row)));
        }

        @Override
        List<Map.Entry<K, V>> toList() {
            return map.rowList().stream().<Map.Entry<K, V>>map(row -> new WritingEntry<>(map, row, map.decode(row))).toList();
        }

        @Override
        public boolean contains(final Object other) {
            return other instanceof Map.Entry<?, ?> entry && map.contains(entry.getKey(), entry.getValue());
        }

        @Override
        public boolean remove(final Object other) {
            return other instanceof Map.Entry<?, ?> entry && map.remove(entry.getKey(), entry.getValue());
        }

        /** Keeps a key whose value has changed since the filter saw it. */
        @Override
        public boolean removeIf(final Predicate<? super Map.Entry<K, V>> filter) {
            Objects.requireNonNull(filter, "filter");
            boolean isChanged = false;
            final Iterator<Row> rows = map.rowIterator();
            while (rows.hasNext()) {
                final Row row = rows.next();
                final WritingEntry<K, V> entry = new WritingEntry<>(map, row, map.decodeCopy(row));
                isChanged |= filter.test(entry) && map.removeIfUnchanged(entry.row);
            }
            return isChanged;
        }
    }

    static final class Values<K, V> extends AbstractCollection<V> {
        private final TableMap<K, V> map;

        Values(final TableMap<K, V> map) {
            this.map = map;
        }

        @Override
        public Iterator<V> iterator() {
            return new ViewIterator<>(map.rowIterator(), row -> map.decode(row).getValue(), map::deleteRow);
        }

        private List<V> toList() {
            return map.rowList().stream().map(row -> map.decode(row).getValue()).toList();
        }

        @Override
        public Object[] toArray() {
            return toList().toArray();
        }

        @Override
        public <T> T[] toArray(final T[] array) {
            return toList().toArray(array);
        }

        @Override
        public Spliterator<V> spliterator() {
            return spliteratorOf(stream(), 0);
        }

        @Override
        public Stream<V> stream() {
            return map.rowStream(row -> map.decode(row).getValue());
        }

        @Override
        public Stream<V> parallelStream() {
            return stream().parallel();
        }

        @Override
        public boolean contains(final Object value) {
            return map.containsValue(value);
        }

        @Override
        public boolean remove(final Object value) {
            return map.removeValue(value);
        }

        @Override
        public boolean removeIf(final Predicate<? super V> filter) {
            Objects.requireNonNull(filter, "filter");
            return map.entrySet().removeIf(entry -> filter.test(entry.getValue()));
        }

        @Override
        public int size() {
            return map.size();
        }

        @Override
        public boolean isEmpty() {
            return map.isEmpty();
        }

        @Override
        public void clear() {
            map.clear();
        }
    }
}
