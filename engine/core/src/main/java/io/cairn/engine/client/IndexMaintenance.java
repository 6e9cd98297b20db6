package io.cairn.engine.client;

import io.cairn.engine.client.IndexRecord.Recorded;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.PagedIterator.Part;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.BiFunction;
import java.util.function.Function;

/**
 * Builds and checks one index while the table is in use. Why a build misses no row:
 * <ol>
 * <li>The index is recorded as incomplete. Every transaction that writes a row has the record as a condition, so those that commit later maintain
 * the index.</li>
 * <li>The build then lists the keys, up to the one that is last at its start. A row that the list lacks was written after step 1.</li>
 * <li>A transaction reads some of the listed rows again, and writes their entries and its progress. It conflicts with any write to those rows, so it
 * never adds the entry of an outdated value. After a crash, any program continues behind the stored progress.</li>
 * <li>The index is recorded as complete, and only then used by lookups.</li>
 * </ol>
 */
record IndexMaintenance<V>(IndexCatalog<V> catalog, String name) {
    private static final int ROWS_MAX = 256;

    /** Returns once the index is complete. Starts over if another client begins a rebuild meanwhile. */
    void build() {
        for (Recorded index = recorded(); !index.isComplete(); index = recorded()) {
            final Recorded building = index;
            if (addRows(building)) {
                catalog.change(record -> record.completing(building));
            }
        }
    }

    void rebuild() {
        catalog.change(record -> record.without(name).with(catalog.declared().get(name)));
        build();
    }

    Recorded recorded() {
        return catalog.require(catalog.read(), name);
    }

    /** Returns false if the index's record has changed. */
    private boolean addRows(final Recorded index) {
        final List<Row> last = catalog.table().pageKeys(KeyRange.all().reversed().atMost(1)).rows();
        if (last.isEmpty()) {
            return true;
        }
        final byte[] progress = catalog.entries().get(index.progressKey());
        final BatchSize size = new BatchSize(ROWS_MAX);
        KeyRange rest = KeyRange.all().below(last.get(0).key(), true).after(progress == null ? new byte[0] : progress);
        while (index.equals(recorded())) {
            final List<byte[]> keys = size.firstBatch(catalog.table().page(rest.atMost(size.rows())).rows()).stream().map(Row::key).toList();
            if (keys.isEmpty()) {
                return true;
            }
            if (size.tryWrite(keys.size(), true, () -> catalog.store().runTransaction(transaction -> addBatch(transaction, index, keys)))) {
                rest = rest.after(keys.get(keys.size() - 1));
            }
        }
        return false;
    }

    /** Writes nothing if the record has changed. It never changes back, so the caller then notices that too. */
    private void addBatch(final Transaction transaction, final Recorded index, final List<byte[]> keys) {
        if (index.equals(catalog.read(transaction).find(name))) {
            new IndexedTransaction<>(catalog, transaction).addToIndex(index, keys);
            transaction.table(catalog.entries()).put(index.progressKey(), keys.get(keys.size() - 1));
        }
    }

    /** Returns the recorded index. Throws unless it is complete, because lookups would miss rows. */
    Recorded requireComplete(final Transaction transaction) {
        final Recorded index = catalog.require(catalog.read(transaction), name);
        if (!index.isComplete()) {
            throw new IllegalStateException(catalog.describe(name) + " is not complete; call build(), which waits until it is");
        }
        return index;
    }

    /** Compares one page at a time, each in a transaction that only reads, so that concurrent writes show no false differences. */
    TableIndex.Check check() {
        final Recorded index = catalog.store().transaction(this::requireComplete);
        final long missing = countKeys(catalog.table(), KeyRange.all(), index, (transaction, keys) -> rowsWithoutEntry(transaction, index, keys));
        final long stale =
            countKeys(catalog.entries(), index.entries(KeyRange.all()), index, (transaction, keys) -> entriesWithoutRow(transaction, index, keys));
        return new TableIndex.Check(missing, stale);
    }

    private long countKeys(
        final KeyValueTable table, final KeyRange range, final Recorded index, final BiFunction<Transaction, List<byte[]>, List<byte[]>> select) {
        final Function<KeyRange, Part<byte[]>> pages = part -> {
            final KeyValueTable.Page page = table.page(part.atMost(Math.min(part.limit(), ROWS_MAX)));
            final List<byte[]> keys = page.rows().stream().map(Row::key).toList();
            return new Part<>(catalog.store().transaction(transaction -> {
                requireUnchanged(transaction, index);
                return select.apply(transaction, keys);
            }), page.hasMore() ? keys.get(keys.size() - 1) : null);
        };
        return new PagedIterator<>(range, pages).stream().count();
    }

    /** Throws if the index was dropped or rebuilt since an earlier page, because its entries have then moved. */
    void requireUnchanged(final Transaction transaction, final Recorded index) {
        if (!index.equals(requireComplete(transaction))) {
            throw new IllegalStateException(catalog.describe(name) + " was rebuilt while it was being read; start again");
        }
    }

    private List<byte[]> rowsWithoutEntry(final Transaction transaction, final Recorded index, final List<byte[]> keys) {
        final Transaction rows = transaction.table(catalog.table());
        final Transaction entries = transaction.table(catalog.entries());
        final List<byte[]> values = rows.multiGet(keys);
        final List<byte[]> entryKeys = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            entryKeys.add(catalog.entryKey(index, keys.get(i), catalog.rows().decodeValue(keys.get(i), values.get(i))));
        }
        entries.multiGet(entryKeys.stream().filter(Objects::nonNull).toList());
        final List<byte[]> found = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            final Row row = entryKeys.get(i) == null ? null : rows.getRow(keys.get(i));
            if (row != null && !new Row(entryKeys.get(i), row.key(), row.expiryMs()).equals(entries.getRow(entryKeys.get(i)))) {
                found.add(row.key());
            }
        }
        return found;
    }

    private List<byte[]> entriesWithoutRow(final Transaction transaction, final Recorded index, final List<byte[]> entryKeys) {
        final Transaction rows = transaction.table(catalog.table());
        final List<byte[]> keys = transaction.table(catalog.entries()).multiGet(entryKeys);
        rows.multiGet(keys.stream().filter(Objects::nonNull).toList());
        final List<byte[]> found = new ArrayList<>();
        for (int i = 0; i < keys.size(); i++) {
            final byte[] key = keys.get(i);
            if (key != null && !Arrays.equals(entryKeys.get(i), catalog.entryKey(index, key, catalog.rows().decodeValue(key, rows.get(key))))) {
                found.add(entryKeys.get(i));
            }
        }
        return found;
    }
}
