package io.cairn.snapshot.sort;

import org.agrona.LangUtil;

import java.util.concurrent.CancellationException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/** Runs tasks in order on a thread that exists while there are any. After one has failed, the others are skipped. One thread adds tasks at a time. */
final class TaskQueue {
    private static final long WAIT_STEP_MS = 50;

    /** Null if tasks run on the thread that adds them. */
    private final ThreadPoolExecutor executor;
    /** The tasks that have not ended, and the first failure. Guarded by this object's monitor. */
    private int unfinishedCount;
    private Throwable failure;

    TaskQueue(final String threadName, final boolean hasThread) {
        executor = !hasThread ? null : new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), work -> {
            final Thread thread = new Thread(work, threadName);
            thread.setDaemon(true);
            return thread;
        });
    }

    synchronized void add(final Runnable task) {
        if (executor == null) {
            task.run();
        } else {
            executor.execute(() -> run(task));
            unfinishedCount++;
        }
    }

    private void run(final Runnable task) {
        Throwable outcome = failure();
        try {
            if (outcome == null) {
                task.run();
            }
        } catch (final RuntimeException | Error ex) {
            outcome = ex;
        }
        synchronized (this) {
            failure = outcome;
            unfinishedCount--;
            notifyAll();
        }
    }

    private synchronized Throwable failure() {
        return failure;
    }

    /**
     * Waits until at most {@code countMax} tasks are unfinished, and throws the failure of any task.
     *
     * @param whileWaiting runs several times a second, and may throw.
     * @throws CancellationException if this thread is interrupted; it stays so.
     */
    void await(final int countMax, final Runnable whileWaiting) {
        try {
            while (!awaitStep(countMax)) {
                whileWaiting.run();
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
            throw new CancellationException("the thread was interrupted");
        }
        if (failure() != null) {
            LangUtil.rethrowUnchecked(failure());
        }
    }

    private synchronized boolean awaitStep(final int countMax) throws InterruptedException {
        if (unfinishedCount > countMax) {
            wait(WAIT_STEP_MS);
        }
        return unfinishedCount <= countMax;
    }

    /** Waits for all tasks, even if this thread is interrupted, and ends the thread. */
    synchronized void close() {
        boolean isInterrupted = false;
        while (unfinishedCount > 0) {
            try {
                wait();
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        if (executor != null) {
            executor.shutdown();
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
    }
}
