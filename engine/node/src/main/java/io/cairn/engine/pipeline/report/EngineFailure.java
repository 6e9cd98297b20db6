package io.cairn.engine.pipeline.report;

import java.util.function.Consumer;

/**
 * Records the node's first fatal error. Later errors are ignored. Thread safe.
 *
 * <p>The application's handler runs on a thread of its own, because closing the engine waits for the thread that hit the error, and the handler may
 * wait for the close: {@code System.exit} waits for the shutdown hooks. The reporting thread waits for the handler, but only for a second.
 */
public final class EngineFailure {
    private static final long HANDLER_WAIT_MS = 1_000;

    private final HeapWait heapWait = new HeapWait();
    private final Consumer<Throwable> handler;
    private final boolean mayStartThread;
    /** Null until the first report starts it. */
    private volatile Thread handlerThread;
    /** Null until the first report, and constant afterwards. */
    private volatile Throwable firstError;

    /** @param handler called once with the first error. Anything it throws is added as a suppressed exception. */
    public EngineFailure(final Consumer<Throwable> handler, final boolean mayStartThread) {
        this.handler = handler;
        this.mayStartThread = mayStartThread;
    }

    /** Reports a fatal error without ever throwing. Returns true if it is the first. */
    public boolean report(final Throwable cause) {
        if (!record(cause)) {
            return false;
        }
        awaitHeap();
        if (!mayStartThread || !tryRunHandlerThread()) {
            runHandler();
        }
        return true;
    }

    private boolean tryRunHandlerThread() {
        try {
            handlerThread = new Thread(this::runHandler, "cairn-failure");
            handlerThread.setDaemon(false);
            handlerThread.start();
            handlerThread.join(HANDLER_WAIT_MS);
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        } catch (final VirtualMachineError | LinkageError noThread) {
            return false;
        }
        return true;
    }

    private void runHandler() {
        try {
            handler.accept(firstError);
        } catch (final Throwable ex) {
            suppress(firstError, ex);
        }
    }

    public boolean isHandlerThread() {
        return Thread.currentThread() == handlerThread;
    }

    /** Uses a monitor because the JVM allocates when it first links a compare-and-set, and the error may be a full heap. */
    private synchronized boolean record(final Throwable cause) {
        if (firstError != null) {
            return false;
        }
        firstError = cause;
        return true;
    }

    private static void suppress(final Throwable cause, final Throwable other) {
        try {
            if (other != cause) {
                cause.addSuppressed(other);
            }
        } catch (final OutOfMemoryError ex) {
            // The heap is full, so drop the secondary error. The original one is already recorded.
        }
    }

    /** If the engine ran out of memory, waits a limited time for free heap. Call it before cleaning up. */
    public void awaitHeap() {
        heapWait.awaitAfter(firstError);
    }

    /** Returns the first reported error, or null if there is none. */
    public Throwable cause() {
        return firstError;
    }

    public boolean isFailed() {
        return firstError != null;
    }
}
