package io.cairn.snapshot.sort;

import io.cairn.threads.Threads;
import org.agrona.LangUtil;

import java.util.ArrayDeque;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs tasks in order on a thread that exists while there are any. After one has failed, the others are skipped. One thread calls it at a time. */
final class TaskQueue {
    private static final long WAIT_STEP_MS = 50;

    /** Null if tasks run on the thread that adds them. */
    private final ThreadPoolExecutor executor;
    /** The tasks that {@link #await} has not seen to succeed. Each begins when the previous one has succeeded. */
    private final ArrayDeque<CompletableFuture<Void>> tasks = new ArrayDeque<>();

    TaskQueue(final String threadName, final boolean hasThread) {
        executor = !hasThread ? null :
            new ThreadPoolExecutor(0, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), work -> Threads.daemon(work, threadName));
    }

    void add(final Runnable task) {
        if (executor == null) {
            task.run();
        } else {
            tasks.add(last().thenRunAsync(task, executor));
        }
    }

    private CompletableFuture<Void> last() {
        return tasks.isEmpty() ? CompletableFuture.completedFuture(null) : tasks.getLast();
    }

    boolean isBusy() {
        return !last().isDone();
    }

    /**
     * Waits for all but the last {@code countMax} tasks, and throws the failure of any of them.
     *
     * @param whileWaiting runs several times a second, and may throw.
     * @throws CancellationException if this thread is interrupted; it stays so.
     */
    void await(final int countMax, final Runnable whileWaiting) {
        while (tasks.size() > countMax) {
            try {
                tasks.getFirst().get(WAIT_STEP_MS, TimeUnit.MILLISECONDS);
                tasks.poll();
            } catch (final TimeoutException stillRunning) {
                whileWaiting.run();
            } catch (final ExecutionException ex) {
                LangUtil.rethrowUnchecked(ex.getCause());
            } catch (final InterruptedException ex) {
                Thread.currentThread().interrupt();
                throw new CancellationException("the thread was interrupted");
            }
        }
    }

    /** Waits for all tasks, even if this thread is interrupted, and ends the thread. */
    void close() {
        last().exceptionally(failure -> null).join();
        if (executor != null) {
            executor.shutdown();
        }
    }
}
