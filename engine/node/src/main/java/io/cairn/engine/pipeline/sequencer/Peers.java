package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.replication.ClusterControl;
import io.cairn.engine.pipeline.signal.Position;
import io.cairn.engine.storage.NodeState;

/**
 * The parts of the Sequencer's duty cycle that involve other cluster members. The defaults do nothing and serve a single node. An {@code int} result
 * is the amount of work done. Owner: the Sequencer.
 */
interface Peers extends ClusterControl {
    Peers NONE = new Peers() { };

    /** Advances the installation of a snapshot that another member has sent. */
    default int advanceInstallation() {
        return 0;
    }

    /** Returns the state that {@link #advanceInstallation} has just put in use, or null. */
    default NodeState takeInstalled(final long committed) {
        return null;
    }

    /** True while an installation resets the log. Only {@link #runNetwork} may run during that time. */
    default boolean isLogBusy() {
        return false;
    }

    default int runNetwork() {
        return 0;
    }

    /** Handles incoming Raft messages, then persists the hard state and publishes confirmed reads. */
    default int receive() {
        return 0;
    }

    /** Sends outgoing Raft messages. Before the Applier starts a long batch they are flushed, so that the other members work in parallel. */
    default int send(final long committed, final Position applied) {
        return 0;
    }

    default int onTime(final long nowNs) {
        return 0;
    }

    /** Checks the health of this member, and publishes which snapshots and log entries its followers need. */
    default void publishStatus(final long nowNs, final long runningNs) {
    }

    /** Appends the version upgrades and the entries of the divergence check that are due. */
    default int appendDue(final long nowNs) {
        return 0;
    }

    default boolean hasDamageChanged() {
        return false;
    }

    /** A counter that grows with replication traffic other than heartbeats. */
    default long bulkTrafficCount() {
        return 0;
    }

    default void close() {
    }
}
