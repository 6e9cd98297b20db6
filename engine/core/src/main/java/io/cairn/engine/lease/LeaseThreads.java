package io.cairn.engine.lease;

import io.cairn.threads.Threads;

import java.util.concurrent.Future;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * The two threads of {@link Leases}. Sending can block during an outage, which is when a warning is due, and a listener can block at any time. So
 * neither shares a thread with the other. Tasks are discarded once this is closed. Thread-safe.
 */
final class LeaseThreads implements AutoCloseable {
    private final ScheduledThreadPoolExecutor sender = executor("cairn-lease-renewals");
    private final ScheduledThreadPoolExecutor reporter = executor("cairn-lease-states");

    private static ScheduledThreadPoolExecutor executor(final String name) {
        final ScheduledThreadPoolExecutor executor =
            new ScheduledThreadPoolExecutor(1, task -> Threads.daemon(task, name), new ThreadPoolExecutor.DiscardPolicy());
        executor.setRemoveOnCancelPolicy(true);
        executor.setExecuteExistingDelayedTasksAfterShutdownPolicy(false);
        return executor;
    }

    Future<?> send(final Runnable task, final long delayNs) {
        return sender.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }

    Future<?> report(final Runnable task, final long delayNs) {
        return reporter.schedule(task, delayNs, TimeUnit.NANOSECONDS);
    }

    @Override
    public void close() {
        sender.shutdown();
        reporter.shutdown();
    }
}
