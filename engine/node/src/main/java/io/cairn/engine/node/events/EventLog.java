package io.cairn.engine.node.events;

import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.helpers.NOPLoggerFactory;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Passes one node's events to SLF4J, in order, in a task of their own, so that a logger that blocks or throws affects nothing else. If the queue is
 * full, events are dropped and their number is logged later. The task ends at once if there is no SLF4J provider on the class path.
 *
 * <p>Any thread may log events, except on the data path, because logging allocates and takes a lock.
 */
public final class EventLog implements AutoCloseable {
    /** The member id of a single node, whose events have no member prefix. */
    public static final int NO_MEMBER = -1;

    private static final int QUEUE_MAX = 1024;
    private static final long CLOSE_TIMEOUT_NS = 1_000_000_000;
    private static final long FULL_HEAP_PAUSE_NS = 10_000_000;

    private final String prefix;
    private final BlockingQueue<Event> queue = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final AtomicLong droppedCount = new AtomicLong();
    /** Null if this log is silent. */
    private final SharedTask task;
    private volatile boolean isClosed;
    /** True once the last event is logged. Guarded by this object's monitor, on which a wait needs no heap. */
    private boolean hasEnded;

    private EventLog(final String prefix, final boolean isHeard) {
        this.prefix = prefix;
        isClosed = !isHeard;
        task = isHeard ?
            new SharedTask("cairn-events", this::run, Threads::reportUncaught).keepContextClassLoader().kind(SharedTask.Kind.APPLICATION) : null;
    }

    /**
     * Creates an event log and starts its task.
     *
     * @param memberId the member id that prefixes every event, or {@link #NO_MEMBER} for a single node.
     */
    public static EventLog open(final int memberId) {
        final EventLog log = new EventLog(memberId == NO_MEMBER ? "" : "member " + memberId + ": ", true);
        log.task.start();
        return log;
    }

    /** Returns an event log that discards all events and has no task. */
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
        if (isClosed) {
            return;
        }
        if (!queue.offer(new Event(topic, level, prefix + EventText.oneLine(text), cause))) {
            droppedCount.incrementAndGet();
        }
        task.wake();
    }

    private long run() {
        try {
            if (hasNoLogger()) {
                isClosed = true;
                queue.clear();
            }
            // Read before the queue is drained, so that no event from before the close is left in it.
            final boolean isLast = isClosed;
            drain();
            if (isLast) {
                end();
            }
            return SharedTask.NEVER;
        } catch (final OutOfMemoryError ex) {
            return FULL_HEAP_PAUSE_NS;
        }
    }

    private void end() {
        synchronized (this) {
            hasEnded = true;
            notifyAll();
        }
        task.close();
    }

    private void drain() {
        for (Event event = queue.poll(); event != null; event = queue.poll()) {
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
        if (task == null) {
            return;
        }
        isClosed = true;
        task.wake();
        if (!task.isCurrent() && awaitEnd()) {
            task.close();
        }
    }

    private synchronized boolean awaitEnd() {
        final long endNs = System.nanoTime() + CLOSE_TIMEOUT_NS;
        try {
            for (long leftNs = CLOSE_TIMEOUT_NS; !hasEnded && leftNs > 0; leftNs = endNs - System.nanoTime()) {
                TimeUnit.NANOSECONDS.timedWait(this, leftNs);
            }
        } catch (final InterruptedException ex) {
            Thread.currentThread().interrupt();
        }
        return hasEnded;
    }

    private record Event(EventTopic topic, Level level, String text, Throwable cause) {
    }
}
