package io.cairn.engine.table;

import io.cairn.engine.client.BulkLoader;
import io.cairn.engine.client.EngineException;
import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.typed.PagedIterator;
import io.cairn.fsm.Limits;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.snapshot.sort.ExternalSort;
import io.cairn.wal.io.StorageException;

import java.util.Arrays;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;

/**
 * Gives each row after the progress of some incomplete indexes its entries or notes, up to the key that is last at its start. It reads the rows once,
 * in <i>parts</i>. It sorts the entries of a part, writes them, and only then stores the part's last key as the progress. So a crash loses at most
 * one part, and the progress means to every release that no row up to it needs a build.
 *
 * <p>Used once. Everything runs on the caller's thread, because the codecs and functions are the application's, and the store may be an invoker's.
 */
final class SortedPass<V> {
    /** The size of a part counts its rows and their entries. The first is small, so that a program which is killed often still gets ahead. */
    static final long FIRST_PART_BYTES = 128L << 20;
    /** Each part has twice the size of the one before, because it may visit every page of an index. This bounds the spill file. */
    private static final long PART_BYTES_MAX = 2L << 30;
    private static final byte[] BEFORE_ALL_KEYS = new byte[0];

    private final IndexCatalog<V> catalog;
    private final List<RowIndexing<V>> targets;
    private final EntryWriter<V> writer;
    /** For each target, the key up to which its rows are done. */
    private final byte[][] progress;
    /** For each target, the entry of the current row, or null. */
    private final byte[][] entries;

    SortedPass(final IndexCatalog<V> catalog, final List<RowIndexing<V>> targets) {
        this.catalog = catalog;
        this.targets = targets;
        writer = new EntryWriter<>(catalog, targets);
        progress = Collections.nCopies(targets.size(), BEFORE_ALL_KEYS).toArray(byte[][]::new);
        entries = new byte[targets.size()][];
    }

    /** Returns false if the record of one of the indexes has changed. */
    boolean run(final long firstPartBytes) {
        final List<Row> last = catalog.table().pageKeys(KeyRange.all().reversed().atMost(1)).rows();
        for (long partBytes = firstPartBytes; !last.isEmpty() && writer.isCurrent(); partBytes = Math.min(2 * partBytes, PART_BYTES_MAX)) {
            final byte[] done = readProgress();
            if (Arrays.compareUnsigned(done, last.get(0).key()) >= 0) {
                break;
            }
            final KeyRange rest = (done.length == 0 ? KeyRange.all() : KeyRange.all().above(done, false)).below(last.get(0).key(), true);
            final byte[] end = addPart(PagedIterator.ofRows(rest, catalog.table()::page), partBytes);
            for (int target = 0; target < progress.length; target++) {
                advance(target, end == null ? last.get(0).key() : end);
            }
            writer.writeProgress(progress);
        }
        return writer.isCurrent();
    }

    /** Takes over what other builders have done, and returns the least progress. */
    private byte[] readProgress() {
        for (int target = 0; target < progress.length; target++) {
            advance(target, catalog.entries().get(targets.get(target).index().progressKey()));
        }
        return Collections.min(Arrays.asList(progress), (Comparator<byte[]>)Arrays::compareUnsigned);
    }

    private void advance(final int target, final byte[] key) {
        if (Arrays.compareUnsigned(key, progress[target]) > 0) {
            progress[target] = key;
        }
    }

    /** Returns the part's last key, or null if no rows remain. */
    private byte[] addPart(final Iterator<Row> rows, final long partBytes) {
        final long memoryBytes = BulkLoader.Options.DEFAULT.memoryBytes();
        try (ExternalSort sort = new ExternalSort(memoryBytes, new BuildSpillSpace(catalog.store()), writer::write, false)) {
            byte[] end = null;
            for (long bytes = 0; bytes < partBytes && writer.isCurrent() && rows.hasNext(); ) {
                final Row row = rows.next();
                bytes += row.key().length + row.value().length + add(row, sort);
                end = row.key();
            }
            sort.flush(() -> { });
            return rows.hasNext() ? end : null;
        } catch (final StorageException ex) {
            throw new EngineException(ex.getMessage(), ex);
        }
    }

    /** Returns the length of the row's entries. All are computed first, because the writer may decode other rows into the same object. */
    private int add(final Row row, final ExternalSort sort) {
        final boolean isOrdinary = computeEntries(row);
        int bytes = 0;
        for (int target = 0; target < entries.length; target++) {
            if (Arrays.compareUnsigned(row.key(), progress[target]) <= 0) {
                continue;
            }
            if (!isOrdinary) {
                writer.addInTransaction(target, row.key());
            } else if (entries[target] != null) {
                sort.add(target, entries[target], row.key(), row.expiryMs());
                bytes += entries[target].length + row.key().length;
            }
        }
        return bytes;
    }

    /** Returns false for a row that a transaction must judge: one that cannot have an entry, or whose lease may have ended. */
    private boolean computeEntries(final Row row) {
        if (LeaseRules.isId(row.expiryMs())) {
            return false;
        }
        try {
            final V value = catalog.rows().decodeValue(row.key(), row.value());
            for (int target = 0; target < entries.length; target++) {
                entries[target] = catalog.entryKey(targets.get(target).index(), row.key(), value);
                if (entries[target] != null && entries[target].length > Limits.KEY_BYTES_MAX) {
                    return false;
                }
            }
            return true;
        } catch (final RuntimeException unfit) {
            return false;
        }
    }
}
