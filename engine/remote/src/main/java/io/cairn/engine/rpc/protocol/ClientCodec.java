package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.client.ClientMessageDecoder;
import io.cairn.engine.codec.client.ClientMessageEncoder;
import io.cairn.engine.codec.client.MessageHeaderDecoder;
import io.cairn.engine.codec.client.MessageHeaderEncoder;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes the messages between clients and members (schema {@code client-messages.xml}). Every field and length is validated before use.
 * A PART stores its type and total length in the schema's {@code status} and {@code requestBytesMax} fields. Not thread-safe.
 */
public final class ClientCodec {
    /** Length of the prefix before a message's body. It is a multiple of eight, so that entries stay aligned. */
    public static final int PREFIX_LENGTH =
        MessageHeaderEncoder.ENCODED_LENGTH + ClientMessageEncoder.BLOCK_LENGTH + ClientMessageEncoder.bodyHeaderLength();

    private static final int CHECKSUM_OFFSET = MessageHeaderEncoder.ENCODED_LENGTH + ClientMessageEncoder.checksumEncodingOffset();
    private static final int VERSION_OFFSET = CHECKSUM_OFFSET - Short.BYTES;
    private static final int LENGTH_BYTES = ClientMessageEncoder.bodyHeaderLength();

    private final MessageHeaderEncoder headerEncoder = new MessageHeaderEncoder();
    private final MessageHeaderDecoder headerDecoder = new MessageHeaderDecoder();
    private final ClientMessageEncoder encoder = new ClientMessageEncoder();
    private final ClientMessageDecoder decoder = new ClientMessageDecoder();
    private long malformedCount;

    /**
     * Encodes a message's prefix, writing {@link #PREFIX_LENGTH} bytes at {@code offset}. The given body is covered by the checksum but not copied,
     * and {@code message.body} is ignored.
     */
    public void encode(
        final ClientMessage message,
        final DirectBuffer body,
        final int bodyOffset,
        final int bodyLength,
        final MutableDirectBuffer prefix,
        final int offset) {
        final boolean isPart = message.type == ClientMessage.PART;
        encoder.wrapAndApplyHeader(prefix, offset, headerEncoder)
            .clusterId(message.clusterId)
            .connectionId(message.connectionId)
            .context(message.contextOrTerm())
            .leaderId(message.leaderId)
            .memberId(message.memberId)
            .responseStream(message.responseStream)
            .responsePort(message.responsePort)
            .status(isPart ? message.partType : message.status)
            .inFlightMax(message.inFlightMax)
            .requestBytesMax(isPart ? message.totalLength : message.requestBytesMax)
            .messageType((short)message.type)
            .flags((short)message.flags);
        prefix.putShort(offset + VERSION_OFFSET, (short)message.protocolVersion, LITTLE_ENDIAN);
        prefix.putInt(offset + PREFIX_LENGTH - LENGTH_BYTES, bodyLength, LITTLE_ENDIAN);
        int crc = Crc32c.compute(prefix, offset, CHECKSUM_OFFSET);
        crc = Crc32c.update(crc, prefix, offset + CHECKSUM_OFFSET + Integer.BYTES, LENGTH_BYTES);
        if (bodyLength > 0) {
            crc = Crc32c.update(crc, body, bodyOffset, bodyLength);
        }
        encoder.checksum(crc & 0xFFFF_FFFFL);
    }

    /**
     * Decodes a message into {@code message}, whose body then points into the buffer.
     *
     * @return false if the message is corrupt, invalid or of another schema. It is then counted, and the caller must drop it.
     */
    public boolean decode(final DirectBuffer buffer, final int offset, final int length, final ClientMessage message) {
        if (!isReadable(buffer, offset, length)) {
            malformedCount++;
            return false;
        }
        final int blockLength = headerDecoder.blockLength();
        final int bodyOffset = offset + MessageHeaderDecoder.ENCODED_LENGTH + blockLength + LENGTH_BYTES;
        decoder.wrap(buffer, offset + MessageHeaderDecoder.ENCODED_LENGTH, blockLength, headerDecoder.version());
        message.type = decoder.messageType();
        message.clusterId = decoder.clusterId();
        message.connectionId = decoder.connectionId();
        message.contextOrTerm(decoder.context());
        message.leaderId = decoder.leaderId();
        message.memberId = decoder.memberId();
        message.responseStream = decoder.responseStream();
        message.responsePort = decoder.responsePort();
        final boolean isPart = message.type == ClientMessage.PART;
        message.status = isPart ? 0 : decoder.status();
        message.partType = isPart ? decoder.status() : 0;
        message.inFlightMax = decoder.inFlightMax();
        message.requestBytesMax = isPart ? 0 : decoder.requestBytesMax();
        message.totalLength = isPart ? decoder.requestBytesMax() : 0;
        message.flags = decoder.flags();
        message.protocolVersion = buffer.getByte(offset + VERSION_OFFSET) & 0xFF;
        message.body.wrap(buffer, bodyOffset, offset + length - bodyOffset);
        if (message.type < ClientMessage.CONNECT || message.type > ClientMessage.OPENED) {
            malformedCount++;
            return false;
        }
        return true;
    }

    private boolean isReadable(final DirectBuffer buffer, final int offset, final int length) {
        if (length < PREFIX_LENGTH) {
            return false;
        }
        headerDecoder.wrap(buffer, offset);
        final int blockLength = headerDecoder.blockLength();
        final int prefixLength = MessageHeaderDecoder.ENCODED_LENGTH + blockLength + LENGTH_BYTES;
        if (headerDecoder.schemaId() != ClientMessageDecoder.SCHEMA_ID || headerDecoder.templateId() != ClientMessageDecoder.TEMPLATE_ID ||
            blockLength < ClientMessageDecoder.BLOCK_LENGTH || prefixLength > length) {
            return false;
        }
        final long bodyLength = buffer.getInt(offset + prefixLength - LENGTH_BYTES, LITTLE_ENDIAN);
        if (bodyLength != length - prefixLength) {
            return false;
        }
        final int rest = CHECKSUM_OFFSET + Integer.BYTES;
        final int crc = Crc32c.update(Crc32c.compute(buffer, offset, CHECKSUM_OFFSET), buffer, offset + rest, length - rest);
        return crc == buffer.getInt(offset + CHECKSUM_OFFSET, LITTLE_ENDIAN);
    }

    /** Returns the number of messages dropped because they were corrupt, invalid or of another schema. */
    public long malformedCount() {
        return malformedCount;
    }
}
