package io.cairn.engine.machine;

import io.cairn.fsm.Bytes;
import io.cairn.fsm.ScanRange;
import io.cairn.fsm.key.RangeBounds;
import org.agrona.DirectBuffer;
import org.rocksdb.RocksIterator;

import java.util.Arrays;

/** Applies a {@link ScanRange} to a RocksDB iterator. Both order keys as unsigned bytes. */
final class RocksDbRange {
    private RocksDbRange() {
    }

    /** Positions the iterator at the first candidate key, which may itself be outside the range. */
    static void seek(final RocksIterator iterator, final ScanRange range) {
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

    static void step(final RocksIterator iterator, final ScanRange range) {
        if (range.isReverse()) {
            iterator.prev();
        } else {
            iterator.next();
        }
    }

    /** Returns true if the key is past the end of the range in the direction of the scan. */
    static boolean isPastEnd(final DirectBuffer key, final ScanRange range) {
        if (range.isReverse()) {
            return order(key, range.from()) < 0 || order(key, range.prefix()) < 0;
        }
        if (!range.to().isEmpty() && order(key, range.to()) >= 0) {
            return true;
        }
        return order(key, range.prefix()) > 0 && !startsWith(key, range.prefix());
    }

    static boolean contains(final DirectBuffer key, final ScanRange range) {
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
