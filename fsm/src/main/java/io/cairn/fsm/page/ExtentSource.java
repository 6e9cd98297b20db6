package io.cairn.fsm.page;

/**
 * Supplies a {@link PageArena} with large blocks of memory, called extents, such as anonymous mappings or direct buffers.
 *
 * <p>An extent must stay at the same address until {@link #close()}, because reader threads access pages by raw address. Owned by the thread that
 * owns the arena.
 *
 * @hidden
 */
public interface ExtentSource extends AutoCloseable {
    /**
     * Allocates one extent of zeroed memory, aligned to the page size or to 4,096 bytes, whichever is smaller.
     *
     * @param lengthBytes the extent's length, which is a multiple of the page size.
     * @return the extent's address, or 0 if no more memory is available.
     */
    long allocate(int lengthBytes);

    /** Releases all extents. No page may be read afterwards. */
    @Override
    void close();
}
