package io.cairn.engine.lease;

import io.cairn.engine.lease.port.Scheduler;
import io.cairn.threads.SharedTask;
import io.cairn.threads.TaskSchedule;
import io.cairn.threads.Threads;

import java.security.SecureRandom;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.concurrent.Future;
import java.util.concurrent.locks.LockSupport;

/**
 * The real clocks and threads. Sending can block on a busy engine, which is when a warning is due, and a listener can block at any time. So each has
 * its own {@link TaskSchedule}. Tasks are discarded once this is closed. Thread-safe.
 */
final class LeaseThreads implements Scheduler, AutoCloseable {
    private static final long STOP_WAIT_MS = 1_000;

    private final SecureRandom random = new SecureRandom();
    private final TaskSchedule sender = newSchedule("cairn-lease-renewals");
    private final TaskSchedule reporter = newSchedule("cairn-lease-states");

    private static TaskSchedule newSchedule(final String name) {
        return new TaskSchedule(name, SharedTask.Kind.APPLICATION, Thread.currentThread().getContextClassLoader());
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
        return sender.schedule(task, delayNs);
    }

    @Override
    public Future<?> report(final Runnable task, final long delayNs) {
        return reporter.schedule(task, delayNs);
    }

    @Override
    public void close() {
        sender.close();
        reporter.close();
    }
}
