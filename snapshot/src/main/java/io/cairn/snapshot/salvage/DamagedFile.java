package io.cairn.snapshot.salvage;

import io.cairn.snapshot.format.FileBytes;
import io.cairn.snapshot.parity.RepairingFile;
import io.cairn.wal.io.StorageException;
import org.agrona.CloseHelper;
import org.agrona.collections.LongHashSet;
import org.agrona.concurrent.UnsafeBuffer;

/** Reads a snapshot's file as far as its parity repairs it. What is missing or unreadable is returned as zeros, and so fails its checksum. */
final class DamagedFile implements AutoCloseable {
    private static final int BLOCK_LENGTH = 4096;

    /** Null if the file is missing. */
    private final RepairingFile file;
    /** The blocks that the device has failed to read. Each further attempt could take seconds. */
    private final LongHashSet unreadable = new LongHashSet();

    DamagedFile(final RepairingFile.Origin origin) {
        file = origin.io().exists(origin.dir().resolve(origin.name())) ? origin.openForCopy() : null;
    }

    void read(final long position, final UnsafeBuffer target, final int length) {
        target.setMemory(0, length, (byte)0);
        int done = file == null ? length : 0;
        while (done < length) {
            final long block = (position + done) / BLOCK_LENGTH;
            final int count = (int)Math.min(length - done, (block + 1) * BLOCK_LENGTH - position - done);
            try {
                if (!unreadable.contains(block)) {
                    FileBytes.readFully(file, position + done, target, done, count);
                }
            } catch (final StorageException failure) {
                if (failure.kind() != StorageException.Kind.DAMAGED) {
                    throw failure;
                }
                unreadable.add(block);
            }
            done += count;
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(file);
    }
}
