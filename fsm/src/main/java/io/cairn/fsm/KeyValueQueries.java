package io.cairn.fsm;

import io.cairn.fsm.census.RangeSize;
import io.cairn.fsm.codec.CountDecoder;
import io.cairn.fsm.codec.EstimateSizeDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GetManyDecoder;
import io.cairn.fsm.codec.LeaseKeysDecoder;
import io.cairn.fsm.codec.ListLeasesDecoder;
import io.cairn.fsm.codec.ListTablesDecoder;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.codec.ScanKeysDecoder;
import io.cairn.fsm.codec.TableByNameDecoder;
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

    private final PageArena arena;
    private MultiGetQuery multiGet;

    KeyValueQueries(final ReadTableSource tables, final PageArena arena) {
        this.tables = tables;
        this.arena = arena;
        reader = new CommandReader(Limits.KEY_BYTES_MAX);
    }

    void query(final DirectBuffer request, final int offset, final int length, final long logTimeMs, final Reply reply) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        switch (templateId) {
            case GetDecoder.TEMPLATE_ID:
                get(logTimeMs, reply);
                break;
            case EstimateSizeDecoder.TEMPLATE_ID:
                estimateSize(reply);
                break;
            case ScanDecoder.TEMPLATE_ID, ScanKeysDecoder.TEMPLATE_ID:
                scan(logTimeMs, templateId == ScanDecoder.TEMPLATE_ID, reply);
                break;
            case GetManyDecoder.TEMPLATE_ID:
                getMany(logTimeMs, reply);
                break;
            case CountDecoder.TEMPLATE_ID:
                count(logTimeMs, reply);
                break;
            case ListLeasesDecoder.TEMPLATE_ID:
                LeaseQueries.list(tables, reader.lease().leaseId(), reader.lease().number(), reply);
                break;
            case LeaseKeysDecoder.TEMPLATE_ID:
                LeaseQueries.keys(tables, reader.lease().leaseId(), reader.lease().number(), reply);
                break;
            case TableByNameDecoder.TEMPLATE_ID:
                tableByName(reply);
                break;
            case ListTablesDecoder.TEMPLATE_ID:
                listTables(reply);
                break;
            default:
                reply.only(templateId < 0 ? templateId : ApplyStatus.MALFORMED);
                break;
        }
    }

    private void get(final long logTimeMs, final Reply reply) {
        final ReadTable table = tables.readTable(reader.tableId());
        if (table == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        final Bytes key = reader.key();
        final int length = table.get(key.buffer(), key.offset(), key.length(), reply.buffer(), reply.offset(), reply.capacity());
        if (length < 0) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else if (length > reply.capacity()) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        } else if (StoredValue.isExpired(reply.buffer(), reply.offset(), logTimeMs)) {
            reply.only(ApplyStatus.NOT_FOUND);
        } else {
            reply.length(length);
        }
    }

    private void getMany(final long logTimeMs, final Reply reply) {
        final ReadTable table = tables.readTable(reader.tableId());
        if (table == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        if (multiGet == null) {
            // Created lazily, because most read views never run a multi-get.
            multiGet = new MultiGetQuery(new LookupBatch(arena));
        }
        multiGet.query(table, reader.keys(), reader.number() == 0 ? Integer.MAX_VALUE : (int) reader.number(), logTimeMs, reply);
    }

    private void count(final long logTimeMs, final Reply reply) {
        if (tables.readTable(reader.tableId()) == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
        } else if (!reply.appendLong(tables.keyCount(reader.tableId(), logTimeMs))) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        }
    }

    private void estimateSize(final Reply reply) {
        final ReadTable table = tables.readTable(reader.tableId());
        if (table == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        final RangeSize size = table.cursor().estimateSize(
            new UnsafeBuffer(reader.key().toArray()), new UnsafeBuffer(reader.second().toArray()), value -> StoredValue.headerLength(value, 0));
        if (!reply.appendLong(size.rows()) || !reply.appendLong(size.bytes())) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
        }
    }

    private void scan(final long logTimeMs, final boolean withValues, final Reply reply) {
        final ReadTable table = tables.readTable(reader.tableId());
        if (table == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        final ScanRange range = reader.range();
        final int bytesMax = range.bytesMax() == 0 ? reply.capacity() : Math.min(range.bytesMax(), reply.capacity());
        int rows = 0;
        int length = KeyValueReplies.ROWS_HEADER;
        boolean isTruncated = false;
        cursor.begin(table.cursor(), range, logTimeMs);
        while (!isTruncated && cursor.next()) {
            final int valueLength = withValues ? cursor.valueLength() : 0;
            final long rowEnd = (long) length + KeyValueReplies.ROW_HEADER + cursor.keyLength() + valueLength;
            if (rowEnd > bytesMax) {
                isTruncated = true;
            } else {
                appendRow(reply.buffer(), reply.offset() + length, valueLength);
                length = (int) rowEnd;
                rows++;
            }
        }
        finishRows(reply, rows, length, isTruncated, isTruncated || cursor.hasMore());
    }

    private void appendRow(final MutableDirectBuffer buffer, final int offset, final int valueLength) {
        final int keyLength = cursor.keyLength();
        buffer.putInt(offset, keyLength, LITTLE_ENDIAN);
        buffer.putInt(offset + Integer.BYTES, valueLength, LITTLE_ENDIAN);
        buffer.putLong(offset + Integer.BYTES + Integer.BYTES, cursor.expiryMs(), LITTLE_ENDIAN);
        buffer.putBytes(offset + KeyValueReplies.ROW_HEADER, cursor.key(), 0, keyLength);
        cursor.copyValue(buffer, offset + KeyValueReplies.ROW_HEADER + keyLength, valueLength);
    }

    private static void finishRows(final Reply reply, final int rows, final int length, final boolean isTruncated, final boolean hasMore) {
        if (length > reply.capacity() || isTruncated && rows == 0) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
            return;
        }
        reply.buffer().putInt(reply.offset(), rows, LITTLE_ENDIAN);
        reply.buffer().putByte(reply.offset() + Integer.BYTES, (byte) (hasMore ? 1 : 0));
        reply.length(length);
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
        finishRows(reply, lister.rows, lister.length, lister.isTruncated, lister.hasMore);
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
            final int offset = reply.offset() + length;
            buffer.putInt(offset, name.length(), LITTLE_ENDIAN);
            buffer.putInt(offset + Integer.BYTES, Integer.BYTES, LITTLE_ENDIAN);
            buffer.putLong(offset + Integer.BYTES + Integer.BYTES, Long.MAX_VALUE, LITTLE_ENDIAN);
            buffer.putStringWithoutLengthAscii(offset + KeyValueReplies.ROW_HEADER, name);
            buffer.putInt(offset + KeyValueReplies.ROW_HEADER + name.length(), tableId, LITTLE_ENDIAN);
            length = rowEnd;
            rows++;
        }
    }
}
