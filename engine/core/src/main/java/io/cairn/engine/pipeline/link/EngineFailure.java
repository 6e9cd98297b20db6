package io.cairn.engine.pipeline.link;

import java.util.function.Consumer;

/** Records the node's first fatal error. Later errors are ignored. Thread safe. */
public final class EngineFailure {
    private final HeapWait heapWait = new HeapWait();
    private final Consumer<Throwable> handler;
    /** Null until the first report, and constant afterwards. */
    private volatile Throwable firstError;

    /** @param handler called once with the first error, on the thread that reported it. Anything it throws is added as a suppressed exception. */
    public EngineFailure(final Consumer<Throwable> handler) {
        this.handler = handler;
    }

    /** Reports a fatal error without ever throwing. Returns true if it is the first. */
    public boolean report(final Throwable cause) {
        if (!record(cause)) {
            return false;
        }
        awaitHeap();
        try {
            handler.accept(cause);
        } catch (final Throwable ex) {
            suppress(cause, ex);
        }
        return true;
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
