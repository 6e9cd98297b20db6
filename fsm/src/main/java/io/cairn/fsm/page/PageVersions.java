package io.cairn.fsm.page;

import org.agrona.UnsafeApi;

import java.lang.invoke.VarHandle;
import java.util.Arrays;
import java.util.Objects;

/**
 * Lets other threads read live pages without a lock or a pin, and detect afterwards whether the writer modified them concurrently. These are
 * optimistic reads against a global version, as in Dice, Shalev and Shavit, <i>Transactional Locking II</i>, DISC 2006. Readers write no shared
 * memory but a hint after a conflict, so they never delay the writer.
 *
 * <pre>
 *   writer, for version v + 1                       reader
 *   w1  stamp[page] = v + 1                         r1  v = published (acquire)
 *   w2  store-store fence                           r2  load bytes of the page
 *   w3  change the page                             r3  load-load fence
 *   w4  published = v + 1 (release), once per entry r4  accept the bytes if stamp[page] &lt;= v
 * </pre>
 *
 * <p>Because of w4 and r1, a reader sees every change up to v. If r2 saw any store from a later w3, then w2 and r3 guarantee that r4 sees the
 * matching w1, and the reader rejects the bytes. All accepted bytes, across any number of pages, therefore belong to version v, and a partially
 * applied log entry is never visible.
 *
 * <p>The argument does not rely on x86 store ordering: on aarch64, w2 is at least {@code dmb ishst} and r3 is {@code dmb ishld}. Both fences also
 * prevent the compiler from reordering the plain page accesses across them.
 *
 * <p>A page is stamped when it is allocated or modified in place. It has a stamp of its own, and one that it shares with other pages in
 * a table that fits the processor's cache. The writer stores both in w1, so either is enough for r4. A reader looks at the page's own only if the
 * shared one is too new, and so never retries because another page changed.
 *
 * <p>Owned by the writer thread, except for the methods that state otherwise.
 *
 * @hidden
 */
public final class PageVersions {
    /** The version that a closed arena publishes. Every read at this version fails validation. */
    public static final long CLOSED = -1;

    private static final int STAMP_COUNT = 1 << 13;
    /** The number of unused array elements on each side of the published version, to prevent false sharing. */
    private static final int PADDING = 16;
    private static final int PUBLISHED = STAMP_COUNT + PADDING;
    private static final int BLOCK_SHIFT = 9;
    private static final int BLOCK_MASK = (1 << BLOCK_SHIFT) - 1;
    /** The stamp of a closed arena's pages, and of unknown ones. */
    private static final long INVALID = Long.MAX_VALUE;
    private static final long NOT_FROZEN = Long.MIN_VALUE;
    private static final long CELLS_OFFSET = UnsafeApi.arrayBaseOffset(long[].class);

    private final long[] cells = new long[PUBLISHED + PADDING];
    /** The pages' own stamps. A block exists before any of its pages is allocated, and never moves. */
    private volatile long[][] blocks = new long[1][];
    private int blockCount;
    /** The published version while a long entry is applied to copies of its pages. */
    private volatile long frozenVersion = NOT_FROZEN;
    /** A hint that readers set and the writer clears. Losing an update affects only who waits. */
    private volatile boolean hasMetReader;

    /**
     * Starts tracking an arena's page modifications. Must be called between changes.
     *
     * @param version the non-negative version to assign to the arena's current content.
     */
    public PageVersions(final PageArena arena, final long version) {
        cells[PUBLISHED] = version;
        arena.trackVersions(this);
    }

    /** Gives a stamp of its own to each page whose id is less than {@code pageCount}. */
    void cover(final int pageCount) {
        for (; (long)blockCount << BLOCK_SHIFT < pageCount; blockCount++) {
            final long[][] grown = blockCount == blocks.length ? Arrays.copyOf(blocks, 2 * blockCount) : blocks;
            grown[blockCount] = new long[BLOCK_MASK + 1];
            blocks = grown;
        }
    }

    /** Atomically makes all changes since the previous call visible to readers. The version must be greater than the previous one. */
    public void publish(final long version) {
        UnsafeApi.putLongRelease(cells, offset(PUBLISHED), version);
    }

    /** Lets readers of the published version use its roots although they move. Call it between changes. */
    public void beginFrozen() {
        frozenVersion = cells[PUBLISHED];
    }

    /** Ends {@link #beginFrozen}. Call it before anything of the next version is published. */
    public void endFrozen() {
        frozenVersion = NOT_FROZEN;
    }

    /** Returns true if a version is frozen and is still the latest. May be called from any thread. */
    public boolean isFrozenAt(final long version) {
        onReaderMet();
        return frozenVersion == version;
    }

    /** Returns true if a reader has found a changed page, or has asked for a frozen version, since the last call. */
    public boolean pollReaderMet() {
        final boolean isMet = hasMetReader;
        if (isMet) {
            hasMetReader = false;
        }
        return isMet;
    }

    private void onReaderMet() {
        if (!hasMetReader) {
            hasMetReader = true;
        }
    }

    /** Returns the latest published version, at which a read should start, or {@link #CLOSED}. May be called from any thread. */
    public long published() {
        return UnsafeApi.getLongAcquire(cells, offset(PUBLISHED));
    }

    long pending() {
        return cells[PUBLISHED] + 1;
    }

    void beforeChange(final int pageId) {
        stamp(pageId, pending());
        stampOwn(pageId, pending());
        VarHandle.storeStoreFence();
    }

    /**
     * Stamps a page whose content may be discarded. Between changes, the page is not part of the published version, so it is stamped with that
     * version and only older readers retry. Using the next version would make readers retry until another change is published, which may not happen
     * soon.
     */
    void beforeFree(final int pageId, final boolean isBetweenChanges) {
        final long version = isBetweenChanges ? cells[PUBLISHED] : pending();
        stamp(pageId, Math.max(cells[pageId & STAMP_COUNT - 1], version));
        stampOwn(pageId, Math.max(ownStamp(pageId), version));
        VarHandle.storeStoreFence();
    }

    private void stamp(final int pageId, final long version) {
        UnsafeApi.putLongOpaque(cells, offset(pageId & STAMP_COUNT - 1), version);
    }

    private void stampOwn(final int pageId, final long version) {
        UnsafeApi.putLongOpaque(Objects.requireNonNull(blocks[pageId >>> BLOCK_SHIFT]), offset(pageId & BLOCK_MASK), version);
    }

    private long ownStamp(final int pageId) {
        final long[][] all = blocks;
        final long[] block = pageId >>> BLOCK_SHIFT < all.length ? all[pageId >>> BLOCK_SHIFT] : null;
        return block == null ? INVALID : UnsafeApi.getLongOpaque(block, offset(pageId & BLOCK_MASK));
    }

    /**
     * Validates a read: returns true if the bytes that the caller has already loaded from the page belong to {@code version}. May be called from any
     * thread.
     */
    boolean isUnchanged(final int pageId, final long version) {
        VarHandle.loadLoadFence();
        final long shared = UnsafeApi.getLongOpaque(cells, offset(pageId & STAMP_COUNT - 1));
        if (shared <= version) {
            return true;
        }
        onReaderMet();
        return shared != INVALID && ownStamp(pageId) <= version;
    }

    /** Invalidates all current and future reads, because releasing the arena's memory zeroes every page. */
    void close() {
        for (int i = 0; i < STAMP_COUNT; i++) {
            stamp(i, INVALID);
        }
        UnsafeApi.putLongVolatile(cells, offset(PUBLISHED), CLOSED);
    }

    private static long offset(final int cell) {
        return CELLS_OFFSET + (long)cell * Long.BYTES;
    }
}
