package io.cairn.snapshot.cache;

/**
 * One {@link FramePool}'s part of a {@link FrameBudget}: how much the pool is used, and what it asks for and gets. All sizes are in bytes. Guarded by
 * the budget's lock, except where noted.
 */
public final class CacheShare {
    /** The weight of an idle pool; that of a busy one is 1. */
    private static final double WEIGHT_MIN = 1e-4;
    /** After this many trims in a row that freed nothing, a read is taken to be stuck on the pool's disk. */
    private static final int FAILED_TRIMS_MAX = 16;

    final FramePool pool;
    final FrameBudget budget;
    /** The size that the pool keeps whatever the others do; 0 if it shares. */
    volatile long ownBytes;
    private volatile Runnable onSnapshotNeeded = () -> { };

    /** The inputs and the results of a {@link BudgetSplit}. */
    double weight;
    long demandBytes;
    long lockedBytes;
    long grantedBytes;
    boolean isOverdrawn;
    /** What the pool would get with the weight of a busy one, out of what the others can give up. Any thread may read it. */
    volatile long partIfBusyBytes;

    /** The frames taken or changed, and the operations lately. Both are halved at the end of each period. */
    long takenBytes;
    private long operationBytes;
    /** The pool's counts when they were last read. The pool reads the first without the lock. */
    private volatile long takenFrames;
    private long operations;
    /** Written by whichever thread trims; a lost update only delays the verdict. */
    private volatile int failedTrims;

    CacheShare(final FramePool pool, final FrameBudget budget) {
        this.pool = pool;
        this.budget = budget;
    }

    /** Sets the size that the pool keeps whatever the others do, or 0 to share. Thread-safe, like the other public methods. */
    public void ownBytes(final long value) {
        if (value != ownBytes) {
            ownBytes = value;
            budget.update(this);
        }
    }

    /** Sets what to call when the pool has lost capacity and needs a snapshot. It runs under the budget's lock, so it must only signal. */
    public void onSnapshotNeeded(final Runnable listener) {
        onSnapshotNeeded = listener;
    }

    /** Returns true if the pool's capacity depends on how other pools are used. */
    public boolean isContested() {
        return ownBytes == 0 && budget.isShared();
    }

    /** Returns the pool's capacity, or the one that it would get if it became busy, whichever is larger. */
    public long assuredBytes() {
        return Math.max(pool.capacityBytes(), isContested() ? partIfBusyBytes : 0);
    }

    /** Returns the capacity that the pool has if no other is open. */
    public long bytesMax() {
        return ownBytes != 0 ? ownBytes : budget.totalBytes();
    }

    public int otherCount() {
        return Math.max(0, budget.cacheCount() - 1);
    }

    /** Returns the number of page ids in the arenas of the budget's other pools. */
    public long otherPages() {
        return otherCount() == 0 ? 0 : Math.max(0, budget.tablePages.get() - pool.tablePages.get());
    }

    /** Returns true if the pool has taken a step of frames since the budget last looked. Needs no lock. */
    boolean isRebalanceDue(final long poolTakenFrames) {
        return (poolTakenFrames - takenFrames) * pool.pageSize >= budget.stepBytes();
    }

    /** Returns how much the pool has taken since the last call. */
    long countTaken() {
        final long frames = pool.takenFrames();
        final long bytes = Math.max(0, frames - takenFrames) * pool.pageSize;
        takenFrames = frames;
        takenBytes += bytes;
        return bytes;
    }

    /** Ages the use. An operation counts as one page, so a pool whose reads all hit is busy too. */
    void endPeriod(final long periodBytes) {
        final long count = pool.guardCount();
        operationBytes = Math.min(periodBytes / 8, operationBytes / 2 + Math.max(0, count - operations) * pool.pageSize);
        operations = count;
        takenBytes /= 2;
    }

    /**
     * Reads what the pool needs. All busy pools weigh the same, because one that misses does fewer operations than one that hits. Changed pages
     * count three times, so that a pool which gets its demand needs no snapshot for them.
     */
    void measure(final long periodBytes, final long stepBytes) {
        final long mappedBytes = pool.mappedFrames() * pool.pageSize;
        final long unevictableBytes = pool.unevictableFrames() * pool.pageSize;
        weight = WEIGHT_MIN + Math.min(1, 16.0 * (takenBytes + operationBytes) / periodBytes);
        demandBytes = mappedBytes + mappedBytes / 8 + 2 * unevictableBytes + takenBytes + 2 * stepBytes;
        lockedBytes = failedTrims >= FAILED_TRIMS_MAX ? pool.residentBytes() : unevictableBytes;
        isOverdrawn = false;
    }

    /** Sets the pool's capacity. A small raise is skipped, so that a steady load does not move memory back and forth. */
    void apply(final long bytes) {
        final long before = pool.capacityBytes();
        if (bytes < before || bytes > before + before / 32) {
            pool.capacityBytes(bytes);
        }
        if (pool.capacityBytes() < before && pool.needsSnapshot()) {
            onSnapshotNeeded.run();
        }
    }

    /** Gives some of the memory beyond the capacity back, and returns how much. Called without the lock, by another pool's thread. */
    long trim(final long stepBytes) {
        final long bytes = pool.excessFrames() * pool.pageSize < stepBytes / 4 ? -1 : pool.trim() * (long)pool.pageSize;
        final int failed = bytes == 0 && pool.hasFramesInGrace() ? Math.min(FAILED_TRIMS_MAX, failedTrims + 1) : 0;
        if (failed != failedTrims) {
            failedTrims = failed;
        }
        return Math.max(0, bytes);
    }
}
