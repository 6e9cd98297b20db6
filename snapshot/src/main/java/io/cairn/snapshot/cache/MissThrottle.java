package io.cairn.snapshot.cache;

import io.cairn.threads.Threads;
import io.cairn.threads.VirtualThreads;

import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * Delays new operations while their cache misses would push the cache beyond its capacity.
 *
 * <p>A thread that is descheduled while holding a read guard prevents the reuse of all frames evicted in the meantime. Operations therefore wait,
 * before opening a guard, while the pool is short of frames. Operations that have started never wait, and a virtual thread keeps its carrier during a
 * miss, so their guards always close.
 *
 * <p>One waiter polls, and the others queue on this object's monitor. Unlike a {@code java.util.concurrent} lock, a monitor is released even if the
 * thread's stack overflows. Thread-safe.
 *
 * <p>The pool is short while three quarters of its reserve are in a grace period. The reserve is a sixteenth of the cache, at most 8,192 pages.
 * Application reads and Kafka Streams stores then wait, and a virtual thread keeps its carrier meanwhile. The Applier and the allocation-free client
 * never wait.
 */
final class MissThrottle {
    /** The maximum wait. After it the cache grows instead, so that one stalled read cannot block all others. */
    static final long STALL_NS = TimeUnit.SECONDS.toNanos(5);

    private static final long PAUSE_MIN_NS = TimeUnit.MICROSECONDS.toNanos(20);
    private static final long PAUSE_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);
    private static final long NO_PHASE = Long.MIN_VALUE;

    private final GracePeriods grace;
    private final BooleanSupplier tryReclaim;
    private final long stallNs;
    private final Runnable polling = this::poll;
    /**
     * True while new operations must wait. Every operation reads it, so it is written only when it changes. A miss sets it and the waiter clears it;
     * the next miss repairs a lost update.
     */
    private volatile boolean isEngaged;
    /** The grace period during which a waiter timed out. Throttling is off until that period ends. */
    private volatile long stalledPhase = NO_PHASE;

    /** @param tryReclaim frees the frames whose grace period has ended, and returns true if the pool now has enough. */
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

    /** Blocks while the throttle is engaged. The caller must not hold a read guard. An interrupt does not end the wait, but its flag is preserved. */
    void await() {
        if (isWaitUseful()) {
            VirtualThreads.runPinned(polling);
        }
    }

    private boolean isWaitUseful() {
        return isEngaged && stalledPhase != grace.phase();
    }

    private synchronized void poll() {
        final long startNs = System.nanoTime();
        boolean isInterrupted = false;
        for (long pauseNs = PAUSE_MIN_NS; isWaitUseful(); pauseNs = Math.min(2 * pauseNs, PAUSE_MAX_NS)) {
            if (tryReclaim.getAsBoolean()) {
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
        Threads.keepInterrupt(isInterrupted);
    }
}
