package io.cairn.engine.gateway;

import org.agrona.DirectBuffer;

/** Handles the requests that clients send to one specific member. Requests and replies are opaque bytes. */
@FunctionalInterface
public interface AdminHandler {
    /** The maximum length of a request, in bytes. */
    int REQUEST_BYTES_MAX = 160 * 1024;
    /** The maximum length of a reply, in bytes. */
    int REPLY_BYTES_MAX = 1024 * 1024;

    /** Receives the reply to one request. Call it once, from any thread. */
    @FunctionalInterface
    interface Answer {
        /**
         * Sends the reply.
         *
         * @param payload at most {@link #REPLY_BYTES_MAX} bytes; must not be modified afterwards.
         */
        void complete(byte[] payload);
    }

    /**
     * Called on the Sequencer's thread for each request of an authenticated client. It must not block or throw; run slow work on another thread.
     *
     * @param buffer holds the request; valid only during this call.
     * @param answer receives the reply, during this call or later.
     */
    void onRequest(DirectBuffer buffer, int offset, int length, Answer answer);
}
