package io.cairn.engine.node.events;

import io.aeron.exceptions.AeronException;
import org.agrona.concurrent.ManyToOneConcurrentArrayQueue;
import org.slf4j.event.Level;

import java.util.LinkedHashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * Says which errors the node survived. Whoever meets one leaves it here without waiting or allocating; the monitor's thread finds the words. The same
 * words come once a minute at most: the counter and the log of errors have the rest.
 */
public final class ErrorWatch {
    private static final int ERRORS_MAX = 64;
    private static final long AGAIN_NS = TimeUnit.MINUTES.toNanos(1);

    private final EventLog log;
    private final ManyToOneConcurrentArrayQueue<Throwable> errors = new ManyToOneConcurrentArrayQueue<>(ERRORS_MAX);
    private final Map<String, Long> toldNs = new LinkedHashMap<>();

    public ErrorWatch(final EventLog log) {
        this.log = log;
    }

    /** Any thread. One that finds no room is said by those before it. */
    public void onError(final Throwable error) {
        errors.offer(error);
    }

    /**
     * The monitor's thread.
     *
     * @param nowNs monotonic time.
     */
    public void tick(final long nowNs) {
        if (!errors.isEmpty()) {
            toldNs.values().removeIf(told -> nowNs - told >= AGAIN_NS);
            errors.drain(error -> tell(error, nowNs), ERRORS_MAX);
        }
    }

    private void tell(final Throwable error, final long nowNs) {
        final String text = EventText.of(error);
        if (toldNs.size() < ERRORS_MAX && toldNs.putIfAbsent(text, nowNs) == null) {
            // What the media driver calls a warning is the daily life of a network.
            final boolean isDaily = error instanceof AeronException aeron && aeron.category() == AeronException.Category.WARN;
            log.tell(EventTopic.WARNING, isDaily ? Level.DEBUG : Level.WARN, text, error);
        }
    }
}
