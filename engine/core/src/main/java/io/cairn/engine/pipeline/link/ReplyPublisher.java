package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.ring.ReplyDescriptor;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.AtomicBuffer;
import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * Writes replies into the clients' reply rings. Each writing thread has its own instance.
 *
 * <p>A client that respects its in-flight limit always has room for a small reply. If a larger body does not fit, it is omitted and the status is
 * replaced: {@link ReplyStatus#RESULT_DROPPED} for an applied command, and {@link ReplyStatus#BACK_PRESSURED} for a query, which the client should
 * retry. A client that exceeds its limit loses replies. The engine counts them and never waits for the client.
 */
public final class ReplyPublisher {
    private final ClientRegistry clients;
    private long droppedCount;

    public ReplyPublisher(final ClientRegistry clients) {
        this.clients = clients;
    }

    /** Returns the longest reply body that this client can receive; 0 if it has disconnected. */
    public int bodyBytesMax(final int clientId) {
        final ClientChannel channel = clients.find(clientId);
        return channel == null ? 0 : channel.bodyBytesMax();
    }

    public void refuse(final int clientId, final long correlationId, final int status) {
        send(clientId, correlationId, -1, status, null, 0, 0, status);
    }

    public void sendCommandResult(
        final int clientId,
        final long correlationId,
        final long index,
        final int status,
        final DirectBuffer body,
        final int offset,
        final int length) {
        send(clientId, correlationId, index, status, body, offset, length, ReplyStatus.RESULT_DROPPED);
    }

    public void sendQueryResult(
        final int clientId,
        final long correlationId,
        final long index,
        final int status,
        final DirectBuffer body,
        final int offset,
        final int length) {
        send(clientId, correlationId, index, status, body, offset, length, ReplyStatus.BACK_PRESSURED);
    }

    private void send(
        final int clientId,
        final long correlationId,
        final long index,
        final int status,
        final DirectBuffer body,
        final int offset,
        final int length,
        final int statusWithoutRoom) {
        final ClientChannel channel = clients.find(clientId);
        if (channel == null) {
            return;
        }
        int bodyLength = length;
        int replyStatus = status;
        if (!channel.admitsBody(bodyLength)) {
            replyStatus = statusWithoutRoom;
            bodyLength = 0;
        }
        final RingBuffer ring = channel.replies();
        final int claim = ring.tryClaim(ReplyDescriptor.REPLY, ReplyDescriptor.HEADER_LENGTH + bodyLength);
        if (claim < 0) {
            droppedCount++;
            return;
        }
        final AtomicBuffer buffer = ring.buffer();
        ReplyDescriptor.encodeHeader(buffer, claim, correlationId, index, replyStatus);
        if (bodyLength > 0) {
            buffer.putBytes(claim + ReplyDescriptor.HEADER_LENGTH, body, offset, bodyLength);
        }
        ring.commit(claim);
    }

    public long droppedCount() {
        return droppedCount;
    }
}
