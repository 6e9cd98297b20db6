package io.cairn.engine.pipeline;

import org.agrona.concurrent.ringbuffer.RingBuffer;

/**
 * The former name of a client's reply channel, kept for programs that construct a {@code ClientLink} with it.
 *
 * @deprecated use {@link io.cairn.engine.pipeline.link.ClientChannel}.
 */
@Deprecated
public final class ClientChannel {
    private final io.cairn.engine.pipeline.link.ClientChannel channel;

    /** Creates a channel over a reply ring, of which {@code smallReservedBytes} are reserved for small replies. */
    public ClientChannel(final int id, final RingBuffer replies, final int smallReservedBytes) {
        channel = new io.cairn.engine.pipeline.link.ClientChannel(id, replies, smallReservedBytes);
    }

    /** Returns the channel that this wrapper delegates to. */
    public io.cairn.engine.pipeline.link.ClientChannel unwrap() {
        return channel;
    }

    public int id() {
        return channel.id();
    }

    public RingBuffer replies() {
        return channel.replies();
    }

    /** Counts a request that was rejected because the ingress ring or the in-flight window was full. */
    public void onBackPressured() {
        channel.onBackPressured();
    }

    /** Returns true if the ring has room for a reply body of this length. */
    public boolean admitsBody(final int bodyLength) {
        return channel.admitsBody(bodyLength);
    }
}
