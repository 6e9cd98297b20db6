package io.cairn.engine.embedded.call;

import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;

import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** Runs the long reads that their callers cannot. They stay off the callback threads, which must not get stuck on a hung disk. Thread-safe. */
public final class LongReads {
    /** Several, so that one large scan does not use up the timeouts of other reads. */
    private static final int THREADS_MAX = 4;

    /** Guarded by this object's monitor, as is {@link #runningCount}. */
    private final Queue<Runnable> waiting = new ArrayDeque<>();
    private int runningCount;

    /** Returns null if the read cannot be started, for lack of memory or of a thread. It then does not run later. */
    public <T> CompletableFuture<T> trySubmit(final Supplier<T> read) {
        try {
            return CompletableFuture.supplyAsync(read, this::execute);
        } catch (final OutOfMemoryError notStarted) {
            return null;
        }
    }

    private synchronized void execute(final Runnable read) {
        if (runningCount < THREADS_MAX) {
            SharedTask.runOnce("cairn-long-reads", this::drain, Threads::reportUncaught);
            runningCount++;
        }
        waiting.add(read);
    }

    private void drain() {
        for (Runnable read = next(); read != null; read = next()) {
            try {
                read.run();
            } catch (final OutOfMemoryError ex) {
                // Failing a future allocates. The reads behind it must still run.
                Threads.reportUncaught(ex);
            }
        }
    }

    private synchronized Runnable next() {
        runningCount -= waiting.isEmpty() ? 1 : 0;
        return waiting.poll();
    }
}
