package io.cairn.fsm;

import io.cairn.fsm.codec.BatchDecoder;
import io.cairn.fsm.codec.CountDecoder;
import io.cairn.fsm.codec.CountRangeDecoder;
import io.cairn.fsm.codec.EstimateSizeDecoder;
import io.cairn.fsm.codec.GetDecoder;
import io.cairn.fsm.codec.GetManyDecoder;
import io.cairn.fsm.codec.LeaseKeysDecoder;
import io.cairn.fsm.codec.ListLeasesDecoder;
import io.cairn.fsm.codec.ScanDecoder;
import io.cairn.fsm.codec.ScanKeysDecoder;
import io.cairn.fsm.command.CommandReader;
import io.cairn.fsm.command.KeyListReader;
import io.cairn.fsm.command.StoredValue;
import io.cairn.fsm.key.RangeBounds;
import io.cairn.fsm.page.DamagedPageException;
import io.cairn.fsm.page.PageArena;
import io.cairn.fsm.salvage.KeySpan;
import io.cairn.fsm.salvage.RowVisitor;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/** Answers key-value queries from {@link PartialRows}, or throws {@link DamagedPageException} if the answer is unknown. Not thread-safe. */
final class PartialQueries {
    private final PartialRows rows;
    private final KeyValueQueries overlayQueries;
    private final CommandReader reader = new CommandReader(Limits.KEY_BYTES_MAX);

    PartialQueries(final PartialRows rows, final PageArena arena) {
        this.rows = rows;
        overlayQueries = new KeyValueQueries(rows.overlay(), arena);
    }

    static DamagedPageException unavailable(final String what) {
        return new DamagedPageException(
            "the store has lost pages, so it cannot read " + what +
                "; check the disk; if the damage lasts, save the other rows with 'cairn export --salvage', or restore a backup");
    }

    void query(final DirectBuffer request, final int offset, final int length, final long timeMs, final Reply reply) {
        final int templateId = reader.read(request, offset, length, Limits.VALUE_BYTES_CAP);
        switch (templateId) {
            case GetDecoder.TEMPLATE_ID, GetManyDecoder.TEMPLATE_ID, CountDecoder.TEMPLATE_ID, CountRangeDecoder.TEMPLATE_ID,
                EstimateSizeDecoder.TEMPLATE_ID, ScanDecoder.TEMPLATE_ID, ScanKeysDecoder.TEMPLATE_ID -> queryTable(templateId, timeMs, reply);
            case ListLeasesDecoder.TEMPLATE_ID, LeaseKeysDecoder.TEMPLATE_ID -> throw unavailable("leases");
            case BatchDecoder.TEMPLATE_ID -> throw unavailable("the rows of conditions");
            default -> overlayQueries.query(request, offset, length, timeMs, reply);
        }
    }

    /** Returns a key's stored value, or null if it is absent. */
    byte[] get(final int tableId, final byte[] key, final long timeMs) {
        final PartialRows.Prefix found = rows.first(tableId, KeySpan.of(key), 1, timeMs);
        if (found.lost != null) {
            throw unavailable(found.lost.toString());
        }
        return found.values.isEmpty() ? null : found.values.get(0);
    }

    private void queryTable(final int templateId, final long timeMs, final Reply reply) {
        if (rows.overlay().readTable(reader.tableId()) == null) {
            reply.only(ApplyStatus.UNKNOWN_TABLE);
            return;
        }
        switch (templateId) {
            case GetDecoder.TEMPLATE_ID -> {
                final byte[] value = get(reader.tableId(), reader.key().toArray(), timeMs);
                if (value == null) {
                    reply.only(ApplyStatus.NOT_FOUND);
                } else if (!reply.append(new UnsafeBuffer(value), 0, value.length)) {
                    reply.tooLong(value.length);
                }
            }
            case GetManyDecoder.TEMPLATE_ID -> getMany(timeMs, reply);
            case CountDecoder.TEMPLATE_ID, CountRangeDecoder.TEMPLATE_ID -> {
                final long recorded = reader.key().isEmpty() && reader.second().isEmpty() ? rows.recordedCount(reader.tableId()) : -1;
                final boolean isLimited = reader.number() != Long.MAX_VALUE;
                if (recorded < 0 && isLimited) {
                    reply.only(ApplyStatus.NOT_MATCHED);
                } else {
                    reply.appendLong(recorded >= 0 ? recorded : measure(timeMs).count);
                }
            }
            case EstimateSizeDecoder.TEMPLATE_ID -> {
                final Size size = measure(timeMs);
                reply.appendLong(size.count);
                reply.appendLong(size.bytes);
            }
            default -> scan(reader.range(), templateId == ScanDecoder.TEMPLATE_ID, timeMs, reply);
        }
    }

    private void getMany(final long timeMs, final Reply reply) {
        final RowsReply page = new RowsReply(reply, 0, (int)reader.number(), true);
        final KeyListReader keys = new KeyListReader();
        keys.first(reader.keys());
        for (int i = 0; i < reader.keys().count() && !page.hasMore; i++) {
            keys.next();
            final byte[] key = keys.key().toArray();
            final byte[] value = get(reader.tableId(), key, timeMs);
            if (value != null) {
                page.onRow(key, value);
            }
        }
        page.finish();
    }

    private void scan(final ScanRange range, final boolean withValues, final long timeMs, final Reply reply) {
        final byte[] prefix = range.prefix().toArray();
        final byte[] last = range.startAfter().toArray();
        KeySpan keys = KeySpan.between(range.from().toArray(), range.to().toArray());
        keys = keys.intersect(KeySpan.between(prefix, RangeBounds.prefixEnd(prefix)));
        if (last.length > 0) {
            keys = range.isReverse() ? keys.before(last) : keys.after(last);
        }
        final RowsReply page = new RowsReply(reply, range.rowsMax(), range.bytesMax(), withValues);
        rows.visit(reader.tableId(), keys, range.isReverse(), timeMs, page);
        page.finish();
    }

    private Size measure(final long timeMs) {
        final Size size = new Size();
        rows.visit(reader.tableId(), KeySpan.between(reader.key().toArray(), reader.second().toArray()), false, timeMs, size);
        return size;
    }

    private static final class Size implements RowVisitor {
        private long count;
        private long bytes;

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            count++;
            bytes += key.length + value.length - StoredValue.headerLength(new UnsafeBuffer(value), 0);
            return true;
        }

        @Override
        public boolean onLost(final KeySpan keys) {
            throw unavailable(keys.toString());
        }
    }

    /** A reply ends before a lost range, so that only a reader who goes on gets the error. */
    private static final class RowsReply implements RowVisitor {
        private final Reply reply;
        private final int rowsMax;
        private final int askedBytesMax;
        private final int bytesMax;
        private final boolean withValues;
        private int count;
        private int length = KeyValueReplies.ROWS_HEADER;
        /** Where the last row that was offered ends, or would end. */
        private int end;
        private boolean hasMore;

        RowsReply(final Reply reply, final int rowsMax, final int bytesMax, final boolean withValues) {
            this.reply = reply;
            this.rowsMax = rowsMax == 0 ? Integer.MAX_VALUE : rowsMax;
            askedBytesMax = bytesMax;
            this.bytesMax = bytesMax == 0 ? reply.capacity() : Math.min(bytesMax, reply.capacity());
            this.withValues = withValues;
        }

        @Override
        public boolean onRow(final byte[] key, final byte[] value) {
            final UnsafeBuffer stored = new UnsafeBuffer(value);
            final int valueLength = withValues ? value.length - StoredValue.headerLength(stored, 0) : 0;
            end = length + KeyValueReplies.ROW_HEADER + key.length + valueLength;
            hasMore = count == rowsMax || end > bytesMax;
            if (!hasMore) {
                final MutableDirectBuffer buffer = reply.buffer();
                final long expiryMs = StoredValue.expiryMs(stored, 0);
                final int at = KeyValueReplies.putRowHeader(buffer, reply.offset() + length, key.length, valueLength, expiryMs);
                buffer.putBytes(at, key);
                buffer.putBytes(at + key.length, value, value.length - valueLength, valueLength);
                length = end;
                count++;
            }
            return !hasMore;
        }

        @Override
        public boolean onLost(final KeySpan keys) {
            if (count == 0) {
                throw unavailable(keys.toString());
            }
            hasMore = true;
            return false;
        }

        void finish() {
            if (count == 0 && end > bytesMax) {
                KeyValueReplies.refuseFirstRow(reply, end, askedBytesMax);
            } else {
                KeyValueReplies.finishRows(reply, count, length, hasMore && count < rowsMax, hasMore);
            }
        }
    }
}
