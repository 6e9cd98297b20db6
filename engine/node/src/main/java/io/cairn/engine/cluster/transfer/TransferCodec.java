package io.cairn.engine.cluster.transfer;

import io.cairn.engine.codec.transfer.MessageHeaderDecoder;
import io.cairn.engine.codec.transfer.MessageHeaderEncoder;
import io.cairn.engine.codec.transfer.TransferMessageDecoder;
import io.cairn.engine.codec.transfer.TransferMessageEncoder;
import io.cairn.engine.raft.Membership;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.util.function.LongSupplier;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes snapshot transfer messages (schema {@code transfer-messages.xml}), validating every field and length before use. Not
 * thread-safe, except that any thread may read the count of dropped messages.
 */
public final class TransferCodec {
    /** The number of bytes before a message's payload: the SBE header, the fixed block and the payload length. */
    public static final int PREFIX_LENGTH =
        MessageHeaderEncoder.ENCODED_LENGTH + TransferMessageEncoder.BLOCK_LENGTH + TransferMessageEncoder.dataHeaderLength();
    /** The maximum accepted length of a snapshot manifest, in bytes. */
    public static final int MANIFEST_LENGTH_MAX = 8 << 20;
    /** The maximum accepted number of snapshots in a chain. */
    public static final int ITEMS_MAX = 1_024;

    /** The maximum accepted length of a message without its payload. It leaves room for later schema versions to add fields. */
    private static final int SCRATCH_LENGTH = 1024;
    private static final int CHECKSUM_OFFSET = MessageHeaderEncoder.ENCODED_LENGTH + TransferMessageEncoder.checksumEncodingOffset();
    private static final long U32 = 0xFFFF_FFFFL;

    private final MessageHeaderEncoder headerEncoder = new MessageHeaderEncoder();
    private final MessageHeaderDecoder headerDecoder = new MessageHeaderDecoder();
    private final TransferMessageEncoder encoder = new TransferMessageEncoder();
    private final TransferMessageDecoder decoder = new TransferMessageDecoder();
    private final UnsafeBuffer scratch = new UnsafeBuffer(new byte[SCRATCH_LENGTH]);
    private final LongSupplier identity;
    private int dataOffset;
    private int dataLength;
    private volatile long droppedCount;

    /** @param identity supplies the cluster id, which is written to outgoing messages and required of incoming ones. */
    public TransferCodec(final LongSupplier identity) {
        this.identity = identity;
    }

    /** Writes the {@link #PREFIX_LENGTH} bytes that precede a message's payload. The caller appends the {@code dataLength} payload bytes. */
    public void encodePrefix(final TransferMessage message, final int dataLength, final MutableDirectBuffer buffer, final int offset) {
        encoder.wrapAndApplyHeader(buffer, offset, headerEncoder)
            .clusterId(identity.getAsLong())
            .term(message.term)
            .transferId(message.transferId)
            .index(message.index)
            .position(message.position)
            .bound(message.limit)
            .manifestLength(message.manifestLength)
            .manifestCrc(message.manifestCrc & U32)
            .dataCrc(message.dataCrc & U32)
            .item(message.item)
            .itemCount(message.itemCount)
            .messageType((short)message.type)
            .from((short)message.from)
            .to((short)message.to)
            .reason((short)message.reason)
            .checksum(0);
        buffer.putInt(offset + PREFIX_LENGTH - TransferMessageEncoder.dataHeaderLength(), dataLength, LITTLE_ENDIAN);
        scratch.putBytes(0, buffer, offset, PREFIX_LENGTH);
        encoder.checksum(Crc32c.compute(scratch, 0, PREFIX_LENGTH) & U32);
    }

    /**
     * Decodes a message. Its payload is then at {@link #dataOffset()}, and the caller must check it against {@code dataCrc}.
     *
     * @return false if the message is from another cluster or schema, damaged or invalid. It is counted, and the caller must drop it.
     */
    public boolean decode(final DirectBuffer buffer, final int offset, final int length, final TransferMessage message) {
        if (!isReadable(buffer, offset, length)) {
            return drop();
        }
        final int blockLength = headerDecoder.blockLength();
        decoder.wrap(buffer, offset + MessageHeaderDecoder.ENCODED_LENGTH, blockLength, headerDecoder.version());
        if (decoder.clusterId() != identity.getAsLong()) {
            return drop();
        }
        dataOffset = offset + MessageHeaderDecoder.ENCODED_LENGTH + blockLength + TransferMessageDecoder.dataHeaderLength();
        dataLength = offset + length - dataOffset;
        message.type = decoder.messageType();
        message.from = decoder.from();
        message.to = decoder.to();
        message.term = decoder.term();
        message.transferId = decoder.transferId();
        message.index = decoder.index();
        message.position = decoder.position();
        message.limit = decoder.bound();
        message.manifestLength = decoder.manifestLength();
        message.manifestCrc = (int)decoder.manifestCrc();
        message.dataCrc = (int)decoder.dataCrc();
        message.item = decoder.item();
        message.itemCount = decoder.itemCount();
        message.reason = decoder.reason();
        return hasValidFields(message) || drop();
    }

    private boolean drop() {
        droppedCount++;
        return false;
    }

    private boolean isReadable(final DirectBuffer buffer, final int offset, final int length) {
        if (length < PREFIX_LENGTH) {
            return false;
        }
        headerDecoder.wrap(buffer, offset);
        final int blockLength = headerDecoder.blockLength();
        final int prefixLength = MessageHeaderDecoder.ENCODED_LENGTH + blockLength + TransferMessageDecoder.dataHeaderLength();
        if (headerDecoder.schemaId() != TransferMessageDecoder.SCHEMA_ID || headerDecoder.templateId() != TransferMessageDecoder.TEMPLATE_ID ||
            blockLength < TransferMessageDecoder.BLOCK_LENGTH || prefixLength > length || prefixLength > SCRATCH_LENGTH) {
            return false;
        }
        final long stated = buffer.getInt(offset + prefixLength - TransferMessageDecoder.dataHeaderLength(), LITTLE_ENDIAN);
        if (stated != length - prefixLength) {
            return false;
        }
        scratch.putBytes(0, buffer, offset, prefixLength);
        scratch.putInt(CHECKSUM_OFFSET, 0);
        return Crc32c.compute(scratch, 0, prefixLength) == buffer.getInt(offset + CHECKSUM_OFFSET, LITTLE_ENDIAN);
    }

    private boolean hasValidFields(final TransferMessage message) {
        final boolean isKnownType = message.type >= TransferMessage.OFFER && message.type <= TransferMessage.TYPE_MAX;
        if (!isKnownType || message.reason > TransferMessage.REASON_MAX) {
            return false;
        }
        final boolean hasValidMembers = message.from < Membership.MEMBERS_MAX && message.to < Membership.MEMBERS_MAX && message.from != message.to;
        final boolean hasValidEntry = message.term >= 0 && message.index >= 0;
        final boolean hasValidSizes = message.position >= 0 && message.limit >= 0 && message.manifestLength >= 0 && message.itemCount <= ITEMS_MAX;
        if (!hasValidMembers || !hasValidEntry || !hasValidSizes) {
            return false;
        }
        final boolean hasData = dataLength > 0;
        if (hasData != (message.type == TransferMessage.CHUNK)) {
            return false;
        }
        return message.type != TransferMessage.OFFER || isValidOffer(message);
    }

    private static boolean isValidOffer(final TransferMessage message) {
        final boolean namesSnapshot = message.item < message.itemCount && message.index > 0 && message.transferId != 0;
        final boolean hasValidManifestLength = message.manifestLength > 0 && message.manifestLength <= MANIFEST_LENGTH_MAX;
        return namesSnapshot && hasValidManifestLength && message.limit >= message.manifestLength;
    }

    /** Returns the buffer offset of the last decoded message's payload. */
    public int dataOffset() {
        return dataOffset;
    }

    /** Returns the length in bytes of the last decoded message's payload. */
    public int dataLength() {
        return dataLength;
    }

    /** Returns the number of messages dropped because they were from another cluster or schema, damaged or invalid. */
    public long droppedCount() {
        return droppedCount;
    }
}
