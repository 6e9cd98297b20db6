package io.cairn.snapshot.salvage;

import io.cairn.snapshot.format.Checksums;
import io.cairn.snapshot.format.PageBitmap;
import io.cairn.snapshot.format.PageHeader;
import io.cairn.snapshot.format.PageIndex;
import io.cairn.snapshot.format.StoredFile;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.BitSet;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** The intact blocks of a {@link PageIndex}. */
final class IndexRemains {
    private static final int BLOCK_LENGTH = 4096;
    private static final int PAYLOAD_LENGTH = 4088;

    private final PageHeader header;
    private final ByteBuffer payload;
    private final BitSet lostBlocks = new BitSet();
    private final int bitmapLength;
    private final int entriesOffset;
    private final int stride;

    /** @param buffer off-heap space for one block. */
    IndexRemains(final DamagedFile file, final PageHeader header, final StoredFile stated, final UnsafeBuffer buffer) {
        this.header = header;
        bitmapLength = PageBitmap.wordCount(header.pageCount()) * Long.BYTES;
        entriesOffset = PageHeader.LENGTH + (header.isIncremental() ? 2 : 1) * bitmapLength;
        stride = header.hasRecords() ? Long.BYTES : Integer.BYTES;
        final int blocks = (int)(stated.lengthBytes() / BLOCK_LENGTH);
        payload = ByteBuffer.allocate(blocks * PAYLOAD_LENGTH).order(LITTLE_ENDIAN);
        int folded = 0;
        for (int block = 0; block < blocks; block++) {
            file.read((long)block * BLOCK_LENGTH, buffer, BLOCK_LENGTH);
            final int checksum = Checksums.of(buffer, 0, BLOCK_LENGTH - Integer.BYTES);
            folded = Checksums.fold(folded, checksum);
            if (checksum == buffer.getInt(BLOCK_LENGTH - Integer.BYTES, LITTLE_ENDIAN) && buffer.getInt(PAYLOAD_LENGTH, LITTLE_ENDIAN) == block) {
                buffer.getBytes(0, payload.array(), block * PAYLOAD_LENGTH, PAYLOAD_LENGTH);
            } else {
                lostBlocks.set(block);
            }
        }
        final boolean hasOtherHeader = !lostBlocks.get(0) && !header.startsIndex(payload.array());
        final boolean hasOtherBlocks = lostBlocks.isEmpty() && folded != stated.checksum();
        if (hasOtherHeader || hasOtherBlocks) {
            lostBlocks.set(0, blocks);
            Arrays.fill(payload.array(), (byte)0);
        }
    }

    /** Returns the pages that intact blocks list as live. */
    BitSet live() {
        return BitSet.valueOf(payload.slice(PageHeader.LENGTH, bitmapLength));
    }

    /** Returns the stored pages, or null if their list is damaged. */
    BitSet stored() {
        final int offset = entriesOffset - bitmapLength;
        final boolean isIntact = lostBlocks.get(offset / PAYLOAD_LENGTH, (entriesOffset - 1) / PAYLOAD_LENGTH + 1).isEmpty();
        return isIntact ? BitSet.valueOf(payload.slice(offset, bitmapLength)) : null;
    }

    boolean hasEntry(final int rank) {
        return !lostBlocks.get((entriesOffset + rank * stride) / PAYLOAD_LENGTH);
    }

    int checksum(final int rank) {
        return payload.getInt(entriesOffset + rank * stride);
    }

    int entry(final int rank) {
        return header.hasRecords() ? payload.getInt(entriesOffset + rank * stride + Integer.BYTES) : header.pageSize();
    }
}
