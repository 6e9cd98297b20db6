package io.cairn.fsm;

import io.cairn.fsm.census.RangeSize;
import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CountDecoder;
import io.cairn.fsm.codec.CountRangeDecoder;
import io.cairn.fsm.codec.EstimateSizeDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GetManyDecoder;
import io.cairn.fsm.codec.LeaseKeysDecoder;
import io.cairn.fsm.codec.ListLeasesDecoder;
import io.cairn.fsm.codec.ListTablesDecoder;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.codec.ScanKeysDecoder;
import io.cairn.fsm.codec.TableByNameDecoder;
import io.cairn.fsm.command.BatchReader;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.kv.Conditions;
import io.cairn.fsm.kv.KeyCounter;
import io.cairn.fsm.kv.LeaseQueries;
import io.cairn.fsm.kv.ReadTable;
import io.cairn.fsm.kv.ReadTableSource;
import io.cairn.fsm.page.LookupBatch;
import io.cairn.fsm.page.PageArena;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Executes key-value queries against the live tables or a pinned state. Not thread-safe. */
final class KeyValueQueries {
    private final ReadTableSource tables;
    private final CommandReader reader;
    private final ScanCursor cursor = new ScanCursor();
    private final Conditions conditions = new Conditions();
    private final KeyCounter counter;
    private final PageArena arena;
    private MultiGetQuery multiGet;

    KeyValueQueries(final ReadTableSource tables, final PageArena arena) {
        this.tables = tables;
        this.arena = arena;
        reader = new CommandReader(Limits.KEY_BYTES_MAX);
        counter = new KeyCounter(tables, reader.batch()::onProgress);
    }

    /** Sets what runs between the rows and pages that a count or a condition reads. */
    void betweenRows(final Runnable action) {
        reader.batch().betweenRows(action);
    }

    void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        switch (templateId) {
            case GetDecoder.TEMPLATE_ID, GetManyDecoder.TEMPLATE_ID, CountDecoder.TEMPLATE_ID, CountRangeDecoder.TEMPLATE_ID,
                EstimateSizeDecoder.TEMPLATE_ID, ScanDecoder.TEMPLATE_ID, ScanKeysDecoder.TEMPLATE_ID -> queryTable(templateId, logTimeMs, reply);
            case BatchDecoder.TEMPLATE_ID -> checkConditions(reader.batch(), logTimeMs, reply);
            case ListLeasesDecoder.TEMPLATE_ID -> LeaseQueries.list(tables, reader.lease().leaseId(), reader.lease().number(), reply);
            case LeaseKeysDecoder.TEMPLATE_ID -> LeaseQueries.keys(tables, reader.lease().leaseId(), reader.lease().number(), reply);
            case TableByNameDecoder.TEMPLATE_ID -> tableByName(reply);
            case ListTablesDecoder.TEMPLATE_ID -> listTables(reply);
            default -> reply.only(templateId < 0 ? templateId : ApplyStatus.MALFORMED);
        }
    }

    /** A batch is a query if it has only conditions on rows. Whether a lease is alive is decided only in the log. */
    private void checkConditions(final BatchReader batch, final long logTimeMs, final Reply reply) {
        if (batch.operations() > 0 || batch.hasLeaseConditions()) {
            reply.only(ApplyStatus.MALFORMED);
            return;
        }
        if (batch.hasManyRows() || !batch.fitsCluster()) {
            reply.only(ApplyStatus.BATCH_TOO_LARGE);
            return;
        }
        batch.firstCondition();
        for (int i = 0; i < batch.conditions(); i++) {
            batch.nextCondition();
            final ReadTable table = tables.readTable(batch.tableId());
            if (table == null) {
                reply.only(ApplyStatus.UNKNOWN_TABLE);
                return;
            }
            if (!conditions.isMet(table, counter, batch, logTimeMs)) {
                reply.only(ApplyStatus.NOT_MATCHED);
                reply.appendInt(i);
                return;
            }
        }
    }

    private void queryTable(final int templateId, final long logTimeMs, final Reply reply) {
        final ReadTable table = tables.readTable(reader.tableId());
        if (table == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        switch (templateId) {
            case GetDecoder.TEMPLATE_ID -> get(table, logTimeMs, reply);
            case GetManyDecoder.TEMPLATE_ID -> getMany(table, logTimeMs, reply);
            case CountDecoder.TEMPLATE_ID, CountRangeDecoder.TEMPLATE_ID -> count(logTimeMs, reply);
            case EstimateSizeDecoder.TEMPLATE_ID -> estimateSize(table, reply);
            default -> scan(table, logTimeMs, templateId == ScanDecoder.TEMPLATE_ID, reply);
        }
    }

    private void get(final ReadTable table, final long logTimeMs, final Reply reply) {
        final Bytes key = reader.key();
        final int length = table.get(key.buffer(), key.offset(), key.length(), reply.buffer(), reply.offset(), reply.capacity());
        if (length < 0) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else if (length > reply.capacity()) {
            reply.tooLong(length);
        } else if (StoredValue.isExpired(reply.buffer(), reply.offset(), logTimeMs)) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else {
            reply.length(length);
        }
    }

    private void getMany(final ReadTable table, final long logTimeMs, final Reply reply) {
        if (multiGet == null) {
            // Created lazily, because most read views never run a multi-get.
            multiGet = new MultiGetQuery(new LookupBatch(arena));
        }
        multiGet.query(table, reader.keys(), reader.number() == 0 ? Integer.MAX_VALUE : (int) reader.number(), logTimeMs, reply);
    }

    private void count(final long logTimeMs, final Reply reply) {
        final long count = counter.count(reader.tableId(), reader.key(), reader.second(), logTimeMs, reader.number());
        if (count < 0) {
            reply.only(ApplyStatus.NOT_MATCHED);
        } else if (!reply.appendLong(count)) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        }
    }

    private void estimateSize(final ReadTable table, final Reply reply) {
        final RangeSize size = table.cursor().estimateSize(
            new UnsafeBuffer(reader.key().toArray()), new UnsafeBuffer(reader.second().toArray()), value -> StoredValue.headerLength(value, 0));
        if (!reply.appendLong(size.rows()) || !reply.appendLong(size.bytes())) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        }
    }

    private void scan(final ReadTable table, final long logTimeMs, final boolean withValues, final Reply reply) {
        final ScanRange range = reader.range();
        final int bytesMax = range.bytesMax() == 0 ? reply.capacity() : Math.min(range.bytesMax(), reply.capacity());
        int rows = 0;
        int length = KeyValueReplies.ROWS_HEADER;
        boolean isTruncated = false;
        cursor.begin(table.cursor(), range, logTimeMs);
        while (!isTruncated && cursor.next()) {
            final int valueLength = withValues ? cursor.valueLength() : 0;
            final long rowEnd = (long) length + KeyValueReplies.ROW_HEADER + cursor.keyLength() + valueLength;
            if (rowEnd > bytesMax && rows == 0) {
                KeyValueReplies.refuseFirstRow(reply, rowEnd, range.bytesMax());
                return;
            }
            if (rowEnd > bytesMax) {
                isTruncated = true;
            } else {
                appendRow(reply.buffer(), reply.offset() + length, valueLength);
                length = (int) rowEnd;
                rows++;
            }
        }
        KeyValueReplies.finishRows(reply, rows, length, isTruncated, isTruncated || cursor.hasMore());
    }

    private void appendRow(final MutableDirectBuffer buffer, final int offset, final int valueLength) {
        final int keyLength = cursor.keyLength();
        final int keyAt = KeyValueReplies.putRowHeader(buffer, offset, keyLength, valueLength, cursor.expiryMs());
        buffer.putBytes(keyAt, cursor.key(), 0, keyLength);
        cursor.copyValue(buffer, keyAt + keyLength, valueLength);
    }

    private void tableByName(final Reply reply) {
        final int tableId = tables.userTableId(KeyValueStateMachine.tableName(reader.key()));
        if (tableId < 0) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else {
            reply.appendInt(tableId);
        }
    }

    private void listTables(final Reply reply) {
        final TableLister lister = new TableLister(reply, reader.number() == 0 ? Long.MAX_VALUE : reader.number());
        lister.add(KeyValueCommands.DEFAULT_TABLE, KeyValueStateMachine.DEFAULT_TABLE_NAME);
        tables.forEachNamed((tableId, name, size) -> lister.add(tableId, name));
        KeyValueReplies.finishRows(reply, lister.rows, lister.length, lister.isTruncated, lister.hasMore);
    }

    /** Appends table names and ids to a reply as rows. Allocated per query, which is acceptable because listing tables is not on the hot path. */
    private static final class TableLister {
        private final Reply reply;
        private final long rowsMax;
        private int rows;
        private int length = KeyValueReplies.ROWS_HEADER;
        private boolean isTruncated;
        private boolean hasMore;

        private TableLister(final Reply reply, final long rowsMax) {
            this.reply = reply;
            this.rowsMax = rowsMax;
        }

        private void add(final int tableId, final String name) {
            final int rowEnd = length + KeyValueReplies.ROW_HEADER + name.length() + Integer.BYTES;
            isTruncated |= rowEnd > reply.capacity();
            hasMore |= isTruncated || rows == rowsMax;
            if (hasMore) {
                return;
            }
            final MutableDirectBuffer buffer = reply.buffer();
            final int keyAt = KeyValueReplies.putRowHeader(buffer, reply.offset() + length, name.length(), Integer.BYTES, Long.MAX_VALUE);
            buffer.putStringWithoutLengthAscii(keyAt, name);
            buffer.putInt(keyAt + name.length(), tableId, LITTLE_ENDIAN);
            length = rowEnd;
            rows++;
        }
    }
}
