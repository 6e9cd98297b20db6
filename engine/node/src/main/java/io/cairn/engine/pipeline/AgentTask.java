package io.cairn.engine.pipeline;

import io.cairn.engine.pipeline.report.EngineFailure;
import io.cairn.engine.pipeline.signal.Sleep;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.threads.SharedTask;
import io.cairn.threads.Threads;
import org.agrona.concurrent.Agent;
import org.agrona.concurrent.AgentTerminationException;

import java.util.concurrent.locks.LockSupport;
import java.util.function.LongSupplier;

/**
 * Runs one agent on the threads that the process's stores share, until it is stopped or terminates. Where an {@link AgentThread} would park, it gives
 * its thread back. Owner: the thread that starts and closes the engine.
 */
final class AgentTask implements RunningAgent {
    final SharedTask task;

    private final Agent agent;
    private final Wakeup wakeup;
    private final LongSupplier parkNs;
    private final EngineFailure failure;
    private final Sleep sleep;
    /** Owner: the task. */
    private boolean hasStarted;
    /** The thread that waits in {@link #stop}; null until then. */
    private volatile Thread stopper;
    private volatile boolean hasClosed;

    /** @param parkNs supplies the time until the next duty cycle, after one without work. */
    AgentTask(final Agent agent, final Wakeup wakeup, final LongSupplier parkNs, final EngineFailure failure, final Sleep sleep) {
        this.agent = agent;
        this.wakeup = wakeup;
        this.parkNs = parkNs;
        this.failure = failure;
        this.sleep = sleep;
        task = new SharedTask(agent.roleName(), this::step, failure::report).keepContextClassLoader();
        wakeup.wakes(task);
    }

    @Override
    public void start() {
        task.start();
    }

    private long step() {
        if (hasClosed) {
            return SharedTask.NEVER;
        }
        try {
            if (!hasStarted) {
                hasStarted = true;
                agent.onStart();
            }
            if (stopper == null) {
                return runCycles();
            }
        } catch (final AgentTerminationException ex) {
            // The agent has terminated itself. If an error was the cause, it has already been reported.
        } catch (final Throwable ex) {
            failure.report(ex);
        }
        closeAgent();
        return SharedTask.NEVER;
    }

    /** The agent looks for work once more after the announcement, which {@link Wakeup} requires in order to lose no signal. */
    private long runCycles() throws Exception {
        wakeup.cancel();
        if (agent.doWork() > 0) {
            return 0;
        }
        wakeup.announce();
        return agent.doWork() > 0 ? 0 : parkNs.getAsLong();
    }

    private void closeAgent() {
        try {
            // After a failure, the other agents must close too.
            sleep.end();
            failure.awaitHeap();
            agent.onClose();
        } catch (final Throwable ex) {
            failure.report(ex);
        } finally {
            hasClosed = true;
            LockSupport.unpark(stopper);
        }
    }

    @Override
    public void stop() {
        stopper = Thread.currentThread();
        task.wake();
        boolean wasInterrupted = false;
        while (!hasClosed) {
            LockSupport.park(this);
            wasInterrupted |= Thread.interrupted();
        }
        task.close();
        Threads.keepInterrupt(wasInterrupted);
    }

    @Override
    public boolean isCurrent() {
        return task.isCurrent();
    }
}
