package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.BatchSize;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.client.typed.PlainWrites;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.ApplyStatus;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Deletes a range of a table with indexes atomically. A small range goes in one transaction with its entries. Any other goes with one range delete,
 * and its entries follow in batches. That is safe at every step, also after a crash, because an entry without a row matches no lookup and holds no
 * unique key.
 *
 * @param range ascending.
 */
record IndexedRangeDelete<V>(IndexCatalog<V> catalog, KeyRange range) {
    private static final int TRANSACTION_ROWS_MAX = 1_000;
    /** The statuses of a transaction that has changed nothing, and that a range delete cannot get. */
    private static final Set<Integer> MISFITS = Set.of(ApplyStatus.NOT_MATCHED, ApplyStatus.BATCH_TOO_LARGE, ReplyStatus.TOO_LARGE);
    private static final int LISTED_BYTES_MAX = 8 << 20;
    /** About what a listed entry takes on the heap, beside its bytes. */
    private static final int ENTRY_OVERHEAD_BYTES = 64;

    /** Returns the number of rows. Even for an empty range it sends a command, so that it follows the caller's earlier writes. */
    long run() {
        final long count = tryTransaction();
        if (count > 0) {
            return count;
        }
        final List<Recorded> indexes = catalog.read().indexes();
        final List<Row> listed = listEntries(indexes);
        final long removed = new PlainWrites(catalog.table()).deleteRange(range);
        try {
            if (listed != null) {
                deleteEntries(listed.iterator());
            } else {
                final KeyRange emptied = emptiedRange();
                indexes.forEach(index -> deleteEntries(searchEntries(index, emptied)));
            }
        } catch (final KeyValueException afterEffect) {
            // An exception would say that the rows may still be there. Lookups and rebuild() delete the remaining entries.
        }
        return removed;
    }

    /** Returns 0 if it has deleted nothing. */
    private long tryTransaction() {
        final KeyRange probe = range.withLimit(Math.min(range.rowsMax(), TRANSACTION_ROWS_MAX + 1));
        final Page page = catalog.table().page(probe);
        final int count = page.rows().size();
        if (count == 0 || count > TRANSACTION_ROWS_MAX || page.hasMore() && count < range.rowsMax()) {
            return 0;
        }
        try {
            return BatchSize.transaction(catalog.store(), count, transaction -> {
                final IndexedTransaction<V> rows = new IndexedTransaction<>(catalog, transaction, false);
                final List<Transaction.Entry> found = rows.scan(probe);
                if (found.size() > TRANSACTION_ROWS_MAX) {
                    return 0;
                }
                found.forEach(row -> rows.delete(row.key()));
                return found.size();
            });
        } catch (final KeyValueException ex) {
            if (!MISFITS.contains(ex.status())) {
                throw ex;
            }
            return 0;
        }
    }

    /** Computes the entries of the rows while they exist. Returns null if they are too many to keep. */
    private List<Row> listEntries(final List<Recorded> indexes) {
        final List<Recorded> computable = indexes.stream().filter(catalog::hasFunction).toList();
        final List<Row> entries = new ArrayList<>();
        long bytes = 0;
        final Iterator<Row> rows = PagedIterator.ofRows(range, catalog.table()::page);
        while (!computable.isEmpty() && rows.hasNext()) {
            final Row row = rows.next();
            final Map<String, byte[]> indexKeys = catalog.indexKeysIfAny(catalog.decodeIfPossible(row.key(), row.value()));
            for (final Recorded index : computable) {
                final byte[] entry = catalog.entryKeyIfItFits(index, row.key(), indexKeys.get(index.name()));
                if (entry != null) {
                    entries.add(new Row(entry, row.key()));
                    bytes += ENTRY_OVERHEAD_BYTES + entry.length + row.key().length;
                }
            }
            if (bytes > LISTED_BYTES_MAX) {
                return null;
            }
        }
        entries.sort((first, second) -> Arrays.compareUnsigned(first.key(), second.key()));
        return entries;
    }

    /** A limit leaves the end of the range alone. */
    private KeyRange emptiedRange() {
        final List<Row> rest = range.limit() == KeyRange.UNLIMITED ? List.of() : catalog.table().pageKeys(range.withLimit(1)).rows();
        return rest.isEmpty() ? range : range.below(rest.get(0).key(), false);
    }

    /** Reads a whole index for the entries that point into a range of rows. */
    private Iterator<Row> searchEntries(final Recorded index, final KeyRange emptied) {
        return PagedIterator.ofRows(index.entries(KeyRange.all()), catalog.entries()::page).stream()
            .filter(entry -> emptied.contains(entry.value())).iterator();
    }

    /** Spares an entry whose row exists again, or that now belongs to another row. */
    private void deleteEntries(final Iterator<Row> candidates) {
        new BatchSize(IndexReader.ROWS_MAX).writeAll(candidates, batch -> catalog.store().runTransaction(transaction -> {
            final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
            final List<byte[]> owners = state.entries().multiGet(batch.stream().map(Row::key).toList());
            final List<byte[]> rows = state.rows().multiGet(batch.stream().map(Row::value).toList());
            for (int i = 0; i < batch.size(); i++) {
                if (rows.get(i) == null && Arrays.equals(owners.get(i), batch.get(i).value())) {
                    state.entries().delete(batch.get(i).key());
                }
            }
        }));
    }
}
