package io.cairn.snapshot.pace;

import io.cairn.wal.io.IoBudget;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongPredicate;

/**
 * Throttles background I/O by a byte rate, by the log's {@link IoBudget}, or by both. An agent polls {@link #allows}; a thread that may block calls
 * {@link #await}. A caller that is up to 2 ms late catches up, but idle time earns no credit, so there are no bursts. A caller that is never idle
 * uses {@link #recordBytesWithCredit} instead. Not thread-safe.
 */
public final class Pacer {
    private static final long LATE_MAX_NS = 2_000_000L;
    /** Covers several of the scheduler's time slices, or a slow fsync. */
    private static final long CREDIT_MAX_NS = 100_000_000L;

    private final long bytesPerSecond;
    private final IoBudget budget;
    private final NanoClock clock;
    private boolean hasRateDeadline;
    private long rateUntilNs;
    private boolean isPausing;
    private long pauseUntilNs;
    private long sliceStartNs;

    /**
     * @param bytesPerSecond the rate limit, or 0 for none.
     * @param budget         the I/O budget to share with the log, or null for none.
     * @param clock          the source of monotonic time.
     */
    public Pacer(final long bytesPerSecond, final IoBudget budget, final NanoClock clock) {
        this.bytesPerSecond = bytesPerSecond;
        this.budget = budget;
        this.clock = clock;
        sliceStartNs = clock.nanoTime();
    }

    /** Returns true if the next slice of work may start. */
    public boolean allows(final long nowNs) {
        return delayNs(nowNs) == 0;
    }

    /** Returns the time until the next slice of work may start, or 0 if it may start now. */
    public long delayNs(final long nowNs) {
        return Math.max(0, Math.max(hasRateDeadline ? rateUntilNs - nowNs : 0, isPausing ? pauseUntilNs - nowNs : 0));
    }

    /** Returns the time at which the rate limit allows more bytes. Meaningful only while it delays the caller. */
    public long nextNs() {
        return rateUntilNs;
    }

    /** Counts bytes against the rate limit. */
    public void recordBytes(final long bytes, final long nowNs) {
        advanceDeadline(bytes, hasRateDeadline && nowNs - rateUntilNs <= LATE_MAX_NS ? rateUntilNs : nowNs);
    }

    /**
     * Like {@link #recordBytes}, but a late caller may make up for up to 0.1 s. On a busy host every wake-up is late, and without that credit the
     * caller would get one slice per wake-up, whatever the rate.
     */
    public void recordBytesWithCredit(final long bytes, final long nowNs) {
        advanceDeadline(bytes, hasRateDeadline ? nowNs - Math.min(nowNs - rateUntilNs, CREDIT_MAX_NS) : nowNs);
    }

    private void advanceDeadline(final long bytes, final long fromNs) {
        if (bytesPerSecond > 0 && bytes > 0) {
            rateUntilNs = fromNs + (long)(bytes * 1e9 / bytesPerSecond);
            hasRateDeadline = true;
        }
    }

    /** Charges the time since {@code startNs} to the I/O budget if {@code work} is positive, and returns {@code work}. */
    public int chargeBudget(final long startNs, final int work) {
        isPausing = budget != null && work > 0;
        if (isPausing) {
            final long endNs = clock.nanoTime();
            pauseUntilNs = endNs + budget.charge(startNs, endNs);
        }
        return work;
    }

    /** Cancels the current delay. */
    public void reset() {
        hasRateDeadline = false;
        isPausing = false;
    }

    /**
     * Accounts for the work since the previous call, and parks until the next slice may start.
     *
     * @param bytes       how many bytes that work read or wrote.
     * @param parkMaxNs   the longest park between two calls of {@code keepWaiting}.
     * @param keepWaiting called with the current time at least once, and after each park. Returning false ends the wait.
     */
    public void await(final long bytes, final long parkMaxNs, final LongPredicate keepWaiting) {
        recordBytesWithCredit(bytes, clock.nanoTime());
        chargeBudget(sliceStartNs, 1);
        long nowNs = clock.nanoTime();
        while (keepWaiting.test(nowNs) && !allows(nowNs)) {
            LockSupport.parkNanos(Math.min(parkMaxNs, delayNs(nowNs)));
            nowNs = clock.nanoTime();
        }
        sliceStartNs = nowNs;
    }
}
