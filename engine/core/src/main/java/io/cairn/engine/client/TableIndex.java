package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;
import io.cairn.engine.client.PagedIterator.Part;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * One {@link Index} of a {@link TypedTable}. Lookups return the table's rows, in the order of their keys in the index and then of their own keys.
 * They throw {@link IllegalStateException} while the index is not complete. Thread-safe, except for the result of {@link #in}.
 *
 * <p>A lookup compares each row with its entry, and so never returns a row that does not match. It can miss a row that was written past the indexes:
 * through a raw table, a batch, or a typed table that was opened while the table had no index. {@link #check} finds those, and
 * {@link #rebuild} adds them.
 *
 * @param <K> the type of the table's keys.
 * @param <V> the type of the table's values.
 * @param <I> the type of the index's keys.
 */
public final class TableIndex<K, V, I> {
    private final TypedTable<K, V> table;
    private final IndexCatalog<V> catalog;
    private final IndexMaintenance<V> maintenance;
    private final Index<V, I> index;
    /** Null if each lookup is a transaction of its own. */
    private final Transaction transaction;

    /**
     * The differences between an index and its table.
     *
     * @param missing the number of rows whose entry is absent, or has another expiry.
     * @param stale the number of entries whose row is absent or has another key in the index. They only take space.
     */
    public record Check(long missing, long stale) {
        /** Returns true if there are no differences. */
        public boolean isConsistent() {
            return missing == 0 && stale == 0;
        }
    }

    TableIndex(final TypedTable<K, V> table, final IndexCatalog<V> catalog, final Index<V, I> index, final Transaction transaction) {
        this.table = table;
        this.catalog = catalog;
        this.index = index;
        this.transaction = transaction;
        maintenance = new IndexMaintenance<>(catalog, index.name());
    }

    /** Returns this index with lookups that are part of a transaction, and see its writes. The result is valid only while the body runs. */
    public TableIndex<K, V, I> in(final Transaction within) {
        return new TableIndex<>(table, catalog, index, Objects.requireNonNull(within, "transaction"));
    }

    /**
     * Returns the row with a key of a unique index, or null if there is none.
     *
     * @throws UnsupportedOperationException if the index is not unique.
     */
    public Map.Entry<K, V> get(final I key) {
        if (!index.isUnique()) {
            throw new UnsupportedOperationException(catalog.describe(index.name()) + " is not unique; use findAll");
        }
        return read(reads -> {
            final Recorded recorded = maintenance.requireComplete(reads);
            final byte[] entryKey = recorded.entryKey(index.keys().encode(key), null);
            final byte[] rowKey = reads.table(catalog.entries()).get(entryKey);
            return rowKey == null ? null : matchingRow(recorded, entryKey, rowKey, reads.table(table.raw()).get(rowKey));
        });
    }

    /** Returns all rows with a key, from one consistent state. */
    public List<Map.Entry<K, V>> findAll(final I key) {
        return scan(index.equalTo(key));
    }

    /**
     * Reads the rows of a range into memory, from one consistent state.
     *
     * @param range a range of the index's keys, from its {@link KeyCodec}, {@link Index#equalTo} or {@link KeyRange#all}. Its limit counts rows.
     */
    public List<Map.Entry<K, V>> scan(final KeyRange range) {
        RangeEncoding.requireMatch(range, index.keys(), "index", index.name());
        return read(reads -> {
            final Recorded recorded = maintenance.requireComplete(reads);
            return new PagedIterator<>(recorded.entries(range), part -> page(reads, recorded, part)).stream().toList();
        });
    }

    /**
     * Reads the rows of a range on demand, one consistent page at a time. The stream needs no closing. A row whose key in the index changes meanwhile
     * may appear twice or not at all.
     */
    public Stream<Map.Entry<K, V>> stream(final KeyRange range) {
        RangeEncoding.requireMatch(range, index.keys(), "index", index.name());
        final Recorded recorded = read(maintenance::requireComplete);
        return new PagedIterator<>(recorded.entries(range), part -> read(reads -> {
            maintenance.requireUnchanged(reads, recorded);
            return page(reads, recorded, part);
        })).stream();
    }

    /** Returns true if the index has all rows, so that lookups work. */
    public boolean isComplete() {
        return maintenance.recorded().isComplete();
    }

    /**
     * Adds the existing rows to an incomplete index, and returns once it is complete. Writes go on meanwhile. The build continues where an earlier
     * one was stopped, and several programs may run it at once.
     *
     * @throws DuplicateKeyException if the index is unique and two rows have the same key. Change one, and call this again.
     */
    public void build() {
        maintenance.build();
    }

    /** Empties the index and {@linkplain #build builds} it again. Until that ends, lookups throw. */
    public void rebuild() {
        maintenance.rebuild();
    }

    /** Compares all rows with all entries, while writes go on. */
    public Check check() {
        return maintenance.check();
    }

    private <T> T read(final Function<Transaction, T> body) {
        return transaction == null ? catalog.store().transaction(body) : body.apply(transaction);
    }

    private Part<Map.Entry<K, V>> page(final Transaction reads, final Recorded recorded, final KeyRange part) {
        final List<Transaction.Entry> entries = reads.table(catalog.entries()).scan(part);
        final List<byte[]> values = reads.table(table.raw()).multiGet(entries.stream().map(Transaction.Entry::value).toList());
        final List<Map.Entry<K, V>> rows = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            final Map.Entry<K, V> row = matchingRow(recorded, entries.get(i).key(), entries.get(i).value(), values.get(i));
            if (row != null) {
                rows.add(row);
            }
        }
        return new Part<>(rows, entries.size() < part.limit() ? null : entries.get(entries.size() - 1).key());
    }

    /** Returns null for an entry that a write past the indexes has left behind. */
    private Map.Entry<K, V> matchingRow(final Recorded recorded, final byte[] entryKey, final byte[] rowKey, final byte[] stored) {
        final Map.Entry<K, V> row = stored == null ? null : table.entry(rowKey, stored);
        return row != null && Arrays.equals(entryKey, catalog.entryKey(recorded, rowKey, row.getValue())) ? row : null;
    }
}
