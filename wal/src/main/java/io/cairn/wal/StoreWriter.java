package io.cairn.wal;

import io.cairn.wal.layout.Crc32c;
import io.cairn.wal.layout.RecordDescriptor;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** Turns the arrays and buffers that a {@link LogStore} is given into records, and prepares any segment that is late. Sequencer only. */
final class StoreWriter {
    /** Each attempt uses up a spare file or learns that the disk is full, so few are ever needed. */
    private static final int PREPARATION_ATTEMPTS_MAX = 64;
    private static final byte[] EMPTY = new byte[0];

    private final Path dir;
    private final WriteAheadLog log;
    private final SegmentAllocator allocator;
    private final UnsafeBuffer payload = new UnsafeBuffer(EMPTY);

    StoreWriter(final Path dir, final WriteAheadLog log) {
        this.dir = dir;
        this.log = log;
        allocator = log.allocator();
    }

    /** Returns the bytes that the entries will take. */
    long checkEntries(final List<?> entries) {
        if (entries == null) {
            throw misuse("the batch is null; pass its entries");
        }
        long bytes = 0;
        for (final Object entry : entries) {
            if (entry == null) {
                throw misuse("an entry is null; pass an empty one instead");
            }
            final int length = entry instanceof ByteBuffer buffer ? buffer.remaining() : ((byte[])entry).length;
            if (length > LogStore.ENTRY_BYTES_MAX) {
                throw misuse("an entry has " + length + " bytes; split it into entries of at most " + LogStore.ENTRY_BYTES_MAX);
            }
            bytes += RecordDescriptor.alignedLength(length);
        }
        return bytes;
    }

    void append(final long index, final Object entry) {
        if (entry instanceof ByteBuffer buffer && buffer.hasRemaining()) {
            payload.wrap(buffer, buffer.position(), buffer.remaining());
        } else {
            payload.wrap(entry instanceof byte[] bytes ? bytes : EMPTY);
        }
        final int length = payload.capacity();
        final int crc = Crc32c.compute(payload, 0, length);
        long result = log.append(RecordDescriptor.COMMAND, 0, index, 0, 0, crc, payload, 0, length);
        for (int i = 0; result < 0 && i < PREPARATION_ATTEMPTS_MAX && (i == 0 || result == WriteAheadLog.NOT_READY); i++) {
            allocator.prepareNow();
            result = log.append(RecordDescriptor.COMMAND, 0, index, 0, 0, crc, payload, 0, length);
        }
        payload.wrap(EMPTY);
        if (result < 0) {
            throw noSpace("entry " + index + " of " + length + " bytes cannot be appended");
        }
    }

    boolean tryPrepareSegment() {
        for (int i = 0; i < PREPARATION_ATTEMPTS_MAX && allocator.readyCount() == 0 && (i == 0 || !allocator.isOutOfSpace()); i++) {
            allocator.prepareNow();
        }
        return allocator.readyCount() > 0;
    }

    WalException noSpace(final String what) {
        return new WalException(WalException.Kind.NO_SPACE, dir + ": " + what + (allocator.isOutOfDescriptors() ?
            ", because no file descriptor is left; raise the limit of open files" : ", because the disk is full; delete entries or free some space"));
    }

    private WalException misuse(final String problem) {
        return new WalException(WalException.Kind.USAGE, dir + ": " + problem);
    }
}
