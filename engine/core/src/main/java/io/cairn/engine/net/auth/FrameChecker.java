package io.cairn.engine.net.auth;

import io.aeron.driver.Configuration;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.LogBufferDescriptor;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.BitUtil;

import java.nio.ByteOrder;

import static io.aeron.logbuffer.FrameDescriptor.FRAME_ALIGNMENT;
import static io.aeron.protocol.DataHeaderFlyweight.HEADER_LENGTH;

/**
 * Validates the Aeron frames of an unauthenticated stream. The driver copies a datagram to the term offset that the datagram names, and the driver
 * and the subscriber then trust its frame lengths. A length that points outside the term makes every later duty cycle of the driver fail.
 *
 * <p>A datagram must therefore consist of complete frames and start where the previous one ended. If two overlapped, the payload of one could be read
 * as a header. Senders retransmit from the start of a gap, so this order does not prevent recovery from loss.
 *
 * <p>Owned by the driver's receiver thread.
 */
final class FrameChecker {
    private static final int TERMS_MAX = 1 << 30;
    private static final int MALFORMED = -1;

    private final int sessionId;
    private final int initialTermId;
    private final int termLength;
    private long nextPosition;
    private long positionBefore;

    /** The setup frame must have passed {@link #isPossible}. */
    FrameChecker(final SetupFlyweight setup) {
        sessionId = setup.sessionId();
        initialTermId = setup.initialTermId();
        termLength = setup.termLength();
        nextPosition = position(setup.activeTermId(), setup.termOffset());
    }

    /** Returns true if the setup frame's term length, MTU and position are values that a real media driver could send. */
    static boolean isPossible(final SetupFlyweight setup, final int length) {
        if (length < SetupFlyweight.HEADER_LENGTH) {
            return false;
        }
        final int termLength = setup.termLength();
        final int mtuLength = setup.mtuLength();
        final int terms = setup.activeTermId() - setup.initialTermId();
        return BitUtil.isPowerOfTwo(termLength) && termLength >= LogBufferDescriptor.TERM_MIN_LENGTH &&
            mtuLength > HEADER_LENGTH && mtuLength % FRAME_ALIGNMENT == 0 &&
            mtuLength <= Math.min(Configuration.MAX_UDP_PAYLOAD_LENGTH, FrameDescriptor.computeMaxMessageLength(termLength)) &&
            terms >= 0 && terms < TERMS_MAX && isInTerm(setup.termOffset(), termLength);
    }

    private static boolean isInTerm(final int termOffset, final int termLength) {
        return termOffset >= 0 && termOffset < termLength && termOffset % FRAME_ALIGNMENT == 0;
    }

    private long position(final int termId, final int termOffset) {
        return (long)(termId - initialTermId) * termLength + termOffset;
    }

    /** Returns true if the datagram is a valid heartbeat, or holds valid frames at the expected position. It must be at least one header long. */
    boolean takes(final DataHeaderFlyweight frames, final int length) {
        positionBefore = nextPosition;
        if (!isInTerm(frames.termOffset(), termLength)) {
            return false;
        }
        final long position = position(frames.termId(), frames.termOffset());
        if (DataHeaderFlyweight.isHeartbeat(frames, length)) {
            return position >= nextPosition;
        }
        final int covered = position == nextPosition ? coveredBytes(frames, length, termLength - frames.termOffset()) : MALFORMED;
        if (covered == MALFORMED) {
            return false;
        }
        nextPosition += covered;
        return true;
    }

    /** Undoes the last call of {@link #takes}, because the driver discarded that datagram. */
    void takeBack() {
        nextPosition = positionBefore;
    }

    /**
     * Returns how many bytes of the term the datagram's frames cover, or {@code MALFORMED}. A padding frame is sent as its header alone, at the end
     * of a datagram.
     */
    private int coveredBytes(final DataHeaderFlyweight frames, final int length, final int restOfTerm) {
        int at = 0;
        while (at + HEADER_LENGTH <= length) {
            final int frameLength = frames.getInt(at, ByteOrder.LITTLE_ENDIAN);
            if (frameLength < HEADER_LENGTH || frameLength > restOfTerm - at || FrameDescriptor.frameSessionId(frames, at) != sessionId) {
                return MALFORMED;
            }
            final int end = at + BitUtil.align(frameLength, FRAME_ALIGNMENT);
            if (FrameDescriptor.frameType(frames, at) == HeaderFlyweight.HDR_TYPE_PAD && at + HEADER_LENGTH == length) {
                return end;
            }
            at = end;
        }
        return at == length ? length : MALFORMED;
    }
}
