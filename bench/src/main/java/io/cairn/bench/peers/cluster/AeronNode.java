package io.cairn.bench.peers.cluster;

/** A member of Aeron Cluster, running either in this process or in a child process. */
interface AeronNode extends AutoCloseable {
    /** The id of the member that is configured as the appointed leader. */
    int LEADER_ID = 0;

    /** Returns the number of snapshots that this member has completed. */
    long snapshots();

    /** Requests a snapshot on all members. Must be called on the leader. */
    void takeSnapshots();

    /** Makes the member's idle threads sleep (true) or yield (false). */
    void setPaused(boolean isResting);

    @Override
    void close();
}
