package io.cairn.wal.io;

import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteBuffer;
import java.nio.file.Path;

/**
 * One open file. Positions and lengths are bytes. Every failure is a {@link StorageException}. One owner thread, but {@link #force} may run beside
 * reads, writes and stores through a mapping.
 */
public interface StorageFile extends AutoCloseable {
    /**
     * Where the file was when it was opened.
     *
     * @return its path.
     */
    Path path();

    /**
     * The length of the file.
     *
     * @return in bytes.
     */
    long size();

    /**
     * Cuts the file, or extends it with a hole.
     *
     * @param sizeBytes the length afterwards.
     */
    void truncate(long sizeBytes);

    /**
     * Reads up to {@code length} bytes.
     *
     * @param position in the file.
     * @param dst      receives the bytes.
     * @param offset   in {@code dst}.
     * @param length   at most so many.
     * @return how many were read, -1 at the end of the file.
     */
    int read(long position, MutableDirectBuffer dst, int offset, int length);

    /**
     * Reads into a buffer, from its position to its limit. Any thread, whatever else is done with the file.
     *
     * @param position in the file.
     * @param dst      receives the bytes; its position moves behind them.
     * @return how many were read, -1 at the end of the file.
     */
    default int read(final long position, final ByteBuffer dst) {
        final int start = dst.position();
        final int count = read(position, new UnsafeBuffer(dst), start, dst.remaining());
        dst.position(start + Math.max(0, count));
        return count;
    }

    /**
     * Does nothing.
     *
     * @param position in the file.
     * @param dst      unchanged.
     * @return false: the caller has to {@link #read(long, ByteBuffer) read}.
     * @deprecated reads are no longer polled.
     */
    @Deprecated
    default boolean tryReadPolling(final long position, final ByteBuffer dst) {
        return false;
    }

    /**
     * Tries to fill a buffer without using the system's page cache, where the file system and the alignment allow it.
     *
     * @param position in a file that no other file replaces under its name; a multiple of 4,096, like the length and the address of the buffer.
     * @param dst      filled from its position to its limit, neither of which moves.
     * @return false if the caller has to {@link #read(long, ByteBuffer) read}, which also reports errors and the end of the file.
     */
    default boolean tryReadUncached(final long position, final ByteBuffer dst) {
        return false;
    }

    /**
     * Asks the system to read a range into its cache, and does not wait. A hint, which may be ignored. Any thread.
     *
     * @param position in a file whose length no longer changes.
     * @param length   of the range.
     */
    default void prefetch(final long position, final int length) {
    }

    /**
     * Writes zeros in pieces so large that the system can cache them in large folios, which cost less to map, write back and free than single
     * pages. Throws as a write does.
     *
     * @param position in the file.
     * @param length   of the range.
     * @return false if this file has nothing to gain, and wrote nothing.
     */
    default boolean cacheZeros(final long position, final int length) {
        return false;
    }

    /**
     * Writes all {@code length} bytes, or throws.
     *
     * @param position in the file; the file grows when needed.
     * @param src      the bytes.
     * @param offset   in {@code src}.
     * @param length   how many.
     */
    void write(long position, DirectBuffer src, int offset, int length);

    /**
     * Writes a buffer from its position to its limit, or throws. Any thread, whatever else is done with the file.
     *
     * @param position in the file; the file grows when needed.
     * @param src      the bytes; its position moves behind them.
     */
    default void write(final long position, final ByteBuffer src) {
        write(position, new UnsafeBuffer(src), src.position(), src.remaining());
        src.position(src.limit());
    }

    /**
     * As {@link #write(long, DirectBuffer, int, int)}, but bypasses the system's page cache where the file system and the alignment allow it. The
     * bytes are durable only after {@link #force}.
     *
     * @param position in the file, best a multiple of 4,096, like the length and the address of the bytes.
     * @param src      the bytes.
     * @param offset   in {@code src}.
     * @param length   how many.
     */
    default void writeUncached(final long position, final DirectBuffer src, final int offset, final int length) {
        write(position, src, offset, length);
    }

    /**
     * Makes the file's bytes durable, those stored through a mapping included, and the length (fdatasync). A failure is final: never retry.
     */
    void force();

    /**
     * Allocates blocks for the first {@code lengthBytes} and extends the file to that length, so that a full disk shows here, as
     * {@link StorageException.Kind#NO_SPACE}, and not as a SIGBUS of a later store. New bytes read as zero; existing ones stay.
     *
     * @param lengthBytes how much of the file must have blocks.
     */
    void allocate(long lengthBytes);

    /**
     * Maps a range that lies wholly inside the file.
     *
     * @param position    in the file, a multiple of 4,096.
     * @param lengthBytes of the region.
     * @param writable    false for a region that must not be stored to.
     * @return the region; it outlives {@link #close()} of the file only if the caller keeps the file open.
     */
    MappedRegion map(long position, int lengthBytes, boolean writable);

    /**
     * Closes the file. Closing twice is harmless.
     */
    @Override
    void close();
}
