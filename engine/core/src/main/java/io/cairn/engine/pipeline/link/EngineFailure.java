package io.cairn.engine.pipeline.link;

import java.util.function.Consumer;

/**
 * The first error that the node must not survive. Any thread may report and read; the first report stays.
 */
public final class EngineFailure {
    private final HeapWait heap = new HeapWait();
    private final Consumer<Throwable> handler;
    private volatile Throwable first;

    /**
     * @param handler told of the first error, once, on the thread that met it; what it throws is kept beside the error.
     */
    public EngineFailure(final Consumer<Throwable> handler) {
        this.handler = handler;
    }

    /** Never throws. @return true for the first report. */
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

    /** Not by compare-and-set: the JVM allocates when it first runs one, and the cause may be a full heap. */
    private synchronized boolean record(final Throwable cause) {
        if (first != null) {
            return false;
        }
        first = cause;
        return true;
    }

    private static void suppress(final Throwable cause, final Throwable other) {
        try {
            if (other != cause) {
                cause.addSuppressed(other);
            }
        } catch (final OutOfMemoryError ex) {
            // The cause is on record.
        }
    }

    /** Before cleaning up: if the engine ran out of memory, waits a limited time for the heap to have room. */
    public void awaitHeap() {
        heap.awaitAfter(first);
    }

    /** @return the first error reported, or null while there is none. */
    public Throwable cause() {
        return first;
    }

    /** @return true once an error was reported. */
    public boolean isFailed() {
        return first != null;
    }
}
