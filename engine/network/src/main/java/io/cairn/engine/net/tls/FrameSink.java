package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;

/** The destination of a TLS session's outgoing frames. It may lose frames, but must not reorder them. */
public interface FrameSink {
    /** Returns the maximum frame length in bytes, including the header. */
    int frameBytesMax();

    /** Tries to send a frame. Returns false on back pressure. */
    boolean offer(DirectBuffer header, DirectBuffer payload, int offset, int length);
}
