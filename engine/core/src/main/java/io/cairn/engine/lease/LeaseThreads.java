package io.cairn.engine.lease;

import io.cairn.engine.lease.port.Scheduler;
import io.cairn.threads.Threads;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/**
 * The real clocks and threads. Sending can block on a busy engine, which is when a warning is due, and a listener can block at any time. So each has
 * a thread, which starts with its first task. Tasks are discarded once this is closed. Thread-safe.
 */
final class LeaseThreads implements Scheduler, AutoCloseable {
    private static final long STOP_WAIT_MS = 1_000;

    private final SecureRandom random = new SecureRandom();
    private final ScheduledThreadPoolExecutor sender = executor("cairn-lease-renewals");
    private final ScheduledThreadPoolExecutor reporter = executor("cairn-lease-states");

    private static ScheduledThreadPoolExecutor executor(final String name) {
        final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1, task -> Threads.daemon(task, name), new ThreadPoolExecutor.DiscardPolicy());
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long epochMicros() {
        return ChronoUnit.MICROS.between(Instant.EPOCH, Instant.now());
    }

    @Override
    public long randomLong() {
        return random.nextLong();
    }

    @Override
    public void park(final long timeoutNs) {
        LockSupport.parkNanos(timeoutNs);
    }

    @Override
    public Runnable start(final Runnable task, final String name) {
        final Thread thread = Threads.daemon(task, name);
        thread.start();
        return () -> {
            if (Thread.currentThread() != thread) {
                thread.interrupt();
                Threads.join(thread, STOP_WAIT_MS);
            }
        };
    }

    @Override
    public Future<?> send(final Runnable task, final long delayNs) {
        return schedule(sender, task, delayNs);
    }

    @Override
    public Future<?> report(final Runnable task, final long delayNs) {
        return schedule(reporter, task, delayNs);
    }

    /** The thread starts first. Otherwise a task whose caller was told that no thread can start would stay queued, and run later. */
    private static Future<?> schedule(final ScheduledThreadPoolExecutor executor, final Runnable task, final long delayNs) {
        executor.prestartCoreThread();
        return executor.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        sender.shutdown();
        reporter.shutdown();
    }
}
