package io.cairn.engine.pipeline.snapshotter;

import io.cairn.engine.config.ProcessLimits;
import io.cairn.fsm.page.PageMemory;
import io.cairn.threads.Threads;

import java.nio.file.Path;
import java.util.concurrent.ThreadFactory;
import java.util.function.Consumer;

/** Runs {@link PageMemory#prefetchFiles} for each restored state on its own thread, because it waits for the device. Owned by the Snapshotter. */
final class PrefetchThread implements AutoCloseable {
    private final ThreadFactory factory;
    private final Consumer<Throwable> errors;
    private Thread thread;
    private volatile boolean isClosed;

    PrefetchThread(final ThreadFactory factory, final Consumer<Throwable> errors) {
        this.factory = factory;
        this.errors = errors;
    }

    void startIfNeeded(final PageMemory memory) {
        final boolean isRunning = thread != null && thread.isAlive();
        if (!isRunning && !isClosed && memory.tryClaimFilePrefetch()) {
            try {
                thread = factory.newThread(() -> run(memory));
                thread.setName("cairn-prefetch");
                thread.start();
            } catch (final RuntimeException | OutOfMemoryError ex) {
                errors.accept(ex);
            }
        }
    }

    private void run(final PageMemory memory) {
        try {
            memory.prefetchFiles(ProcessLimits.availableBytes(Path.of("/")), () -> isClosed);
        } catch (final RuntimeException | OutOfMemoryError ex) {
            errors.accept(ex);
        }
    }

    /** Stops the thread, and waits for its current read. */
    @Override
    public void close() {
        isClosed = true;
        if (thread != null) {
            Threads.joinUninterruptibly(thread);
        }
    }
}
