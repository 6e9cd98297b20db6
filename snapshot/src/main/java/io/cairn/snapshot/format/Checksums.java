package io.cairn.snapshot.format;

import io.cairn.wal.io.system.MemoryChecksum;
import org.agrona.DirectBuffer;

import java.util.HexFormat;

/**
 * Computes the CRC32C of off-heap blocks, and combines block checksums into a file checksum: {@code c(0) = 0, c(k+1) = CRC32C(LE32 c(k), LE32
 * block(k))}. The blocks of a file can thus be verified in any order and in parallel, while one number in the manifest still covers the whole file.
 * Thread-safe.
 */
public final class Checksums {
    private Checksums() {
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
    public static int fold(final int fileChecksum, final int blockChecksum) {
        return ~MemoryChecksum.step(MemoryChecksum.step(~0, fileChecksum), blockChecksum);
    }
}
