package io.cairn.snapshot.format;

import io.cairn.wal.io.MemoryChecksum;
import org.agrona.DirectBuffer;

import java.util.HexFormat;

/**
 * CRC32C of blocks outside the heap, and the fold that makes one checksum of a file from those of its blocks:
 * {@code c(0) = 0, c(k+1) = CRC32C(LE32 c(k), LE32 block(k))}. So every file can be checked block by block, in any order by as many threads as
 * like, and one number in the manifest still stands for all of it.
 *
 * <p>Any thread.
 */
public final class Checksums {
    private static final int POLYNOMIAL = 0x82F6_3B78;
    /** Slicing-by-8: row n is the CRC of a byte followed by n zeros. A start folds once per page, before the JDK's CRC32C is compiled. */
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

    /** CRC32C of memory outside the heap. */
    public static int of(final long address, final int length) {
        return MemoryChecksum.update(0, address, length);
    }

    /** CRC32C of a range of a buffer outside the heap. */
    public static int of(final DirectBuffer buffer, final int offset, final int length) {
        return MemoryChecksum.update(0, buffer.addressOffset() + offset, length);
    }

    /** A checksum as text. */
    public static String hex(final int checksum) {
        return HexFormat.of().toHexDigits(checksum);
    }

    /** The file's checksum after one more block. */
    public int fold(final int fileChecksum, final int blockChecksum) {
        return ~(slice(4, ~fileChecksum) ^ slice(0, blockChecksum));
    }

    /** The share in a CRC of four bytes that so many others follow. */
    private static int slice(final int following, final int word) {
        final int row = following << 8;
        return TABLE[row + 768 + (word & 0xFF)] ^ TABLE[row + 512 + (word >>> 8 & 0xFF)] ^ TABLE[row + 256 + (word >>> 16 & 0xFF)] ^
            TABLE[row + (word >>> 24)];
    }
}
