package io.cairn.engine.pipeline.local;

import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Limits, by number and by bytes, the local writes that no thread waits for: asynchronous ones, and blocking ones that their callers have abandoned.
 * The others are limited by the number of threads. Thread-safe.
 *
 * <p>The limits are {@code client.inflight.max} and {@code ingress.ring.size}. A blocking write waits only if abandoned ones fill the window.
 */
public final class WriteWindow {
    private static final long RETRY_MIN_NS = TimeUnit.MILLISECONDS.toNanos(4);
    private static final long RETRY_MAX_NS = TimeUnit.MILLISECONDS.toNanos(128);
    /** The most asynchronous writes in flight beside blocking ones, each of which waits until all writes ahead of it are applied. */
    private static final int WRITES_BESIDE_BLOCKING_MAX = 2048;

    private final Permits free;
    private final int permitsMax;
    private final int bytesPerPermit;
    /** The permits of abandoned writes. They are taken without waiting, so {@link #free} may be negative. */
    private final AtomicInteger abandoned = new AtomicInteger();
    /** That limit holds for this many more asynchronous writes. Any thread writes it; a lost update only moves the limit's end. */
    private int limitedWrites;

    private static final class Permits extends Semaphore {
        private static final long serialVersionUID = 1;

        Permits(final int count) {
            super(count);
        }

        void overdraw(final int count) {
            reducePermits(count);
        }
    }

    public WriteWindow(final int writesMax, final int bytesMax) {
        permitsMax = writesMax;
        bytesPerPermit = Math.max(1, bytesMax / writesMax);
        free = new Permits(writesMax);
    }

    private int permitsOf(final LocalWrite write) {
        return Math.min(permitsMax, 1 + write.buffer().capacity() / bytesPerPermit);
    }

    /**
     * Waits for room for an asynchronous write, even if interrupted. The wait ends, because the engine finishes every write that it has accepted. It
     * is made of short ones, because a semaphore wakes only its first waiter, which may be a virtual thread that gets no carrier.
     *
     * @return false if the write's deadline has passed first.
     */
    public boolean acquire(final LocalWrite write) {
        final boolean isLimited = limitedWrites > 0;
        if (isLimited) {
            limitedWrites--;
        }
        final int permits = Math.max(permitsOf(write), isLimited ? permitsMax / WRITES_BESIDE_BLOCKING_MAX : 1);
        boolean isAcquired = free.tryAcquire(permits);
        boolean isInterrupted = false;
        if (!isAcquired) {
            write.readerChannel().onBackPressured();
        }
        for (long waitNs = RETRY_MIN_NS; !isAcquired && write.leftNs() > 0; waitNs = Math.min(RETRY_MAX_NS, 2 * waitNs)) {
            try {
                isAcquired = free.tryAcquire(permits, Math.min(waitNs, write.leftNs()), TimeUnit.NANOSECONDS);
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        write.window = this;
        write.permits = isAcquired ? permits : 0;
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        return isAcquired;
    }

    /** Shortens the queue ahead of the blocking writes that follow this one. */
    public void onBlockingWrite() {
        if (limitedWrites != permitsMax) {
            limitedWrites = permitsMax;
        }
    }

    /** Counts an accepted blocking write whose caller has stopped waiting, until it is done. */
    public void abandon(final LocalWrite write) {
        final int permits = permitsOf(write);
        free.overdraw(permits);
        abandoned.getAndAdd(permits);
        write.window = this;
        if (!write.tryAbandon(permits)) {
            releaseAbandoned(permits);
        }
    }

    /** Returns true if blocking writes must wait. Asynchronous writes do not count here, or a flood of them would starve the blocking ones. */
    public boolean isFullOfAbandoned() {
        return abandoned.get() >= permitsMax;
    }

    void releaseAbandoned(final int permits) {
        abandoned.getAndAdd(-permits);
        release(permits);
    }

    void release(final int permits) {
        try {
            free.release(permits);
        } catch (final OutOfMemoryError ex) {
            // Waking a virtual thread allocates. The permits are back, and its wait has a timeout.
        }
    }
}
