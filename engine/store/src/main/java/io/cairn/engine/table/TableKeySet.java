package io.cairn.engine.table;

import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.stream.Stream;

/** The keys of a {@link TableMap}. */
final class TableKeySet<K, V> extends TableMapViews.SetView<K, V, K> implements NavigableSet<K> {
    TableKeySet(final TableMap<K, V> map) {
        super(map);
    }

    private static <K> K keyOf(final Map.Entry<K, ?> entry) {
        return entry == null ? null : entry.getKey();
    }

    @Override
    public Iterator<K> iterator() {
        return map.keyIterator();
    }

    @Override
    public Stream<K> stream() {
        return map.keyStream();
    }

    @Override
    List<K> toList() {
        return map.keyList();
    }

    @Override
    public Iterator<K> descendingIterator() {
        return descendingSet().iterator();
    }

    @Override
    public boolean contains(final Object key) {
        return map.containsKey(key);
    }

    @Override
    public boolean remove(final Object key) {
        return map.delete(key);
    }

    @Override
    public Comparator<? super K> comparator() {
        return map.comparator();
    }

    @Override
    public K first() {
        return map.firstKey();
    }

    @Override
    public K last() {
        return map.lastKey();
    }

    @Override
    public K lower(final K key) {
        return map.lowerKey(key);
    }

    @Override
    public K floor(final K key) {
        return map.floorKey(key);
    }

    @Override
    public K ceiling(final K key) {
        return map.ceilingKey(key);
    }

    @Override
    public K higher(final K key) {
        return map.higherKey(key);
    }

    @Override
    public K pollFirst() {
        return keyOf(map.pollFirstEntry());
    }

    @Override
    public K pollLast() {
        return keyOf(map.pollLastEntry());
    }

    @Override
    public NavigableSet<K> descendingSet() {
        return map.descendingKeySet();
    }

    @Override
    public NavigableSet<K> subSet(final K from, final boolean isFromInclusive, final K to, final boolean isToInclusive) {
        return map.subMap(from, isFromInclusive, to, isToInclusive).keySet();
    }

    @Override
    public NavigableSet<K> headSet(final K to, final boolean isInclusive) {
        return map.headMap(to, isInclusive).keySet();
    }

    @Override
    public NavigableSet<K> tailSet(final K from, final boolean isInclusive) {
        return map.tailMap(from, isInclusive).keySet();
    }

    @Override
    public NavigableSet<K> subSet(final K from, final K to) {
        return map.subMap(from, to).keySet();
    }

    @Override
    public NavigableSet<K> headSet(final K to) {
        return map.headMap(to).keySet();
    }

    @Override
    public NavigableSet<K> tailSet(final K from) {
        return map.tailMap(from).keySet();
    }
}
