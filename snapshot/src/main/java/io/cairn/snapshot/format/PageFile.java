package io.cairn.snapshot.format;

import io.cairn.wal.io.system.MemoryChecksum;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The layout of {@code pages.dat}. The file starts with a 4,096-byte header block: a {@link PageHeader}, zeros, and at offset 4092 the CRC32C of
 * bytes 0..4091. The {@linkplain PageRecord records} of the stored pages follow in id order, without gaps.
 *
 * <p>In a full snapshot of format 1, page <i>i</i> is instead at {@code 4096 + i * pageSize}, and all other bytes are zeros or holes. Record lengths
 * and checksums are in {@code pages.idx}. The file's checksum combines that of the header block with that of each record.
 */
public final class PageFile {
    public static final String FILE_NAME = "pages.dat";
    public static final int HEADER_LENGTH = 4096;
    static final int HEADER_CRC_OFFSET = 4092;

    private PageFile() {
    }

    /**
     * Returns a page's file position in formats before 3. The slot is the page's rank among the stored pages in a dense file, and its id otherwise.
     */
    public static long position(final int slot, final int pageSize) {
        return HEADER_LENGTH + (long)slot * pageSize;
    }

    /** Returns the file's exact length in formats before 3, and an upper bound from format 3 on. */
    public static long lengthBytes(final PageHeader header) {
        return position(header.isDense() ? header.storedPages() : header.pageCount(), header.pageSize());
    }

    /** Encodes the header block and returns its checksum. */
    static int encodeHeader(final PageHeader header, final UnsafeBuffer block) {
        block.setMemory(0, HEADER_LENGTH, (byte)0);
        block.putBytes(0, header.encode(PageHeader.PAGES_MAGIC), 0, PageHeader.LENGTH);
        final int crc = Checksums.of(block, 0, HEADER_CRC_OFFSET);
        block.putInt(HEADER_CRC_OFFSET, crc, LITTLE_ENDIAN);
        return crc;
    }

    /** Computes the checksum that the header block must have. */
    public static int headerChecksum(final PageHeader header) {
        return MemoryChecksum.update(0, Arrays.copyOf(header.encode(PageHeader.PAGES_MAGIC).byteArray(), HEADER_CRC_OFFSET), 0, HEADER_CRC_OFFSET);
    }

    /** Verifies the header block's checksum, and compares its fields with the manifest. */
    public static void checkHeader(final UnsafeBuffer block, final PageHeader header, final Findings findings) {
        final int computed = Checksums.of(block, 0, HEADER_CRC_OFFSET);
        final int stated = block.getInt(HEADER_CRC_OFFSET, LITTLE_ENDIAN);
        if (computed != stated) {
            findings.addChecksum(FILE_NAME, 0, -1, HEADER_CRC_OFFSET, computed, stated);
            return;
        }
        final UnsafeBuffer expected = header.encode(PageHeader.PAGES_MAGIC);
        for (int i = 0; i < HEADER_CRC_OFFSET; i++) {
            final byte value = i < PageHeader.LENGTH ? expected.getByte(i) : 0;
            if (block.getByte(i) != value) {
                findings.add(FILE_NAME, i, -1, "its header does not agree with the manifest");
                break;
            }
        }
    }
}
