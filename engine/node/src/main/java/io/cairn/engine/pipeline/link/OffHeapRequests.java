package io.cairn.engine.pipeline.link;

import io.cairn.engine.config.ConfigKeys;
import io.cairn.engine.pipeline.local.LocalWrite;
import io.cairn.engine.pipeline.ring.RingMemory;
import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Shows a custom state machine the requests of local callers in native memory, like those from a ring, so that it can use their address or their
 * byte buffer. Owner: the holder of the writer's lock.
 */
public final class OffHeapRequests {
    /** Null unless callers run a custom machine. */
    private final UnsafeBuffer copy;

    public OffHeapRequests(final boolean isUsed, final CommandPath path) {
        copy = isUsed ? RingMemory.allocate(path.ingress().maxMsgLength(), ConfigKeys.INGRESS_RING_SIZE.name()) : null;
    }

    /** Returns a buffer that holds the request from offset 0 until the next call. */
    public DirectBuffer bufferOf(final LocalWrite request) {
        if (copy == null || request.length() > copy.capacity()) {
            return request.buffer();
        }
        copy.putBytes(0, request.buffer(), 0, request.length());
        return copy;
    }
}
