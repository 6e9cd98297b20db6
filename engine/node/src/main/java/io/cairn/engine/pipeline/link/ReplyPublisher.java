package io.cairn.engine.pipeline.link;

import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.pipeline.ring.LongMessages;
import org.agrona.DirectBuffer;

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

    /**
     * Sends the result of a command or query.
     *
     * @param statusWithoutRoom replaces status and body if the body does not fit: {@link ReplyStatus#RESULT_DROPPED} for a command, which has taken
     *                          effect, and {@link ReplyStatus#BACK_PRESSURED} for a query, which can be repeated.
     */
    public void send(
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
        final boolean hasRoom = channel.admitsBody(length);
        if (!channel.offerReply(correlationId, index, hasRoom ? status : statusWithoutRoom, body, offset, hasRoom ? length : 0)) {
            droppedCount++;
        }
    }

    /** Returns where a body beyond {@link #bodyBytesMax} would wait for this client, or null if the client takes none. */
    public LongMessages longReplies(final int clientId) {
        final ClientChannel channel = clients.find(clientId);
        return channel == null ? null : channel.longReplies();
    }

    /** Sends the answer to a query, whose body has been added to {@link #longReplies}. */
    public void sendLong(final int clientId, final long correlationId, final long index, final int status, final long bodyId) {
        final ClientChannel channel = clients.find(clientId);
        if (channel != null && !channel.offerLongReply(correlationId, index, status, bodyId)) {
            droppedCount++;
        }
    }

    public long droppedCount() {
        return droppedCount;
    }
}
