package io.cairn.bench.peers.cluster;

import io.cairn.bench.load.Target;

import java.util.List;
import java.util.function.BooleanSupplier;

/**
 * A running cluster of any product, with an elected leader and a client. Members run on their own threads, and the client runs on the
 * generator thread. Not thread-safe.
 */
interface Members extends AutoCloseable {
    /** Returns the client as a load target. Only the thread that launched the members may drive it. */
    Target target();

    /**
     * Starts a full snapshot on all members at the same time.
     *
     * @return a check that is true once all snapshots are written, and that throws if one has failed.
     */
    BooleanSupplier takeSnapshots();

    /** Returns true if the members run in newly started JVMs, which still need a JIT warm-up. */
    default boolean isNewJvm() {
        return false;
    }

    /** Returns the members' processes, of which there are none if the members run in this one. */
    default List<ProcessHandle> processes() {
        return List.of();
    }

    /** Tells member processes to minimize their CPU use while another product is measured (true), or to return to normal (false). */
    default void setPaused(final boolean isResting) {
    }

    /**
     * Keeps the client connected while the members rest. Called many times per second by a background thread, which owns the client during that time.
     */
    default void keepAlive() {
    }

    /** Returns the reason for the last failed command, or an empty string if none has failed. */
    String lastFailure();

    /** Stops the members and the client, and waits for their threads to end. */
    @Override
    void close();
}
