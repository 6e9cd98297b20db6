package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.WriteBatch;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;

import java.util.Arrays;
import java.util.List;

/**
 * The lists of notes of one table (docs/formats/indexes.md). The header of the table's own list holds its <i>setting</i>: whether notes are
 * requested or confirmed. The header of an index's list holds the setting under which that index was verified.
 */
record NoteLists(KeyValueTable entries, int tableId) {
    private static final int IMPORT_FLAG_LIST = -1;

    byte[] tableHeader() {
        return IndexKeys.header(tableId, 0);
    }

    /** Returns null if no notes were requested. */
    byte[] setting() {
        return entries.get(tableHeader());
    }

    static boolean isConfirmed(final byte[] setting) {
        return setting != null && setting.length == 1 && setting[0] == IndexKeys.CONFIRMED;
    }

    static boolean isVerified(final byte[] indexHeaderValue, final byte[] setting) {
        return setting != null && Arrays.equals(indexHeaderValue, setting);
    }

    /** Returns the range of a list, without its header. */
    static KeyRange notesOf(final byte[] header) {
        return KeyRange.between(RangeBounds.successor(header), RangeBounds.prefixEnd(header));
    }

    /** Asks the state machine for notes, unless the table's record has changed. */
    void request(final byte[] storedRecord) {
        final WriteBatch batch = ifRecordIs(storedRecord);
        if (setting() == null) {
            batch.ifEqual(entries.id(), tableHeader(), null).put(entries.id(), importFlag(), new byte[0]);
        }
        entries.store().write(batch.put(entries.id(), tableHeader(), new byte[] {IndexKeys.REQUESTED}));
    }

    /** Returns false once a program of format version 1.1 has opened the table, because its lookups must work after an import. */
    boolean isSuspendedByImports() {
        return entries.get(importFlag()) != null;
    }

    /** It looks like the header of an unused list, which those programs delete when they open the table. */
    private byte[] importFlag() {
        return IndexKeys.header(tableId, IMPORT_FLAG_LIST);
    }

    WriteBatch ifRecordIs(final byte[] storedRecord) {
        return new WriteBatch().ifEqual(entries.id(), IndexRecord.key(tableId), storedRecord);
    }

    /** The certificate lies just before the lists, and goes with them. */
    void deleteAll(final WriteBatch batch) {
        batch.deleteRange(entries.id(), IndexKeys.certificate(tableId), RangeBounds.prefixEnd(IndexKeys.marker(tableId)));
    }

    /** Deletes the lists of indexes that are not recorded. A program that knows no notes leaves them behind when it drops an index. */
    void removeUnused(final byte[] storedRecord, final IndexRecord record) {
        final KeyRange lists = KeyRange.prefix(IndexKeys.marker(tableId)).atMost(1);
        List<Row> next = entries.page(lists).rows();
        while (!next.isEmpty()) {
            final byte[] header = Arrays.copyOf(next.get(0).key(), IndexKeys.HEADER_BYTES);
            final byte[] end = RangeBounds.prefixEnd(header);
            final boolean isShared = Arrays.equals(header, tableHeader()) || Arrays.equals(header, importFlag());
            if (record.indexes().stream().noneMatch(index -> isShared || Arrays.equals(header, index.notesHeader()))) {
                entries.store().write(ifRecordIs(storedRecord).deleteRange(entries.id(), header, end));
            }
            next = entries.page(lists.from(end)).rows();
        }
    }
}
