package io.cairn.snapshot.format;

import io.cairn.memory.NativeBlock;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import org.agrona.BufferUtil;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;

import static io.cairn.snapshot.format.CheckedBlocksWriter.BLOCK_LENGTH;
import static io.cairn.snapshot.format.CheckedBlocksWriter.CRC_OFFSET;
import static io.cairn.snapshot.format.CheckedBlocksWriter.NUMBER_OFFSET;
import static io.cairn.snapshot.format.CheckedBlocksWriter.PAYLOAD_LENGTH;
import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Loads and verifies a file of checksummed blocks (see {@link CheckedBlocksWriter}), and gives access to its payload. If damage is found, it is added
 * to the findings.
 *
 * <p>One thread loads the file, after which any thread may read the payload. {@link #close} frees the memory.
 */
final class CheckedBlocksReader implements AutoCloseable {
    private static final int BLOCKS_PER_READ = 32;

    /** Uses the C heap rather than a direct buffer, because its size grows with the state and could exceed the JVM's direct memory limit. */
    private final NativeBlock memory;
    private final UnsafeBuffer payload;

    private CheckedBlocksReader(final int lengthBytes) {
        memory = new NativeBlock(lengthBytes);
        payload = new UnsafeBuffer(memory.address(), lengthBytes);
    }

    /**
     * Loads a file from a snapshot's directory and verifies it against its manifest entry, {@code expected}. Returns null if it is damaged.
     */
    static CheckedBlocksReader load(final StorageIo io, final Path dir, final StoredFile expected, final Findings findings) {
        final long blocks = expected.lengthBytes() / BLOCK_LENGTH;
        if (expected.lengthBytes() % BLOCK_LENGTH != 0 || blocks < 1 || blocks * PAYLOAD_LENGTH > Integer.MAX_VALUE - 8) {
            findings.add(expected.name(), 0, -1, "a length of " + expected.lengthBytes() + " bytes is impossible for an index");
            return null;
        }
        return FileBytes.readVerified(io, dir, expected.name(), findings, (file, found) -> load(file, expected, blocks, found));
    }

    private static CheckedBlocksReader load(final StorageFile file, final StoredFile expected, final long blocks, final Findings findings) {
        final long before = findings.total();
        if (file.size() != expected.lengthBytes()) {
            findings.add(expected.name(), Math.min(file.size(), expected.lengthBytes()), -1,
                "the file has " + file.size() + " bytes, the manifest says " + expected.lengthBytes());
            return null;
        }
        final CheckedBlocksReader reader = new CheckedBlocksReader((int)blocks * PAYLOAD_LENGTH);
        final int checksum = readBlocks(file, expected.name(), (int)blocks, reader.payload, findings);
        if (findings.total() == before && checksum != expected.checksum()) {
            findings.add(expected.name(), 0, -1, "every block is intact, but the file is not the one the manifest names: checksum " +
                Checksums.hex(checksum) + ", the manifest says " + Checksums.hex(expected.checksum()));
        }
        if (findings.total() != before) {
            reader.close();
            return null;
        }
        return reader;
    }

    private static int readBlocks(
        final StorageFile file, final String name, final int blocks, final UnsafeBuffer payload, final Findings findings) {
        final ByteBuffer memory = ByteBuffer.allocateDirect(Math.min(BLOCKS_PER_READ, blocks) * BLOCK_LENGTH);
        final UnsafeBuffer raw = new UnsafeBuffer(memory);
        int checksum = 0;
        for (int first = 0; first < blocks; first += BLOCKS_PER_READ) {
            final int count = Math.min(BLOCKS_PER_READ, blocks - first);
            final long position = (long)first * BLOCK_LENGTH;
            FileBytes.readFully(file, position, raw, 0, count * BLOCK_LENGTH);
            for (int i = 0; i < count; i++) {
                final int offset = i * BLOCK_LENGTH;
                final int computed = Checksums.of(raw, offset, CRC_OFFSET);
                final int stated = raw.getInt(offset + CRC_OFFSET, LITTLE_ENDIAN);
                final int number = raw.getInt(offset + NUMBER_OFFSET, LITTLE_ENDIAN);
                if (computed != stated) {
                    findings.addChecksum(name, position + offset, -1, CRC_OFFSET, computed, stated);
                } else if (number != first + i) {
                    findings.add(name, position + offset + NUMBER_OFFSET, -1, "block " + (first + i) + " holds block " + number);
                }
                checksum = Checksums.fold(checksum, stated);
                payload.putBytes((first + i) * PAYLOAD_LENGTH, raw, offset, PAYLOAD_LENGTH);
            }
        }
        BufferUtil.free(memory);
        return checksum;
    }

    int lengthBytes() {
        return payload.capacity();
    }

    int getInt(final int offset) {
        return payload.getInt(offset, LITTLE_ENDIAN);
    }

    long getLong(final int offset) {
        return payload.getLong(offset, LITTLE_ENDIAN);
    }

    /** True if all bytes from {@code offset} on are zero. */
    boolean isZeroFrom(final int offset) {
        for (int i = offset; i < payload.capacity(); i++) {
            if (payload.getByte(i) != 0) {
                return false;
            }
        }
        return true;
    }

    @Override
    public void close() {
        payload.wrap(0, 0);
        memory.close();
    }
}
