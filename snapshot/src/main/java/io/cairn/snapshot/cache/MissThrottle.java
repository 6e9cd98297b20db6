package io.cairn.snapshot.cache;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Delays new operations while their misses would take the cache beyond its capacity.
 * <p>
 * A thread that is descheduled inside a guard keeps all frames that are evicted meanwhile from being reused. A virtual thread that blocks on a
 * monitor during a miss is descheduled until every other runnable one has had its turn, and each of those may block there too. So operations wait,
 * before they open a guard, while the pool is short of frames or many virtual threads are in a miss. Operations that have begun never wait, which
 * lets their guards end.
 * <p>
 * One waiter polls, and the others queue for the monitor of this object. Unlike a lock of {@code java.util.concurrent}, a monitor is released even by
 * a thread whose stack overflows. Any thread.
 */
final class MissThrottle {
    /** Longer than a virtual thread waits for its turn on a busy host. Then the cache grows, so that one stalled read cannot stop all others. */
    static final long STALL_NS = TimeUnit.SECONDS.toNanos(5);

    /** A file read occupies the carrier thread, so more virtual threads than carriers gain nothing by being in a miss. */
    private static final int VIRTUAL_MISSES_MAX = Math.max(32, 2 * Runtime.getRuntime().availableProcessors());
    private static final long PAUSE_MIN_NS = TimeUnit.MICROSECONDS.toNanos(20);
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long NO_PHASE = Long.MIN_VALUE;

    private final GracePeriods grace;
    private final BooleanSupplier tryReclaim;
    private final long stallNs;
    private final AtomicInteger virtualMisses = new AtomicInteger();
    /** Read by every operation, so written only when it changes. Set by a miss and cleared by the waiter; the next miss repairs a lost update. */
    private volatile boolean isEngaged;
    /** The grace period that a waiter gave up on. Nobody waits until it has ended. */
    private volatile long stalledPhase = NO_PHASE;

    /** @param tryReclaim frees the frames whose grace period is over, and tells whether the pool has enough now. */
    MissThrottle(final GracePeriods grace, final BooleanSupplier tryReclaim, final long stallNs) {
        this.grace = grace;
        this.tryReclaim = tryReclaim;
        this.stallNs = stallNs;
    }

    void engage() {
        if (!isEngaged) {
            isEngaged = true;
        }
    }

    boolean isEngaged() {
        return isEngaged;
    }

    void beginVirtualMiss() {
        if (virtualMisses.incrementAndGet() > VIRTUAL_MISSES_MAX) {
            engage();
        }
    }

    void endVirtualMiss() {
        virtualMisses.decrementAndGet();
    }

    /** Outside any guard. An interrupt does not end the wait, and stays set. */
    void await() {
        if (isWaitUseful()) {
            synchronized (this) {
                poll();
            }
        }
    }

    private boolean isWaitUseful() {
        return isEngaged && stalledPhase != grace.phase();
    }

    private void poll() {
        final long startNs = System.nanoTime();
        boolean isInterrupted = false;
        for (long pauseNs = PAUSE_MIN_NS; isWaitUseful(); pauseNs = Math.min(2 * pauseNs, PAUSE_MAX_NS)) {
            if (virtualMisses.get() <= VIRTUAL_MISSES_MAX && tryReclaim.getAsBoolean()) {
                isEngaged = false;
                break;
            }
            if (System.nanoTime() - startNs >= stallNs) {
                stalledPhase = grace.phase();
                break;
            }
            isInterrupted |= Thread.interrupted();
            LockSupport.parkNanos(this, pauseNs);
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
