package io.cairn.fsm.page;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/**
 * Stores per-page metadata outside the pages, so that it is available without reading them. For each page it records the epoch in which the page was
 * written (birth), the epoch in which it left the state (death), and a link for the free, retired or dropped list. A page is on at most one list at a
 * time. While an overflow page that was written since the restore is on none, its link is the next page of its chain.
 *
 * <p>The arrays grow one extent at a time. Owned by the writer thread.
 */
final class PageLists {
    private static final long ALIVE = Long.MAX_VALUE;
    private static final VarHandle EPOCH = MethodHandles.arrayElementVarHandle(long[].class);

    private final int extentShift;
    private final int extentMask;
    private int[][] links = new int[1][];
    /** One array per extent, which holds each page's birth epoch followed by its death epoch. */
    private volatile long[][] lifetimes = new long[1][];

    PageLists(final int extentShift) {
        this.extentShift = extentShift;
        extentMask = (1 << extentShift) - 1;
    }

    void addExtent(final int extent) {
        if (extent == links.length) {
            links = Arrays.copyOf(links, 2 * extent);
            lifetimes = Arrays.copyOf(lifetimes, 2 * extent);
        }
        links[extent] = new int[extentMask + 1];
        lifetimes[extent] = new long[2 * (extentMask + 1)];
    }

    int link(final int pageId) {
        return links[pageId >>> extentShift][pageId & extentMask];
    }

    void link(final int pageId, final int next) {
        links[pageId >>> extentShift][pageId & extentMask] = next;
    }

    /** Returns the page before a free page on the free list. */
    int backLink(final int pageId) {
        return (int)~deathEpoch(pageId);
    }

    /** Takes the place of a free page's death epoch. No readable root has that page, and {@link #isAlive} agrees because the value is negative. */
    void backLink(final int pageId, final int previous) {
        EPOCH.setRelease(lifetimes[pageId >>> extentShift], 2 * (pageId & extentMask) + 1, ~(long)previous);
    }

    long birthEpoch(final int pageId) {
        return lifetimes[pageId >>> extentShift][2 * (pageId & extentMask)];
    }

    long deathEpoch(final int pageId) {
        return lifetimes[pageId >>> extentShift][2 * (pageId & extentMask) + 1];
    }

    void markAllocated(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        EPOCH.setOpaque(extent, 2 * (pageId & extentMask), epoch);
        EPOCH.setRelease(extent, 2 * (pageId & extentMask) + 1, ALIVE);
    }

    /** Like {@link #markAllocated}, but with plain stores. Used during a restore, before the arena is visible to other threads. */
    void markRestored(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        extent[2 * (pageId & extentMask)] = epoch;
        extent[2 * (pageId & extentMask) + 1] = ALIVE;
    }

    void markRetired(final int pageId, final long epoch) {
        EPOCH.setRelease(lifetimes[pageId >>> extentShift], 2 * (pageId & extentMask) + 1, epoch);
    }

    /**
     * Returns true if a page was live when {@code epoch} was frozen. Any thread that has pinned that epoch's root may call this.
     *
     * <p>The pinned root's pages keep their birth epoch and can only die in a later epoch. Any other page may be reused concurrently. The writer
     * stores its new birth before its new death, and this method loads them in the opposite order, so it never sees a lifetime that wrongly includes
     * {@code epoch}.
     */
    boolean isAlive(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        final int at = 2 * (pageId & extentMask);
        return (long)EPOCH.getAcquire(extent, at + 1) > epoch && (long)EPOCH.getOpaque(extent, at) <= epoch;
    }
}
