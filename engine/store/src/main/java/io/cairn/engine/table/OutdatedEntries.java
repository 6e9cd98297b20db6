package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.Transaction;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.state.ContentHash;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;

/**
 * Deletes all outdated entries of some complete indexes, with sequential reads and bounded memory. Used once, by one thread.
 *
 * <p>It adds the hashes of the stored entries to buckets, and subtracts those of the entries that the rows need. Only the entries of a bucket that is
 * not zero are then compared with their rows, in transactions. The scans need not see one state: an entry that is outdated from start to end is added
 * and never subtracted. Concurrent writes only cause more comparisons.
 */
final class OutdatedEntries<V> {
    /** Eight mebibytes for each index. */
    private static final int BUCKETS_MAX = 1 << 20;
    private static final int ROWS_PER_BUCKET = 8;

    private final IndexCatalog<V> catalog;
    private final List<Recorded> indexes;
    private final ContentHash hash = new ContentHash();
    private final UnsafeBuffer bytes = new UnsafeBuffer(0, 0);
    /** True if the current index has an entry that could not be compared, or that belongs to a lease. */
    private boolean isInDoubt;

    OutdatedEntries(final IndexCatalog<V> catalog, final List<Recorded> indexes) {
        this.catalog = catalog;
        this.indexes = indexes;
    }

    /**
     * Also lists the indexes in the {@link IndexCertificate}, if its stamp lasts. If no row has a note once the stamp exists, each row has its entry
     * with its expiry. So an entry that a row is then found to need is current.
     */
    void remove() {
        final IndexCertificate certificate = new IndexCertificate(catalog);
        final byte[] stamp = certificate.begin();
        final List<Recorded> caughtUp = stamp == null ? List.of() : indexes.stream().filter(this::isCaughtUp).toList();
        final int buckets = Integer.highestOneBit((int)Math.min(BUCKETS_MAX, 1 + catalog.table().count() / ROWS_PER_BUCKET));
        final long[][] sums = new long[indexes.size()][buckets];
        scan(catalog.table(), KeyRange.all()).forEachRemaining(row -> subtractEntries(row, sums));
        for (int i = 0; i < sums.length; i++) {
            if (removeFrom(indexes.get(i), sums[i]) && caughtUp.contains(indexes.get(i))) {
                certificate.certify(indexes.get(i), stamp);
            }
        }
    }

    /** The table's list goes first, because notes move from it to the index's. */
    private boolean isCaughtUp(final Recorded index) {
        final NoteLists notes = catalog.notes();
        return NoteLists.isVerified(catalog.entries().get(index.notesHeader()), notes.setting()) && isEmpty(notes.tableHeader()) &&
            isEmpty(index.notesHeader());
    }

    private boolean isEmpty(final byte[] header) {
        return catalog.entries().pageKeys(NoteLists.notesOf(header).atMost(1)).rows().isEmpty();
    }

    private void subtractEntries(final Row row, final long[][] sums) {
        final V value = catalog.decodeIfPossible(row.key(), row.value());
        for (int i = 0; i < sums.length; i++) {
            final Recorded index = indexes.get(i);
            final byte[] entry = catalog.entryKeyIfItFits(index, row.key(), catalog.indexKeyIfAny(index.name(), value));
            if (entry != null) {
                final long entryHash = hashOf(entry, row.key());
                sums[i][bucketOf(entryHash, sums[i])] -= entryHash;
            }
        }
    }

    /** Returns true if each entry that remains was current at some time. */
    private boolean removeFrom(final Recorded index, final long[] sums) {
        final KeyRange range = index.entries(KeyRange.all());
        isInDoubt = false;
        scan(catalog.entries(), range).forEachRemaining(entry -> {
            isInDoubt |= LeaseRules.isId(entry.expiryMs());
            final long entryHash = hashOf(entry.key(), entry.value());
            sums[bucketOf(entryHash, sums)] += entryHash;
        });
        final Iterator<Row> entries = isZero(sums) ? Collections.emptyIterator() : scan(catalog.entries(), range);
        while (entries.hasNext()) {
            final List<byte[]> suspects = new ArrayList<>();
            while (suspects.size() < KeyPass.KEYS_MAX && entries.hasNext()) {
                final Row entry = entries.next();
                if (sums[bucketOf(hashOf(entry.key(), entry.value()), sums)] != 0) {
                    suspects.add(entry.key());
                }
            }
            if (!KeyPass.runOn(catalog.store(), suspects, (tx, keys) -> deleteStale(tx, index, keys), (key, reason) -> isInDoubt = true)) {
                return false;
            }
        }
        return !isInDoubt;
    }

    private int deleteStale(final Transaction transaction, final Recorded index, final List<byte[]> keys) {
        if (!index.equals(catalog.read(transaction).find(index.name())) || !catalog.hasFunction(index)) {
            return 0;
        }
        final IndexEntries<V> state = new IndexEntries<>(catalog, transaction);
        final int count = state.forEachStale(index, keys, state.entries()::delete);
        for (final byte[] entry : keys.subList(0, count)) {
            final byte[] key = state.entries().get(entry);
            isInDoubt |= key != null && !state.matches(index, entry, key);
        }
        return count;
    }

    private static boolean isZero(final long[] sums) {
        for (final long sum : sums) {
            if (sum != 0) {
                return false;
            }
        }
        return true;
    }

    private static int bucketOf(final long entryHash, final long[] sums) {
        return (int)entryHash & sums.length - 1;
    }

    private long hashOf(final byte[] entry, final byte[] rowKey) {
        hash.reset();
        addField(entry);
        addField(rowKey);
        return hash.value();
    }

    private void addField(final byte[] field) {
        bytes.wrap(field);
        hash.add(bytes, 0, field.length);
        hash.endField();
    }

    /** Ends at the key that is last now, whatever others append. */
    private static Iterator<Row> scan(final KeyValueTable table, final KeyRange range) {
        final List<Row> last = table.pageKeys(range.reversed().atMost(1)).rows();
        return last.isEmpty() ? Collections.emptyIterator() : PagedIterator.ofRows(range.below(last.get(0).key(), true), table::page);
    }
}
