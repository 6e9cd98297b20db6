package io.cairn.bench.timeline;

/**
 * An event with start and end times from {@link System#nanoTime}.
 *
 * @param threadId the id of the Java thread that emitted the event, or -1.
 * @param threadName the name of that thread, or an empty string.
 */
record Span(EventKind kind, long startNs, long endNs, String detail, long threadId, String threadName) {
    Span(final EventKind kind, final long startNs, final long endNs, final String detail) {
        this(kind, startNs, endNs, detail, -1, "");
    }

    long durationNs() {
        return endNs - startNs;
    }

    boolean overlaps(final long fromNs, final long toNs) {
        return startNs < toNs && fromNs < endNs;
    }

    Span clip(final long fromNs, final long toNs) {
        return new Span(kind, Math.max(startNs, fromNs), Math.min(endNs, toNs), detail, threadId, threadName);
    }
}
