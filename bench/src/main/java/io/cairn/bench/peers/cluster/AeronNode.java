package io.cairn.bench.peers.cluster;

/**
 * A member of Aeron Cluster, in this process or in its own.
 */
interface AeronNode extends AutoCloseable {
    /** The member that is appointed as leader. */
    int LEADER_ID = 0;

    /** Snapshots that it has completed. */
    long snapshots();

    /** Has all members write a snapshot; called on the leader. */
    void takeSnapshots();

    /** Whether its threads sleep when they are idle, instead of yielding. */
    void resting(boolean isResting);

    @Override
    void close();
}
