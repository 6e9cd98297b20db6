package io.cairn.engine.config;

/** Selects the Aeron media driver of a member, and the threads that run it. */
public enum DriverMode {
    /** An embedded driver that runs on the Sequencer's thread. This avoids a thread hop, but the driver stalls while the Sequencer is busy. */
    INVOKER,
    /** An embedded driver with one thread. */
    SHARED,
    /** An embedded driver with separate conductor, sender and receiver threads. */
    DEDICATED,
    /** An external driver that is already running in the directory given to {@code ClusterContext.aeronDirectory}. */
    EXTERNAL,
    /** An embedded driver whose threading {@link ThreadChoice} selects from the number of cores. */
    AUTO
}
