package io.cairn.engine.sim;

import io.cairn.engine.transaction.port.Scheduler;

import java.util.HashSet;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/** Lets transactions wait on the virtual time of a {@link SimulatedProcess}, and counts their waits. */
final class VirtualScheduler implements Scheduler {
    long keyWaitCount;
    long chainWaitCount;
    long yieldCount;

    private final SimulatedProcess process;
    private final Set<Condition> signalled = new HashSet<>();

    VirtualScheduler(final SimulatedProcess process) {
        this.process = process;
    }

    @Override
    public long nanoTime() {
        return process.nanoTime();
    }

    @Override
    public long randomLong(final long bound) {
        return Math.floorMod(process.randomLong(), bound);
    }

    @Override
    public void park(final long timeoutNs) {
        process.park(timeoutNs);
    }

    @Override
    public void yieldThread() {
        yieldCount++;
        process.park(0);
    }

    @Override
    public void await(final Lock lock, final Condition condition, final long timeoutNs) {
        keyWaitCount++;
        signalled.remove(condition);
        lock.unlock();
        try {
            process.await(() -> signalled.contains(condition), timeoutNs);
        } finally {
            lock.lock();
        }
    }

    @Override
    public void signal(final Condition condition) {
        signalled.add(condition);
    }

    @Override
    public void await(final CountDownLatch latch, final long timeoutNs) {
        if (latch.getCount() > 0) {
            chainWaitCount++;
            process.await(() -> latch.getCount() == 0, timeoutNs);
        }
    }

    @Override
    public void completeAfter(final CompletableFuture<Void> future, final long delayNs) {
        process.send(() -> future.complete(null), delayNs);
    }
}
