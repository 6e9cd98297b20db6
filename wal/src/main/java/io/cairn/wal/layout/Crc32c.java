package io.cairn.wal.layout;

import io.cairn.wal.io.MemoryChecksum;
import org.agrona.DirectBuffer;

/** Computes CRC32C (Castagnoli) over on-heap buffers, off-heap buffers and raw addresses, without allocating. */
public final class Crc32c {
    private static final int[] TABLE = tables();

    private Crc32c() {
    }

    /**
     * Always returns true.
     *
     * @deprecated checksums need no JVM flag of their own.
     */
    @Deprecated
    public static boolean isAvailable() {
        return true;
    }

    /** Returns the CRC of {@code length} bytes of native memory. */
    public static int compute(final long address, final int length) {
        return MemoryChecksum.update(0, address, length);
    }

    /** Returns the CRC of a byte range of an on-heap or off-heap buffer. */
    public static int compute(final DirectBuffer buffer, final int offset, final int length) {
        return update(0, buffer, offset, length);
    }

    /**
     * Extends a CRC over native memory, so that {@code update(compute(a), b)} is the CRC of a followed by b.
     *
     * @param crc the CRC of the preceding bytes, or 0 if there are none.
     */
    public static int update(final int crc, final long address, final int length) {
        return MemoryChecksum.update(crc, address, length);
    }

    /**
     * Extends a CRC over a byte range of an on-heap or off-heap buffer.
     *
     * @param crc the CRC of the preceding bytes, or 0 if there are none.
     */
    public static int update(final int crc, final DirectBuffer buffer, final int offset, final int length) {
        final byte[] array = buffer.byteArray();
        return array == null ?
            MemoryChecksum.update(crc, buffer.addressOffset() + offset, length) :
            MemoryChecksum.update(crc, array, buffer.wrapAdjustment() + offset, length);
    }

    /**
     * Returns the intermediate CRC state after the eight little-endian bytes of a long, to be completed by {@link #finish(int, int)}. A segment
     * caches this state for its id, so that masking a record's checksum takes only four table lookups.
     */
    public static int stateOf(final long value) {
        return step(step(~0, (int)value), (int)(value >>> 32));
    }

    /** Adds the four little-endian bytes of an int to a state from {@link #stateOf(long)}, and returns the final CRC. */
    public static int finish(final int state, final int value) {
        return ~step(state, value);
    }

    private static int step(final int state, final int value) {
        final int x = state ^ value;
        return TABLE[768 + (x & 0xFF)] ^ TABLE[512 + (x >>> 8 & 0xFF)] ^ TABLE[256 + (x >>> 16 & 0xFF)] ^ TABLE[x >>> 24];
    }

    private static int[] tables() {
        final int[] table = new int[1024];
        for (int i = 0; i < 256; i++) {
            int crc = i;
            for (int bit = 0; bit < 8; bit++) {
                crc = (crc & 1) == 0 ? crc >>> 1 : crc >>> 1 ^ 0x82F6_3B78;
            }
            table[i] = crc;
        }
        for (int i = 256; i < 1024; i++) {
            table[i] = table[i - 256] >>> 8 ^ table[table[i - 256] & 0xFF];
        }
        return table;
    }
}
