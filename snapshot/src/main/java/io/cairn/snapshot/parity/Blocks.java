package io.cairn.snapshot.parity;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;
import io.cairn.wal.io.disk.ReadRetry;
import io.cairn.wal.io.system.MemoryChecksum;
import org.agrona.BufferUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.UnsafeApi;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.IntSupplier;

/** Checksums, XOR and reads for buffers on or off the heap. Thread-safe. */
final class Blocks {
    private Blocks() {
    }

    /** Extends a CRC32C, which starts at 0. */
    static int checksum(final int crc, final DirectBuffer bytes, final int offset, final int length) {
        return bytes.byteArray() == null ?
            MemoryChecksum.update(crc, bytes.addressOffset() + offset, length) :
            MemoryChecksum.update(crc, bytes.byteArray(), (int)(bytes.addressOffset() - BufferUtil.ARRAY_BASE_OFFSET) + offset, length);
    }

    static void xor(final UnsafeBuffer target, final int targetOffset, final DirectBuffer source, final int sourceOffset, final int length) {
        target.boundsCheck(targetOffset, length);
        source.boundsCheck(sourceOffset, length);
        final long to = target.addressOffset() + targetOffset;
        final long from = source.addressOffset() + sourceOffset;
        final boolean isOffHeap = target.byteArray() == null && source.byteArray() == null;
        final int wordsLength = isOffHeap ? length & -Long.BYTES : 0;
        for (int i = 0; i < wordsLength; i += Long.BYTES) {
            UnsafeApi.putLong(to + i, UnsafeApi.getLong(to + i) ^ UnsafeApi.getLong(from + i));
        }
        for (int i = wordsLength; i < length; i++) {
            target.putByte(targetOffset + i, (byte)(target.getByte(targetOffset + i) ^ source.getByte(sourceOffset + i)));
        }
    }

    /** Reads until the buffer has {@code length} bytes or the file ends, and returns the number of bytes. */
    static int read(final StorageFile file, final long position, final MutableDirectBuffer target, final int offset, final int length) {
        int done = 0;
        while (done < length) {
            final int count = file.read(position + done, target, offset + done, length - done);
            if (count <= 0) {
                break;
            }
            done += count;
        }
        return done;
    }

    /**
     * Reads a range, or returns null if it is cut off or on a bad sector.
     *
     * @throws StorageException if the read fails with an error that may be transient.
     */
    static UnsafeBuffer readOrNull(final StorageFile file, final long position, final int length) {
        final UnsafeBuffer bytes = new UnsafeBuffer(new byte[length]);
        final IntSupplier read = () -> read(file, position, bytes, 0, length);
        try {
            return read.getAsInt() == length ? bytes : null;
        } catch (final StorageException failure) {
            return repeat(file, failure, read) == length ? bytes : null;
        }
    }

    private static int repeat(final StorageFile file, final StorageException failure, final IntSupplier read) {
        try {
            return ReadRetry.repeat(file, failure, read, () -> true);
        } catch (final StorageException lasting) {
            if (lasting.kind() != StorageException.Kind.DAMAGED) {
                throw lasting;
            }
            return -1;
        }
    }
}
