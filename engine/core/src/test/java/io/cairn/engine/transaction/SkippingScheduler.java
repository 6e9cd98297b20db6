package io.cairn.engine.transaction;

import io.cairn.engine.transaction.port.Scheduler;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/** A clock for a single thread, on which every wait at once lasts its whole timeout. */
final class SkippingScheduler implements Scheduler {
    int yieldCount;

    private long nowNs;

    @Override
    public long nanoTime() {
        return nowNs;
    }

    @Override
    public long randomLong(final long bound) {
        return 0;
    }

    @Override
    public void park(final long timeoutNs) {
        nowNs += Math.max(0, timeoutNs);
    }

    @Override
    public void yieldThread() {
        yieldCount++;
    }

    @Override
    public void await(final Lock lock, final Condition condition, final long timeoutNs) {
        park(timeoutNs);
    }

    @Override
    public void signal(final Condition condition) {
        // Nobody else waits.
    }

    @Override
    public void await(final CountDownLatch latch, final long timeoutNs) {
        park(latch.getCount() == 0 ? 0 : timeoutNs);
    }

    @Override
    public void completeAfter(final CompletableFuture<Void> future, final long delayNs) {
        throw new UnsupportedOperationException();
    }
}
