package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;

import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Predicate;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * The buffered writes of a transaction to one table: the last write of each key, and the deleted ranges. A range turns the earlier writes within it
 * into deletes, so the commit can apply all ranges first.
 */
final class WriteSet {
    /** A search for a put steps over so many deletes before the puts get a set of their own. */
    private static final int SKIPPED_DELETES_MAX = 16;

    private final NavigableMap<byte[], Write> writes = new TreeMap<>(KeyBounds.ORDER);
    /** These three are null until they are needed. */
    private NavigableSet<byte[]> putKeys;
    private Set<byte[]> unindexedKeys;
    private DeletedRanges deleted;
    private long callCount;

    /** A put has a time to live, the expiry of its row, or neither. A delete has an absent row. */
    static final class Write {
        /** Stands for the keys of a deleted range. */
        private static final Write IN_RANGE = new Write(KeptRow.ABSENT, NO_EXPIRY);

        final KeptRow row;
        final long ttlMs;
        /** How many other keys were written before this one was first. */
        private int order;

        Write(final KeptRow row, final long ttlMs) {
            this.row = row;
            this.ttlMs = ttlMs;
        }

        boolean isDelete() {
            return row.isAbsent();
        }

        /** Returns null for a delete. The value is a copy. */
        Row toRow(final byte[] key) {
            return ttlMs == NO_EXPIRY ? row.toRow(key) : new Row(key, row.copyValue(), Transaction.EXPIRY_UNKNOWN);
        }
    }

    void add(final byte[] key, final KeptRow row, final long ttlMs) {
        callCount++;
        final Write write = new Write(row, ttlMs);
        final Write before = writes.put(key, write);
        write.order = before == null ? writes.size() - 1 : before.order;
        track(putKeys, key, write);
        track(unindexedKeys, key, write);
    }

    private static void track(final Set<byte[]> puts, final byte[] key, final Write write) {
        if (puts != null && write.isDelete()) {
            puts.remove(key);
        } else if (puts != null) {
            puts.add(key);
        }
    }

    void deleteRange(final KeyBounds bounds) {
        callCount++;
        keysIn(bounds).forEach(key -> add(key, KeptRow.ABSENT, NO_EXPIRY));
        deleteStoredRows(bounds);
    }

    /** Deletes the stored rows of a range, but keeps the puts within it. */
    void deleteStoredRows(final KeyBounds bounds) {
        if (deleted == null) {
            deleted = new DeletedRanges();
        }
        deleted.add(bounds);
    }

    /** Returns null if the key was neither written nor is in a deleted range. */
    Write get(final byte[] key) {
        final Write write = writes.get(key);
        return write == null && deletedRangeOf(key) != null ? Write.IN_RANGE : write;
    }

    boolean contains(final byte[] key) {
        return get(key) != null;
    }

    /** Returns null if the key is in no deleted range. */
    KeyBounds deletedRangeOf(final byte[] key) {
        return deleted == null ? null : deleted.containing(key);
    }

    /** Returns the parts of the bounds that are outside the deleted ranges. */
    List<KeyBounds> undeletedParts(final KeyBounds bounds) {
        return deleted == null ? List.of(bounds) : deleted.subtractFrom(bounds);
    }

    /** Returns false only if no write hides or adds a row within the bounds. */
    boolean mayChange(final KeyBounds bounds) {
        return deleted != null || hasKeyIn(bounds);
    }

    boolean hasKeyIn(final KeyBounds bounds) {
        final byte[] first = writes.ceilingKey(bounds.low());
        return first != null && bounds.isBelowHigh(first);
    }

    List<byte[]> keysIn(final KeyBounds bounds) {
        return writes.tailMap(bounds.low(), true).keySet().stream().takeWhile(bounds::isBelowHigh).toList();
    }

    /** Returns the key of the first put within the bounds in a direction, or null. It is not a copy. */
    byte[] firstPut(final KeyBounds bounds, final boolean isReversed) {
        if (writes.isEmpty()) {
            return null;
        }
        final NavigableSet<byte[]> keys = putKeys == null ? writes.navigableKeySet() : putKeys;
        byte[] key = !isReversed ? keys.ceiling(bounds.low()) : bounds.high().length != 0 ? keys.lower(bounds.high()) :
            keys.isEmpty() ? null : keys.last();
        for (int skipped = 0; key != null && bounds.contains(key); skipped++) {
            if (putKeys != null || !writes.get(key).isDelete()) {
                return key;
            }
            if (skipped == SKIPPED_DELETES_MAX) {
                putKeys = newSetOfPuts();
                return firstPut(bounds, isReversed);
            }
            key = isReversed ? keys.lower(key) : keys.higher(key);
        }
        return null;
    }

    private NavigableSet<byte[]> newSetOfPuts() {
        final NavigableSet<byte[]> puts = new TreeSet<>(KeyBounds.ORDER);
        forEach((key, write) -> track(puts, key, write));
        return puts;
    }

    Set<byte[]> unindexedKeys() {
        if (unindexedKeys == null) {
            unindexedKeys = newSetOfPuts();
        }
        return unindexedKeys;
    }

    long callCount() {
        return callCount;
    }

    Predicate<byte[]> writtenSoFar() {
        final int count = writes.size();
        final DeletedRanges ranges = deleted == null ? null : deleted.copy();
        return key -> writes.containsKey(key) && writes.get(key).order < count || ranges != null && ranges.containing(key) != null;
    }

    /** Returns the number of keys and ranges. */
    int size() {
        return writes.size() + rangeCount();
    }

    int rangeCount() {
        return deleted == null ? 0 : deleted.all().size();
    }

    void forEach(final BiConsumer<byte[], Write> action) {
        writes.forEach(action);
    }

    void addTo(final WriteBatch batch, final int tableId, final TransactionMemory memory) {
        if (deleted != null) {
            deleted.all().forEach(range -> batch.deleteRange(tableId, range.low(), range.high()));
        }
        for (final Map.Entry<byte[], Write> entry : writes.entrySet()) {
            final KeptRow row = entry.getValue().row;
            if (row.isAbsent()) {
                if (deletedRangeOf(entry.getKey()) == null) {
                    batch.delete(tableId, entry.getKey());
                }
            } else if (row.expiryMs == KeptRow.NEVER) {
                memory.addPut(batch, tableId, entry.getKey(), row, entry.getValue().ttlMs);
            } else {
                batch.putUntil(tableId, entry.getKey(), row.copyValue(), row.expiryMs);
            }
        }
    }

    void clear() {
        writes.clear();
        putKeys = null;
        unindexedKeys = null;
        deleted = null;
    }
}
