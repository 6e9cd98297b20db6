package io.cairn.snapshot.cache;

/**
 * Opens the guards of one arena. The writer keeps one open across the operations of a batch, and renews it between two of them if a grace period is
 * waiting for it. That is also where it spills pages. Any thread may enter and exit.
 */
final class WriterBatch {
    /** The guard value returned inside a batch, followed by the indexes into {@link #batch}, which is padded against false sharing. */
    private static final int BATCH_GUARD = -1;
    private static final int THREAD = 16;
    private static final int DEPTH = 17;
    private static final int OPEN_GUARD = 18;
    private static final int COUNT = 19;

    private final FramePool pool;
    private final PageSpill spill;
    private final long[] batch = new long[COUNT + 16];
    private long lastBatchThreadId;

    WriterBatch(final FramePool pool, final PageSpill spill) {
        this.pool = pool;
        this.spill = spill;
    }

    int enter() {
        final long threadId = threadId();
        if (!isInBatch(threadId)) {
            return pool.grace.enter(threadId);
        }
        if (batch[DEPTH] == 0) {
            spill.spillIfNeeded();
        }
        batch[COUNT]++;
        if (batch[DEPTH]++ == 0 && (batch[OPEN_GUARD] == 0 || pool.grace.isFromPreviousPhase((int)batch[OPEN_GUARD]))) {
            releaseBatchGuard();
            batch[OPEN_GUARD] = pool.grace.enter(threadId);
            batch[COUNT]--;
        }
        return BATCH_GUARD;
    }

    void exit(final int guard) {
        if (guard == BATCH_GUARD) {
            batch[DEPTH]--;
        } else {
            pool.grace.exit(guard);
        }
    }

    void begin() {
        spill.spillIfNeeded();
        final long threadId = threadId();
        if (lastBatchThreadId != threadId) {
            lastBatchThreadId = threadId;
        }
        batch[THREAD] = threadId;
    }

    void end() {
        releaseBatchGuard();
        batch[THREAD] = 0;
        batch[DEPTH] = 0;
        if (batch[COUNT] >= CachedPages.EXTENT_PAGES) {
            pool.batchedGuards.getAndAdd(batch[COUNT]);
            batch[COUNT] = 0;
        }
    }

    boolean isOnThisThread() {
        return isInBatch(threadId());
    }

    private boolean isInBatch(final long threadId) {
        return threadId == lastBatchThreadId && threadId == batch[THREAD];
    }

    private void releaseBatchGuard() {
        if (batch[OPEN_GUARD] != 0) {
            pool.grace.exit((int)batch[OPEN_GUARD]);
            batch[OPEN_GUARD] = 0;
        }
    }

    @SuppressWarnings("deprecation") // Thread.threadId() requires JDK 19.
    static long threadId() {
        return Thread.currentThread().getId();
    }
}
