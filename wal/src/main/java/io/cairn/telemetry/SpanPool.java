package io.cairn.telemetry;

import java.util.concurrent.atomic.AtomicReferenceArray;

/**
 * A thread-safe pool of spans for an operation that can run on any thread. A thread-local span would keep the class loader alive, and would be
 * allocated again for each virtual thread. The pool allocates only if more operations overlap than ever before, or than it has slots. A span that is
 * not returned because its operation threw is simply replaced.
 */
public final class SpanPool {
    private static final int SLOTS = 256;

    private final Operation operation;
    private final AtomicReferenceArray<Span> free = new AtomicReferenceArray<>(SLOTS);

    public SpanPool(final Operation operation) {
        this.operation = operation;
    }

    /** Takes a span from the pool and starts it. Returns null if no recording has enabled the event type. */
    public Span begin() {
        if (!FlightRecording.isEnabled(operation)) {
            return null;
        }
        final Span span = take();
        span.begin();
        return span;
    }

    private Span take() {
        for (int slot = 0; slot < SLOTS; slot++) {
            final Span span = free.get(slot);
            if (span != null && free.compareAndSet(slot, span, null)) {
                return span;
            }
        }
        return new Span(operation);
    }

    public void release(final Span span) {
        for (int slot = 0; slot < SLOTS; slot++) {
            if (free.get(slot) == null && free.compareAndSet(slot, null, span)) {
                return;
            }
        }
    }
}
