package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.EngineFailure;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.IdleStrategy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ThreadFactory;

/**
 * The threads of a pipeline, as {@link Threading} composes them: starts their agents, and stops them in the same order. Owner: whoever opens and
 * closes the engine.
 */
final class AgentThreads implements AutoCloseable {
    private final ThreadFactory threadFactory;
    private final EngineFailure failure;
    private final List<AgentThread> composed = new ArrayList<>();
    private int startedCount;
    private FailStopAgent invoked;
    private FailStopAgent lent;

    AgentThreads(final ThreadFactory threadFactory, final EngineFailure failure) {
        this.threadFactory = threadFactory;
        this.failure = failure;
    }

    /** A thread for an agent. */
    AgentThreads add(final Agent agent, final IdleStrategy idleStrategy) {
        composed.add(new AgentThread(agent, idleStrategy, failure, Thread.NORM_PRIORITY));
        return this;
    }

    /** One whose work can wait for a core as long as those that a command passes want it. */
    AgentThreads addBehind(final Agent agent, final IdleStrategy idleStrategy) {
        composed.add(new AgentThread(agent, idleStrategy, failure, Thread.MIN_PRIORITY));
        return this;
    }

    /** No thread: the application's own runs this one. */
    AgentThreads invoke(final FailStopAgent agent) {
        invoked = agent;
        return this;
    }

    /** The application's threads run this one too, while they wait. */
    AgentThreads lend(final FailStopAgent agent) {
        lent = agent;
        return this;
    }

    /** @return what the application's threads run as well, or null. */
    FailStopAgent lent() {
        return lent;
    }

    /** @return what the application's thread runs, or null. */
    FailStopAgent invoked() {
        return invoked;
    }

    void start() {
        for (final AgentThread thread : composed) {
            thread.start(threadFactory);
            startedCount++;
        }
        if (invoked != null) {
            invoked.onStart();
        }
    }

    /** @return true on one of these threads, which cannot wait for its own end. */
    boolean isCurrent() {
        for (int i = 0; i < composed.size(); i++) {
            if (composed.get(i).isCurrent()) {
                return true;
            }
        }
        return false;
    }

    /** Allocates nothing: the threads must have ended before their memory is unmapped, even if the heap is full. */
    @Override
    public void close() {
        for (int i = 0; i < startedCount; i++) {
            composed.get(i).stop();
        }
        startedCount = 0;
    }
}
