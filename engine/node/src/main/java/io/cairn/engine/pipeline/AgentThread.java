package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.threads.Threads;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;
import org.agrona.concurrent.IdleStrategy;

import java.util.concurrent.ThreadFactory;
import java.util.concurrent.locks.LockSupport;

/**
 * Runs one agent on its own thread until it is stopped or terminates.
 *
 * <p>Unlike Agrona's {@code AgentRunner}, it never interrupts the thread: an interrupt closes the file being written or fsynced, and a failed fsync
 * stops the node. {@link #stop()} waits for the agent without a timeout, even if the caller is interrupted, because the agent's memory is unmapped
 * next.
 *
 * <p>Owner: the thread that starts and closes the engine.
 */
final class AgentThread implements RunningAgent, Runnable {
    private final Agent agent;
    private final IdleStrategy idleStrategy;
    private final EngineFailure failure;
    private final ThreadFactory threadFactory;
    private final int priority;
    /** The clients to wake after each duty cycle; null if the agent writes no replies. */
    private final ClientRegistry clients;
    /** Null until {@link #start}. */
    private volatile Thread thread;
    /** Set by {@link #stop}, and never cleared. */
    private volatile boolean isStopping;

    /** @param priority a {@link Thread} priority. It has an effect only if the JVM passes priorities to the OS (docs/decisions/pipeline.md). */
    AgentThread(
        final Agent agent, final IdleStrategy idleStrategy, final EngineFailure failure, final ThreadFactory threadFactory, final int priority,
        final ClientRegistry clients) {
        this.threadFactory = threadFactory;
        this.clients = clients;
        this.agent = agent;
        this.idleStrategy = idleStrategy;
        this.failure = failure;
        this.priority = priority;
    }

    @Override
    public void start() {
        thread = threadFactory.newThread(this);
        thread.setName(agent.roleName());
        thread.setPriority(priority);
        // Returns at once, as the thread has not started. It loads the class that stop() needs, which would fail on a full heap.
        Threads.joinUninterruptibly(thread);
        thread.start();
    }

    @Override
    public void run() {
        try {
            agent.onStart();
            while (!isStopping) {
                // Clear any interrupt from outside. It would turn parking into spinning, and fail any attempt to open or map a file.
                Thread.interrupted();
                final int work = agent.doWork();
                if (clients != null) {
                    clients.signalReplies();
                }
                idleStrategy.idle(work);
            }
        } catch (final AgentTerminationException ex) {
            // The agent has terminated itself. If an error was the cause, it has already been reported.
        } catch (final Throwable ex) {
            failure.report(ex);
        } finally {
            closeAgent();
        }
    }

    private void closeAgent() {
        try {
            failure.awaitHeap();
            try {
                agent.onClose();
            } finally {
                if (clients != null) {
                    clients.signalEnd();
                }
            }
        } catch (final Throwable ex) {
            failure.report(ex);
        }
    }

    @Override
    public void stop() {
        isStopping = true;
        LockSupport.unpark(thread);
        Threads.joinUninterruptibly(thread);
    }

    @Override
    public boolean isCurrent() {
        return Thread.currentThread() == thread;
    }
}
