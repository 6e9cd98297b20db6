package io.cairn.snapshot.sort;

import io.cairn.snapshot.format.Lz4;
import io.cairn.wal.io.MappedStorageIo;
import io.cairn.wal.io.OpenMode;
import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.StorageIo;
import io.cairn.wal.io.system.MemoryChecksum;
import io.cairn.wal.io.system.NativeMemory;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.UUID;

/**
 * A temporary file of compressed blocks. A block is its stored length, a CRC32C of its position and stored bytes, and an LZ4 block. Not thread-safe.
 *
 * <p>Crash safety: the file is unlinked before its first byte is written, so the system frees it however the process ends. A crash just before that
 * leaves an empty file for {@link #removeLeftovers}. Nothing is fsynced, because no other process ever reads it.
 */
final class SpillFile implements AutoCloseable {
    static final int BLOCK_BYTES = 64 << 10;
    /** The unit in which space is reserved, written and freed. */
    static final int CHUNK_BYTES = 1 << 20;

    private static final String PREFIX = ".cairn-spill-";
    private static final int HEADER_BYTES = 2 * Integer.BYTES;
    /** LZ4's bound for a block that does not compress. */
    private static final int STORED_BYTES_MAX = BLOCK_BYTES + BLOCK_BYTES / 255 + 16;

    private final SpillSpace space;
    private final StorageFile file;
    /** Holds the blocks that are not written yet, and later the block that is being read. */
    private final ByteBuffer memory = NativeMemory.allocate(CHUNK_BYTES + HEADER_BYTES + STORED_BYTES_MAX);
    private final UnsafeBuffer stored = new UnsafeBuffer(memory);
    private int unwrittenBytes;
    private long writtenBytes;
    /** The bytes reserved in {@link #space} and not released yet. */
    private long heldBytes;

    SpillFile(final SpillSpace space) {
        this.space = space;
        final StorageIo io = new MappedStorageIo();
        final Path directory = space.directory();
        io.createDirectories(directory);
        final Path path = directory.resolve(PREFIX + UUID.randomUUID());
        file = io.open(path, OpenMode.CREATE_NEW);
        io.delete(path);
    }

    static void removeLeftovers(final StorageIo io, final Path directory) {
        try {
            for (final String name : io.list(directory)) {
                if (name.startsWith(PREFIX)) {
                    io.delete(directory.resolve(name));
                }
            }
        } catch (final StorageException harmless) {
            // A leftover takes no space, so it must not keep a node from starting.
        }
    }

    /** Returns the position of the next block. */
    long end() {
        return writtenBytes + unwrittenBytes;
    }

    long heldBytes() {
        return heldBytes;
    }

    void append(final ByteBuffer block, final int length) {
        final int storedLength = Lz4.COMPRESSOR.compress(block, 0, length, memory, unwrittenBytes + HEADER_BYTES, STORED_BYTES_MAX);
        stored.putInt(unwrittenBytes, storedLength);
        stored.putInt(unwrittenBytes + Integer.BYTES, checksum(end(), unwrittenBytes + HEADER_BYTES, storedLength));
        unwrittenBytes += HEADER_BYTES + storedLength;
        if (unwrittenBytes >= CHUNK_BYTES) {
            flush();
        }
    }

    void flush() {
        final int length = unwrittenBytes;
        unwrittenBytes = 0;
        space.reserve(file.path(), length);
        heldBytes += length;
        file.write(writtenBytes, stored, 0, length);
        writtenBytes += length;
    }

    /**
     * Verifies the block at a position and decompresses it into {@code block}, whose limit becomes its length.
     *
     * @return the position of the next block.
     */
    long read(final long position, final ByteBuffer block) {
        final int storedLength = file.read(position, stored, 0, HEADER_BYTES) == HEADER_BYTES ? stored.getInt(0) : 0;
        final boolean isIntact = storedLength > 0 && storedLength <= STORED_BYTES_MAX &&
            file.read(position + HEADER_BYTES, stored, HEADER_BYTES, storedLength) == storedLength &&
            stored.getInt(Integer.BYTES) == checksum(position, HEADER_BYTES, storedLength);
        if (!isIntact) {
            throw new StorageException(
                StorageException.Kind.DAMAGED, file.path(), "the spill file is damaged at byte " + position + "; check the disk, and load again");
        }
        block.limit(Lz4.DECOMPRESSOR.decompress(memory, HEADER_BYTES, storedLength, block.clear(), 0, BLOCK_BYTES));
        return position + HEADER_BYTES + storedLength;
    }

    private int checksum(final long position, final int offset, final int length) {
        return MemoryChecksum.update(0, stored.addressOffset() + offset, length) ^ Long.hashCode(position);
    }

    /** Frees a range that will not be read again, if the file system can. */
    void free(final long position, final long lengthBytes) {
        if (file.tryDeallocate(position, lengthBytes)) {
            heldBytes -= lengthBytes;
            space.release(lengthBytes);
        }
    }

    @Override
    public void close() {
        try {
            file.close();
        } finally {
            space.release(heldBytes);
            heldBytes = 0;
            NativeMemory.release(memory);
        }
    }
}
