package io.cairn.engine.net.driver;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import org.agrona.collections.IntHashSet;

import java.nio.ByteBuffer;
import java.util.function.IntConsumer;

/**
 * The streams of open connections that the media driver must keep however long they are silent, because the gateway or the client times them out
 * itself. The driver has one timeout for all images. Raising it would also keep those of dead members, closed connections and unauthenticated peers.
 * So a held image is given a heartbeat whenever it sends a status message.
 *
 * <p>The Sequencer or a client's network thread holds and releases streams, and the driver's receiver thread asks for heartbeats.
 */
public final class HeldImages {
    private final long driverTimeoutNs;
    private final IntConsumer onSettled;
    private final IntHashSet sessionIds = new IntHashSet();
    private final IntHashSet replyStreamIds = new IntHashSet();
    private final DataHeaderFlyweight heartbeat = new DataHeaderFlyweight(ByteBuffer.allocateDirect(DataHeaderFlyweight.HEADER_LENGTH));

    /** @param onSettled is given the session of each request stream whose connection opens or ends. */
    HeldImages(final long driverTimeoutNs, final IntConsumer onSettled) {
        this.onSettled = onSettled;
        this.driverTimeoutNs = driverTimeoutNs;
        heartbeat.version(HeaderFlyweight.CURRENT_VERSION).flags(DataHeaderFlyweight.BEGIN_AND_END_FLAGS).headerType(HeaderFlyweight.HDR_TYPE_DATA);
    }

    /** Keeps the request stream of a connection that has opened, unless the driver's own timeout covers {@code timeoutNs}. */
    public synchronized void hold(final int sessionId, final long timeoutNs) {
        onSettled.accept(sessionId);
        if (timeoutNs > driverTimeoutNs) {
            sessionIds.add(sessionId);
        }
    }

    public synchronized void release(final int sessionId) {
        onSettled.accept(sessionId);
        sessionIds.remove(sessionId);
    }

    /** Keeps a client's reply stream until it is released, or the member ends it. */
    public synchronized void holdReplies(final int streamId) {
        replyStreamIds.add(streamId);
    }

    public synchronized void releaseReplies(final int streamId) {
        replyStreamIds.remove(streamId);
    }

    /** Returns a heartbeat at a position that the stream has reached, or null if the stream is not held. */
    DataHeaderFlyweight heartbeat(final int sessionId, final int streamId, final int termId, final int termOffset) {
        return isHeld(sessionId, streamId) ? heartbeat.sessionId(sessionId).streamId(streamId).termId(termId).termOffset(termOffset) : null;
    }

    private synchronized boolean isHeld(final int sessionId, final int streamId) {
        return streamId == TransportChannels.CLIENT_STREAM ? sessionIds.contains(sessionId) : replyStreamIds.contains(streamId);
    }
}
