package io.cairn.engine.table;

import io.cairn.engine.client.BatchResult;
import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.snapshot.sort.RowBuffer;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/**
 * Writes the sorted entries of a build, without their rows as conditions. Owned by the building thread.
 *
 * <p>An entry comes from a row that was read after its index was recorded. If the row has not changed since, the entry is right. Otherwise that write
 * has left its own entry or a note, and this entry is at worst outdated. Two conditions keep it from doing harm:
 * <ul>
 * <li>Its key is absent. So it never replaces an entry with a later expiry, or that of another row in a unique index.</li>
 * <li>The record is one that lists the index in the state in which the pass found it. So nothing is written once the index is gone or complete.</li>
 * </ul>
 *
 * <p>A row whose entry cannot be written like this goes to {@link RowIndexing}, which reads it again. Only that reports a duplicate.
 */
final class EntryWriter<V> {
    /** Small enough to delay other writers by about a millisecond, and for the limits of every feature level. */
    private static final int BATCH_ROWS_MAX = 2_048;
    private static final int BATCH_BYTES_MAX = 128 << 10;
    private static final int ATTEMPTS_MAX = 4;
    /** The refusals that may concern only one entry, or the size of the batch. It reserves pages for each entry. */
    private static final Set<Integer> SPLITTING = Set.of(
        ReplyStatus.TOO_LARGE, ApplyStatus.BATCH_TOO_LARGE, ApplyStatus.KEY_TOO_LONG, ReplyStatus.UNSUPPORTED, ReplyStatus.NO_SPACE,
        ApplyStatus.STATE_FULL);

    private final IndexCatalog<V> catalog;
    private final List<RowIndexing<V>> targets;
    private final int entriesId;
    private final byte[] recordKey;
    private final WriteBatch batch = new WriteBatch();
    /** For each target, the keys of the rows that await a transaction. */
    private final List<List<byte[]>> awaiting;
    /** Halved whenever a batch is refused, because a store's limits are not known in advance. It slowly grows back. */
    private int batchRows = BATCH_ROWS_MAX;
    private boolean expectsGaps = true;
    /** The stored record; null once one of the indexes has changed in it, after which nothing is written. */
    private byte[] record;

    EntryWriter(final IndexCatalog<V> catalog, final List<RowIndexing<V>> targets) {
        this.catalog = catalog;
        this.targets = targets;
        entriesId = catalog.entries().id();
        recordKey = IndexRecord.key(catalog.table().id());
        awaiting = targets.stream().<List<byte[]>>map(target -> new ArrayList<>()).toList();
        readRecord();
    }

    /** Returns false once it has found that one of the indexes was dropped, replaced or advanced. */
    boolean isCurrent() {
        return record != null;
    }

    private void readRecord() {
        final byte[] stored = catalog.entries().get(recordKey);
        record = catalog.parse(stored).indexes().containsAll(targets.stream().map(RowIndexing::index).toList()) ? stored : null;
    }

    /** @param sorted entries, with the position of their target as the table's id, and their expiry as the tag. Targets may alternate. */
    void write(final RowBuffer sorted) {
        for (int target = 0; target < targets.size(); target++) {
            int next = 0;
            while (next < sorted.count() && isCurrent()) {
                next = writeBatch(target, sorted, next);
            }
        }
    }

    /** Writes the next entries of a target, and returns the position after them. */
    private int writeBatch(final int target, final RowBuffer sorted, final int from) {
        final List<Row> entries = new ArrayList<>();
        int next = from;
        for (int count = 0, bytes = 0; next < sorted.count() && count < batchRows && bytes < BATCH_BYTES_MAX; next++) {
            if (sorted.tableId(next) == target) {
                count++;
                bytes += add(target, new Row(sorted.key(next), sorted.value(next), sorted.tag(next)), entries);
            }
        }
        if (!entries.isEmpty() && !tryWriteIntoGap(entries)) {
            write(target, entries);
        }
        flush(target, KeyPass.KEYS_MAX);
        return next;
    }

    /** Returns the entry's length. A key is put only once, because the conditions of a batch do not see its own puts. */
    private int add(final int target, final Row entry, final List<Row> entries) {
        if (!entries.isEmpty() && Arrays.equals(entries.get(entries.size() - 1).key(), entry.key())) {
            awaiting.get(target).add(entry.value());
        } else {
            entries.add(entry);
        }
        return entry.key().length + entry.value().length;
    }

    /** One condition shows that all keys are absent, if nobody has written among them. That is tried until it fails once. */
    private boolean tryWriteIntoGap(final List<Row> entries) {
        if (expectsGaps) {
            final byte[] end = RangeBounds.successor(entries.get(entries.size() - 1).key());
            batch.clear().ifEqual(entriesId, recordKey, record).ifCount(entriesId, entries.get(0).key(), end, 0);
            try {
                expectsGaps = put(entries).isApplied();
            } catch (final KeyValueException ex) {
                requireSplitting(ex);
                expectsGaps = false;
            }
        }
        return expectsGaps;
    }

    private static void requireSplitting(final KeyValueException refusal) {
        if (!SPLITTING.contains(refusal.status())) {
            throw refusal;
        }
    }

    private void write(final int target, final List<Row> entries) {
        List<Row> rest = entries;
        try {
            for (int attempt = 0; attempt < ATTEMPTS_MAX && !rest.isEmpty() && isCurrent(); attempt++) {
                batch.clear().ifEqual(entriesId, recordKey, record);
                rest.forEach(entry -> batch.ifAbsent(entriesId, entry.key()));
                final BatchResult result = put(rest);
                if (result.isApplied()) {
                    batchRows = Math.min(BATCH_ROWS_MAX, batchRows + batchRows / 8 + 1);
                    return;
                }
                if (result.failedCondition() == 0) {
                    readRecord();
                } else {
                    rest = absentOf(target, rest);
                }
            }
        } catch (final KeyValueException ex) {
            requireSplitting(ex);
            if (rest.size() > 1) {
                batchRows = rest.size() / 2;
                write(target, rest.subList(0, rest.size() / 2));
                write(target, rest.subList(rest.size() / 2, rest.size()));
                return;
            }
        }
        rest.forEach(entry -> addInTransaction(target, entry.value()));
    }

    /** Completes the batch, which has its conditions, and writes it. */
    private BatchResult put(final List<Row> entries) {
        for (final Row entry : entries) {
            if (entry.expiryMs() == Long.MAX_VALUE) {
                batch.put(entriesId, entry.key(), entry.value());
            } else {
                batch.putUntil(entriesId, entry.key(), entry.value(), entry.expiryMs());
            }
        }
        return catalog.store().write(batch);
    }

    /** Leaves out the entries whose keys are taken. One that names the same row came from a writer or another builder, and is as good as this one. */
    private List<Row> absentOf(final int target, final List<Row> entries) {
        final List<byte[]> owners = catalog.entries().multiGet(entries.stream().map(Row::key).toList());
        final List<Row> absent = new ArrayList<>();
        for (int i = 0; i < entries.size(); i++) {
            if (owners.get(i) == null) {
                absent.add(entries.get(i));
            } else if (!Arrays.equals(owners.get(i), entries.get(i).value())) {
                awaiting.get(target).add(entries.get(i).value());
            }
        }
        return absent;
    }

    /** Has a row indexed by a transaction, at the latest before the next progress. */
    void addInTransaction(final int target, final byte[] key) {
        awaiting.get(target).add(key);
        flush(target, KeyPass.KEYS_MAX);
    }

    private void flush(final int target, final int keysMin) {
        final List<byte[]> keys = awaiting.get(target);
        if (keys.size() >= keysMin) {
            if (isCurrent() && !targets.get(target).add(keys)) {
                record = null;
            }
            keys.clear();
        }
    }

    /** Records for each target that its rows up to a key are done. All their entries must have been passed to {@link #write}. */
    void writeProgress(final byte[][] keys) {
        for (int target = 0; target < keys.length; target++) {
            flush(target, 1);
        }
        for (int target = 0; target < keys.length; target++) {
            writeProgress(targets.get(target).index().progressKey(), keys[target]);
        }
    }

    private void writeProgress(final byte[] progressKey, final byte[] key) {
        for (int attempt = 0; isCurrent(); attempt++) {
            if (attempt == IndexCatalog.ATTEMPTS_MAX) {
                throw catalog.keepsChanging();
            }
            if (catalog.store().write(catalog.notes().ifRecordIs(record).put(entriesId, progressKey, key)).isApplied()) {
                return;
            }
            readRecord();
        }
    }
}
