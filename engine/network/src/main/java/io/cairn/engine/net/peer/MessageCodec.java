package io.cairn.engine.net.peer;

import io.cairn.engine.codec.MessageHeaderDecoder;
import io.cairn.engine.codec.MessageHeaderEncoder;
import io.cairn.engine.codec.RaftMessageDecoder;
import io.cairn.engine.codec.RaftMessageEncoder;
import io.cairn.engine.raft.FetchResult;
import io.cairn.engine.raft.Membership;
import io.cairn.engine.raft.Message;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** Encodes and decodes Raft messages (schema {@code raft-messages.xml}). Every field and length is validated before use. Not thread-safe. */
public final class MessageCodec {
    /**
     * Length of what precedes a message's log records: the SBE header, the fixed block and the records' length. It is a multiple of eight, so that
     * the records stay aligned.
     */
    public static final int PREFIX_LENGTH =
        MessageHeaderEncoder.ENCODED_LENGTH + RaftMessageEncoder.BLOCK_LENGTH + RaftMessageEncoder.recordsHeaderLength();

    /** Longest message prefix that is accepted. It leaves room for a later version's longer block. */
    private static final int SCRATCH_LENGTH = 1024;
    /** A FETCH packs two values into its context field: the nonce in the low 31 bits, and the chain checksum above them. */
    private static final int CHAIN_SHIFT = 31;
    private static final int CHECKSUM_OFFSET = MessageHeaderEncoder.ENCODED_LENGTH + RaftMessageEncoder.checksumEncodingOffset();

    private final MessageHeaderEncoder headerEncoder = new MessageHeaderEncoder();
    private final MessageHeaderDecoder headerDecoder = new MessageHeaderDecoder();
    private final RaftMessageEncoder encoder = new RaftMessageEncoder();
    private final RaftMessageDecoder decoder = new RaftMessageDecoder();
    private final UnsafeBuffer prefix = new UnsafeBuffer(new byte[PREFIX_LENGTH]);
    private final UnsafeBuffer scratch = new UnsafeBuffer(new byte[SCRATCH_LENGTH]);
    private final long[] droppedCounts = new long[DropCause.values().length];
    private long clusterId;

    /** Creates a codec for one cluster. If the cluster id is not known yet, pass 0; all incoming messages are then rejected. */
    public MessageCodec(final long clusterId) {
        this.clusterId = clusterId;
    }

    /** Sets the cluster id once it is known. */
    public void clusterId(final long value) {
        clusterId = value;
    }

    /** Returns the cluster id, or 0 if it is not known yet. */
    public long clusterId() {
        return clusterId;
    }

    /** Encodes everything except the log records, writing {@link #PREFIX_LENGTH} bytes at the offset. */
    public void encodePrefix(final Message message, final RecordRun records, final MutableDirectBuffer buffer, final int offset) {
        encoder.wrapAndApplyHeader(prefix, 0, headerEncoder)
            .clusterId(clusterId)
            .fromIncarnation(message.fromIncarnation)
            .term(message.term)
            .logIndex(message.logIndex)
            .logTerm(message.logTerm)
            .commitIndex(commitIndexField(message))
            .context(message.type == Message.FETCH ? message.anchorChain << CHAIN_SHIFT | message.nonce : message.wireContext())
            .segmentId(records.segmentId())
            .recordCount(records.count())
            .messageType((short)message.type)
            .from((short)message.from)
            .to((short)message.to)
            .flags((short)((message.wireFlag() ? 1 : 0) | (message.needsAllVoters ? 2 : 0) | (message.isVolumeFull ? 4 : 0) |
                (message.isKeepAlive ? 8 : 0) | (message.hasSubscribers ? 16 : 0) | (message.isRoomPending ? 32 : 0) |
                (message.mayGainRoom ? 64 : 0)))
            .checksum(0);
        final int lengthOffset = PREFIX_LENGTH - RaftMessageEncoder.recordsHeaderLength();
        prefix.putInt(lengthOffset, records.length(), LITTLE_ENDIAN);
        encoder.checksum(Crc32c.compute(prefix, 0, PREFIX_LENGTH) & 0xFFFF_FFFFL);
        buffer.putBytes(offset, prefix, 0, PREFIX_LENGTH);
    }

    /**
     * Decodes a message into {@code message}, and points {@code records} at its log records.
     *
     * @return false if the message is corrupt, invalid, or from another cluster or schema. It is then counted, and the caller must drop it.
     */
    public boolean decode(final DirectBuffer buffer, final int offset, final int length, final Message message, final RecordRun records) {
        if (!isReadable(buffer, offset, length)) {
            return false;
        }
        final int blockLength = headerDecoder.blockLength();
        final int recordsOffset = offset + MessageHeaderDecoder.ENCODED_LENGTH + blockLength + RaftMessageDecoder.recordsHeaderLength();
        decoder.wrap(buffer, offset + MessageHeaderDecoder.ENCODED_LENGTH, blockLength, headerDecoder.version());
        if (clusterId == 0) {
            // Not counted: a member that is about to join cannot tell whose message this is.
            return false;
        }
        if (decoder.clusterId() != clusterId) {
            return drop(DropCause.FOREIGN);
        }
        message.type = decoder.messageType();
        message.from = decoder.from();
        message.fromIncarnation = decoder.fromIncarnation();
        message.to = decoder.to();
        message.term = decoder.term();
        message.logIndex = decoder.logIndex();
        message.logTerm = decoder.logTerm();
        final long secondIndex = decoder.commitIndex();
        final long context = decoder.context();
        decodeSharedFields(message, secondIndex, context);
        message.fromWire(context, (decoder.flags() & 1) != 0);
        message.needsAllVoters = (decoder.flags() & 2) != 0;
        message.isVolumeFull = (decoder.flags() & 4) != 0;
        message.isKeepAlive = (decoder.flags() & 8) != 0;
        message.hasSubscribers = (decoder.flags() & 16) != 0;
        message.isRoomPending = (decoder.flags() & 32) != 0;
        message.mayGainRoom = (decoder.flags() & 64) != 0;
        final int recordsLength = offset + length - recordsOffset;
        final int count = decoder.recordCount();
        if (count == 0 && recordsLength == 0) {
            records.empty();
        } else {
            records.wrap(buffer, recordsOffset, recordsLength, count, decoder.segmentId());
        }
        if (secondIndex < 0 || context < 0 || !hasValidFields(message, records)) {
            return drop(DropCause.MALFORMED);
        }
        final long firstIndex = message.type == Message.APPEND ? message.logIndex + 1 : message.logIndex;
        return !carriesRecords(message) || records.isIntact(firstIndex) || drop(DropCause.DAMAGED);
    }

    /** Counts a message that must be dropped, and returns false. */
    private boolean drop(final DropCause cause) {
        droppedCounts[cause.ordinal()]++;
        return false;
    }

    long droppedCount(final DropCause cause) {
        return droppedCounts[cause.ordinal()];
    }

    /** Returns the value for the wire field {@code commitIndex}. Message types that have no commit index reuse that field. */
    private static long commitIndexField(final Message message) {
        return switch (message.type) {
            case Message.APPEND_REJECTED -> message.rejectedIndex;
            case Message.FETCH -> message.anchorIndex;
            case Message.FETCH_RESPONSE -> message.nonce;
            default -> message.commitIndex;
        };
    }

    private static void decodeSharedFields(final Message message, final long secondIndex, final long context) {
        final boolean isFetch = message.type == Message.FETCH;
        final boolean isAnswer = message.type == Message.FETCH_RESPONSE;
        final boolean isRejected = message.type == Message.APPEND_REJECTED;
        message.commitIndex = isFetch || isAnswer || isRejected ? 0 : secondIndex;
        message.rejectedIndex = isRejected ? secondIndex : 0;
        message.anchorIndex = isFetch ? secondIndex : 0;
        message.anchorChain = isFetch ? context >>> CHAIN_SHIFT : 0;
        message.nonce = isFetch ? context & Message.NONCE_MAX : isAnswer ? secondIndex : 0;
    }

    private boolean isReadable(final DirectBuffer buffer, final int offset, final int length) {
        if (length < PREFIX_LENGTH) {
            return drop(DropCause.MALFORMED);
        }
        headerDecoder.wrap(buffer, offset);
        final int blockLength = headerDecoder.blockLength();
        final int prefixLength = MessageHeaderDecoder.ENCODED_LENGTH + blockLength + RaftMessageDecoder.recordsHeaderLength();
        if (headerDecoder.schemaId() != RaftMessageDecoder.SCHEMA_ID || headerDecoder.templateId() != RaftMessageDecoder.TEMPLATE_ID ||
            blockLength < RaftMessageDecoder.BLOCK_LENGTH || prefixLength > length) {
            return drop(DropCause.MALFORMED);
        }
        final long recordsLength = buffer.getInt(offset + prefixLength - RaftMessageDecoder.recordsHeaderLength(), LITTLE_ENDIAN);
        final boolean isIntact = recordsLength == length - prefixLength && isChecksumValid(buffer, offset, prefixLength);
        return isIntact || drop(DropCause.DAMAGED);
    }

    /** Verifies the CRC of the message prefix, which is computed with the checksum field set to zero. */
    private boolean isChecksumValid(final DirectBuffer buffer, final int offset, final int prefixLength) {
        final int found = buffer.getInt(offset + CHECKSUM_OFFSET, LITTLE_ENDIAN);
        if (prefixLength > scratch.capacity()) {
            return false;
        }
        scratch.putBytes(0, buffer, offset, prefixLength);
        scratch.putInt(CHECKSUM_OFFSET, 0);
        return Crc32c.compute(scratch, 0, prefixLength) == found;
    }

    private static boolean hasValidFields(final Message message, final RecordRun records) {
        final boolean hasInvalidMember = message.from >= Membership.MEMBERS_MAX || message.to >= Membership.MEMBERS_MAX;
        final boolean hasNegativeField = message.term < 0 || message.logIndex < 0 || message.logTerm < 0 || records.count() < 0;
        if (hasInvalidMember || hasNegativeField) {
            return false;
        }
        if (carriesRecords(message)) {
            return message.type == Message.APPEND || records.count() > 0;
        }
        return records.count() == 0 && records.length() == 0;
    }

    private static boolean carriesRecords(final Message message) {
        return message.type == Message.FETCH_RESPONSE ? message.fetchResult == FetchResult.PRESENT : message.type == Message.APPEND;
    }
}
