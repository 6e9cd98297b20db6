package io.cairn.fsm.kv;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CompareAndSetDecoder;
import io.cairn.fsm.codec.DeleteDecoder;
import io.cairn.fsm.codec.DeleteRangeDecoder;
import io.cairn.fsm.codec.DropTableDecoder;
import io.cairn.fsm.codec.IncrementDecoder;
import io.cairn.fsm.codec.PutDecoder;
import io.cairn.fsm.codec.PutIfAbsentDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.key.IndexKeys;

import static io.cairn.fsm.kv.IndexNotes.isIdAndZeros;
import static io.cairn.fsm.kv.IndexNotes.tableIdOf;
import static java.nio.charset.StandardCharsets.US_ASCII;

/**
 * Keeps ordinary writes out of the table of the indexes (docs/formats/indexes.md), where they would switch an index off or hide rows from it. It
 * admits only the forms of command with which clients maintain indexes. Those of the previous release have the same forms.
 *
 * <p>It judges a command by its form and the records, and never by the rows that are its conditions. So an outdated batch of a client fails on a
 * condition, and is retried. Owned by the Applier thread.
 */
final class IndexGuard {
    private final IndexedTables tables;
    /** Counts the passes over the conditions of batches. */
    private long pass;
    /** True if the last pass has found a condition on the record of any table, even of one that no longer exists. */
    private boolean hasRecordCondition;

    IndexGuard(final IndexedTables tables) {
        this.tables = tables;
    }

    boolean refuses(final int templateId, final CommandReader command) {
        final Bytes key = command.key();
        return switch (templateId) {
            case PutDecoder.TEMPLATE_ID, IncrementDecoder.TEMPLATE_ID -> tables.isIndexes(command.tableId());
            case PutIfAbsentDecoder.TEMPLATE_ID -> tables.isIndexes(command.tableId()) && !isCertificate(key) && !isEmptyRecord(key, command.value());
            case CompareAndSetDecoder.TEMPLATE_ID -> tables.isIndexes(command.tableId()) && !isCertificate(key);
            case DeleteDecoder.TEMPLATE_ID -> tables.isIndexes(command.tableId()) && guardedOwner(key) != null;
            case DeleteRangeDecoder.TEMPLATE_ID -> tables.isIndexes(command.tableId()) && reachesGuarded(key, command.second());
            case DropTableDecoder.TEMPLATE_ID -> IndexKeys.TABLE_NAME.equals(text(key)) && tables.hasGuarded(0, Long.MAX_VALUE);
            case BatchDecoder.TEMPLATE_ID -> writesIndexes(command.batch()) && refuses(command.batch());
            default -> false;
        };
    }

    private static boolean isCertificate(final Bytes key) {
        return isIdAndZeros(key, IndexKeys.CERTIFICATE_BYTES);
    }

    private static boolean isEmptyRecord(final Bytes key, final Bytes value) {
        return key.length() == IndexKeys.RECORD_BYTES && text(value).lines().count() == 1;
    }

    /** Returns false only if that is known without a pass over the operations. */
    private boolean writesIndexes(final BatchReader batch) {
        batch.firstOperation();
        return batch.operations() > 0 && batch.nextOperation() && (!batch.writesOneTable() || tables.isIndexes(batch.tableId()));
    }

    private boolean refuses(final BatchReader batch) {
        readConditions(batch);
        batch.firstOperation();
        for (int i = 0; i < batch.operations(); i++) {
            batch.nextOperation();
            if (tables.isIndexes(batch.tableId()) && !admitsOperation(batch)) {
                return true;
            }
        }
        return false;
    }

    private void readConditions(final BatchReader batch) {
        pass++;
        hasRecordCondition = false;
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            final boolean isOnKey = batch.kind() != BatchReader.COUNT && !batch.isRangeDigest();
            if (isOnKey && tables.isIndexes(batch.tableId()) && batch.key().length() == IndexKeys.RECORD_BYTES) {
                hasRecordCondition = true;
                final IndexedTable owner = guardedOwner(batch.key());
                if (owner != null) {
                    owner.recordPass = pass;
                }
            } else if (isOnKey && tables.find(batch.tableId()) != null) {
                tables.find(batch.tableId()).rowPass = pass;
            }
        }
    }

    private boolean admitsOperation(final BatchReader batch) {
        final Bytes key = batch.key();
        final IndexedTable owner = guardedOwner(key);
        if (batch.kind() == BatchReader.DELETE_RANGE) {
            final Bytes to = batch.value();
            return !reachesGuarded(key, to) || owner != null && lastIdBefore(to) == owner.id && admitsDelete(owner, batch);
        }
        if (batch.kind() == BatchReader.DELETE) {
            return owner == null || admitsDelete(owner, batch);
        }
        if (batch.kind() == BatchReader.INCREMENT) {
            return false;
        }
        if (owner == null) {
            return hasRecordCondition;
        }
        return owner.recordPass == pass && (key.length() > IndexKeys.RECORD_BYTES || keepsRecord(owner, batch));
    }

    /** No client deletes a record. In a rebuild and after a range delete, it deletes outdated entries with their rows as conditions instead. */
    private boolean admitsDelete(final IndexedTable owner, final BatchReader batch) {
        final Bytes key = batch.key();
        final boolean isEntry = key.length() > IndexKeys.MARKER_BYTES && key.buffer().getInt(key.offset() + IndexKeys.RECORD_BYTES) != 0;
        final boolean followsRows = isEntry && owner.rowPass == pass && batch.writesOneTable();
        return key.length() > IndexKeys.RECORD_BYTES && (owner.recordPass == pass || followsRows);
    }

    /** Returns true if a put replaces a record with one that still counts. */
    private boolean keepsRecord(final IndexedTable owner, final BatchReader batch) {
        final String record = text(batch.value());
        final boolean isWellFormed = record.lines().count() == 1 || IndexKeys.listsIndexes(record);
        return !batch.isExpiringPut() && isWellFormed && tables.isRecordOf(record, owner.id);
    }

    /** Returns the table to which a key of the table of the indexes belongs, or null unless its record lists an index. */
    private IndexedTable guardedOwner(final Bytes key) {
        final IndexedTable table = key.length() < IndexKeys.RECORD_BYTES ? null : tables.find(tableIdOf(key));
        return table != null && table.isGuarded ? table : null;
    }

    private boolean reachesGuarded(final Bytes from, final Bytes to) {
        return tables.hasGuarded(IndexedTables.leadingInt(from), lastIdBefore(to));
    }

    /** Returns the highest table id with which a key before this bound can start. An empty bound is open. */
    private static long lastIdBefore(final Bytes to) {
        if (to.isEmpty()) {
            return Long.MAX_VALUE;
        }
        return IndexedTables.leadingInt(to) - (to.length() > IndexKeys.RECORD_BYTES ? 0 : 1);
    }

    private static String text(final Bytes bytes) {
        return new String(bytes.toArray(), US_ASCII);
    }
}
