package io.cairn.wal.io.disk;

import org.agrona.BufferUtil;

import java.io.IOException;
import java.nio.ByteBuffer;

/**
 * Repeats a failed read so that a bad sector costs only its own block. Linux caches files in folios of up to 2 MiB, and one bad sector fails every
 * read of its folio, and every access to it through a mapping. Thread-safe.
 */
public final class FailedRead {
    private static final int BLOCK_LENGTH = 4096;

    private FailedRead() {
    }

    /** Reads at a file position into a buffer's remaining space, and returns the number of bytes, or -1 at the end of the file. */
    public interface Reader {
        int read(ByteBuffer dst, long position) throws IOException;
    }

    /** A file in the system's cache, through which {@link #read} reads. */
    public interface CachedFile extends Reader {
        /** Drops the clean folios that overlap a range, and has the file cached in single pages from now on, if the system allows it. */
        void dropFolios(long position, int length);

        /** Reads with {@link #readBlocks}, bypassing the cache if the file system allows it. */
        int readUncached(ByteBuffer dst, long position) throws IOException;
    }

    /**
     * Reads a range again, and fails if one of its own blocks is unreadable.
     *
     * @param isMapped true if the file is mapped. Its owner takes a successful read as proof that the mapping is safe to access, which only a read
     *     through the cache is.
     */
    public static int repeat(final CachedFile file, final boolean isMapped, final ByteBuffer dst, final long position) throws IOException {
        file.dropFolios(position, dst.remaining());
        return isMapped ? file.read(dst, position) : file.readUncached(dst, position);
    }

    /** Reads any range from a reader that needs aligned positions, lengths and memory. */
    public static int readBlocks(final Reader aligned, final ByteBuffer dst, final long position) throws IOException {
        final ByteBuffer memory = ByteBuffer.allocateDirect(2 * BLOCK_LENGTH);
        try {
            return readBlocks(aligned, dst, position, memory.alignedSlice(BLOCK_LENGTH));
        } finally {
            BufferUtil.free(memory);
        }
    }

    private static int readBlocks(final Reader aligned, final ByteBuffer dst, final long position, final ByteBuffer block) throws IOException {
        long next = position;
        int count = BLOCK_LENGTH;
        while (dst.hasRemaining() && count == BLOCK_LENGTH) {
            final int skipped = (int)(next % BLOCK_LENGTH);
            count = aligned.read(block.clear().limit(BLOCK_LENGTH), next - skipped);
            final int taken = Math.max(0, Math.min(count - skipped, dst.remaining()));
            dst.put(block.slice(skipped, taken));
            next += taken;
        }
        return next == position ? -1 : (int)(next - position);
    }
}
