package io.cairn.snapshot.format;

import io.cairn.snapshot.parity.ParityWriter;
import io.cairn.wal.io.StorageFile;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Writes a sequence of words as checksummed blocks, the format of every index file in a snapshot.
 *
 * <pre>
 *   0                                             4088        4092      4096
 *   +----------------------------------------------+-----------+----------+
 *   | payload: little-endian words, then zeros     | block no. | CRC32C   |   CRC32C over bytes 0..4091
 *   +----------------------------------------------+-----------+----------+
 * </pre>
 *
 * <p>The file's payload is the concatenation of the block payloads. The block number detects a block that was written to the wrong position.
 *
 * <p>Runs on the Snapshotter and allocates nothing. The caller supplies an off-heap buffer whose size is a multiple of 4,096 bytes.
 */
final class CheckedBlocksWriter {
    static final int BLOCK_LENGTH = 4096;
    static final int PAYLOAD_LENGTH = 4088;
    static final int NUMBER_OFFSET = PAYLOAD_LENGTH;
    static final int CRC_OFFSET = PAYLOAD_LENGTH + 4;

    private final StorageFile file;
    private final ParityWriter.Input parity;
    private final UnsafeBuffer buffer;
    private final int capacity;
    private int blockOffset;
    private int payloadOffset;
    private int blockNumber;
    private int checksum;
    private long position;

    CheckedBlocksWriter(final StorageFile file, final ParityWriter.Input parity, final UnsafeBuffer buffer) {
        this.parity = parity;
        this.file = file;
        this.buffer = buffer;
        capacity = buffer.capacity() / BLOCK_LENGTH * BLOCK_LENGTH;
    }

    void putInt(final int value) {
        reserve(Integer.BYTES);
        buffer.putInt(blockOffset + payloadOffset, value, LITTLE_ENDIAN);
        payloadOffset += Integer.BYTES;
    }

    /** Appends a long, which must be 8-byte aligned in the payload so that it does not straddle two blocks. */
    void putLong(final long value) {
        reserve(Long.BYTES);
        buffer.putLong(blockOffset + payloadOffset, value, LITTLE_ENDIAN);
        payloadOffset += Long.BYTES;
    }

    /** Pads the last block and writes all buffered blocks. */
    void finish() {
        if (payloadOffset > 0 || blockNumber == 0) {
            finishBlock();
        }
        flush();
        parity.end(position);
    }

    long lengthBytes() {
        return position;
    }

    int checksum() {
        return checksum;
    }

    private void reserve(final int length) {
        if (payloadOffset + length > PAYLOAD_LENGTH) {
            finishBlock();
        }
    }

    private void finishBlock() {
        buffer.setMemory(blockOffset + payloadOffset, PAYLOAD_LENGTH - payloadOffset, (byte)0);
        buffer.putInt(blockOffset + NUMBER_OFFSET, blockNumber++, LITTLE_ENDIAN);
        final int crc = Checksums.of(buffer, blockOffset, CRC_OFFSET);
        buffer.putInt(blockOffset + CRC_OFFSET, crc, LITTLE_ENDIAN);
        checksum = Checksums.fold(checksum, crc);
        payloadOffset = 0;
        blockOffset += BLOCK_LENGTH;
        if (blockOffset == capacity) {
            flush();
        }
    }

    private void flush() {
        if (blockOffset > 0) {
            file.write(position, buffer, 0, blockOffset);
            parity.add(position, buffer, 0, blockOffset);
            position += blockOffset;
            blockOffset = 0;
        }
    }
}
