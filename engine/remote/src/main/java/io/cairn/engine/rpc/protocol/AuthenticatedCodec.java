package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.client.ClientMessageDecoder;
import io.cairn.engine.net.auth.ConnectionMac;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes the messages of one connection that uses {@linkplain ConnectionMac MACs}, starting with the client's ANSWER. The MAC replaces
 * the checksum and the fields that only CONNECT needs, so the prefix has the same length as in {@link ClientCodec} and all size limits stay the same.
 * Little-endian.
 *
 * <pre>
 *   0   message header: schema 201, template 2     40  requestBytesMax
 *   8   clusterId                                  44  type, flags, partType, protocolVersion (a byte each)
 *   16  context or term                            48  totalLength
 *   24  leaderId, memberId                         52  length of the body
 *   32  status, inFlightMax                        56  MAC, 16 bytes; then the body
 * </pre>
 *
 * <p>Not thread-safe.
 */
public final class AuthenticatedCodec {
    private static final int TEMPLATE_ID = 2;
    private static final long HEADER = ClientMessageDecoder.BLOCK_LENGTH | TEMPLATE_ID << 16 | (long)ClientMessageDecoder.SCHEMA_ID << 32 | 1L << 48;
    private static final int CLUSTER_ID_OFFSET = 8;
    private static final int CONTEXT_OFFSET = 16;
    private static final int LEADER_ID_OFFSET = 24;
    private static final int MEMBER_ID_OFFSET = 28;
    private static final int STATUS_OFFSET = 32;
    private static final int IN_FLIGHT_MAX_OFFSET = 36;
    private static final int REQUEST_BYTES_MAX_OFFSET = 40;
    private static final int TYPE_OFFSET = 44;
    private static final int FLAGS_OFFSET = 45;
    private static final int PART_TYPE_OFFSET = 46;
    private static final int VERSION_OFFSET = 47;
    private static final int TOTAL_LENGTH_OFFSET = 48;
    private static final int BODY_LENGTH_OFFSET = 52;
    private static final int MAC_OFFSET = ClientCodec.PREFIX_LENGTH - ConnectionMac.LENGTH;

    private final ConnectionMac mac;
    private final long connectionId;

    /** @param connectionId the connection's id, which is not sent because the keys are derived from it. */
    public AuthenticatedCodec(final ConnectionMac mac, final long connectionId) {
        this.mac = mac;
        this.connectionId = connectionId;
    }

    /** Returns true if the header identifies a message with a MAC. Does not verify the MAC. */
    public static boolean hasMac(final DirectBuffer buffer, final int offset, final int length) {
        return length >= ClientCodec.PREFIX_LENGTH && buffer.getLong(offset, LITTLE_ENDIAN) == HEADER;
    }

    /** Writes the prefix and MAC of the next message. The sequence number advances only in {@link #onSent}, so a failed offer can be retried. */
    void encode(final ClientMessage message, final DirectBuffer body, final int offset, final int length, final MutableDirectBuffer prefix) {
        prefix.putLong(0, HEADER, LITTLE_ENDIAN);
        prefix.putLong(CLUSTER_ID_OFFSET, message.clusterId, LITTLE_ENDIAN);
        prefix.putLong(CONTEXT_OFFSET, message.contextOrTerm(), LITTLE_ENDIAN);
        prefix.putInt(LEADER_ID_OFFSET, message.leaderId, LITTLE_ENDIAN);
        prefix.putInt(MEMBER_ID_OFFSET, message.memberId, LITTLE_ENDIAN);
        prefix.putInt(STATUS_OFFSET, message.status, LITTLE_ENDIAN);
        prefix.putInt(IN_FLIGHT_MAX_OFFSET, message.inFlightMax, LITTLE_ENDIAN);
        prefix.putInt(REQUEST_BYTES_MAX_OFFSET, message.requestBytesMax, LITTLE_ENDIAN);
        prefix.putInt(TYPE_OFFSET, message.type & 0xFF | (message.flags & 0xFF) << 8 | (message.partType & 0xFF) << 16, LITTLE_ENDIAN);
        prefix.putByte(VERSION_OFFSET, (byte)message.protocolVersion);
        prefix.putInt(TOTAL_LENGTH_OFFSET, message.totalLength, LITTLE_ENDIAN);
        prefix.putInt(BODY_LENGTH_OFFSET, length, LITTLE_ENDIAN);
        mac.sign(prefix, MAC_OFFSET, body, offset, length);
    }

    void onSent() {
        mac.onSent();
    }

    /** Returns true if the bytes are the peer's authentic next message. Success advances the sequence number, so verify each message only once. */
    public boolean verify(final DirectBuffer buffer, final int offset, final int length) {
        return hasMac(buffer, offset, length) && mac.verify(buffer, offset, MAC_OFFSET, length);
    }

    /** Decodes a {@linkplain #verify verified} message. Its body points into the buffer. */
    public void decode(final DirectBuffer buffer, final int offset, final int length, final ClientMessage message) {
        message.reset(buffer.getByte(offset + TYPE_OFFSET) & 0xFF, connectionId);
        message.clusterId = buffer.getLong(offset + CLUSTER_ID_OFFSET, LITTLE_ENDIAN);
        message.contextOrTerm(buffer.getLong(offset + CONTEXT_OFFSET, LITTLE_ENDIAN));
        message.leaderId = buffer.getInt(offset + LEADER_ID_OFFSET, LITTLE_ENDIAN);
        message.memberId = buffer.getInt(offset + MEMBER_ID_OFFSET, LITTLE_ENDIAN);
        message.status = buffer.getInt(offset + STATUS_OFFSET, LITTLE_ENDIAN);
        message.inFlightMax = buffer.getInt(offset + IN_FLIGHT_MAX_OFFSET, LITTLE_ENDIAN);
        message.requestBytesMax = buffer.getInt(offset + REQUEST_BYTES_MAX_OFFSET, LITTLE_ENDIAN);
        message.flags = buffer.getByte(offset + FLAGS_OFFSET) & 0xFF;
        message.partType = buffer.getByte(offset + PART_TYPE_OFFSET) & 0xFF;
        message.protocolVersion = buffer.getByte(offset + VERSION_OFFSET) & 0xFF;
        message.totalLength = buffer.getInt(offset + TOTAL_LENGTH_OFFSET, LITTLE_ENDIAN);
        message.body.wrap(buffer, offset + ClientCodec.PREFIX_LENGTH, length - ClientCodec.PREFIX_LENGTH);
    }
}
