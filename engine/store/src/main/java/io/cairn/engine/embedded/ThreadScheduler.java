package io.cairn.engine.embedded;

import io.cairn.engine.transaction.port.Scheduler;
import io.cairn.threads.SharedTask;
import io.cairn.threads.TaskSchedule;
import io.cairn.threads.Threads;

import java.security.SecureRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.Future;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.LockSupport;

/** Gives transactions the system's clock and threads. */
final class ThreadScheduler implements Scheduler {
    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long randomLong(final long bound) {
        return ThreadLocalRandom.current().nextLong(bound);
    }

    @Override
    public long secretLong() {
        return Secret.VALUE ^ ThreadLocalRandom.current().nextLong();
    }

    /** Loaded by the first transaction that needs it. A secure number for each would cost as much as a commit. */
    private static final class Secret {
        private static final long VALUE = new SecureRandom().nextLong();
    }

    @Override
    public void park(final long timeoutNs) {
        LockSupport.parkNanos(this, timeoutNs);
    }

    @Override
    public void yieldThread() {
        Thread.yield();
    }

    @Override
    public void await(final Lock lock, final Condition condition, final long timeoutNs) throws InterruptedException {
        condition.awaitNanos(timeoutNs);
    }

    @Override
    public void signal(final Condition condition) {
        condition.signal();
    }

    @Override
    public void await(final CountDownLatch latch, final long timeoutNs) throws InterruptedException {
        latch.await(timeoutNs, TimeUnit.NANOSECONDS);
    }

    @Override
    public void completeAfter(final CompletableFuture<Void> future, final long delayNs) {
        final Future<?> timer = TaskSchedule.TIMEOUTS.schedule(() -> completeAside(future), delayNs);
        future.whenComplete((result, failure) -> timer.cancel(false));
    }

    /** The future's stages may wait for their store, which must not delay the timeouts of others. */
    private static void completeAside(final CompletableFuture<Void> future) {
        try {
            SharedTask.runOnce("cairn-timeouts", () -> future.complete(null), Threads::reportUncaught);
        } catch (final OutOfMemoryError fullHeap) {
            future.complete(null);
        }
    }
}
