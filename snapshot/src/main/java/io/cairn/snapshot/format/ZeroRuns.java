package io.cairn.snapshot.format;

import org.agrona.UnsafeApi;

/**
 * Implements the {@link PageRecord#PACKED} encoding, which omits runs of zeros. A record is a sequence of {@code zeros u16 | length u16 | bytes}, and
 * the rest of the page after the last run is zero.
 */
final class ZeroRuns {
    private static final int HEAD_LENGTH = 4;

    private ZeroRuns() {
    }

    /**
     * Packs a page into {@code target}, which must have room for a whole page. Returns the packed length, or the page size if packing saves nothing.
     */
    static int pack(final long page, final int pageSize, final long target) {
        int length = 0;
        int end = 0;
        for (int start = skipZeros(page, 0, pageSize); start < pageSize; start = skipZeros(page, end, pageSize)) {
            final int zeros = start - end;
            end = start + Long.BYTES;
            while (end < pageSize && UnsafeApi.getLong(page + end) != 0) {
                end += Long.BYTES;
            }
            if (length + HEAD_LENGTH + end - start >= pageSize) {
                return pageSize;
            }
            UnsafeApi.putInt(target + length, end - start << Short.SIZE | zeros);
            UnsafeApi.copyMemory(page + start, target + length + HEAD_LENGTH, end - start);
            length += HEAD_LENGTH + end - start;
        }
        return length == 0 ? pageSize : length;
    }

    private static int skipZeros(final long page, final int from, final int pageSize) {
        int at = from;
        while (at < pageSize && UnsafeApi.getLong(page + at) == 0) {
            at += Long.BYTES;
        }
        return at;
    }

    /** Unpacks a record, and returns false if it is malformed. Even then, it never reads outside the record or writes outside the page. */
    static boolean unpack(final long record, final int length, final long page, final int pageSize) {
        int read = 0;
        int written = 0;
        while (length - read >= HEAD_LENGTH) {
            final int head = UnsafeApi.getInt(record + read);
            final int zeros = head & 0xFFFF;
            final int count = head >>> Short.SIZE;
            read += HEAD_LENGTH;
            if (count > length - read || zeros + count > pageSize - written) {
                return false;
            }
            UnsafeApi.setMemory(page + written, zeros, (byte)0);
            UnsafeApi.copyMemory(record + read, page + written + zeros, count);
            read += count;
            written += zeros + count;
        }
        UnsafeApi.setMemory(page + written, pageSize - written, (byte)0);
        return read == length;
    }
}
