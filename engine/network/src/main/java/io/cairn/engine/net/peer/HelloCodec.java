package io.cairn.engine.net.peer;

import io.cairn.engine.codec.IntroductionMessageDecoder;
import io.cairn.engine.codec.IntroductionMessageEncoder;
import io.cairn.engine.codec.MessageHeaderDecoder;
import io.cairn.engine.codec.MessageHeaderEncoder;
import io.cairn.engine.net.Endpoints;
import io.cairn.engine.net.ProtocolVersion;
import io.cairn.engine.net.auth.AuthenticatedStream;
import io.cairn.engine.raft.Membership;
import io.cairn.wal.layout.Crc32c;
import org.agrona.DirectBuffer;
import org.agrona.MutableDirectBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/**
 * Encodes and decodes the hello messages by which members introduce themselves (schema {@code raft-messages.xml}). Every field and length is
 * validated before use. Each member's last endpoint string is cached, so that decoding normally does not allocate. Not thread-safe.
 *
 * <p>The message of the schema is followed by the {@link MachineReport}, and then by the {@link ProtocolVersion} as one byte.
 */
final class HelloCodec {
    /** Every member drops a longer hello. The longest takes 511 bytes. */
    private static final int LENGTH_MAX = 512;
    /** A block that ends here still names its sender, who can then be refused with a reason. */
    private static final int BLOCK_LENGTH_MIN = IntroductionMessageDecoder.unheardEncodingOffset();
    private static final int CHECKSUM_OFFSET = MessageHeaderEncoder.ENCODED_LENGTH + IntroductionMessageEncoder.checksumEncodingOffset();

    private final MessageHeaderEncoder headerEncoder = new MessageHeaderEncoder();
    private final MessageHeaderDecoder headerDecoder = new MessageHeaderDecoder();
    private final IntroductionMessageEncoder encoder = new IntroductionMessageEncoder();
    private final IntroductionMessageDecoder decoder = new IntroductionMessageDecoder();
    private final UnsafeBuffer scratch = new UnsafeBuffer(new byte[AuthenticatedStream.MAC_HEADER_LENGTH + LENGTH_MAX]);
    private final String[] names = new String[Membership.MEMBERS_MAX];
    private String encodedName = "";
    private byte[] encodedNameBytes = new byte[0];

    /**
     * Encodes a hello into {@link #encoded()} and returns its length.
     *
     * @param offset 0, or the length of a MAC header to leave room for one.
     */
    int encode(final Hello hello, final int offset) {
        if (!encodedName.equals(hello.endpoint)) {
            encodedName = hello.endpoint;
            encodedNameBytes = encodedName.getBytes(StandardCharsets.UTF_8);
        }
        encoder.wrapAndApplyHeader(scratch, offset, headerEncoder)
            .clusterId(hello.clusterId)
            .incarnation(hello.incarnation)
            .listHash(hello.listHash)
            .from((short)hello.from)
            .to((short)hello.to)
            .standing((short)hello.status)
            .featureLevel((short)hello.featureLevel)
            .checksum(0)
            .unheard((short)(hello.isReceiverSilent ? 1 : 0))
            .listed((short)((hello.isSenderListed ? 1 : 0) | (hello.isReceiverListed ? 2 : 0)))
            .logTerm(hello.logTerm)
            .configurationIndex(hello.configurationIndex)
            .putEndpoint(encodedNameBytes, 0, Math.min(encodedNameBytes.length, Endpoints.LENGTH_MAX));
        final int versionAt = encoder.limit() + hello.machine.encode(scratch, encoder.limit());
        scratch.putByte(versionAt, (byte)hello.protocolVersion);
        final int length = versionAt + 1 - offset;
        encoder.checksum(Crc32c.compute(scratch, offset, length) & 0xFFFF_FFFFL);
        return length;
    }

    /** Returns the buffer that holds the last encoded hello. */
    MutableDirectBuffer encoded() {
        return scratch;
    }

    /** Returns true if the message header identifies a hello. Only {@link #decode} validates the contents. */
    boolean isHello(final DirectBuffer buffer, final int offset, final int length) {
        if (length < MessageHeaderDecoder.ENCODED_LENGTH) {
            return false;
        }
        headerDecoder.wrap(buffer, offset);
        return headerDecoder.schemaId() == IntroductionMessageDecoder.SCHEMA_ID &&
            headerDecoder.templateId() == IntroductionMessageDecoder.TEMPLATE_ID;
    }

    /** Decodes a hello into {@code hello}. Returns false if the checksum or a field is invalid. */
    boolean decode(final DirectBuffer buffer, final int offset, final int length, final Hello hello) {
        headerDecoder.wrap(buffer, offset);
        final int blockLength = headerDecoder.blockLength();
        final int nameAt = MessageHeaderDecoder.ENCODED_LENGTH + blockLength + IntroductionMessageDecoder.endpointHeaderLength();
        if (blockLength < BLOCK_LENGTH_MIN || length > LENGTH_MAX || nameAt > length ||
            !isChecksumValid(buffer, offset, length)) {
            return false;
        }
        final int nameLength = buffer.getShort(offset + nameAt - IntroductionMessageDecoder.endpointHeaderLength(), LITTLE_ENDIAN) & 0xFFFF;
        decoder.wrap(buffer, offset + MessageHeaderDecoder.ENCODED_LENGTH, blockLength, headerDecoder.version());
        if (nameLength > Endpoints.LENGTH_MAX || nameLength > length - nameAt) {
            return false;
        }
        if (decoder.from() >= Membership.MEMBERS_MAX || decoder.to() >= Membership.MEMBERS_MAX) {
            return false;
        }
        if (decoder.standing() < Hello.JOINING || decoder.standing() > Hello.MEMBER) {
            return false;
        }
        final String endpoint = name(decoder.from(), buffer, offset + nameAt, nameLength);
        if (endpoint == null) {
            return false;
        }
        hello.clusterId = decoder.clusterId();
        hello.incarnation = decoder.incarnation();
        hello.listHash = decoder.listHash();
        hello.from = decoder.from();
        hello.to = decoder.to();
        hello.status = decoder.standing();
        hello.featureLevel = decoder.featureLevel();
        final boolean isComplete = blockLength >= IntroductionMessageDecoder.BLOCK_LENGTH;
        hello.isReceiverSilent = isComplete && decoder.unheard() != 0;
        hello.isSenderListed = isComplete && (decoder.listed() & 1) != 0;
        hello.isReceiverListed = isComplete && (decoder.listed() & 2) != 0;
        hello.logTerm = isComplete ? decoder.logTerm() : 0;
        hello.configurationIndex = isComplete ? decoder.configurationIndex() : 0;
        hello.endpoint = endpoint;
        final int reportAt = nameAt + nameLength;
        final int versionAt = reportAt + hello.machine.decode(buffer, offset + reportAt, length - reportAt);
        hello.protocolVersion = versionAt < length ? buffer.getByte(offset + versionAt) & 0xFF : ProtocolVersion.UNSTATED;
        return true;
    }

    private boolean isChecksumValid(final DirectBuffer buffer, final int offset, final int length) {
        final int found = buffer.getInt(offset + CHECKSUM_OFFSET, LITTLE_ENDIAN);
        scratch.putBytes(0, buffer, offset, length);
        scratch.putInt(CHECKSUM_OFFSET, 0);
        return Crc32c.compute(scratch, 0, length) == found;
    }

    private String name(final int from, final DirectBuffer buffer, final int offset, final int length) {
        final String last = names[from];
        if (last == null || !isSame(last, buffer, offset, length)) {
            final byte[] name = new byte[length];
            buffer.getBytes(offset, name);
            names[from] = Endpoints.decode(name);
        }
        return names[from];
    }

    /** Compares a cached endpoint with received bytes. A non-ASCII endpoint never matches, so it is simply decoded again each time. */
    private static boolean isSame(final String text, final DirectBuffer buffer, final int offset, final int length) {
        if (text.length() != length) {
            return false;
        }
        for (int i = 0; i < length; i++) {
            if (text.charAt(i) != buffer.getByte(offset + i)) {
                return false;
            }
        }
        return true;
    }
}
