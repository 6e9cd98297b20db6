package io.cairn.engine.pipeline.link;

import io.cairn.engine.pipeline.report.PipelineCounts;
import io.cairn.engine.raft.ClusterConfiguration;
import org.agrona.DirectBuffer;

/** Supplies the requests of remote clients. The Sequencer polls it directly, which avoids a handoff between threads. */
public interface RequestSource extends AutoCloseable {
    /** Creates the source once the engine's client registry exists. */
    @FunctionalInterface
    interface Factory {
        RequestSource open(ClientRegistry clients, PipelineCounts counts);
    }

    /** The Sequencer's interface for a request source. */
    interface Sink {
        /** Returns true if commands should be sent to this node, and false if they should be redirected. */
        boolean acceptsCommands();

        /** Returns true while this node serves linearizable reads. */
        boolean servesReads();

        /** Returns the id of the known leader, or -1 if there is none. */
        int leaderId();

        /** Returns true if this member is known to be outside the cluster, so that it must not serve local reads. */
        boolean isRemoved();

        long term();

        ClusterConfiguration configuration();

        /** Returns true if the client's next command must wait for earlier ones to commit. Ask in every cycle, or the client loses its place. */
        boolean mustAwaitTurn(int clientId, int payloadLength);

        /**
         * Submits one request. Its reply eventually appears in the client's reply ring.
         *
         * @param type a message type from {@code IngressDescriptor}.
         * @param flags a combination of the flags in {@code IngressDescriptor}.
         * @param payloadCrc the CRC32C of the payload, which the caller has verified.
         * @return false if the request cannot be accepted now. Offer it again before any later request of the same client.
         */
        boolean take(
            int type,
            int clientId,
            long correlationId,
            int flags,
            int payloadCrc,
            DirectBuffer buffer,
            int payloadOffset,
            int payloadLength);

        /** Replies with an error status to a request that was not logged. */
        void refuse(int clientId, long correlationId, int status);
    }

    /** Passes received requests to the sink, and sends pending replies. */
    int doWork(Sink sink);

    /** Sends the replies written since {@link #doWork}. If the Applier shares this thread, that saves them one duty cycle of delay. */
    int sendReplies();

    /** Returns for how long a message that has reached this member may have waited unread, as of now. */
    long lagNs();

    /** Returns a counter that grows with every message other than a heartbeat. */
    long activityCount();

    /** Stops accepting requests and starts to flush the remaining replies. Any thread may call this. */
    void stop();

    /** Returns true once the flush that {@link #stop} started has finished or timed out. Any thread may call this. */
    boolean isStopped();

    @Override
    void close();
}
