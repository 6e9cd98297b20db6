package io.cairn.engine.node.events;

import io.cairn.engine.pipeline.Pipeline;
import org.slf4j.event.Level;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/**
 * Says what keeps a node from its work, and what to do. Only the Sequencer knows, so it is asked, but only while there is a reason to: a node that is
 * well is never disturbed. In invoker mode it answers when it is driven.
 *
 * <p>Owner: the monitor's thread.
 */
final class NoticeWatch {
    private static final long INTERVAL_NS = TimeUnit.SECONDS.toNanos(5);

    private final EventLog log;
    private final Pipeline pipeline;
    private CompletableFuture<String> asked;
    private String told = "";
    private long nextNs;

    /** @param nowNs monotonic time. */
    NoticeWatch(final EventLog log, final Pipeline pipeline, final long nowNs) {
        this.log = log;
        this.pipeline = pipeline;
        nextNs = nowNs + INTERVAL_NS;
    }

    /**
     * @param nowNs     monotonic time.
     * @param isInDoubt whether there is a reason to ask.
     * @param isUrgent  whether to ask without waiting for the condition to pass.
     */
    void tick(final long nowNs, final boolean isInDoubt, final boolean isUrgent) {
        if (asked != null) {
            if (asked.isDone()) {
                tell(asked.join());
                asked = null;
            }
        } else if (!isInDoubt && !isUrgent && told.isEmpty()) {
            // What is over soon is no event.
            nextNs = nowNs + INTERVAL_NS;
        } else if (nowNs - nextNs >= 0 || isUrgent && told.isEmpty()) {
            nextNs = nowNs + INTERVAL_NS;
            final CompletableFuture<String> answer = new CompletableFuture<>();
            pipeline.control().submit(() -> answer.complete(pipeline.control().notice()));
            pipeline.signalIngress();
            asked = answer;
        }
    }

    private void tell(final String notice) {
        // At the end of the node the answer is that it ended.
        if (notice.equals(told) || !pipeline.isOpen()) {
            return;
        }
        if (notice.isEmpty()) {
            log.tell(EventTopic.WARNING, Level.INFO, "the condition reported earlier has cleared");
        } else {
            log.tell(EventTopic.WARNING, Level.WARN, notice);
        }
        told = notice;
    }
}
