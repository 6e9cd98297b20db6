package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;
import io.cairn.engine.client.KeyValueTable.Row;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;

/**
 * A table within a transaction, whose writes also change the entries of its recorded indexes. An entry gets the expiry of its row, so both vanish at
 * the same log time. A write that throws has changed nothing, so the body may catch that and go on.
 */
final class IndexedTransaction<V> implements Transaction {
    private final IndexCatalog<V> catalog;
    private final Transaction rows;
    private final Transaction entries;

    IndexedTransaction(final IndexCatalog<V> catalog, final Transaction transaction) {
        this.catalog = catalog;
        rows = transaction.table(catalog.table());
        entries = transaction.table(catalog.entries());
    }

    @Override
    public Transaction table(final KeyValueTable table) {
        return rows.table(table);
    }

    @Override
    public byte[] get(final byte[] key) {
        return rows.get(key);
    }

    @Override
    public Row getRow(final byte[] key) {
        return rows.getRow(key);
    }

    @Override
    public List<Entry> scan(final KeyRange range) {
        return rows.scan(range);
    }

    @Override
    public void put(final byte[] key, final byte[] value, final Duration timeToLive) {
        write(key, value, () -> rows.put(key, value, timeToLive));
    }

    @Override
    public void putKeepingExpiry(final byte[] key, final byte[] value) {
        write(key, value, () -> rows.putKeepingExpiry(key, value));
    }

    @Override
    public void delete(final byte[] key) {
        write(key, null, () -> rows.delete(key));
    }

    /** Reads with a few queries what puts of these rows would read one by one. */
    void prefetch(final List<Row> puts) {
        rows.multiGet(puts.stream().map(Row::key).toList());
        for (final Recorded index : catalog.read(rows).indexes()) {
            if (index.isUnique()) {
                entries.multiGet(puts.stream().map(row -> entryKey(index, row.key(), row.value())).filter(Objects::nonNull).toList());
            }
        }
    }

    /** Gives stored rows their entries in one index. A key that is absent is skipped. */
    void addToIndex(final Recorded index, final List<byte[]> keys) {
        final List<byte[]> values = rows.multiGet(keys);
        final List<byte[]> entryKeys = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            entryKeys.add(entryKey(index, keys.get(i), values.get(i)));
        }
        if (index.isUnique()) {
            entries.multiGet(entryKeys.stream().filter(Objects::nonNull).toList());
        }
        for (int i = 0; i < keys.size(); i++) {
            if (entryKeys.get(i) != null) {
                requireFree(index, entryKeys.get(i), keys.get(i));
                entries.putWithExpiryOf(entryKeys.get(i), keys.get(i), rows, keys.get(i));
            }
        }
    }

    private byte[] entryKey(final Recorded index, final byte[] key, final byte[] stored) {
        return catalog.entryKey(index, key, catalog.rows().decodeValue(key, stored));
    }

    /** Indexes the value as it is decoded, because that is the form from which its entries are found again. Null is a delete. */
    private void write(final byte[] key, final byte[] stored, final Runnable writeRow) {
        final List<Recorded> indexes = catalog.read(rows).indexes();
        indexes.forEach(catalog::definitionOf);
        final byte[] before = rows.get(key);
        final V value = catalog.rows().decodeValue(key, stored);
        final List<byte[]> removed = new ArrayList<>();
        final List<byte[]> added = new ArrayList<>();
        for (final Recorded index : indexes) {
            final byte[] entry = catalog.entryKey(index, key, value);
            final byte[] old = oldEntryKey(index, key, before);
            // While a unique index is being built, the old entry may belong to a row with the same key.
            if (old != null && !Arrays.equals(old, entry) && (!index.isUnique() || Arrays.equals(entries.get(old), key))) {
                removed.add(old);
            }
            if (entry != null) {
                requireFree(index, entry, key);
                added.add(entry);
            }
        }
        writeRow.run();
        removed.forEach(entries::delete);
        added.forEach(entry -> entries.putWithExpiryOf(entry, key, rows, key));
    }

    /** Returns null also for a value that cannot be indexed. Only a write past the indexes stores one, and it must remain possible to replace it. */
    private byte[] oldEntryKey(final Recorded index, final byte[] key, final byte[] stored) {
        try {
            return entryKey(index, key, stored);
        } catch (final RuntimeException neverIndexed) {
            return null;
        }
    }

    /** Throws if another row has this key of a unique index. An entry that a raw write has left behind does not count. */
    private void requireFree(final Recorded index, final byte[] entry, final byte[] key) {
        final byte[] owner = index.isUnique() ? entries.get(entry) : null;
        if (owner != null && !Arrays.equals(owner, key) && Arrays.equals(entry, oldEntryKey(index, owner, rows.get(owner)))) {
            throw new DuplicateKeyException(index.name(), catalog.describe(index.name()) + " is unique, and the rows " + describe(owner) + " and " +
                describe(key) + " would have the same key in it; change or delete one of them");
        }
    }

    private String describe(final byte[] key) {
        return DecodeFailures.formatKey(catalog.rows().decodeKey(key));
    }
}
