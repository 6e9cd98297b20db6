package io.cairn.engine.transaction;

import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.WriteBatch;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.function.BiConsumer;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

import static io.cairn.fsm.KeyValueCommands.NO_EXPIRY;

/**
 * The buffered writes of a transaction to one table: the last write of each key, and the deleted ranges. A range turns the earlier puts within it
 * into deletes, so the commit can apply all ranges first. A call on a key or a range visits no write outside it.
 */
final class WriteSet {
    /** No key is in both. They are apart so that a search for a put steps over no deletes. */
    private final NavigableMap<byte[], Write> puts = new TreeMap<>(KeyBounds.ORDER);
    private final NavigableMap<byte[], Write> deletes = new TreeMap<>(KeyBounds.ORDER);
    /** These two are null until they are needed. */
    private DeletedRanges deleted;
    private Map<Object, UnindexedPuts> unindexedPuts;
    private int indexedPutCount;
    private long callCount;

    /** A put has a time to live, the expiry of its row, or neither. A delete has an absent row. */
    static final class Write {
        /** Stands for the keys of a deleted range. */
        private static final Write IN_RANGE = new Write(KeptRow.ABSENT, NO_EXPIRY);

        final KeptRow row;
        final long ttlMs;
        /** How many other keys were written before this one was first. */
        private int order;
        /** True for a put whose index entries the transaction has written too. */
        private boolean isIndexed;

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
        final Write replaced = (write.isDelete() ? deletes : puts).put(key, write);
        final Write before = replaced != null ? replaced : (write.isDelete() ? puts : deletes).remove(key);
        write.order = before == null ? keyCount() - 1 : before.order;
        indexedPutCount -= before != null && before.isIndexed ? 1 : 0;
        updateUnindexed(key, !write.isDelete());
    }

    private void updateUnindexed(final byte[] key, final boolean isUnindexedPut) {
        if (unindexedPuts != null) {
            unindexedPuts.values().forEach(sorted -> sorted.update(key, isUnindexedPut));
        }
    }

    void deleteRange(final KeyBounds bounds) {
        callCount++;
        for (byte[] key = firstPut(bounds, false); key != null; key = firstPut(bounds, false)) {
            add(key, KeptRow.ABSENT, NO_EXPIRY);
        }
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
        final Write write = writeOfKey(key);
        return write == null && deletedRangeOf(key) != null ? Write.IN_RANGE : write;
    }

    private Write writeOfKey(final byte[] key) {
        final Write put = puts.get(key);
        return put != null ? put : deletes.get(key);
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
        return hasKeyIn(bounds) || deleted != null && deleted.firstIn(bounds) != null;
    }

    boolean hasKeyIn(final KeyBounds bounds) {
        return firstKey(puts, bounds, false) != null || firstKey(deletes, bounds, false) != null;
    }

    /** Returns the keys of the puts, and then those of the deletes. */
    List<byte[]> keysIn(final KeyBounds bounds) {
        final List<byte[]> keys = new ArrayList<>();
        addKeys(puts, bounds, keys);
        addKeys(deletes, bounds, keys);
        return keys;
    }

    private static void addKeys(final NavigableMap<byte[], Write> writes, final KeyBounds bounds, final List<byte[]> keys) {
        for (byte[] key = writes.ceilingKey(bounds.low()); key != null && bounds.isBelowHigh(key); key = writes.higherKey(key)) {
            keys.add(key);
        }
    }

    /** Returns the key of the first put within the bounds in a direction, or null. It is not a copy. */
    byte[] firstPut(final KeyBounds bounds, final boolean isReversed) {
        return firstKey(puts, bounds, isReversed);
    }

    private static byte[] firstKey(final NavigableMap<byte[], Write> writes, final KeyBounds bounds, final boolean isReversed) {
        if (writes.isEmpty()) {
            return null;
        }
        final byte[] key =
            !isReversed ? writes.ceilingKey(bounds.low()) : bounds.high().length != 0 ? writes.lowerKey(bounds.high()) : writes.lastKey();
        return key != null && bounds.contains(key) ? key : null;
    }

    void onIndexed(final byte[] key) {
        final Write put = puts.get(key);
        if (put != null && !put.isIndexed) {
            put.isIndexed = true;
            indexedPutCount++;
            updateUnindexed(key, false);
        }
    }

    boolean hasUnindexedPuts() {
        return puts.size() > indexedPutCount;
    }

    /** Implements {@link io.cairn.engine.client.attempt.AttemptTable#unindexedPuts}. */
    NavigableMap<byte[], byte[]> unindexedPuts(final Object order, final Object version, final UnaryOperator<byte[]> positionOf) {
        if (unindexedPuts == null) {
            unindexedPuts = new HashMap<>();
        }
        final UnindexedPuts known = unindexedPuts.get(order);
        if (known != null && known.version.equals(version)) {
            return known.byPosition(positionOf);
        }
        final UnindexedPuts sorted = new UnindexedPuts(version);
        puts.forEach((key, put) -> sorted.update(key, !put.isIndexed));
        unindexedPuts.put(order, sorted);
        return sorted.byPosition(positionOf);
    }

    long callCount() {
        return callCount;
    }

    Predicate<byte[]> writtenSoFar() {
        final int count = keyCount();
        final Predicate<byte[]> written = key -> {
            final Write write = writeOfKey(key);
            return write != null && write.order < count;
        };
        return deleted == null ? written : written.or(deleted.deletedSoFar());
    }

    private int keyCount() {
        return puts.size() + deletes.size();
    }

    /** Returns the number of keys and ranges. */
    int size() {
        return keyCount() + rangeCount();
    }

    int rangeCount() {
        return deleted == null ? 0 : deleted.all().size();
    }

    /** Visits the puts and the deletes together, in the order of their keys. */
    void forEach(final BiConsumer<byte[], Write> action) {
        if (deletes.isEmpty()) {
            puts.forEach(action);
            return;
        }
        final Iterator<Map.Entry<byte[], Write>> laterPuts = puts.entrySet().iterator();
        Map.Entry<byte[], Write> put = nextOrNull(laterPuts);
        for (final Map.Entry<byte[], Write> delete : deletes.entrySet()) {
            for (; put != null && KeyBounds.ORDER.compare(put.getKey(), delete.getKey()) < 0; put = nextOrNull(laterPuts)) {
                action.accept(put.getKey(), put.getValue());
            }
            action.accept(delete.getKey(), delete.getValue());
        }
        for (; put != null; put = nextOrNull(laterPuts)) {
            action.accept(put.getKey(), put.getValue());
        }
    }

    private static <T> T nextOrNull(final Iterator<T> iterator) {
        return iterator.hasNext() ? iterator.next() : null;
    }

    void addTo(final WriteBatch batch, final int tableId, final TransactionMemory memory) {
        if (deleted != null) {
            deleted.all().forEach(range -> batch.deleteRange(tableId, range.low(), range.high()));
        }
        forEach((key, write) -> {
            final KeptRow row = write.row;
            if (row.isAbsent()) {
                if (deletedRangeOf(key) == null) {
                    batch.delete(tableId, key);
                }
            } else if (row.expiryMs == KeptRow.NEVER) {
                memory.addPut(batch, tableId, key, row, write.ttlMs);
            } else {
                batch.putUntil(tableId, key, row.copyValue(), row.expiryMs);
            }
        });
    }

    void clear() {
        puts.clear();
        deletes.clear();
        deleted = null;
        unindexedPuts = null;
        indexedPutCount = 0;
    }
}
