package io.cairn.engine.table;

import io.cairn.engine.client.KeyRange;
import io.cairn.engine.client.KeyValueTable.Page;
import io.cairn.engine.client.KeyValueTable.Row;
import io.cairn.engine.client.typed.OneVersion;
import io.cairn.engine.table.IndexRecord.Recorded;
import io.cairn.fsm.key.IndexKeys;
import io.cairn.fsm.key.RangeBounds;

import java.util.Arrays;

/**
 * Shows that, in some version, an index is complete and verified and no row has a note for it. That also holds for any later version with the same
 * record and the same stamped certificate: a write that leaves a note deletes the certificate, and a repair that does changes the record.
 *
 * @param logIndex that of the version.
 * @param certificate null if the table has none with a stamp.
 */
record IndexHead(long logIndex, byte[] storedRecord, byte[] certificate, Recorded index) {
    /** Room for the record, the certificate and the headers of some sixty indexes. */
    private static final int ROWS_MAX = 64;

    /** Returns null if the index is not in that state, or its function has not been tested under the present record. */
    static IndexHead of(final IndexCatalog<?> catalog, final String name, final OneVersion version) {
        final IndexHead last = catalog.findings().heads().get(name);
        if (last != null && last.holdsFor(catalog, version)) {
            return last;
        }
        final IndexHead head = read(catalog, name, version);
        if (head != null && head.certificate != null) {
            catalog.findings().heads().put(name, head);
        } else if (last != null) {
            catalog.findings().heads().remove(name);
        }
        return head;
    }

    private boolean holdsFor(final IndexCatalog<?> catalog, final OneVersion version) {
        final int entriesId = catalog.entries().id();
        return version.logIndex() >= logIndex && hasValue(version.row(entriesId, IndexKeys.certificate(index.tableId())), certificate) &&
            hasValue(version.row(entriesId, IndexKeys.record(index.tableId())), storedRecord) && catalog.ifSampled(storedRecord) != null;
    }

    private static boolean hasValue(final Row row, final byte[] value) {
        return row != null && Arrays.equals(row.value(), value);
    }

    /** The record, the certificate and all lists of notes are adjacent. */
    private static IndexHead read(final IndexCatalog<?> catalog, final String name, final OneVersion version) {
        final int tableId = catalog.table().id();
        final KeyRange lists = KeyRange.between(IndexKeys.record(tableId), RangeBounds.prefixEnd(IndexKeys.marker(tableId)));
        final Page page = version.page(catalog.entries().id(), lists.atMost(ROWS_MAX));
        final boolean hasRecord = !page.rows().isEmpty() && page.rows().get(0).key().length == IndexKeys.RECORD_BYTES;
        final IndexRecord record = hasRecord && !page.hasMore() ? catalog.ifSampled(page.rows().get(0).value()) : null;
        final Recorded index = record == null ? null : record.find(name);
        if (index == null || !index.isComplete() || !catalog.isDeclared(index)) {
            return null;
        }
        final byte[] tableHeader = IndexKeys.header(tableId, 0);
        final byte[] indexHeader = index.notesHeader();
        byte[] certificate = null;
        byte[] setting = null;
        byte[] verifiedUnder = null;
        for (final Row row : page.rows()) {
            final boolean isOfTable = startsWith(row.key(), tableHeader);
            final boolean isOfIndex = startsWith(row.key(), indexHeader);
            if ((isOfTable || isOfIndex) && row.key().length > IndexKeys.HEADER_BYTES) {
                return null;
            }
            if (row.key().length == IndexKeys.CERTIFICATE_BYTES && IndexCertificate.stampOf(row.value()) != null) {
                certificate = row.value();
            }
            setting = isOfTable ? row.value() : setting;
            verifiedUnder = isOfIndex ? row.value() : verifiedUnder;
        }
        return NoteLists.isVerified(verifiedUnder, setting) ?
            new IndexHead(version.logIndex(), page.rows().get(0).value(), certificate, index) : null;
    }

    private static boolean startsWith(final byte[] key, final byte[] header) {
        return key.length >= header.length && Arrays.equals(key, 0, header.length, header, 0, header.length);
    }

    boolean isCertified() {
        return IndexCertificate.lists(certificate, index);
    }
}
