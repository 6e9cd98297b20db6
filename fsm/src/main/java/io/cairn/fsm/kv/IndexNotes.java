package io.cairn.fsm.kv;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.Limits;
import io.cairn.fsm.LogEntry;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.ConditionType;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.lease.LeaseRules;
import io.cairn.fsm.rules.ReplayRules;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.BIG_ENDIAN;

/**
 * Applies the rules for writes that bypass secondary indexes (docs/formats/indexes.md). Only a client has the function of an index, so it says with
 * markers among a batch's conditions what it has done. Without the marker, a put is refused if it could store a duplicate, and otherwise leaves a
 * note. Without the exact marker, any write deletes the table's certificate, in the same entry, so that no version has both the certificate and an
 * outdated entry. Owned by the Applier thread, except for {@link #mayNote}.
 */
public final class IndexNotes {
    private static final int ABSENT = ConditionType.ABSENT.value();
    private static final int STORED_STAMP_BYTES = StoredValue.PLAIN_HEADER + IndexKeys.STAMP_BYTES;

    private final IndexedTables tables;
    private final IndexGuard guard;
    /** Starts with a table's id and zeros, and so also holds the keys of its certificate and its header. */
    private final UnsafeBuffer noteKey = new UnsafeBuffer(0, 0);
    /** The stored value of a confirmed header. Its first byte alone is the empty value of a note. */
    private final UnsafeBuffer confirmed = new UnsafeBuffer(new byte[] {StoredValue.PLAIN, IndexKeys.CONFIRMED});
    private final UnsafeBuffer stamp = new UnsafeBuffer(new byte[STORED_STAMP_BYTES]);
    /** Counts the passes over the conditions of batches. */
    private long pass;
    /** True while {@link #onBatch} runs, because the exact marker covers no other command. */
    private boolean isInBatch;

    public IndexNotes(final UserTables tables) {
        this.tables = new IndexedTables(tables);
        guard = new IndexGuard(this.tables);
    }

    public boolean mayNoteAny() {
        final int[] ids = tables.reservedIds();
        return ids == null || ids.length > 0;
    }

    /** Returns true if a put that is logged now needs space for a note, and any write for deleting a certificate. */
    public boolean mayNote(final int tableId) {
        final int[] ids = tables.reservedIds();
        return ids == null || Arrays.binarySearch(ids, tableId) >= 0;
    }

    /** Returns false if {@link #onSet} does nothing for this table. */
    public boolean watches(final int tableId) {
        return tables.isIndexes(tableId) || noted(tableId) != null;
    }

    /** Returns null unless the table gets notes. */
    private IndexedTable noted(final int tableId) {
        final IndexedTable table = tables.find(tableId);
        return table != null && table.isNoted ? table : null;
    }

    /** Returns the status with which a command must be refused for the sake of an index, or {@link ApplyStatus#OK}. */
    public int refusal(final int templateId, final CommandReader command, final LogEntry entry) {
        if (tables.indexes() == null) {
            return ApplyStatus.OK;
        }
        if (ReplayRules.guardsIndexTable(entry.featureLevel()) && guard.refuses(templateId, command)) {
            return ApplyStatus.RESERVED_TABLE;
        }
        return bypassesUniqueIndex(templateId, command, entry) ? ApplyStatus.UNIQUE_INDEX : ApplyStatus.OK;
    }

    private boolean bypassesUniqueIndex(final int templateId, final CommandReader command, final LogEntry entry) {
        return tables.hasUnique() && ReplayRules.refusesUncheckedPuts(entry.featureLevel()) && switch (templateId) {
            case PutDecoder.TEMPLATE_ID, PutIfAbsentDecoder.TEMPLATE_ID, CompareAndSetDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID -> {
                final IndexedTable table = tables.find(command.tableId());
                yield table != null && table.isUnique;
            }
            case BatchDecoder.TEMPLATE_ID -> command.batch().isAllowedIn(entry) && bypassesUniqueIndex(command.batch());
            default -> false;
        };
    }

    private boolean bypassesUniqueIndex(final BatchReader batch) {
        findMarkers(batch, null);
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            final IndexedTable table = setsKey(batch) ? tables.find(batch.tableId()) : null;
            if (table != null && table.isUnique && table.markerPass != pass) {
                return true;
            }
        }
        return false;
    }

    private static boolean setsKey(final BatchReader batch) {
        return batch.kind() == BatchReader.PUT || batch.kind() == BatchReader.INCREMENT;
    }

    /** @param applied the batch's entry, or null if it has not taken effect. */
    private void findMarkers(final BatchReader batch, final LogEntry applied) {
        pass++;
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            final Bytes key = batch.key();
            if (batch.kind() != ABSENT || !tables.isIndexes(batch.tableId())) {
                continue;
            }
            final IndexedTable marked = isIdAndZeros(key, IndexKeys.MARKER_BYTES) ? tables.find(tableIdOf(key)) : null;
            if (marked != null) {
                marked.markerPass = pass;
                if (applied != null) {
                    marked.markedAt = applied.index();
                    marked.markedAfterRefreshes = tables.refreshCount();
                }
            }
            final IndexedTable exact = isIdAndZeros(key, IndexKeys.EXACT_MARKER_BYTES) ? tables.find(tableIdOf(key)) : null;
            if (exact != null) {
                exact.exactMarkerPass = pass;
            }
        }
    }

    /** Call it after all operations of a batch. Any earlier, a note could replace a number that an increment of the batch was checked against. */
    public void onBatch(final BatchReader batch, final LogEntry entry) {
        if (tables.indexes() == null) {
            return;
        }
        findMarkers(batch, entry);
        isInBatch = true;
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            if (setsKey(batch)) {
                onSet(batch.tableId(), batch.key(), entry);
                onPutUntil(batch, entry);
            } else if (batch.kind() == BatchReader.DELETE) {
                onDeleted(batch.tableId(), batch.key(), entry);
            } else {
                onRangeDeleted(batch.tableId(), batch.key(), batch.value(), entry);
            }
        }
        isInBatch = false;
    }

    /** The keys of a lease are removed over several entries, so its index entries may outlast their rows. */
    private void onPutUntil(final BatchReader batch, final LogEntry entry) {
        // The reader gives the time that is left at this entry.
        final boolean isLeased = batch.isPutUntil() && LeaseRules.isId(batch.number() + entry.timestampMs());
        if (isLeased && tables.isIndexes(batch.tableId()) && batch.key().length() >= IndexKeys.RECORD_BYTES) {
            deleteCertificate(noted(tableIdOf(batch.key())), entry);
        }
    }

    /** Call it after a key got a value. */
    public void onSet(final int tableId, final Bytes key, final LogEntry entry) {
        if (tables.isIndexes(tableId)) {
            onSetInIndexes(key, entry);
            return;
        }
        final IndexedTable table = noted(tableId);
        if (table == null) {
            return;
        }
        onWritten(table, entry);
        final boolean isMarked = table.markedAt == entry.index() && table.markedAfterRefreshes == tables.refreshCount();
        if (!isMarked && ReplayRules.notesUnindexedWrites(entry.featureLevel())) {
            final int length = Math.min(key.length(), IndexKeys.NOTED_KEY_BYTES_MAX);
            noteKey().putInt(0, tableId, BIG_ENDIAN);
            noteKey.putBytes(IndexKeys.HEADER_BYTES, key.buffer(), key.offset(), length);
            tables.indexes().put(noteKey, 0, IndexKeys.HEADER_BYTES + length, confirmed, 0, StoredValue.PLAIN_HEADER);
        }
    }

    private void onSetInIndexes(final Bytes key, final LogEntry entry) {
        onChangedInIndexes(key);
        if (isIdAndZeros(key, IndexKeys.HEADER_BYTES) && ReplayRules.notesUnindexedWrites(entry.featureLevel())) {
            tables.indexes().put(key.buffer(), key.offset(), key.length(), confirmed, 0, confirmed.capacity());
        }
        if (isIdAndZeros(key, IndexKeys.CERTIFICATE_BYTES) && ReplayRules.guardsIndexCertificates(entry.featureLevel()) &&
            noted(tableIdOf(key)) != null && isUnstamped(key)) {
            stamp.putLong(StoredValue.PLAIN_HEADER, entry.timestampMs(), BIG_ENDIAN);
            stamp.putLong(StoredValue.PLAIN_HEADER + Long.BYTES, entry.index(), BIG_ENDIAN);
            tables.indexes().put(key.buffer(), key.offset(), key.length(), stamp, 0, STORED_STAMP_BYTES);
        }
    }

    private boolean isUnstamped(final Bytes key) {
        return tables.indexes().get(key.buffer(), key.offset(), key.length(), stamp, 0, STORED_STAMP_BYTES) == STORED_STAMP_BYTES &&
            stamp.getByte(0) == StoredValue.PLAIN && stamp.getLong(StoredValue.PLAIN_HEADER) == 0 &&
            stamp.getLong(StoredValue.PLAIN_HEADER + Long.BYTES) == 0;
    }

    public void onDeleted(final int tableId, final Bytes key, final LogEntry entry) {
        if (tables.isIndexes(tableId)) {
            onChangedInIndexes(key);
        } else {
            onWritten(noted(tableId), entry);
        }
    }

    public void onRangeDeleted(final int tableId, final Bytes from, final Bytes to, final LogEntry entry) {
        if (tables.isIndexes(tableId)) {
            tables.onRangeDeleted(from, to);
        } else {
            onWritten(noted(tableId), entry);
        }
    }

    private void onChangedInIndexes(final Bytes key) {
        if (key.length() == IndexKeys.RECORD_BYTES || isIdAndZeros(key, IndexKeys.HEADER_BYTES)) {
            tables.onChanged(tableIdOf(key));
        }
    }

    /** @param table may be null. */
    private void onWritten(final IndexedTable table, final LogEntry entry) {
        if (table != null && !(isInBatch && table.exactMarkerPass == pass)) {
            deleteCertificate(table, entry);
        }
    }

    /** @param table may be null. */
    private void deleteCertificate(final IndexedTable table, final LogEntry entry) {
        if (table != null && ReplayRules.guardsIndexCertificates(entry.featureLevel())) {
            noteKey().putInt(0, table.id, BIG_ENDIAN);
            tables.indexes().remove(noteKey, 0, IndexKeys.CERTIFICATE_BYTES);
            // The batch's other writes need not look for it again.
            table.exactMarkerPass = pass;
        }
    }

    public void onTableCreated(final int tableId) {
        tables.onCreatedOrDropped(tableId);
    }

    public void onTableDropped(final int tableId, final LogEntry entry) {
        deleteCertificate(noted(tableId), entry);
        tables.onCreatedOrDropped(tableId);
    }

    /** Call it before and after each command. */
    public void refresh() {
        tables.refresh();
    }

    static int tableIdOf(final Bytes key) {
        return key.buffer().getInt(key.offset(), BIG_ENDIAN);
    }

    static boolean isIdAndZeros(final Bytes key, final int length) {
        boolean isSo = key.length() == length;
        for (int i = IndexKeys.RECORD_BYTES; isSo && i < length; i++) {
            isSo = key.buffer().getByte(key.offset() + i) == 0;
        }
        return isSo;
    }

    /** Allocates the buffer at its first use, which a store without indexes never makes. */
    private UnsafeBuffer noteKey() {
        if (noteKey.capacity() == 0) {
            noteKey.wrap(new byte[Limits.KEY_BYTES_MAX]);
        }
        return noteKey;
    }
}
