package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;

import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

/** The buffered writes of a transaction to one table. */
final class WriteSet {
    static final long NEVER = Long.MAX_VALUE;

    private final NavigableMap<byte[], Slot> slots = new TreeMap<>(Arrays::compareUnsigned);
    /** The writes without the deletes, so that a range read need not step over those. Null until one needs it. */
    private NavigableMap<byte[], Write> puts;
    /** Null until the indexes of the table ask for it. */
    private Set<byte[]> unindexedKeys;

    /** A null value is a delete. A put has a time to live, a preserved expiry, or neither. */
    record Write(byte[] value, Duration timeToLive, long expiryMs) {
        Row toRow(final byte[] key) {
            return value == null ? null : new Row(key, value, timeToLive.isZero() ? expiryMs : Transaction.EXPIRY_UNKNOWN);
        }
    }

    private static final class Slot {
        /** How many other keys were written before this one was first. */
        private int order;
        private Write write;
    }

    void add(final byte[] key, final Write write) {
        final Slot slot = new Slot();
        final Slot before = slots.put(key, slot);
        slot.order = before == null ? slots.size() - 1 : before.order;
        slot.write = write;
        if (puts != null) {
            puts.compute(key, (same, old) -> write.value() == null ? null : write);
        }
        if (unindexedKeys != null) {
            trackUnindexed(key, write);
        }
    }

    private void trackUnindexed(final byte[] key, final Write write) {
        if (write.value() == null) {
            unindexedKeys.remove(key);
        } else {
            unindexedKeys.add(key);
        }
    }

    /** Returns null if the key was not written. */
    Write get(final byte[] key) {
        final Slot slot = slots.get(key);
        return slot == null ? null : slot.write;
    }

    boolean contains(final byte[] key) {
        return slots.containsKey(key);
    }

    boolean hasKeyIn(final KeyBounds bounds) {
        final byte[] first = slots.ceilingKey(bounds.low());
        return first != null && bounds.isBelowHigh(first);
    }

    List<byte[]> keysIn(final KeyBounds bounds) {
        return slots.tailMap(bounds.low(), true).keySet().stream().takeWhile(bounds::isBelowHigh).toList();
    }

    /** Returns the first put within the bounds in a direction, or null. Its arrays are not copies. */
    Row firstPut(final KeyBounds bounds, final boolean isReversed) {
        if (slots.isEmpty()) {
            return null;
        }
        if (puts == null) {
            puts = new TreeMap<>(Arrays::compareUnsigned);
            forEach(puts::put);
            puts.values().removeIf(write -> write.value() == null);
        }
        final Map.Entry<byte[], Write> first = isReversed ? bounds.lastBelowHigh(puts) : puts.ceilingEntry(bounds.low());
        if (first == null || !bounds.contains(first.getKey())) {
            return null;
        }
        return first.getValue().toRow(first.getKey());
    }

    Set<byte[]> unindexedKeys() {
        if (unindexedKeys == null) {
            unindexedKeys = new TreeSet<>(Arrays::compareUnsigned);
            forEach(this::trackUnindexed);
        }
        return unindexedKeys;
    }

    Predicate<byte[]> writtenSoFar() {
        final int count = slots.size();
        return key -> contains(key) && slots.get(key).order < count;
    }

    int size() {
        return slots.size();
    }

    void forEach(final BiConsumer<byte[], Write> action) {
        slots.forEach((key, slot) -> action.accept(key, slot.write));
    }

    void clear() {
        slots.clear();
        puts = null;
        unindexedKeys = null;
    }
}
