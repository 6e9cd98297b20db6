package io.cairn.bench.process;

import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/** Starts threads and waits. */
public final class Threads {
    private Threads() {
    }

    public static Thread startDaemon(final String name, final Runnable task) {
        final Thread thread = new Thread(task, name);
        thread.setDaemon(true);
        thread.start();
        return thread;
    }

    /** Waits for a thread that has been told to end. Throws if the caller is interrupted, or if the thread outlives the timeout. */
    public static void join(final Thread thread, final long timeoutNs) {
        try {
            TimeUnit.NANOSECONDS.timedJoin(thread, timeoutNs);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("interrupted while waiting for the thread " + thread.getName(), ex);
        }
        if (thread.isAlive()) {
            throw new IllegalStateException(thread.getName() + " hangs: " + List.of(thread.getStackTrace()));
        }
    }

    /** Checks the condition, sleeping for {@code pollNs} in between, until it holds. Returns false if the timeout elapses first. */
    public static boolean await(final long timeoutNs, final long pollNs, final BooleanSupplier condition) {
        return await(timeoutNs, () -> LockSupport.parkNanos(pollNs), condition);
    }

    /** Runs a duty cycle until the condition holds. Returns false if the timeout elapses first. */
    public static boolean await(final long timeoutNs, final Runnable cycle, final BooleanSupplier condition) {
        final long startNs = System.nanoTime();
        while (!condition.getAsBoolean()) {
            if (System.nanoTime() - startNs >= timeoutNs) {
                return false;
            }
            cycle.run();
        }
        return true;
    }

    /** Sleeps for the whole duration, even if the thread is woken. */
    public static void sleep(final long durationNs) {
        final long endNs = System.nanoTime() + durationNs;
        await(durationNs, () -> LockSupport.parkNanos(endNs - System.nanoTime()), () -> false);
    }
}
