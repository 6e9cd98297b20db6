package io.cairn.engine.config;

/** Selects the threads that run the agents. The Snapshotter has its own thread in every mode. */
public enum ThreadingMode {
    /** The Sequencer, Syncer and Applier each have their own thread. */
    DEDICATED,
    /** The Sequencer and Applier share one thread; the Syncer has its own. */
    SHARED,
    /** With {@code durability=group}, one thread appends, fsyncs and applies. At other durability levels it is the same as {@link #SHARED}. */
    SINGLE,
    /** The application runs the engine, including fsyncs, by calling {@code doWork()} on its own thread. */
    INVOKER,
    /** {@link ThreadChoice} selects a mode: {@link #CALLERS} for a single node with the key-value machine. */
    AUTO,
    /**
     * A store's write runs on its caller's thread, under a lock. Other callers run the engine while they wait for replies, and an engine thread does
     * the rest. A cluster member must also serve its peers, so it uses {@link #SINGLE} instead.
     */
    CALLERS
}
