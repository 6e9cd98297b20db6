package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.EngineFailure;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.IdleStrategy;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;

/**
 * One agent on a thread of its own, until it is stopped or ends itself.
 *
 * <p>Unlike Agrona's runner it never interrupts its thread: an interrupt closes the file that is being written or forced, and a force that
 * fails stops the node for good. And {@link #stop()} comes back only when the agent has ended, however long its last duty cycle takes and
 * whether or not the caller was interrupted: what the agent reads is unmapped next.
 *
 * <p>Owner: whoever starts and stops it.
 */
final class AgentThread implements Runnable {
    private final Agent agent;
    private final IdleStrategy idleStrategy;
    private final EngineFailure failure;
    private final int priority;
    private volatile Thread thread;
    private volatile boolean stopping;

    /**
     * @param agent        to be run.
     * @param idleStrategy between its duty cycles.
     * @param failure      where its exception goes.
     * @param priority     of {@link Thread}; the system looks at it where the JVM was told to hand it on (docs/decisions/pipeline.md).
     */
    AgentThread(final Agent agent, final IdleStrategy idleStrategy, final EngineFailure failure, final int priority) {
        this.agent = agent;
        this.idleStrategy = idleStrategy;
        this.failure = failure;
        this.priority = priority;
    }

    void start(final ThreadFactory threadFactory) {
        thread = threadFactory.newThread(this);
        thread.setName(agent.roleName());
        thread.setPriority(priority);
        // Returns at once. It loads the class that stop() needs, which a full heap could not.
        ThreadEnd.await(thread);
        thread.start();
    }

    @Override
    public void run() {
        try {
            agent.onStart();
            while (!stopping) {
                // Somebody else's interrupt must not turn parking into spinning, nor fail whatever opens or maps a file.
                Thread.interrupted();
                idleStrategy.idle(agent.doWork());
            }
        } catch (final AgentTerminationException ex) {
            // The agent's own way to end; where it ends because of an error, that was reported before.
        } catch (final Throwable ex) {
            failure.report(ex);
        } finally {
            end();
        }
    }

    private void end() {
        try {
            failure.awaitHeap();
            agent.onClose();
        } catch (final Throwable ex) {
            failure.report(ex);
        }
    }

    /** Ends the agent after its current duty cycle and waits for it. */
    void stop() {
        stopping = true;
        LockSupport.unpark(thread);
        ThreadEnd.await(thread);
    }

    boolean isCurrent() {
        return Thread.currentThread() == thread;
    }
}
