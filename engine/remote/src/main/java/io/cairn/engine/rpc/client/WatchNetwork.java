package io.cairn.engine.rpc.client;

import org.agrona.DirectBuffer;

import java.util.List;

/** What {@link Watches} needs of a client's network, which the simulator replaces. Used by the client's network thread. */
public interface WatchNetwork {
    /**
     * An open connection to a member.
     *
     * @param historyId the member's history, or 0 if it has not joined a cluster.
     * @param isSurveyPending true while the client is finding out which cluster is its own.
     * @param conflict the error if the client's endpoints belong to different clusters, otherwise null.
     * @param windowBytes how many bytes of replies may be in flight.
     */
    record Connection(long historyId, boolean isOwnCluster, boolean isSurveyPending, String conflict, int requestBytesMax, int windowBytes) {
    }

    /** A request. It ends with a reply that is not pushed, with {@link #onLost}, or when {@link #request} returns null. */
    interface Caller {
        /** Returns the bytes to send, or null to send nothing. */
        byte[] request(Connection connection, long nowNs);

        /** Returns true if the caller could take more than one ordinary reply. */
        boolean gainsFromBulk();

        /** Returns false while the caller is busy with a pushed reply, so that the next must wait. */
        boolean isReady();

        /** Takes a reply, and may keep its buffer. */
        void onReply(DirectBuffer reply, long nowNs);

        /** Called if the connection fails or times out. {@code isRejected} is true if the same request would fail again. */
        void onLost(String reason, boolean isRejected, long nowNs);
    }

    /** Returns all endpoints at which a member may be. */
    List<String> targets();

    /** Returns false for the endpoint of a former member. */
    boolean isCurrent(String target);

    /** Returns the endpoint to try after one that has failed. */
    String targetAfter(String failed, int failureCount);

    /** Queues a request. Those of watches that are up to date have a subchannel of their own. */
    void enqueue(String target, boolean isTail, Caller caller, long nowNs);

    /** Wakes the network thread. Any thread may call this. */
    void signal();
}
