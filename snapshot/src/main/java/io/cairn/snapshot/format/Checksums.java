package io.cairn.snapshot.format;

import io.cairn.wal.io.MemoryChecksum;
import org.agrona.DirectBuffer;

import java.util.HexFormat;

/**
 * Computes the CRC32C of off-heap blocks, and combines block checksums into a file checksum: {@code c(0) = 0, c(k+1) = CRC32C(LE32 c(k), LE32
 * block(k))}. The blocks of a file can thus be verified in any order and in parallel, while one number in the manifest still covers the whole file.
 * Thread-safe.
 */
public final class Checksums {
    private static final int POLYNOMIAL = 0x82F6_3B78;
    /**
     * The slicing-by-8 table: row n holds the CRC of each byte followed by n zeros. It is used because startup combines one checksum per page before
     * the JDK's CRC32C has been JIT-compiled.
     */
    private static final int[] TABLE = newTable();

    private static int[] newTable() {
        final int[] table = new int[Long.BYTES * 256];
        for (int value = 0; value < 256; value++) {
            int crc = value;
            for (int bit = 0; bit < Byte.SIZE; bit++) {
                crc = crc >>> 1 ^ POLYNOMIAL & -(crc & 1);
            }
            table[value] = crc;
        }
        for (int i = 256; i < table.length; i++) {
            table[i] = table[i - 256] >>> 8 ^ table[table[i - 256] & 0xFF];
        }
        return table;
    }

    /** Returns the CRC32C of off-heap memory. */
    public static int of(final long address, final int length) {
        return MemoryChecksum.update(0, address, length);
    }

    /** Returns the CRC32C of a range of an off-heap buffer. */
    public static int of(final DirectBuffer buffer, final int offset, final int length) {
        return MemoryChecksum.update(0, buffer.addressOffset() + offset, length);
    }

    /** Formats a checksum as eight hexadecimal digits. */
    public static String hex(final int checksum) {
        return HexFormat.of().toHexDigits(checksum);
    }

    /** Combines a file's running checksum with the checksum of its next block. */
    public int fold(final int fileChecksum, final int blockChecksum) {
        return ~(slice(4, ~fileChecksum) ^ slice(0, blockChecksum));
    }

    /** Returns the contribution to a CRC of a 4-byte word that is followed by {@code following} more bytes. */
    private static int slice(final int following, final int word) {
        final int row = following << 8;
        return TABLE[row + 768 + (word & 0xFF)] ^ TABLE[row + 512 + (word >>> 8 & 0xFF)] ^ TABLE[row + 256 + (word >>> 16 & 0xFF)] ^
            TABLE[row + (word >>> 24)];
    }
}
