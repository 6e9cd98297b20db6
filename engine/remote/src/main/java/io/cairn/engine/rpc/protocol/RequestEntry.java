package io.cairn.engine.rpc.protocol;

import org.agrona.BitUtil;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

/**
 * The layout of one request in the body of {@link ClientMessage#REQUESTS}. Requests follow each other, each padded to eight bytes. Little-endian.
 *
 * <pre>
 *   0        8            12       16      20     24
 *   +--------+------------+--------+-------+------+------------
 *   | correl | payloadCrc | length | flags | type | payload ...
 *   +--------+------------+--------+-------+------+------------
 * </pre>
 *
 * <p>{@code length} is the payload's length. The type, the flags and the payload have the same format as in the ingress ring.
 */
public final class RequestEntry {
    /** Length of the header, which is also the offset of the payload. */
    public static final int HEADER_LENGTH = 24;

    private static final int ALIGNMENT = 8;

    private RequestEntry() {
    }

    /** Returns the length of an entry with this payload length, including header and padding. */
    public static int alignedLength(final int payloadLength) {
        return BitUtil.align(HEADER_LENGTH + payloadLength, ALIGNMENT);
    }

    /**
     * Writes an entry's header.
     *
     * @param correlationId a value that the reply echoes.
     * @param payloadCrc the CRC32C of the payload.
     */
    public static void encodeHeader(
        final MutableDirectBuffer buffer,
        final int offset,
        final long correlationId,
        final int payloadCrc,
        final int length,
        final int flags,
        final int type) {
        buffer.putLong(offset, correlationId);
        buffer.putInt(offset + 8, payloadCrc);
        buffer.putInt(offset + 12, length);
        buffer.putInt(offset + 16, flags);
        buffer.putInt(offset + 20, type);
    }

    /** Returns true if the entry's header, payload and padding all lie within the message body. */
    public static boolean isInBounds(final DirectBuffer body, final int offset) {
        final int available = body.capacity() - offset;
        if (available < HEADER_LENGTH) {
            return false;
        }
        final int length = length(body, offset);
        return length >= 0 && length <= available - HEADER_LENGTH && alignedLength(length) <= available;
    }

    public static long correlationId(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset);
    }

    public static int payloadCrc(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 8);
    }

    public static int length(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 12);
    }

    public static int flags(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 16);
    }

    public static int type(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + 20);
    }
}
