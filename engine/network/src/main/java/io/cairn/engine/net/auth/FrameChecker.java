package io.cairn.engine.net.auth;

import io.aeron.driver.Configuration;
import io.aeron.logbuffer.FrameDescriptor;
import io.aeron.logbuffer.LogBufferDescriptor;
import io.aeron.protocol.DataHeaderFlyweight;
import io.aeron.protocol.HeaderFlyweight;
import io.aeron.protocol.SetupFlyweight;
import org.agrona.BitUtil;
import org.agrona.collections.LongArrayList;

import java.nio.ByteOrder;

import static io.aeron.logbuffer.FrameDescriptor.FRAME_ALIGNMENT;
import static io.aeron.protocol.DataHeaderFlyweight.HEADER_LENGTH;

/**
 * Validates the Aeron frames of a stream that is not trusted. The driver copies a datagram to the term offset that the datagram names, and the
 * driver and the subscriber trust its frame lengths. A length that points outside the term makes every later duty cycle of the driver fail.
 *
 * <p>A datagram must therefore consist of complete frames, and must not overlap an earlier one, or the payload of one could be read as a header. An
 * unauthenticated peer must send in order, which still lets it recover from loss. For an authenticated client the checker remembers what has arrived
 * after a gap, and cuts a retransmission where it reaches those bytes.
 *
 * <p>Owned by the driver's receiver thread.
 */
final class FrameChecker {
    private static final int TERMS_MAX = 1 << 30;
    private static final int RANGES_MAX = 64;

    private final int sessionId;
    private final int initialTermId;
    private final int termLength;
    /** The start and end positions of the ranges that have arrived after {@link #nextPosition}, in ascending order. */
    private final LongArrayList ranges = new LongArrayList();
    private long nextPosition;
    private long previousPosition;

    /** The setup frame must have passed {@link #isValidSetup}. */
    FrameChecker(final SetupFlyweight setup) {
        sessionId = setup.sessionId();
        initialTermId = setup.initialTermId();
        termLength = setup.termLength();
        nextPosition = position(setup.activeTermId(), setup.termOffset());
    }

    /** Returns true if the setup frame's term length, MTU and position are values that a real media driver could send. */
    static boolean isValidSetup(final SetupFlyweight setup, final int length) {
        if (length < SetupFlyweight.HEADER_LENGTH) {
            return false;
        }
        final int termLength = setup.termLength();
        final int mtuLength = setup.mtuLength();
        final int terms = setup.activeTermId() - setup.initialTermId();
        if (!BitUtil.isPowerOfTwo(termLength) || termLength < LogBufferDescriptor.TERM_MIN_LENGTH) {
            return false;
        }
        final int mtuLengthMax = Math.min(Configuration.MAX_UDP_PAYLOAD_LENGTH, FrameDescriptor.computeMaxMessageLength(termLength));
        final boolean isMtuValid = mtuLength > HEADER_LENGTH && mtuLength % FRAME_ALIGNMENT == 0 && mtuLength <= mtuLengthMax;
        return isMtuValid && terms >= 0 && terms < TERMS_MAX && isInTerm(setup.termOffset(), termLength);
    }

    private static boolean isInTerm(final int termOffset, final int termLength) {
        return termOffset >= 0 && termOffset < termLength && termOffset % FRAME_ALIGNMENT == 0;
    }

    private long position(final int termId, final int termOffset) {
        return (long)(termId - initialTermId) * termLength + termOffset;
    }

    /** Returns how many bytes of the datagram the driver may have, or 0 if none. The datagram must be at least one header long. */
    int acceptFrames(final DataHeaderFlyweight frames, final int length, final boolean allowsGaps) {
        previousPosition = nextPosition;
        final long position = position(frames.termId(), frames.termOffset());
        if (!isInTerm(frames.termOffset(), termLength) || position < nextPosition) {
            return 0;
        }
        if (DataHeaderFlyweight.isHeartbeat(frames, length)) {
            return length;
        }
        int next = 0;
        while (next < ranges.size() && ranges.getLong(next + 1) <= position) {
            next += 2;
        }
        if (position > nextPosition && (!allowsGaps || ranges.size() == 2 * RANGES_MAX)) {
            return 0;
        }
        final long room = Math.min(termLength - frames.termOffset(), next < ranges.size() ? ranges.getLong(next) - position : Long.MAX_VALUE);
        final int takenLength = next < ranges.size() ? (int)Math.max(0, Math.min(length, room)) : length;
        final int covered = takenLength == 0 ? 0 : coveredBytes(frames, takenLength, (int)room);
        if (covered == 0) {
            return 0;
        }
        addRange(position, position + covered, next);
        return takenLength;
    }

    /** Adds a range before the one at index {@code next}, and merges it with its neighbours. */
    private void addRange(final long start, final long end, final int next) {
        final boolean joinsNext = next < ranges.size() && ranges.getLong(next) == end;
        final long mergedEnd = joinsNext ? ranges.getLong(next + 1) : end;
        if (joinsNext) {
            ranges.removeAt(next + 1);
            ranges.removeAt(next);
        }
        if (start == nextPosition) {
            nextPosition = mergedEnd;
        } else if (next > 0 && ranges.getLong(next - 1) == start) {
            ranges.setLong(next - 1, mergedEnd);
        } else {
            ranges.addLong(next, start);
            ranges.addLong(next + 1, mergedEnd);
        }
    }

    /** Undoes the last call of {@link #acceptFrames}, because the driver has no image for the stream. */
    void undoAccept() {
        ranges.clear();
        nextPosition = previousPosition;
    }

    /**
     * Returns how many bytes of the term the datagram's frames cover, or 0 if they are malformed. A padding frame is sent as its header alone, at the
     * end of a datagram.
     */
    private int coveredBytes(final DataHeaderFlyweight frames, final int length, final int room) {
        int at = 0;
        while (at + HEADER_LENGTH <= length) {
            final int frameLength = frames.getInt(at, ByteOrder.LITTLE_ENDIAN);
            if (frameLength < HEADER_LENGTH || frameLength > room - at || FrameDescriptor.frameSessionId(frames, at) != sessionId) {
                return 0;
            }
            final int end = at + BitUtil.align(frameLength, FRAME_ALIGNMENT);
            if (FrameDescriptor.frameType(frames, at) == HeaderFlyweight.HDR_TYPE_PAD && at + HEADER_LENGTH == length) {
                return end;
            }
            at = end;
        }
        return at == length ? length : 0;
    }
}
