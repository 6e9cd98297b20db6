package io.cairn.wal.io.disk;

import io.cairn.wal.io.StorageException;
import io.cairn.wal.io.StorageFile;

import java.nio.ByteBuffer;

/**
 * Gives a file blocks of its own without {@code fallocate}, by writing each page back as it is. That fills the holes of a sparse copy, and replaces
 * the blocks that a reflink copy shares. No byte changes, so a crash at any point is harmless. Nobody else may write to the file meanwhile.
 */
final class BlockRewrite {
    /** Larger writes would leave large folios in the page cache, which a small fsync writes back whole. */
    private static final int PAGE_LENGTH = 4096;

    private BlockRewrite() {
    }

    /** @throws StorageException of kind {@code NO_SPACE} if the disk has no room for the blocks. */
    static void rewrite(final StorageFile file, final long lengthBytes) {
        final ByteBuffer page = ByteBuffer.allocate(PAGE_LENGTH);
        for (long position = 0; position < lengthBytes; position += PAGE_LENGTH) {
            try {
                file.read(position, page.clear());
            } catch (final StorageException unreadable) {
                // The log finds such a page by itself, and replaces it with a write before any store.
                continue;
            }
            try {
                file.write(position, page.flip());
            } catch (final StorageException failure) {
                throw failure.kind() != StorageException.Kind.NO_SPACE ? failure : new StorageException(failure.kind(), file.path(),
                    "the file has holes or shares blocks with a copy, and the disk is full; free " + (lengthBytes - position) + " bytes",
                    failure.getCause());
            }
        }
    }
}
