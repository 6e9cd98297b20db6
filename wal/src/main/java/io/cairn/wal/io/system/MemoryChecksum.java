package io.cairn.wal.io.system;

import org.agrona.BufferUtil;
import org.agrona.UnsafeApi;

import java.nio.Buffer;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * Computes CRC32C over raw memory and arrays with the JDK's intrinsic, without copying or allocating. Each thread has its own {@link CRC32C} and a
 * direct buffer whose address is set to the bytes being checksummed. Thread-safe.
 */
public final class MemoryChecksum {
    private static final int POLYNOMIAL = 0x82F6_3B78;
    private static final long STATE = JdkFields.offset(CRC32C.class, "crc", int.class);
    private static final long ADDRESS = JdkFields.offset(Buffer.class, "address", long.class);
    private static final long CAPACITY = JdkFields.offset(Buffer.class, "capacity", int.class);
    private static final boolean IS_INTRINSIC = STATE != JdkFields.MISSING && ADDRESS != JdkFields.MISSING && CAPACITY != JdkFields.MISSING;
    private static final int[] TABLE = tables();
    private static final ByteBuffer EMPTY = ByteBuffer.allocateDirect(0);
    /** Holds only JDK types, because an instance of a Cairn class in an application thread would keep Cairn's class loader alive. */
    private static final ThreadLocal<Object[]> CHECKSUM_AND_VIEW = ThreadLocal.withInitial(MemoryChecksum::newChecksumAndView);

    static {
        if (!IS_INTRINSIC) {
            Fallbacks.report("checksum", "this JDK's CRC32C cannot be used in place, so checksums are many times slower; use JDK 17 to 25");
        }
    }

    private MemoryChecksum() {
    }

    private static Object[] newChecksumAndView() {
        final ByteBuffer view = EMPTY.duplicate();
        UnsafeApi.putInt(view, CAPACITY, Integer.MAX_VALUE);
        return new Object[] {new CRC32C(), view};
    }

    /**
     * Extends a CRC32C over {@code length} bytes of raw memory.
     *
     * @param crc the CRC of the preceding bytes, or 0 if there are none.
     */
    public static int update(final int crc, final long address, final int length) {
        if (!IS_INTRINSIC) {
            return updateBitwise(crc, null, address, length);
        }
        final Object[] local = CHECKSUM_AND_VIEW.get();
        final CRC32C checksum = (CRC32C)local[0];
        final ByteBuffer view = (ByteBuffer)local[1];
        UnsafeApi.putInt(checksum, STATE, ~crc);
        UnsafeApi.putLong(view, ADDRESS, address);
        checksum.update(view.clear().limit(length));
        return (int)checksum.getValue();
    }

    /**
     * Extends a CRC32C over a range of an array.
     *
     * @param crc the CRC of the preceding bytes, or 0 if there are none.
     */
    public static int update(final int crc, final byte[] array, final int offset, final int length) {
        if (!IS_INTRINSIC) {
            return updateBitwise(crc, array, BufferUtil.ARRAY_BASE_OFFSET + offset, length);
        }
        final CRC32C checksum = (CRC32C)CHECKSUM_AND_VIEW.get()[0];
        UnsafeApi.putInt(checksum, STATE, ~crc);
        checksum.update(array, offset, length);
        return (int)checksum.getValue();
    }

    /**
     * Adds the four little-endian bytes of an int to the state of a CRC, which is the complement of the CRC so far. This takes four table lookups,
     * and is fast even before the JDK's CRC32C has been JIT-compiled.
     */
    public static int step(final int state, final int value) {
        final int x = state ^ value;
        return TABLE[768 + (x & 0xFF)] ^ TABLE[512 + (x >>> 8 & 0xFF)] ^ TABLE[256 + (x >>> 16 & 0xFF)] ^ TABLE[x >>> 24];
    }

    private static int[] tables() {
        final int[] table = new int[1024];
        for (int i = 0; i < 256; i++) {
            int crc = i;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = (crc & 1) == 0 ? crc >>> 1 : crc >>> 1 ^ POLYNOMIAL;
            }
            table[i] = crc;
        }
        for (int i = 256; i < 1024; i++) {
            table[i] = table[i - 256] >>> 8 ^ table[table[i - 256] & 0xFF];
        }
        return table;
    }

    static int updateBitwise(final int crc, final byte[] array, final long address, final int length) {
        int state = ~crc;
        for (int i = 0; i < length; i++) {
            state ^= UnsafeApi.getByte(array, address + i) & 0xFF;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                state = state >>> 1 ^ POLYNOMIAL & -(state & 1);
            }
        }
        return ~state;
    }
}
