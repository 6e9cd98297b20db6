package io.cairn.engine.embedded.call;

import io.cairn.threads.Threads;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;

/** Runs the long reads that their callers cannot. They stay off the callback threads, which must not get stuck on a hung disk. Thread-safe. */
public final class LongReads {
    /** A core thread starts before its task is queued, so a task that finds no thread does not run later. */
    private final ThreadPoolExecutor thread =
        new ThreadPoolExecutor(1, 1, 1, TimeUnit.SECONDS, new LinkedBlockingQueue<>(), task -> Threads.daemon(task, "cairn-counts"));

    LongReads() {
        thread.allowCoreThreadTimeOut(true);
    }

    /** Returns null if no thread can start. The lock keeps a read from being queued for a thread that is failing to start. */
    public synchronized <T> CompletableFuture<T> trySubmit(final Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(read, thread);
        } catch (final OutOfMemoryError noThread) {
            return null;
        }
    }
}
