package io.cairn.engine.node.events;

import io.aeron.exceptions.AeronException;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;
import org.slf4j.event.Level;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Logs the errors that the node survives. Any thread can queue an error without blocking or allocating, and the monitor thread formats it. The same
 * message is logged at most once a minute; the error counter and the error log record every occurrence.
 */
public final class ErrorWatch {
    private static final int ERRORS_MAX = 64;
    private static final long REPEAT_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private final EventLog log;
    private final ManyToOneConcurrentArrayQueue<Throwable> errors = new ManyToOneConcurrentArrayQueue<>(ERRORS_MAX);
    private final Map<String, Long> loggedNs = new LinkedHashMap<>();

    public ErrorWatch(final EventLog log) {
        this.log = log;
    }

    /** Queues an error for logging, or drops it if the queue is full. May be called from any thread. */
    public void onError(final Throwable error) {
        errors.offer(error);
    }

    /** Returns true if errors wait for {@link #tick}. May be called from any thread. */
    public boolean hasErrors() {
        return !errors.isEmpty();
    }

    /** Logs the queued errors. Called by the monitor thread. */
    public void tick(final long nowNs) {
        if (!errors.isEmpty()) {
            loggedNs.values().removeIf(atNs -> nowNs - atNs >= REPEAT_INTERVAL_NS);
            errors.drain(error -> logOnce(error, nowNs), ERRORS_MAX);
        }
    }

    private void logOnce(final Throwable error, final long nowNs) {
        final String text = EventText.describe(error);
        if (loggedNs.size() < ERRORS_MAX && loggedNs.putIfAbsent(text, nowNs) == null) {
            // Aeron's warnings are routine network events, so they are logged at DEBUG.
            final boolean isDaily = error instanceof AeronException aeron && aeron.category() == AeronException.Category.WARN;
            log.emit(EventTopic.WARNING, isDaily ? Level.DEBUG : Level.WARN, text, error);
        }
    }
}
