package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

/**
 * Copies and compares short ranges of raw memory. As in {@code Unsafe}, an address is absolute if its base is null, and otherwise is an offset into
 * the base array. No method writes outside the given range. The methods are inlined at many call sites, so they use as few loops as possible.
 */
final class Bytes {
    static final long ARRAY_BASE = UnsafeApi.arrayBaseOffset(byte[].class);

    private Bytes() {
    }

    /** Copies bytes between two ranges that must not overlap. Two words, which may cover the same bytes, cost less than a call. */
    static void copy(final Object srcBase, final long src, final Object dstBase, final long dst, final int length) {
        if (length >= Long.BYTES && length <= 2 * Long.BYTES) {
            final long last = UnsafeApi.getLong(srcBase, src + length - Long.BYTES);
            UnsafeApi.putLong(dstBase, dst, UnsafeApi.getLong(srcBase, src));
            UnsafeApi.putLong(dstBase, dst + length - Long.BYTES, last);
        } else if (length != 0) {
            UnsafeApi.copyMemory(srcBase, src, dstBase, dst, length);
        }
    }

    /**
     * Compares bytes in a page with bytes in an array, in unsigned lexicographic order. May load up to eight bytes before each range, which is safe
     * because pages and arrays both start with a header.
     */
    static int compare(final long address, final int length, final byte[] array, final int arrayOffset, final int arrayLength) {
        final int common = Math.min(length, arrayLength);
        final long base = ARRAY_BASE + arrayOffset;
        int done = 0;
        while (done < common) {
            final int end = Math.min(done + Long.BYTES, common);
            final int unusedBits = Long.SIZE - (end - done) * Byte.SIZE;
            final long a = UnsafeApi.getLong(address + end - Long.BYTES) >>> unusedBits;
            final long b = UnsafeApi.getLong(array, base + end - Long.BYTES) >>> unusedBits;
            if (a != b) {
                return Long.reverseBytes(a) + Long.MIN_VALUE < Long.reverseBytes(b) + Long.MIN_VALUE ? -1 : 1;
            }
            done = end;
        }
        return length - arrayLength;
    }

    /** Returns the length of the common prefix of two byte ranges. */
    static int commonPrefixLength(final byte[] a, final int aLength, final byte[] b, final int bLength) {
        final int length = Math.min(aLength, bLength);
        int i = 0;
        while (i < length && a[i] == b[i]) {
            i++;
        }
        return i;
    }

    /** Compares two byte ranges in unsigned lexicographic order, in which a prefix sorts before any longer range. */
    static int order(
        final DirectBuffer a,
        final int aOffset,
        final int aLength,
        final DirectBuffer b,
        final int bOffset,
        final int bLength) {
        final int length = Math.min(aLength, bLength);
        final int i = mismatch(a, aOffset, b, bOffset, length);
        return i < length ? (a.getByte(aOffset + i) & 0xFF) - (b.getByte(bOffset + i) & 0xFF) : aLength - bLength;
    }

    /** Returns the index of the first byte at which two ranges differ, or {@code length} if they are equal. */
    static int mismatch(final DirectBuffer a, final int aOffset, final DirectBuffer b, final int bOffset, final int length) {
        int i = 0;
        while (i + Long.BYTES <= length && a.getLong(aOffset + i) == b.getLong(bOffset + i)) {
            i += Long.BYTES;
        }
        while (i < length && a.getByte(aOffset + i) == b.getByte(bOffset + i)) {
            i++;
        }
        return i;
    }
}
