package io.cairn.snapshot.cache;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The memory that the page caches of a process may take together. Each cache keeps its own {@link FramePool}, with its own locks and grace periods,
 * so a store that is stuck blocks no other. The budget only sets their capacities. A pool belongs to it while it has an open arena.
 *
 * <p>It has no thread and no clock. Whenever a pool has taken a step of frames, that thread divides the budget again ({@link BudgetSplit}), and
 * gives back memory of the pools that exceed their new capacity. So memory moves as fast as it is taken, also from a store that sleeps or has no
 * thread. Use ages by periods, in each of which the pools take a sixteenth of the budget. A pool that is alone never calls the budget.
 *
 * <p>Thread-safe. Its lock is never held together with a pool's, nor during I/O.
 */
public final class FrameBudget {
    private static final int PERIODS = 16;
    private static final long STEP_BYTES_MIN = 64L << 10;
    private static final long STEP_BYTES_MAX = 1L << 20;
    /** The capacity that a pool has in any case is a sixteenth of an equal part, within these bounds. */
    private static final long FLOOR_BYTES_MIN = 256L << 10;
    private static final long FLOOR_BYTES_MAX = 8L << 20;
    private static final int FLOOR_PAGES_MIN = 32;
    /** The pools that share get this much even if the others' own sizes exceed the budget. */
    private static final long SHARED_BYTES_MIN = 16L << 20;
    private static final int TRIMS_MAX = 8;

    /** The page ids of all arenas, whose tables are on the heap. */
    final AtomicLong tablePages = new AtomicLong();

    private final List<CacheShare> members = new ArrayList<>();
    /** The members without an own size. Replaced, never changed. */
    private volatile CacheShare[] sharing = new CacheShare[0];
    private volatile int memberCount;
    private volatile long totalBytes;
    private volatile long sharedBytes;
    private volatile long floorBytes;
    private volatile long stepBytes = Long.MAX_VALUE;
    private long periodTakenBytes;
    /** Where the search for a pool to trim goes on. Not guarded, because any value will do. */
    private int trimHand;

    public FrameBudget(final long bytes) {
        totalBytes = bytes;
    }

    public synchronized void resize(final long bytes) {
        if (bytes != totalBytes) {
            totalBytes = bytes;
            onMembersChanged();
        }
    }

    public long totalBytes() {
        return totalBytes;
    }

    /** Returns the number of caches with an open arena. */
    public int cacheCount() {
        return memberCount;
    }

    public synchronized long usedBytes() {
        long bytes = 0;
        for (int i = 0; i < members.size(); i++) {
            bytes += members.get(i).pool.residentBytes();
        }
        return bytes;
    }

    /** Returns at least how large the states of several caches are together, or 0 if there is only one. */
    public synchronized long severalStatesBytes() {
        long bytes = 0;
        for (int i = 0; i < members.size() && members.size() > 1; i++) {
            final FramePool pool = members.get(i).pool;
            bytes += Math.max(0, pool.tablePages.get() - CachedPages.EXTENT_PAGES) * pool.pageSize;
        }
        return bytes;
    }

    long stepBytes() {
        return stepBytes;
    }

    /** Returns what a pool may load without taking memory from another. */
    long unusedBytes(final FramePool pool) {
        return memberCount < 2 ? Long.MAX_VALUE : Math.max(totalBytes - totalBytes / PERIODS - usedBytes(), floorBytes - pool.residentBytes());
    }

    /** Adds or removes the pool, according to whether it has an arena now, and takes note of its own size. */
    synchronized void update(final CacheShare share) {
        members.remove(share);
        if (share.pool.hasArenas()) {
            members.add(share);
        }
        onMembersChanged();
    }

    private void onMembersChanged() {
        final List<CacheShare> others = new ArrayList<>();
        long leftBytes = totalBytes;
        for (final CacheShare member : members) {
            if (member.ownBytes == 0) {
                others.add(member);
            } else {
                leftBytes -= member.ownBytes;
                member.pool.capacityBytes(member.ownBytes);
            }
        }
        sharing = others.toArray(new CacheShare[0]);
        memberCount = members.size();
        sharedBytes = Math.max(leftBytes, Math.min(totalBytes, SHARED_BYTES_MIN));
        final long partBytes = sharedBytes / Math.max(1, others.size());
        floorBytes = Math.max(FLOOR_BYTES_MIN, Math.min(FLOOR_BYTES_MAX, partBytes / 16));
        stepBytes = members.size() < 2 || others.isEmpty() ? Long.MAX_VALUE : Math.max(STEP_BYTES_MIN, Math.min(STEP_BYTES_MAX, partBytes / 32));
        divide();
    }

    /** Called by a thread that is about to take a frame or has changed a page, and holds no pool's lock. */
    void rebalance(final CacheShare caller) {
        synchronized (this) {
            periodTakenBytes += caller.countTaken();
            divide();
        }
        try {
            trimSome();
        } catch (final OutOfMemoryError ex) {
            // A full heap must not fail the caller for another pool's sake. The next step tries again.
        }
    }

    /** Releases about two steps, so that the pools shrink faster than the caller grows. */
    private void trimSome() {
        final CacheShare[] shares = sharing;
        final long step = Math.min(stepBytes, STEP_BYTES_MAX);
        long trimmedBytes = 0;
        for (int i = 0, trims = 0; i < shares.length && trims < TRIMS_MAX && trimmedBytes < 2 * step; i++) {
            final long bytes = shares[Math.floorMod(trimHand++, shares.length)].trim(step);
            trimmedBytes += bytes;
            trims += bytes > 0 ? 1 : 0;
        }
    }

    private void divide() {
        final CacheShare[] shares = sharing;
        if (shares.length == 1) {
            shares[0].apply(sharedBytes);
            shares[0].pool.capacityBytes(sharedBytes);
        } else if (shares.length > 1) {
            measure(shares);
            BudgetSplit.divide(shares, sharedBytes, floorBytes);
            for (final CacheShare share : shares) {
                share.apply(Math.max(share.grantedBytes, Math.max(floorBytes, (long)FLOOR_PAGES_MIN * share.pool.pageSize)));
            }
        }
    }

    private void measure(final CacheShare[] shares) {
        final long periodBytes = Math.max(1, sharedBytes / PERIODS);
        final boolean isPeriodOver = periodTakenBytes >= periodBytes;
        periodTakenBytes = isPeriodOver ? 0 : periodTakenBytes;
        for (final CacheShare share : shares) {
            if (isPeriodOver) {
                share.endPeriod(periodBytes);
            }
            share.measure(periodBytes, stepBytes);
        }
    }

    /** Returns true if a pool without an own size has company. */
    boolean isShared() {
        return sharing.length > 1;
    }
}
