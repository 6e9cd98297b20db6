package io.cairn.engine.net.tls;

import org.agrona.DirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * The header of every Aeron message that belongs to a TLS session. A frame always fits one datagram, so Aeron reassembles nothing for an
 * unauthenticated peer. Little-endian:
 *
 * <pre>
 *   0        8      9      10   11       12         16        24
 *   +--------+------+------+----+--------+----------+---------+---------
 *   | HEADER | kind | from | to | stream | sequence | session | payload
 *   +--------+------+------+----+--------+----------+---------+---------
 * </pre>
 *
 * {@code HEADER} is an SBE header (schema 200, template 7). {@code sequence} counts the DATA frames of one
 * direction, and reveals a gap. {@code from}, {@code to} and {@code stream} are 0 on a client's connection.
 */
public final class TlsFrame {
    /** Length of the frame header, in bytes. */
    public static final int HEADER_LENGTH = 24;
    /** Frame kind: a member requests a session, with its endpoint as the payload. With {@link #RETURN}, the receiver is ready for the handshake. */
    public static final int OPEN = 1;
    /** Frame kind: the payload is the next piece of the TLS byte stream. */
    public static final int DATA = 2;
    /** Frame kind: the session has ended. The payload is one byte, the ordinal of the {@link TlsCause}. */
    public static final int CLOSE = 3;
    /** Flag in the kind byte: the frame travels from the TLS server to the TLS client. */
    public static final int RETURN = 0x80;
    /** Flag in the kind byte of an OPEN frame: the sender also accepts clear text. */
    public static final int OPTIONAL = 0x40;

    private static final long HEADER = 16 | 7L << 16 | 200L << 32 | 1L << 48;
    private static final int KIND_MASK = 0x0F;
    private static final int KIND_OFFSET = 8;
    private static final int FROM_OFFSET = 9;
    private static final int TO_OFFSET = 10;
    private static final int STREAM_OFFSET = 11;
    private static final int SEQUENCE_OFFSET = 12;
    private static final int SESSION_OFFSET = 16;

    private final UnsafeBuffer header = new UnsafeBuffer(new byte[HEADER_LENGTH]);
    private final int direction;

    /** Creates an encoder for the frames that one end of a session sends. */
    public TlsFrame(final TlsEnd end, final int from, final int to, final int stream, final long session) {
        direction = end.isTlsClient() ? 0 : RETURN;
        header.putLong(0, HEADER, LITTLE_ENDIAN);
        header.putByte(FROM_OFFSET, (byte)from);
        header.putByte(TO_OFFSET, (byte)to);
        header.putByte(STREAM_OFFSET, (byte)stream);
        header.putLong(SESSION_OFFSET, session, LITTLE_ENDIAN);
    }

    /** Sends a frame without a sequence number. Returns false on back pressure. */
    public boolean send(final FrameSink sink, final int kind, final byte[] payload) {
        return send(sink, kind, 0, new UnsafeBuffer(payload), 0, payload.length);
    }

    /** Sends a CLOSE frame. Returns false on back pressure. */
    public boolean sendClose(final FrameSink sink, final TlsCause cause) {
        return send(sink, CLOSE, new byte[] {(byte)cause.ordinal()});
    }

    boolean send(final FrameSink sink, final int kind, final int sequence, final DirectBuffer payload, final int offset, final int length) {
        header.putByte(KIND_OFFSET, (byte)(kind | direction));
        header.putInt(SEQUENCE_OFFSET, sequence, LITTLE_ENDIAN);
        return sink.offer(header, payload, offset, length);
    }

    public long session() {
        return session(header, 0);
    }

    /** Returns true if an unfragmented Aeron message is a TLS frame. Check this before calling the other static methods. */
    public static boolean isFrame(final DirectBuffer buffer, final int offset, final int length) {
        return length >= HEADER_LENGTH && buffer.getLong(offset, LITTLE_ENDIAN) == HEADER;
    }

    /** Returns {@link #OPEN}, {@link #DATA} or {@link #CLOSE}: the frame's kind byte without its flags. */
    public static int kind(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + KIND_OFFSET) & KIND_MASK;
    }

    /** Returns true if the frame has the flag {@link #RETURN} or {@link #OPTIONAL}, whichever is given. */
    public static boolean has(final DirectBuffer buffer, final int offset, final int flag) {
        return (buffer.getByte(offset + KIND_OFFSET) & flag) != 0;
    }

    /** Returns the unverified id of the sending member, from 0 to 255. */
    public static int from(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + FROM_OFFSET) & 0xFF;
    }

    /** Returns the id of the member that the frame is addressed to. */
    public static int to(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + TO_OFFSET) & 0xFF;
    }

    /** Returns the id of the stream whose session the frame belongs to. */
    public static int stream(final DirectBuffer buffer, final int offset) {
        return buffer.getByte(offset + STREAM_OFFSET) & 0xFF;
    }

    /** Returns the session id, which the TLS client chose at random. */
    public static long session(final DirectBuffer buffer, final int offset) {
        return buffer.getLong(offset + SESSION_OFFSET, LITTLE_ENDIAN);
    }

    static int sequence(final DirectBuffer buffer, final int offset) {
        return buffer.getInt(offset + SEQUENCE_OFFSET, LITTLE_ENDIAN);
    }
}
