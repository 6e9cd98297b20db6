package io.cairn.streams;

import io.cairn.threads.Threads;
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
 * Applies one store's changelog batches in order on a background thread, while Kafka Streams fetches and decodes the next ones. All stores share a
 * pool with one thread fewer than there are cores. If no thread is free, the caller applies the batch itself.
 *
 * <p>One thread adds batches at a time, and any thread may wait. Callers must not hold the lock of the {@link StorePages}, because applying a batch
 * needs that lock.
 */
final class RestoreQueue {
    /** Allows one batch in progress and one queued, so that the applying thread does not go idle between batches. */
    private static final int BATCHES_MAX = 2;
    private static final int THREADS_MAX = Runtime.getRuntime().availableProcessors() - 1;
    private static final Executor THREADS = THREADS_MAX == 0 ? Runnable::run :
        new ThreadPoolExecutor(0, THREADS_MAX, 1, TimeUnit.SECONDS, new SynchronousQueue<>(), work -> Threads.daemon(work, "cairn-streams-restore"));

    /** The unfinished batches. The head of the queue is the batch being applied. */
    private final Queue<Runnable> batches = new ArrayDeque<>();
    private final String store;
    private final Duration waitMax;
    private volatile long added;
    private volatile long applied;

    RestoreQueue(final String store, final Duration waitMax) {
        this.store = store;
        this.waitMax = waitMax;
    }

    /** Queues a batch, blocking while the queue is full. The batch must not throw. */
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

    /** Waits until all batches added before this call have been applied. */
    void await() {
        awaitApplied(added);
    }

    /**
     * Waits until {@code count} batches have been applied, and throws on timeout. An interrupt does not end the wait; the flag is restored
     * afterwards.
     */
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
        Threads.keepInterrupt(isInterrupted);
        if (applied < count) {
            throw new ProcessorStateException(
                "Store " + store + " has not applied its restored records within " + waitMax.toSeconds() + " s: check the disk of state.dir");
        }
    }
}
