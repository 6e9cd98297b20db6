package io.cairn.snapshot.format;

import org.agrona.concurrent.UnsafeBuffer;

import java.util.Arrays;
import java.util.zip.CRC32C;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * {@code pages.dat}: a header of 4,096 bytes (see {@link PageHeader}, zeros, CRC32C of bytes 0..4091 at 4092), then the {@link PageRecord records}
 * of the stored pages in order of id, without gaps. In a full snapshot of version 1, page <i>i</i> is at {@code 4096 + i × pageSize} and everything
 * else is zero or a hole. Lengths and checksums are in {@code pages.idx}. Blocks of the file's checksum: the header, then every record.
 */
public final class PageFile {
    public static final String FILE_NAME = "pages.dat";
    public static final int HEADER_LENGTH = 4096;
    static final int HEADER_CRC_OFFSET = 4092;

    private PageFile() {
    }

    /** Where a page is before format 3: by its rank among the stored ones in a dense file, otherwise by its id. */
    public static long position(final int slot, final int pageSize) {
        return HEADER_LENGTH + (long)slot * pageSize;
    }

    /** Length of the file of a snapshot before format 3, and its upper bound from then on. */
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

    /** The checksum of the header block. */
    public static int headerChecksum(final PageHeader header) {
        final CRC32C crc = new CRC32C();
        crc.update(Arrays.copyOf(header.encode(PageHeader.PAGES_MAGIC).byteArray(), HEADER_CRC_OFFSET));
        return (int)crc.getValue();
    }

    /** Checks the header block against what the manifest says. */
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
