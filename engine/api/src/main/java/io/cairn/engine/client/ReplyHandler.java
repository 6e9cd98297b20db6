package io.cairn.engine.client;

import org.agrona.DirectBuffer;

/** Receives the replies of an {@link AsyncKeyValue}, on the polling thread. */
@FunctionalInterface
public interface ReplyHandler {
    /**
     * Called once for each request.
     *
     * @param correlationId the id that the request method returned.
     * @param status a {@link ReplyStatus} code.
     * @param index the log index of a command, or the applied index at which a query ran; −1 if the request was rejected.
     * @param buffer holds the body of the reply; valid only during this call.
     */
    void onReply(long correlationId, int status, long index, DirectBuffer buffer, int offset, int length);
}
