package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.Target;

import java.util.function.BooleanSupplier;

/**
 * Three members that run on threads of their own, with a leader, and a client of theirs on the thread that makes the load. One thread.
 */
interface Members extends AutoCloseable {
    /** Driven by the thread that launched the members. */
    Target target();

    /**
     * Has every member write a snapshot of its whole state, all at the same time.
     *
     * @return whether all of them are written; throws where one failed.
     */
    BooleanSupplier takeSnapshots();

    /** Whether they run in JVMs that were started for them, and have compiled nothing yet. */
    default boolean isNewJvm() {
        return false;
    }

    /** Members in processes of their own: whether they are to leave the cores to others. */
    default void resting(final boolean isResting) {
    }

    /** Keeps the client connected to resting members. Called many times a second by another thread, which then owns the client. */
    default void keepAlive() {
    }

    /** Why the last command that failed did, in words; empty where none has. */
    String lastFailure();

    /** Ends every thread, and waits for them. */
    @Override
    void close();
}
