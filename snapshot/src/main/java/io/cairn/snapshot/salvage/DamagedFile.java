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
    private static final int REGION_LENGTH = 1 << 20;

    /** Null if the file is missing. */
    private final RepairingFile file;
    /** The blocks that the device has failed to read. Each further attempt could take seconds. */
    private final LongHashSet unreadable = new LongHashSet();
    /** The regions with such a block. Bad sectors come in runs, so a read that fails there is not retried. */
    private final LongHashSet badRegions = new LongHashSet();

    DamagedFile(final RepairingFile.Origin origin) {
        file = origin.io().exists(origin.dir().resolve(origin.name())) ? origin.openForCopy() : null;
    }

    void read(final long position, final UnsafeBuffer target, final int length) {
        target.setMemory(0, length, (byte)0);
        int done = file == null ? length : 0;
        while (done < length) {
            final long block = (position + done) / BLOCK_LENGTH;
            final int count = (int)Math.min(length - done, (block + 1) * BLOCK_LENGTH - position - done);
            if (!unreadable.contains(block) && !tryRead(position + done, target, done, count)) {
                unreadable.add(block);
                badRegions.add((position + done) / REGION_LENGTH);
            }
            done += count;
        }
    }

    private boolean tryRead(final long position, final UnsafeBuffer target, final int offset, final int length) {
        final boolean isNearDamage = badRegions.contains(position / REGION_LENGTH);
        try {
            final int count = isNearDamage ? Math.max(0, file.read(position, target, offset, length)) : 0;
            FileBytes.readFully(file, position + count, target, offset + count, length - count);
            return true;
        } catch (final StorageException failure) {
            final boolean isSameDamage = isNearDamage && failure.kind() == StorageException.Kind.IO;
            if (!isSameDamage && failure.kind() != StorageException.Kind.DAMAGED) {
                throw failure;
            }
            return false;
        }
    }

    @Override
    public void close() {
        CloseHelper.quietClose(file);
    }
}
