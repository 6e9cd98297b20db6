package io.cairn.engine.net.driver;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import org.agrona.collections.IntHashSet;

import java.nio.ByteBuffer;

/**
 * The request streams of clients that the media driver must keep however long they are silent, because the gateway times them out itself. The
 * driver has one timeout for all images. Raising it would also keep those of dead members, closed connections and unauthenticated peers. So a held
 * image is given a heartbeat whenever it sends a status message.
 *
 * <p>The Sequencer thread holds and releases streams, and the driver's receiver thread asks for heartbeats.
 */
public final class HeldImages {
    private final long driverTimeoutNs;
    private final IntHashSet sessionIds = new IntHashSet();
    private final DataHeaderFlyweight heartbeat = new DataHeaderFlyweight(ByteBuffer.allocateDirect(DataHeaderFlyweight.HEADER_LENGTH));

    HeldImages(final long driverTimeoutNs) {
        this.driverTimeoutNs = driverTimeoutNs;
        heartbeat.version(HeaderFlyweight.CURRENT_VERSION).flags(DataHeaderFlyweight.BEGIN_AND_END_FLAGS).headerType(HeaderFlyweight.HDR_TYPE_DATA);
    }

    /** Keeps a stream until it is released, unless the driver's own timeout covers {@code timeoutNs}. */
    public synchronized void hold(final int sessionId, final long timeoutNs) {
        if (timeoutNs > driverTimeoutNs) {
            sessionIds.add(sessionId);
        }
    }

    public synchronized void release(final int sessionId) {
        sessionIds.remove(sessionId);
    }

    /** Returns a heartbeat at a position that the stream has reached, or null if the stream is not held. */
    DataHeaderFlyweight heartbeat(final int sessionId, final int streamId, final int termId, final int termOffset) {
        return streamId == TransportChannels.CLIENT_STREAM && isHeld(sessionId) ?
            heartbeat.sessionId(sessionId).streamId(streamId).termId(termId).termOffset(termOffset) : null;
    }

    private synchronized boolean isHeld(final int sessionId) {
        return sessionIds.contains(sessionId);
    }
}
