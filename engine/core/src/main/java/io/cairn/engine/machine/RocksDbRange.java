package io.cairn.engine.machine;

import io.cairn.fsm.ApplyStatus;
import io.cairn.fsm.Bytes;
import io.cairn.fsm.KeyValueReplies;
import io.cairn.fsm.Reply;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;
import org.rocksdb.RocksDBException;
import org.rocksdb.RocksIterator;

import java.util.Arrays;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Applies a {@link ScanRange} to a RocksDB iterator. Both order keys as unsigned bytes. */
final class RocksDbRange {
    private static final byte[] NO_VALUE = {};

    private RocksDbRange() {
    }

    /** Answers a scan from the iterator, and closes that. */
    static void scan(final RocksIterator iterator, final ScanRange range, final boolean withValues, final Reply reply) throws RocksDBException {
        final UnsafeBuffer key = new UnsafeBuffer(0, 0);
        final int bytesMax = range.bytesMax() == 0 ? reply.capacity() : Math.min(range.bytesMax(), reply.capacity());
        final long rowsMax = range.rowsMax() == 0 ? Long.MAX_VALUE : range.rowsMax();
        long length = KeyValueReplies.ROWS_HEADER;
        int rows = 0;
        boolean hasMore = false;
        try (iterator) {
            seek(iterator, range);
            while (iterator.isValid() && !hasMore) {
                final byte[] found = iterator.key();
                key.wrap(found);
                if (isPastEnd(key, range)) {
                    break;
                }
                if (contains(key, range)) {
                    final byte[] value = withValues ? iterator.value() : NO_VALUE;
                    final long rowEnd = length + KeyValueReplies.ROW_HEADER + found.length + value.length;
                    hasMore = rows == rowsMax || rowEnd > bytesMax;
                    if (!hasMore) {
                        appendRow(reply.buffer(), (int)(reply.offset() + length), found, value);
                        length = rowEnd;
                        rows++;
                    }
                }
                step(iterator, range);
            }
            iterator.status();
        }
        if (rows == 0 && hasMore || length > reply.capacity()) {
            reply.only(ApplyStatus.REPLY_TOO_LONG);
            return;
        }
        reply.buffer().putInt(reply.offset(), rows, LITTLE_ENDIAN);
        reply.buffer().putByte(reply.offset() + Integer.BYTES, (byte)(hasMore ? 1 : 0));
        reply.length((int)length);
    }

    private static void appendRow(final MutableDirectBuffer buffer, final int offset, final byte[] rowKey, final byte[] value) {
        buffer.putInt(offset, rowKey.length, LITTLE_ENDIAN);
        buffer.putInt(offset + Integer.BYTES, value.length, LITTLE_ENDIAN);
        buffer.putLong(offset + Integer.BYTES + Integer.BYTES, Long.MAX_VALUE, LITTLE_ENDIAN);
        buffer.putBytes(offset + KeyValueReplies.ROW_HEADER, rowKey);
        buffer.putBytes(offset + KeyValueReplies.ROW_HEADER + rowKey.length, value);
    }

    /** Positions the iterator at the first candidate key, which may itself be outside the range. */
    private static void seek(final RocksIterator iterator, final ScanRange range) {
        if (!range.isReverse()) {
            iterator.seek(max(max(range.from(), range.prefix()), range.startAfter()).toArray());
            return;
        }
        final byte[] prefixEnd = RangeBounds.prefixEnd(range.prefix().toArray());
        byte[] end = null;
        for (final byte[] bound : new byte[][] {range.to().toArray(), range.startAfter().toArray(), prefixEnd}) {
            if (bound.length > 0 && (end == null || Arrays.compareUnsigned(bound, end) < 0)) {
                end = bound;
            }
        }
        if (end == null) {
            iterator.seekToLast();
        } else {
            iterator.seekForPrev(end);
        }
    }

    private static void step(final RocksIterator iterator, final ScanRange range) {
        if (range.isReverse()) {
            iterator.prev();
        } else {
            iterator.next();
        }
    }

    /** Returns true if the key is past the end of the range in the direction of the scan. */
    private static boolean isPastEnd(final DirectBuffer key, final ScanRange range) {
        if (range.isReverse()) {
            return order(key, range.from()) < 0 || order(key, range.prefix()) < 0;
        }
        if (!range.to().isEmpty() && order(key, range.to()) >= 0) {
            return true;
        }
        return order(key, range.prefix()) > 0 && !startsWith(key, range.prefix());
    }

    private static boolean contains(final DirectBuffer key, final ScanRange range) {
        if (!startsWith(key, range.prefix()) || order(key, range.from()) < 0) {
            return false;
        }
        if (!range.to().isEmpty() && order(key, range.to()) >= 0) {
            return false;
        }
        return range.startAfter().isEmpty() || (range.isReverse() ? order(key, range.startAfter()) < 0 : order(key, range.startAfter()) > 0);
    }

    private static int order(final DirectBuffer key, final Bytes bound) {
        return Bytes.compare(key, 0, key.capacity(), bound.buffer(), bound.offset(), bound.length());
    }

    private static boolean startsWith(final DirectBuffer key, final Bytes prefix) {
        return key.capacity() >= prefix.length() &&
            Bytes.compare(key, 0, prefix.length(), prefix.buffer(), prefix.offset(), prefix.length()) == 0;
    }

    private static Bytes max(final Bytes a, final Bytes b) {
        return a.compareTo(b) >= 0 ? a : b;
    }
}
