package io.cairn.fsm.page;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.Arrays;

/**
 * What is remembered about pages beside them, so that it is known without reading them: the epochs in which a page was written and left the state,
 * and for one that is not live a link to the next page of its list. A page is on one list at a time. Owner: the writer thread. Grows by extents.
 */
final class PageLists {
    private static final long ALIVE = Long.MAX_VALUE;
    private static final VarHandle EPOCH = MethodHandles.arrayElementVarHandle(long[].class);

    private final int extentShift;
    private final int extentMask;
    private int[][] links = new int[1][];
    /** Birth and death of each page, side by side. */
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

    long birth(final int pageId) {
        return lifetimes[pageId >>> extentShift][2 * (pageId & extentMask)];
    }

    long death(final int pageId) {
        return lifetimes[pageId >>> extentShift][2 * (pageId & extentMask) + 1];
    }

    void born(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        EPOCH.setOpaque(extent, 2 * (pageId & extentMask), epoch);
        EPOCH.setRelease(extent, 2 * (pageId & extentMask) + 1, ALIVE);
    }

    /** As {@link #born}, while no other thread knows the arena. */
    void restored(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        extent[2 * (pageId & extentMask)] = epoch;
        extent[2 * (pageId & extentMask) + 1] = ALIVE;
    }

    void died(final int pageId, final long epoch) {
        EPOCH.setRelease(lifetimes[pageId >>> extentShift], 2 * (pageId & extentMask) + 1, epoch);
    }

    /**
     * Any thread that pins the root of the epoch. Its pages keep their birth, and die later if at all. Any other page may be reused meanwhile:
     * its new birth is stored before its new death and loaded after it, so the two never make a lifetime that includes the epoch.
     */
    boolean isAlive(final int pageId, final long epoch) {
        final long[] extent = lifetimes[pageId >>> extentShift];
        final int at = 2 * (pageId & extentMask);
        return (long)EPOCH.getAcquire(extent, at + 1) > epoch && (long)EPOCH.getOpaque(extent, at) <= epoch;
    }
}
