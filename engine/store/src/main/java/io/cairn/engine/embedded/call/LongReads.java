package io.cairn.engine.embedded.call;

import io.cairn.threads.Threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Runs the long reads that their callers cannot. They stay off the callback threads, which must not get stuck on a hung disk. Thread-safe. */
public final class LongReads {
    /** Several, so that one large scan does not use up the timeouts of other reads. */
    private static final int THREADS_MAX = 4;

    /** A core thread starts before its task is queued, so a task that finds no thread does not run later. */
    private final ThreadPoolExecutor threads = new ThreadPoolExecutor(
        THREADS_MAX, THREADS_MAX, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> Threads.daemon(task, "cairn-long-reads"));

    LongReads() {
        threads.allowCoreThreadTimeOut(true);
    }

    /** Returns null if no thread can start. The lock keeps a read from being queued for a thread that is failing to start. */
    public synchronized <T> CompletableFuture<T> trySubmit(final Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(read, threads);
        } catch (final OutOfMemoryError noThread) {
            return null;
        }
    }
}
