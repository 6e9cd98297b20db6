package io.cairn.engine.pipeline.sequencer;

import io.cairn.engine.pipeline.link.ClientChannel;
import io.cairn.engine.pipeline.link.ClientRegistry;
import io.cairn.engine.pipeline.link.CommandPath;
import io.cairn.engine.pipeline.link.PipelinePositions;
import io.cairn.engine.pipeline.ring.IngressDescriptor;
import io.cairn.engine.pipeline.ring.QueryDescriptor;
import io.cairn.engine.pipeline.signal.Wakeup;
import io.cairn.engine.raft.RaftCore;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * Passes queries to the Applier with the index that they must wait for, and publishes which reads a quorum has confirmed. Owner: the Sequencer.
 */
final class QueryForwarder {
    private final RaftCore core;
    private final RingBuffer queries;
    private final ClientRegistry clients;
    private final PipelinePositions positions;
    private final Wakeup applierWakeup;
    /** The confirmed and the aborted read ticket that were last published in {@link #positions}. Neither decreases. */
    private long readConfirmed;
    private long readAborted;

    QueryForwarder(final RaftCore core, final CommandPath path, final Wakeup applierWakeup) {
        this.core = core;
        this.applierWakeup = applierWakeup;
        queries = path.queries();
        clients = path.clients();
        positions = path.positions();
    }

    /** Forwards a query, or drops it if its client has disconnected. Returns false if the Applier's ring is full. */
    boolean forward(
        final int clientId, final long correlationId, final long ticket, final int flags,
        final DirectBuffer buffer, final int payloadOffset, final int payloadLength) {
        final ClientChannel channel = clients.find(clientId);
        if (channel == null) {
            return true;
        }
        final int claim = queries.tryClaim(IngressDescriptor.QUERY, QueryDescriptor.HEADER_LENGTH + payloadLength);
        if (claim < 0) {
            return false;
        }
        final long ownIndex = (flags & IngressDescriptor.FLAG_UNORDERED) != 0 ? 0 : channel.lastAppendedIndex();
        final long readIndex = (flags & IngressDescriptor.FLAG_LOCAL) != 0 ? 0 : Math.max(core.commitIndex(), ownIndex);
        QueryDescriptor.encode(queries.buffer(), claim, readIndex, ticket, correlationId, clientId, buffer, payloadOffset, payloadLength);
        queries.commit(claim);
        applierWakeup.signal();
        return true;
    }

    void publishReads() {
        if (core.confirmedTicket() != readConfirmed) {
            readConfirmed = core.confirmedTicket();
            positions.readIndex.set(core.confirmedIndex());
            positions.readConfirmed.set(readConfirmed);
            positions.readWaiters.wakeUpTo(readConfirmed);
            applierWakeup.signal();
        }
        if (core.abortedTicket() != readAborted) {
            readAborted = core.abortedTicket();
            positions.readAborted.set(readAborted);
            positions.readWaiters.wakeUpTo(readAborted);
            applierWakeup.signal();
        }
    }
}
