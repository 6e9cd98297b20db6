package io.cairn.wal.layout;

import io.cairn.wal.io.MemoryChecksum;
import org.agrona.DirectBuffer;

/**
 * CRC32C (Castagnoli) without allocation, over buffers on and off the heap and over raw addresses.
 */
public final class Crc32c {
    private static final int[] TABLE = tables();

    private Crc32c() {
    }

    /**
     * Whether checksums can be computed.
     *
     * @return true.
     * @deprecated checksums need no JVM flag of their own.
     */
    @Deprecated
    public static boolean isAvailable() {
        return true;
    }

    /**
     * The CRC of raw memory.
     *
     * @param length in bytes.
     */
    public static int compute(final long address, final int length) {
        return MemoryChecksum.update(0, address, length);
    }

    /**
     * The CRC of a range of a buffer, on or off the heap.
     *
     * @param length in bytes.
     */
    public static int compute(final DirectBuffer buffer, final int offset, final int length) {
        return update(0, buffer, offset, length);
    }

    /**
     * Continues a CRC: {@code update(compute(a), b)} is the CRC of a followed by b.
     *
     * @param crc     of what came before, 0 for nothing.
     * @param length  in bytes.
     * @return CRC32C of both.
     */
    public static int update(final int crc, final long address, final int length) {
        return MemoryChecksum.update(crc, address, length);
    }

    /**
     * Continues a CRC over a range of a buffer, on or off the heap.
     *
     * @param crc    of what came before, 0 for nothing.
     * @param length in bytes.
     */
    public static int update(final int crc, final DirectBuffer buffer, final int offset, final int length) {
        final byte[] array = buffer.byteArray();
        return array == null ?
            MemoryChecksum.update(crc, buffer.addressOffset() + offset, length) :
            MemoryChecksum.update(crc, array, buffer.wrapAdjustment() + offset, length);
    }

    /**
     * The state of a CRC after the eight little-endian bytes of a long; {@link #finish(int, int)} takes it on. A segment keeps the state of its id,
     * so that masking a record costs four table look-ups.
     *
     * @return the state, not yet a CRC.
     */
    public static int stateOf(final long value) {
        return step(step(~0, (int)value), (int)(value >>> 32));
    }

    /**
     * The CRC of what led to a state followed by the four little-endian bytes of an int.
     *
     * @param state from {@link #stateOf(long)}.
     * @param value to end with.
     */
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
