package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.Pipeline;
import org.slf4j.event.Level;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Logs the problem that keeps a node from working, and its remedy. Only the Sequencer can produce this notice, so it is asked, but only while there
 * are signs of trouble; a healthy node is never disturbed. In invoker mode the answer arrives when the application next drives the engine.
 *
 * <p>Owned by the monitor thread.
 */
final class NoticeWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    private final EventLog log;
    private final Pipeline pipeline;
    private CompletableFuture<String> pendingNotice;
    private String loggedNotice = "";
    private long nextNs;

    NoticeWatch(final EventLog log, final Pipeline pipeline, final long nowNs) {
        this.log = log;
        this.pipeline = pipeline;
        nextNs = nowNs + INTERVAL_NS;
    }

    /**
     * @param mayHaveProblem true if there are signs of trouble. The Sequencer is asked once they have lasted for {@link #INTERVAL_NS}.
     * @param isUrgent true to ask the Sequencer immediately.
     */
    void tick(final long nowNs, final boolean mayHaveProblem, final boolean isUrgent) {
        if (pendingNotice != null) {
            if (pendingNotice.isDone()) {
                logNotice(pendingNotice.join());
                pendingNotice = null;
            }
        } else if (!mayHaveProblem && !isUrgent && loggedNotice.isEmpty()) {
            // Keep postponing the request while the node is healthy, so that brief problems are not logged.
            nextNs = nowNs + INTERVAL_NS;
        } else if (nowNs - nextNs >= 0 || isUrgent && loggedNotice.isEmpty()) {
            nextNs = nowNs + INTERVAL_NS;
            final CompletableFuture<String> answer = new CompletableFuture<>();
            pipeline.control().submit(() -> answer.complete(pipeline.control().notice()));
            pipeline.signalIngress();
            pendingNotice = answer;
        }
    }

    boolean isAwaitingAnswer() {
        return pendingNotice != null;
    }

    private void logNotice(final String notice) {
        // A closed pipeline only answers that it has stopped, which is not worth a warning.
        if (notice.equals(loggedNotice) || !pipeline.isOpen()) {
            return;
        }
        if (notice.isEmpty()) {
            log.emit(EventTopic.WARNING, Level.INFO, "the condition reported earlier has cleared");
        } else {
            log.emit(EventTopic.WARNING, Level.WARN, notice);
        }
        loggedNotice = notice;
    }
}
