package io.cairn.engine.net.driver;

import io.aeron.protocol.HeaderFlyweight;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The layout of a path MTU probe and its reply. A probe tests whether the path carries datagrams of its length. Both use Aeron's extension frame
 * type, so an older or external media driver ignores them. A reply is never longer than its probe and is never answered. Little-endian.
 *
 * <pre>
 *   0        4         5      6      8    12            16              20    24        28        32
 *   +--------+---------+------+------+----+-------------+---------------+-----+---------+---------+---------
 *   | length | version | kind | type | id | probeLength | droppedLength | mtu | rcvbuf  | sndbuf  | padding
 *   +--------+---------+------+------+----+-------------+---------------+-----+---------+---------+---------
 * </pre>
 *
 * <p>The sender sets {@code droppedLength} once it knows that the path drops datagrams of that length. The receiver fills in the last three fields.
 */
final class ProbeDescriptor {
    /** Length of a probe without padding, in bytes. */
    static final int LENGTH_MIN = 32;
    /** A probe that requests a reply of {@link #LENGTH_MIN} bytes, and so tests only the outbound direction. */
    static final int PROBE = 1;
    /** A probe that requests a reply of its own length, and so tests both directions. */
    static final int ECHO = 2;
    static final int REPLY = 3;

    private static final int ID_OFFSET = 8;
    private static final int PROBE_LENGTH_OFFSET = 12;
    private static final int DROPPED_LENGTH_OFFSET = 16;
    private static final int MTU_OFFSET = 20;
    private static final int RECEIVE_BUFFER_OFFSET = 24;
    private static final int SEND_BUFFER_OFFSET = 28;

    private ProbeDescriptor() {
    }

    static void encode(final MutableDirectBuffer datagram, final int kind, final int id, final int length, final int droppedLength) {
        encodeHeader(datagram, kind, length);
        datagram.putInt(ID_OFFSET, id, LITTLE_ENDIAN);
        datagram.putInt(PROBE_LENGTH_OFFSET, length, LITTLE_ENDIAN);
        datagram.putInt(DROPPED_LENGTH_OFFSET, droppedLength, LITTLE_ENDIAN);
    }

    /** Turns a probe into its reply in place, and returns the reply's length. */
    static int encodeReply(final MutableDirectBuffer probe, final int length, final int mtuLength, final SocketBuffers buffers) {
        final int replyLength = kind(probe, length) == ECHO ? length : LENGTH_MIN;
        encodeHeader(probe, REPLY, replyLength);
        probe.putInt(MTU_OFFSET, mtuLength, LITTLE_ENDIAN);
        probe.putInt(RECEIVE_BUFFER_OFFSET, buffers.receiveBytes(), LITTLE_ENDIAN);
        probe.putInt(SEND_BUFFER_OFFSET, buffers.sendBytes(), LITTLE_ENDIAN);
        return replyLength;
    }

    private static void encodeHeader(final MutableDirectBuffer datagram, final int kind, final int length) {
        datagram.putInt(0, length, LITTLE_ENDIAN);
        datagram.putByte(HeaderFlyweight.VERSION_FIELD_OFFSET, HeaderFlyweight.CURRENT_VERSION);
        datagram.putByte(HeaderFlyweight.FLAGS_FIELD_OFFSET, (byte)kind);
        datagram.putShort(HeaderFlyweight.TYPE_FIELD_OFFSET, (short)HeaderFlyweight.HDR_TYPE_EXT, LITTLE_ENDIAN);
    }

    /** Returns {@link #PROBE}, {@link #ECHO} or {@link #REPLY}, or 0 if the datagram is not a probe frame. */
    static int kind(final DirectBuffer datagram, final int length) {
        final boolean isProbe = length >= LENGTH_MIN && datagram.getInt(0, LITTLE_ENDIAN) == length &&
            datagram.getShort(HeaderFlyweight.TYPE_FIELD_OFFSET, LITTLE_ENDIAN) == (short)HeaderFlyweight.HDR_TYPE_EXT;
        return isProbe ? datagram.getByte(HeaderFlyweight.FLAGS_FIELD_OFFSET) : 0;
    }

    static int id(final DirectBuffer datagram) {
        return datagram.getInt(ID_OFFSET, LITTLE_ENDIAN);
    }

    static int probeLength(final DirectBuffer datagram) {
        return datagram.getInt(PROBE_LENGTH_OFFSET, LITTLE_ENDIAN);
    }

    static int droppedLength(final DirectBuffer datagram) {
        return datagram.getInt(DROPPED_LENGTH_OFFSET, LITTLE_ENDIAN);
    }

    static int mtuLength(final DirectBuffer reply) {
        return reply.getInt(MTU_OFFSET, LITTLE_ENDIAN);
    }

    static SocketBuffers buffers(final DirectBuffer reply) {
        return new SocketBuffers(reply.getInt(RECEIVE_BUFFER_OFFSET, LITTLE_ENDIAN), reply.getInt(SEND_BUFFER_OFFSET, LITTLE_ENDIAN));
    }
}
