package io.cairn.fsm.page;

import org.agrona.DirectBuffer;
import org.agrona.UnsafeApi;

/**
 * Moves and compares short runs of raw memory. A base of null means that the address is absolute; otherwise it is an array with the
 * address relative to it, as in Unsafe. Nothing is written outside the lengths given. These methods are inlined in many places, so
 * they have as few loops as possible.
 */
final class Bytes {
    static final long ARRAY_BASE = UnsafeApi.arrayBaseOffset(byte[].class);

    private Bytes() {
    }

    /** Copy between regions that do not overlap. */
    static void copy(final Object srcBase, final long src, final Object dstBase, final long dst, final int length) {
        UnsafeApi.copyMemory(srcBase, src, dstBase, dst, length);
    }

    /**
     * Compare bytes of a page with bytes of an array as unsigned numbers, the shorter run first when it is a prefix of the other. Loads up to eight
     * bytes before each run, which belong to the page's header or the array's.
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

    /**
     * @return number of leading bytes that two runs have in common.
     */
    static int common(final byte[] a, final int aLength, final byte[] b, final int bLength) {
        final int length = Math.min(aLength, bLength);
        int i = 0;
        while (i < length && a[i] == b[i]) {
            i++;
        }
        return i;
    }

    /** Order of two runs as unsigned numbers, the shorter one first when it is a prefix of the other. */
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

    /** Index of the first byte in which two runs of one length differ, or the length. */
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
