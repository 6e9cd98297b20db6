package io.cairn.wal.io;

import org.agrona.concurrent.UnsafeBuffer;

/**
 * A range of a file that is mapped into memory.
 *
 * <p>All regions of a file are coherent with each other and with {@link StorageFile#read} and {@link StorageFile#write}. The buffer is always
 * off-heap ({@code buffer().byteArray() == null}), so its {@code addressOffset()} is a raw address.
 *
 * <p>Callers must coordinate concurrent access to the bytes themselves. {@link #force} may run concurrently with stores. The buffer must not be
 * accessed after {@link #close}, because the memory is unmapped and an access crashes the process.
 */
public interface MappedRegion extends AutoCloseable {
    /** Returns a buffer over the entire region. Every call returns the same instance. */
    UnsafeBuffer buffer();

    /**
     * Syncs a byte range of the region, rounded out to entire pages. Once this returns, the bytes stored before the call survive a power loss.
     *
     * @throws StorageException of kind {@link StorageException.Kind#IO} if the sync fails. Never retry, because the kernel marks the pages clean.
     */
    void force(int offset, int length);

    /**
     * Marks the pages of a byte range as dirty without changing their contents, so that the next sync writes them. A failed fsync leaves pages that
     * are clean but not on disk. A process that inherits such pages must dirty them before a successful sync proves that they are durable.
     */
    void markDirty(int offset, int length);

    /** Tells the kernel how the region will be used. The advice is ignored if the platform does not support it. */
    void advise(Advice advice);

    /**
     * Faults in the pages of a byte range for writing, without changing their contents. This is cheaper than taking a page fault for each one.
     *
     * @return false if the kernel did not populate all pages. The caller must then store to each page, which also exposes any error.
     */
    default boolean populate(final int offset, final int length) {
        return false;
    }

    /**
     * Reads the pages of a byte range into memory, and returns false if an access to one of them would crash the process. Returns true if the system
     * cannot tell.
     *
     * @hidden
     */
    default boolean tryLoad(final int offset, final int length) {
        return true;
    }

    /**
     * Starts reading the pages of a byte range that are not in memory, without waiting for them. Any part beyond the region is ignored. This is only
     * a hint.
     */
    default void prefetch(final int offset, final int length) {
    }

    /** Removes the pages of a byte range from this process's page table, like {@link Advice#DONT_NEED}. No file data is lost. This is only a hint. */
    default void dropPageTable(final int offset, final int length) {
    }

    /** Unmaps the region. Closing again has no effect. */
    @Override
    void close();
}
