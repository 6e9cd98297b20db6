package io.cairn.wal.layout;

import io.cairn.wal.io.system.MemoryChecksum;
import org.agrona.DirectBuffer;

/** Computes CRC32C (Castagnoli) over on-heap buffers, off-heap buffers and raw addresses, without allocating. */
public final class Crc32c {
    private Crc32c() {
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
        return MemoryChecksum.step(MemoryChecksum.step(~0, (int)value), (int)(value >>> 32));
    }

    /** Adds the four little-endian bytes of an int to a state from {@link #stateOf(long)}, and returns the final CRC. */
    public static int finish(final int state, final int value) {
        return ~MemoryChecksum.step(state, value);
    }
}
