package io.cairn.engine.transaction.port;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.Lock;

/** The only source of time and chance for transactions, and their only way to wait for each other. Any wait may end early. Thread-safe. */
public interface Scheduler {
    long nanoTime();

    /** Returns a number from 0 to below the bound. */
    long randomLong(long bound);

    /** Returns a random number that other programs cannot predict. */
    default long secretLong() {
        return randomLong(Long.MAX_VALUE);
    }

    void park(long timeoutNs);

    /** Lets other threads run, as {@link Thread#yield} does. */
    void yieldThread();

    /** Waits for a {@link #signal}. The caller holds the lock of the condition, which is released meanwhile. */
    void await(Lock lock, Condition condition, long timeoutNs) throws InterruptedException;

    void signal(Condition condition);

    void await(CountDownLatch latch, long timeoutNs) throws InterruptedException;

    /** Completes a future with null after a delay, unless it is complete by then. */
    void completeAfter(CompletableFuture<Void> future, long delayNs);
}
