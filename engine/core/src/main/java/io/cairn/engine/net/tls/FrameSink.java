package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;

/** Where the frames of a session go. It must deliver them in order, and may lose some. */
public interface FrameSink {
    /** @return bytes of the longest frame, header included. */
    int frameBytesMax();

    /** @return false if there is no room now. */
    boolean offer(DirectBuffer header, DirectBuffer payload, int offset, int length);
}
