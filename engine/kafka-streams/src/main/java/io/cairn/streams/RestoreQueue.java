package io.cairn.streams;

import org.apache.kafka.streams.errors.ProcessorStateException;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.SynchronousQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;

/**
 * Applies the changelog batches of one store in order on another thread, while Kafka Streams fetches and decodes the next ones. All stores share one
 * thread fewer than there are cores; when none is free, the caller applies its batch itself.
 *
 * <p>One thread adds at a time, and any may wait. Neither may hold the lock of the {@link StorePages}, which a batch needs.
 */
final class RestoreQueue {
    /** One is being applied and one is ready, so the applying thread does not sleep between them. */
    private static final int BATCHES_MAX = 2;
    private static final int THREADS_MAX = Runtime.getRuntime().availableProcessors() - 1;
    private static final Executor THREADS = THREADS_MAX == 0 ? Runnable::run :
        new ThreadPoolExecutor(0, THREADS_MAX, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), RestoreQueue::newThread);

    /** The first is being applied. */
    private final Queue<Runnable> batches = new ArrayDeque<>();
    private final String store;
    private final Duration waitMax;
    private volatile long added;
    private volatile long applied;

    RestoreQueue(final String store, final Duration waitMax) {
        this.store = store;
        this.waitMax = waitMax;
    }

    private static Thread newThread(final Runnable work) {
        final Thread thread = new Thread(work, "cairn-streams-restore");
        thread.setDaemon(true);
        return thread;
    }

    /** @param batch must not throw. */
    void add(final Runnable batch) {
        synchronized (this) {
            awaitApplied(added + 1 - BATCHES_MAX);
            batches.add(batch);
            added++;
            if (batches.size() > 1) {
                return;
            }
        }
        try {
            THREADS.execute(() -> applyFrom(batch));
        } catch (final RejectedExecutionException | OutOfMemoryError noThread) {
            applyFrom(batch);
        }
    }

    private void applyFrom(final Runnable first) {
        for (Runnable batch = first; batch != null; batch = next()) {
            batch.run();
        }
    }

    private synchronized Runnable next() {
        batches.remove();
        applied++;
        notifyAll();
        return batches.peek();
    }

    boolean isEmpty() {
        return applied == added;
    }

    /** Waits for the batches that were added before this call. */
    void await() {
        awaitApplied(added);
    }

    /** As when waiting for the store's lock, an interrupt is kept for later. */
    private synchronized void awaitApplied(final long count) {
        boolean isInterrupted = false;
        final long deadlineNs = System.nanoTime() + waitMax.toNanos();
        for (long leftNs = waitMax.toNanos(); applied < count && leftNs > 0; leftNs = deadlineNs - System.nanoTime()) {
            try {
                TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            } catch (final InterruptedException ex) {
                isInterrupted = true;
            }
        }
        if (isInterrupted) {
            Thread.currentThread().interrupt();
        }
        if (applied < count) {
            throw new ProcessorStateException(
                "Store " + store + " has not applied its restored records within " + waitMax.toSeconds() + " s: check the disk of state.dir");
        }
    }
}
