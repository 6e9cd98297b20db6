package io.cairn.bench.peers.cluster;

import io.aeron.cluster.client.EgressListener;
import io.aeron.cluster.codecs.EventCode;
import io.aeron.logbuffer.Header;
import io.cairn.bench.load.Target;
import org.agrona.DirectBuffer;

import java.nio.ByteOrder;

/** Forwards Aeron Cluster's replies to the load generator. Owned by the generator thread. */
final class AeronReplies implements EgressListener {
    private Target.Completions completions;

    void forwardTo(final Target.Completions handler) {
        completions = handler;
    }

    @Override
    public void onMessage(
        final long clusterSessionId,
        final long timestamp,
        final DirectBuffer buffer,
        final int offset,
        final int length,
        final Header header) {
        completions.onCompletion((int) buffer.getLong(offset, ByteOrder.LITTLE_ENDIAN), Target.OK);
    }

    @Override
    public void onSessionEvent(
        final long correlationId,
        final long clusterSessionId,
        final long leadershipTermId,
        final int leaderMemberId,
        final EventCode code,
        final String detail) {
        if (code != EventCode.OK) {
            throw new IllegalStateException("Aeron Cluster ended the client's session: " + code + " " + detail);
        }
    }
}
