package io.cairn.engine.node.events;

import io.cairn.threads.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.helpers.NOPLoggerFactory;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Passes one node's events to SLF4J, in order, on a dedicated thread, so that a logger that blocks or throws affects no other thread. If the queue is
 * full, events are dropped and their number is logged later. The thread exits immediately if there is no SLF4J provider on the class path.
 *
 * <p>Any thread may log events, except on the data path, because logging allocates and takes a lock.
 */
public final class EventLog implements AutoCloseable {
    /** The member id of a single node, whose events have no member prefix. */
    public static final int NO_MEMBER = -1;

    private static final int QUEUE_MAX = 1024;
    private static final long CLOSE_TIMEOUT_MS = 1000;
    private static final long FULL_HEAP_PAUSE_NS = 10_000_000;
    private static final Event END = new Event(EventTopic.NODE, Level.DEBUG, "", null);

    private final String prefix;
    private final BlockingQueue<Event> queue = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final AtomicLong droppedCount = new AtomicLong();
    /** The logging thread, or null if this log is silent. */
    private final Thread thread;
    private volatile boolean isClosed;

    private EventLog(final String prefix, final boolean isHeard) {
        this.prefix = prefix;
        isClosed = !isHeard;
        thread = isHeard ? Threads.daemon(this::run, "cairn-events") : null;
    }

    /**
     * Creates an event log and starts its thread.
     *
     * @param memberId the member id that prefixes every event, or {@link #NO_MEMBER} for a single node.
     */
    public static EventLog open(final int memberId) {
        final EventLog log = new EventLog(memberId == NO_MEMBER ? "" : "member " + memberId + ": ", true);
        log.thread.setPriority(Thread.MIN_PRIORITY);
        log.thread.start();
        return log;
    }

    /** Returns an event log that discards all events and has no thread. */
    public static EventLog silent() {
        return new EventLog("", false);
    }

    /**
     * Queues an event without waiting for the logger.
     *
     * @param text one short sentence: what happened, where, and the remedy.
     */
    public void emit(final EventTopic topic, final Level level, final String text) {
        emit(topic, level, text, null);
    }

    /** Queues an event with an optional cause, whose stack trace is shown only if the logger is at DEBUG level. */
    public void emit(final EventTopic topic, final Level level, final String text, final Throwable cause) {
        if (!isClosed && !queue.offer(new Event(topic, level, prefix + EventText.oneLine(text), cause))) {
            droppedCount.incrementAndGet();
        }
    }

    private void run() {
        while (true) {
            try {
                drain();
                return;
            } catch (final OutOfMemoryError ex) {
                // Pause and retry when the heap is full, because even waiting on the queue allocates.
                LockSupport.parkNanos(FULL_HEAP_PAUSE_NS);
            }
        }
    }

    private void drain() {
        if (hasNoLogger()) {
            isClosed = true;
            queue.clear();
            return;
        }
        for (Event event = next(); event != null && event != END; event = next()) {
            final long lost = droppedCount.getAndSet(0);
            if (lost > 0) {
                log(new Event(EventTopic.WARNING, Level.WARN, prefix + lost + " events were dropped: the logger was too slow", null));
            }
            log(event);
        }
    }

    private static boolean hasNoLogger() {
        try {
            return LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory;
        } catch (final RuntimeException | LinkageError ex) {
            // Treat a broken SLF4J provider as if there were none.
            return true;
        }
    }

    private Event next() {
        while (true) {
            try {
                // Do not block after close, because the END marker is dropped if the queue was full.
                return isClosed ? queue.poll() : queue.take();
            } catch (final InterruptedException ex) {
                // Ignore the interrupt, which can only come from a logger. This thread is stopped by close().
            }
        }
    }

    private static void log(final Event event) {
        try {
            final Logger logger = LoggerFactory.getLogger(event.topic().loggerName());
            final Throwable cause = logger.isDebugEnabled() ? event.cause() : null;
            switch (event.level()) {
                case ERROR -> logger.error(event.text(), cause);
                case WARN -> logger.warn(event.text(), cause);
                case INFO -> logger.info(event.text(), cause);
                default -> logger.debug(event.text(), cause);
            }
        } catch (final Throwable ex) {
            // Ignore any failure of the logger. It must not stop the node, and the next event may get through.
        }
    }

    /** Waits up to one second for the queued events to be logged. Any remaining events are logged in the background. */
    @Override
    public void close() {
        if (thread == null) {
            return;
        }
        isClosed = true;
        queue.offer(END);
        if (thread != Thread.currentThread()) {
            Threads.join(thread, CLOSE_TIMEOUT_MS);
        }
    }

    private record Event(EventTopic topic, Level level, String text, Throwable cause) {
    }
}
