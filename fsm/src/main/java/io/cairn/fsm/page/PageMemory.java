package io.cairn.fsm.page;

/**
 * Where a {@link PageArena} keeps its pages: all in memory, or in a cache over files ({@code io.cairn.snapshot.PageCache}).
 * <p>
 * A cache may take the memory of a page that it can read again, so an address is valid only between {@link #enter()} and {@link #exit(int)}. A page
 * that was claimed or modified keeps its address until a snapshot has stored it. Methods belong to the arena's writer unless they say otherwise.
 */
public interface PageMemory extends AutoCloseable {
    /** @return true if addresses are valid only inside a guard. Any thread. */
    boolean evicts();

    /** @return true once any thread has met a damaged page, whatever became of the exception. Any thread. */
    default boolean isDamaged() {
        return false;
    }

    /**
     * @return 0.
     * @deprecated the arena no longer calls this.
     */
    @Deprecated
    default long anyFrame() {
        return 0;
    }

    /**
     * @return about the most pages that are in memory at once.
     * @deprecated the arena no longer calls this.
     */
    @Deprecated
    default int residentPagesMax() {
        return Integer.MAX_VALUE;
    }

    /** @return true if there may be more pages than fit into memory, so that misses are to be expected. Any thread. */
    default boolean exceedsCache() {
        return false;
    }

    /**
     * Makes the next extent of page ids usable.
     *
     * @param extent its number, counted from 0.
     * @return false if there is no memory for it.
     */
    boolean addExtent(int extent);

    /**
     * Reads the page if it is not in memory. Any thread.
     *
     * @param pageId of the page. One that is free gives readable memory of no meaning.
     * @return the address of its first byte.
     * @throws DamagedPageException if it cannot be read.
     */
    long address(int pageId);

    /**
     * Any thread.
     *
     * @param pageId of the page.
     * @return its address, or 0 if it would have to be read.
     */
    default long addressIfCached(final int pageId) {
        return address(pageId);
    }

    /**
     * Hints that a page which is not in memory will be read soon. Does not wait. Any thread.
     *
     * @param pageId of the page.
     */
    default void prefetch(final int pageId) {
    }

    /**
     * Copies a page without keeping it in memory. Any thread; needs no guard.
     *
     * @param pageId  of a page that does not change meanwhile.
     * @param address to copy to.
     */
    void copyTo(int pageId, long address);

    /**
     * A free page is about to be written from scratch.
     *
     * @param pageId of the page.
     */
    default void claim(final int pageId) {
    }

    /**
     * A live page is about to be changed in place. Its address may change.
     *
     * @param pageId of the page.
     */
    default void modify(final int pageId) {
    }

    /**
     * A page has left the state, but frozen roots may still read it.
     *
     * @param pageId of the page.
     */
    default void retire(final int pageId) {
    }

    /**
     * Nobody needs the content of a page any more.
     *
     * @param pageId of the page.
     */
    default void free(final int pageId) {
    }

    /**
     * Waits, for a bounded time, while further misses would take a cache beyond its size. Call it before an operation and outside any guard, because
     * it waits for open guards to end. Any thread; one that is in a {@link #beginBatch() batch} does not wait.
     */
    default void awaitFrames() {
    }

    /**
     * For a caller whose stack may overflow in {@link #exit(int)}, and which then cannot call any method. It fetches this array beforehand, and ends
     * a positive guard by incrementing the element with that index while synchronized on the array. Any thread.
     *
     * @return the same array every time; null if no guard is positive.
     */
    default int[] abandonedGuards() {
        return null;
    }

    /**
     * Opens a guard, inside which addresses stay valid. Guards nest, and delay the reuse of memory, so they must be short. Any thread.
     *
     * @return the argument for {@link #exit(int)}.
     */
    default int enter() {
        return 0;
    }

    /**
     * Closes a guard.
     *
     * @param guard from {@link #enter()} on this thread.
     */
    default void exit(final int guard) {
    }

    /** Makes the guards of the calling thread cheaper until {@link #endBatch()}. The thread must not idle in between. */
    default void beginBatch() {
    }

    /** Ends a batch. */
    default void endBatch() {
    }

    /** Releases the memory. Addresses stay readable while this object is reachable. */
    @Override
    void close();
}
