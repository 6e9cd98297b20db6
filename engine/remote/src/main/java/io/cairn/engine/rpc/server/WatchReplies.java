package io.cairn.engine.rpc.server;

import org.agrona.DirectBuffer;

/** Carries the replies to one watch request to its client, in the order of the calls. */
public interface WatchReplies {
    /** Returns true if the client has room for a reply now. Called by the Sequencer. */
    boolean isReady();

    /** Sends a reply that is not the last. The Sequencer calls this only if {@link #isReady}, and then reuses the buffer. */
    void push(DirectBuffer reply, int length, long nowNs);

    /** Sends the last reply. Any thread may call this. */
    void complete(byte[] reply);
}
