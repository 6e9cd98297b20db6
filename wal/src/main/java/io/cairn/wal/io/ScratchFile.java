package io.cairn.wal.io;

import io.cairn.wal.io.system.NativeMemory;
import io.cairn.wal.io.system.PosixMemory;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * A file of a {@link ScratchStorageIo}, held in one block of memory that all its handles and regions share. The block moves when the file grows, so
 * the file must not grow while it is mapped.
 */
final class ScratchFile implements StorageFile {
    private static final int PAGE_LENGTH = 4096;
    private static final int CHUNK_LENGTH = 256 << 10;

    private final Path path;
    private final UnsafeBuffer bytes = new UnsafeBuffer(0, 0);
    private long mappedLength;
    private long mappedAddress;
    /** Keeps the memory that {@code bytes} points to from being garbage collected. */
    private ByteBuffer memory;
    private int size;

    ScratchFile(final Path path) {
        this.path = path;
    }

    static ScratchFile copyOf(final StorageIo original, final Path path) {
        final ScratchFile copy = new ScratchFile(path);
        try (StorageFile file = original.open(path, OpenMode.READ)) {
            final int length = Math.toIntExact(Math.min(file.size(), Integer.MAX_VALUE - PAGE_LENGTH));
            // Not isSystem(): a mapping by path would bypass what a proxy of the real file system does to reads.
            copy.mappedAddress = original instanceof MappedStorageIo ? mapPrivate(file, length) : 0;
            if (copy.mappedAddress != 0) {
                copy.mappedLength = length;
                copy.size = length;
                copy.bytes.wrap(copy.mappedAddress, length);
            } else {
                copy.resize(length);
                file.read(0, copy.bytes, 0, length);
            }
        }
        return copy;
    }

    /** Maps a file copy-on-write after reading all of it once. An unreadable sector then throws here, instead of crashing the process later. */
    private static long mapPrivate(final StorageFile file, final int length) {
        final ByteBuffer piece = NativeMemory.allocate(CHUNK_LENGTH);
        for (int at = 0; at < length; at += CHUNK_LENGTH) {
            file.read(at, piece.clear());
        }
        NativeMemory.release(piece);
        return PosixMemory.mapPrivate(file.path(), length);
    }

    private void resize(final int length) {
        if (length > bytes.capacity()) {
            final ByteBuffer larger = NativeMemory.allocate(length);
            final UnsafeBuffer moved = new UnsafeBuffer(larger);
            moved.putBytes(0, bytes, 0, size);
            memory = larger;
            bytes.wrap(moved.addressOffset(), length);
        } else if (length < size) {
            bytes.setMemory(length, size - length, (byte)0);
        }
        size = length;
    }

    void freeMemory() {
        bytes.wrap(0, 0);
        NativeMemory.release(memory);
        memory = null;
        if (mappedAddress != 0) {
            PosixMemory.unmap(mappedAddress, mappedLength);
            mappedAddress = 0;
        }
    }

    @Override
    public Path path() {
        return path;
    }

    @Override
    public long size() {
        return size;
    }

    @Override
    public void truncate(final long sizeBytes) {
        resize(Math.toIntExact(sizeBytes));
    }

    @Override
    public int read(final long position, final MutableDirectBuffer dst, final int offset, final int length) {
        final int count = (int)Math.min(length, size - position);
        if (count <= 0) {
            return length > 0 ? -1 : 0;
        }
        dst.putBytes(offset, bytes, (int)position, count);
        return count;
    }

    @Override
    public void write(final long position, final DirectBuffer src, final int offset, final int length) {
        resize(Math.max(size, Math.toIntExact(position + length)));
        bytes.putBytes((int)position, src, offset, length);
    }

    @Override
    public void force() {
        // Scratch files are never durable, so there is nothing to sync.
    }

    @Override
    public void allocate(final long lengthBytes) {
        resize(Math.max(size, Math.toIntExact(lengthBytes)));
    }

    @Override
    public MappedRegion map(final long position, final int lengthBytes, final boolean writable) {
        if (position + lengthBytes > size) {
            throw new StorageException(StorageException.Kind.IO, path, "the file has " + size + " bytes");
        }
        return new Region(new UnsafeBuffer(bytes.addressOffset() + position, lengthBytes));
    }

    @Override
    public void close() {
        // The contents stay in memory for the next open.
    }

    /** A range of a scratch file. It ignores advice, because dropping pages of a private mapping would lose the data stored in them. */
    private record Region(UnsafeBuffer buffer) implements MappedRegion {
        @Override
        public void force(final int offset, final int length) {
            buffer.boundsCheck(offset, length);
        }

        @Override
        public void markDirty(final int offset, final int length) {
            buffer.boundsCheck(offset, length);
        }

        @Override
        public void advise(final Advice advice) {
            // Dropping pages of a private mapping would lose the data stored in them, so all advice is ignored.
        }

        @Override
        public void close() {
            // The file owns the memory, so there is nothing to unmap.
        }
    }
}
