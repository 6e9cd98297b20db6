package io.cairn.engine.pipeline;

/** An agent that runs in the background: on an {@link AgentThread} of its own, or as an {@link AgentTask} on the shared threads. */
interface RunningAgent {
    void start();

    /** Stops the agent after its current duty cycle, and waits until it has closed, even if the caller is interrupted. It allocates nothing. */
    void stop();

    /** Returns true on the thread that runs the agent. */
    boolean isCurrent();
}
