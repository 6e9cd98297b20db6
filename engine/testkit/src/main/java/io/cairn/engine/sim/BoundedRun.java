package io.cairn.engine.sim;

import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs code that may loop for ever. The limit is processor time, so that a run which only waits for a busy machine never reaches it. */
final class BoundedRun {
    private static final long CHECK_MS = 100;

    private BoundedRun() {
    }

    /** @throws TimeoutException at the limit. The run is then interrupted, and left on a daemon thread. */
    @SuppressWarnings("deprecation") // Thread.threadId needs Java 19.
    static <T> T call(final Callable<T> run, final Duration limit) throws TimeoutException {
        final FutureTask<T> task = new FutureTask<>(run);
        final Thread thread = new Thread(task, "bounded-run");
        thread.setDaemon(true);
        thread.start();
        try {
            while (true) {
                try {
                    return task.get(CHECK_MS, TimeUnit.MILLISECONDS);
                } catch (final TimeoutException running) {
                    if (ManagementFactory.getThreadMXBean().getThreadCpuTime(thread.getId()) > limit.toNanos()) {
                        throw running;
                    }
                }
            }
        } catch (final ExecutionException ex) {
            throw new IllegalStateException(ex.getCause());
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(ex);
        } finally {
            task.cancel(true);
        }
    }
}
