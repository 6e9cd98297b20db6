package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import java.lang.invoke.VarHandle;

/**
 * Lets other threads read live pages without a lock or a pin, and detect afterwards whether the writer interfered (optimistic reads against a
 * global version, as in Dice, Shalev and Shavit, <i>Transactional Locking II</i>, DISC 2006). Readers write nothing, so they never delay the writer.
 * <pre>
 *   writer, for version v + 1                       reader
 *   w1  stamp[page] = v + 1                         r1  v = published (acquire)
 *   w2  store-store fence                           r2  load bytes of the page
 *   w3  change the page                             r3  load-load fence
 *   w4  published = v + 1 (release), once per entry r4  accept the bytes if stamp[page] &lt;= v
 * </pre>
 * By w4 and r1, a reader sees every change up to v. If r2 saw any store of a later w3, then by w2 and r3 it sees that w1 at r4, and rejects the
 * bytes. So all accepted bytes, of any number of pages, are those of version v, and half an entry is never visible. The argument does not rely on
 * the store order of x86: on aarch64, w2 is at least {@code dmb ishst} and r3 is {@code dmb ishld}. Both also stop the compiler from moving the
 * plain page accesses across them.
 * <p>
 * A page is stamped when it is changed in place or reused. Pages share stamps by a hash of their id, which can only cause needless retries.
 * <p>
 * Owner: the writer thread, except where a method says otherwise.
 */
public final class PageVersions {
    /** The published version of a closed arena. No read is valid at it. */
    public static final long CLOSED = -1;

    private static final int STAMP_COUNT = 1 << 13;
    /** Keeps the published version on a cache line of its own. */
    private static final int PADDING = 16;
    private static final int PUBLISHED = STAMP_COUNT + PADDING;
    private static final long CELLS_OFFSET = UnsafeApi.arrayBaseOffset(long[].class);

    private final long[] cells = new long[PUBLISHED + PADDING];

    /**
     * Starts to track the changes of an arena.
     *
     * @param arena   between two changes.
     * @param version of its present content, 0 or more.
     */
    public PageVersions(final PageArena arena, final long version) {
        cells[PUBLISHED] = version;
        arena.track(this);
    }

    /**
     * Makes all changes since the last call visible at once.
     *
     * @param version greater than the last one.
     */
    public void publish(final long version) {
        UnsafeApi.putLongRelease(cells, offset(PUBLISHED), version);
    }

    /** @return the version to read at, or {@link #CLOSED}. Any thread. */
    public long published() {
        return UnsafeApi.getLongAcquire(cells, offset(PUBLISHED));
    }

    long pending() {
        return cells[PUBLISHED] + 1;
    }

    void beforeChange(final int pageId) {
        UnsafeApi.putLongOpaque(cells, offset(pageId & STAMP_COUNT - 1), pending());
        VarHandle.storeStoreFence();
    }

    /** Between changes the published version does not contain the page, and no newer one may come soon: only older readers must retry. */
    void beforeFree(final int pageId, final boolean isBetweenChanges) {
        final int cell = pageId & STAMP_COUNT - 1;
        UnsafeApi.putLongOpaque(cells, offset(cell), Math.max(cells[cell], isBetweenChanges ? cells[PUBLISHED] : pending()));
        VarHandle.storeStoreFence();
    }

    /** Any thread: whether the bytes that were loaded from the page before this call belong to the version. */
    boolean isUnchanged(final int pageId, final long version) {
        VarHandle.loadLoadFence();
        return UnsafeApi.getLongOpaque(cells, offset(pageId & STAMP_COUNT - 1)) <= version;
    }

    /** Freeing the memory turns every page into zeros, which is a change like any other. */
    void close() {
        for (int i = 0; i < STAMP_COUNT; i++) {
            UnsafeApi.putLongOpaque(cells, offset(i), Long.MAX_VALUE);
        }
        UnsafeApi.putLongVolatile(cells, offset(PUBLISHED), CLOSED);
    }

    private static long offset(final int cell) {
        return CELLS_OFFSET + (long)cell * Long.BYTES;
    }
}
