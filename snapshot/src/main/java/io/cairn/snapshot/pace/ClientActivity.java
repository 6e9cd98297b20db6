package io.cairn.snapshot.pace;

import io.cairn.wal.io.IoBudget;

import java.util.function.LongSupplier;

/**
 * Tells work that a caller waits for whether its rate limit protects anybody. A node counts as idle until its clients are seen to work, and again
 * once they have paused for as long as an {@link IoBudget} requires. The clients pay nothing for this, because the work polls a counter between its
 * slices. So a client that starts meets at most one slice without the limit. Not thread-safe.
 */
public final class ClientActivity {
    /** The count while work is in progress, or cannot be observed. */
    public static final long BUSY = -1;

    private final LongSupplier workCount;
    private final IoBudget budget = new IoBudget();
    /** The count at the last poll, if there was one. */
    private long lastCount;
    private boolean hasPolled;

    /** @param workCount returns a number that changes whenever clients have worked, or {@link #BUSY}. */
    public ClientActivity(final LongSupplier workCount) {
        this.workCount = workCount;
    }

    /** Returns an activity that is never idle, for a limit that always applies. */
    public static ClientActivity alwaysBusy() {
        return new ClientActivity(() -> BUSY);
    }

    /** Polls the counter, and returns true if no poll has found work lately. */
    public boolean isIdle(final long nowNs) {
        final long count = workCount.getAsLong();
        if (count == BUSY || hasPolled && count != lastCount) {
            budget.onForegroundIo(nowNs);
        }
        lastCount = count;
        hasPolled = true;
        return !budget.isForegroundBusy(nowNs);
    }

    /** Makes the next poll ignore the work that is done until then. */
    public void suspend() {
        hasPolled = false;
    }
}
