package io.cairn.wal.io;

import org.agrona.concurrent.UnsafeBuffer;

/**
 * A range of a file mapped into memory.
 * <p>
 * Every region of one file shows the same bytes, and so do {@link StorageFile#read} and {@link StorageFile#write}. The buffer always wraps memory
 * outside the heap ({@code buffer().byteArray() == null}), so its {@code addressOffset()} is a raw address.
 * <p>
 * Threads: the bytes belong to whoever the user says; {@link #force} may run beside stores. Nobody may touch the buffer once {@link #close} ran:
 * the memory is gone and an access kills the process.
 */
public interface MappedRegion extends AutoCloseable {
    /**
     * The mapped bytes.
     *
     * @return a buffer over the whole region, the same one at each call.
     */
    UnsafeBuffer buffer();

    /**
     * Makes a range durable: on return its bytes, as they were at the call, survive a power loss. The range is widened to whole pages.
     *
     * @param offset in bytes from the start of the region.
     * @param length in bytes.
     * @throws StorageException of kind {@link StorageException.Kind#IO} when the device refused. Never retry: the kernel marks the pages clean.
     */
    void force(int offset, int length);

    /**
     * Makes pages dirty without changing a byte, so that the next force writes them. A force that failed leaves pages that are clean and not on the
     * disk; whoever takes such bytes over from an earlier process must make them dirty before forcing proves anything.
     *
     * @param offset in bytes from the start of the region; the range is widened to whole pages.
     * @param length in bytes.
     */
    void markDirty(int offset, int length);

    /**
     * Tells the kernel how the region will be used.
     *
     * @param advice a hint, ignored where it cannot be given.
     */
    void advise(Advice advice);

    /**
     * Maps pages, and makes them dirty without changing a byte: what a store into each does, for less than its fault costs.
     *
     * @param offset in bytes from the start of the region; the range is widened to whole pages.
     * @param length in bytes.
     * @return false where the kernel did not do all of it: stores have to, and find out why.
     */
    default boolean populate(final int offset, final int length) {
        return false;
    }

    /**
     * Starts to read the pages of a range that are not in memory, and does not wait for them. A hint.
     *
     * @param offset in bytes from the start of the region.
     * @param length in bytes; what lies beyond the region is ignored.
     */
    default void prefetch(final int offset, final int length) {
    }

    /**
     * Takes the pages of a range out of this process's page table, as {@link Advice#DONT_NEED} does. The file keeps their bytes. A hint.
     *
     * @param offset in bytes from the start of the region.
     * @param length in bytes.
     */
    default void dropPageTable(final int offset, final int length) {
    }

    /**
     * Unmaps. Closing twice is harmless.
     */
    @Override
    void close();
}
