package io.cairn.engine.net.auth;

import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * Datagrams as a media driver makes them, of streams that begin at position 0.
 */
public final class Frames {
    private Frames() {
    }

    /** With room for a pass behind it. */
    public static SetupFlyweight setup(final int sessionId, final int streamId, final int termLength) {
        final SetupFlyweight setup = new SetupFlyweight(new UnsafeBuffer(new byte[SetupFlyweight.HEADER_LENGTH + AdmissionToken.LENGTH]));
        setup.sessionId(sessionId).streamId(streamId).termLength(termLength).mtuLength(1_408)
            .headerType(HeaderFlyweight.HDR_TYPE_SETUP).frameLength(SetupFlyweight.HEADER_LENGTH);
        return setup;
    }

    /** A frame that says one length, in a datagram that may have another. */
    public static DataHeaderFlyweight data(final int sessionId, final int streamId, final int termOffset, final int frameLength, final int length) {
        final DataHeaderFlyweight data = new DataHeaderFlyweight(new UnsafeBuffer(new byte[length]));
        data.sessionId(sessionId).streamId(streamId).termOffset(termOffset)
            .headerType(HeaderFlyweight.HDR_TYPE_DATA).flags(DataHeaderFlyweight.BEGIN_AND_END_FLAGS).frameLength(frameLength);
        return data;
    }
}
