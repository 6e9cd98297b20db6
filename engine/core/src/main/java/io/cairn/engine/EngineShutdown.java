package io.cairn.engine;

import io.cairn.engine.pipeline.report.HeapWait;
import io.cairn.threads.Threads;
import org.agrona.LangUtil;

import java.util.concurrent.CountDownLatch;
import java.util.function.BooleanSupplier;

/** Closes the parts of a {@link StorageEngine} once, in order. Thread-safe. Allocated in advance, because the heap may be full at shutdown. */
final class EngineShutdown {
    private final HeapWait heapWait;
    private final BooleanSupplier isInChangeHandler;
    private final AutoCloseable[] steps;
    /** Counted down when all resources are released. */
    private final CountDownLatch closedLatch = new CountDownLatch(1);
    private volatile boolean hasBegun;

    /** Null steps are skipped. */
    EngineShutdown(final HeapWait heapWait, final BooleanSupplier isInChangeHandler, final AutoCloseable... steps) {
        this.heapWait = heapWait;
        this.isInChangeHandler = isInChangeHandler;
        this.steps = steps;
    }

    boolean hasBegun() {
        return hasBegun;
    }

    boolean hasEnded() {
        return closedLatch.getCount() == 0;
    }

    /** The first caller runs the steps, and later ones wait for it. An interrupt stops neither, and is kept. */
    void run() {
        final boolean isFirst;
        synchronized (this) {
            isFirst = !hasBegun;
            hasBegun = true;
        }
        boolean interrupted = Thread.interrupted();
        try {
            if (isFirst) {
                runSteps();
            } else {
                interrupted |= awaitEnd();
            }
        } finally {
            if (isFirst) {
                closedLatch.countDown();
            }
            Threads.keepInterrupt(interrupted);
        }
    }

    /** Runs every shutdown step, even after an {@link Error}, then throws the first failure. */
    private void runSteps() {
        heapWait.await();
        Throwable first = null;
        for (final AutoCloseable step : steps) {
            try {
                if (step != null) {
                    step.close();
                }
            } catch (final Throwable ex) {
                heapWait.awaitAfter(ex);
                if (first == null) {
                    first = ex;
                } else if (!(ex instanceof OutOfMemoryError) && ex != first) {
                    first.addSuppressed(ex);
                }
            }
        }
        if (first != null) {
            LangUtil.rethrowUnchecked(first);
        }
    }

    /**
     * Waits for the thread that is closing the engine. Does not wait inside a change handler, which would deadlock with that thread.
     *
     * @return true if this thread was interrupted.
     */
    private boolean awaitEnd() {
        boolean interrupted = false;
        while (closedLatch.getCount() != 0 && !isInChangeHandler.getAsBoolean()) {
            try {
                closedLatch.await();
            } catch (final InterruptedException ex) {
                interrupted = true;
            }
        }
        return interrupted;
    }
}
