package io.cairn.engine.node.events;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.slf4j.event.Level;
import org.slf4j.helpers.NOPLoggerFactory;

import java.util.concurrent.ArrayBlockingQueue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;

/**
 * Hands the events of one node to SLF4J, in order, on a thread of its own: a logger that blocks or throws holds up that thread and nobody else. What
 * finds no room meanwhile is dropped, and how much that was is said later. Where no provider is on the class path the thread ends at once.
 *
 * <p>Threads: any may tell, but for those that commands pass: it allocates, and takes a lock.
 */
public final class EventLog implements AutoCloseable {
    /** Of a node that is no member of a cluster: its events name nobody. */
    public static final int NO_MEMBER = -1;

    private static final int QUEUE_MAX = 1024;
    private static final long PATIENCE_MS = 1000;
    private static final long FULL_HEAP_PAUSE_NS = 10_000_000;
    private static final Event END = new Event(EventTopic.NODE, Level.DEBUG, "", null);

    private final String prefix;
    private final BlockingQueue<Event> queue = new ArrayBlockingQueue<>(QUEUE_MAX);
    private final AtomicLong dropped = new AtomicLong();
    /** Null where nothing is to be said. */
    private final Thread thread;
    private volatile boolean isClosed;

    private EventLog(final String prefix, final boolean isHeard) {
        this.prefix = prefix;
        isClosed = !isHeard;
        thread = isHeard ? new Thread(this::run, "cairn-events") : null;
    }

    /**
     * @param memberId of the member, which every event names; {@link #NO_MEMBER} for a single node.
     * @return the log, whose thread runs.
     */
    public static EventLog open(final int memberId) {
        final EventLog log = new EventLog(memberId == NO_MEMBER ? "" : "member " + memberId + ": ", true);
        log.thread.setDaemon(true);
        log.thread.setPriority(Thread.MIN_PRIORITY);
        log.thread.start();
        return log;
    }

    /** @return one without a thread, that says nothing. */
    public static EventLog silent() {
        return new EventLog("", false);
    }

    /**
     * Something happened. Never blocks.
     *
     * @param text one short sentence: what, where, the way out.
     */
    public void tell(final EventTopic topic, final Level level, final String text) {
        tell(topic, level, text, null);
    }

    /**
     * As above.
     *
     * @param text  one short sentence.
     * @param cause shown where the logger is at DEBUG; may be null.
     */
    public void tell(final EventTopic topic, final Level level, final String text, final Throwable cause) {
        if (!isClosed && !queue.offer(new Event(topic, level, prefix + EventText.oneLine(text), cause))) {
            dropped.incrementAndGet();
        }
    }

    private void run() {
        while (true) {
            try {
                passOn();
                return;
            } catch (final OutOfMemoryError ex) {
                // Even waiting for the queue allocates.
                LockSupport.parkNanos(FULL_HEAP_PAUSE_NS);
            }
        }
    }

    private void passOn() {
        if (isUnheard()) {
            isClosed = true;
            queue.clear();
            return;
        }
        for (Event event = next(); event != null && event != END; event = next()) {
            final long lost = dropped.getAndSet(0);
            if (lost > 0) {
                log(new Event(EventTopic.WARNING, Level.WARN, prefix + lost + " events were dropped: the logger was too slow", null));
            }
            log(event);
        }
    }

    private static boolean isUnheard() {
        try {
            return LoggerFactory.getILoggerFactory() instanceof NOPLoggerFactory;
        } catch (final RuntimeException | LinkageError ex) {
            // A provider that is broken.
            return true;
        }
    }

    private Event next() {
        while (true) {
            try {
                // Once it is closed, an end that found no room does not come.
                return isClosed ? queue.poll() : queue.take();
            } catch (final InterruptedException ex) {
                // Of a logger: this thread is told to end by other means.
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
            // Whatever is wrong with a logger, the next event may come through, and the node goes on.
        }
    }

    /** Says what was told before, as far as the logger takes it within a second; the rest follows when it does. */
    @Override
    public void close() {
        if (thread == null) {
            return;
        }
        isClosed = true;
        queue.offer(END);
        if (thread != Thread.currentThread()) {
            try {
                thread.join(PATIENCE_MS);
            } catch (final InterruptedException ex) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private record Event(EventTopic topic, Level level, String text, Throwable cause) {
    }
}
