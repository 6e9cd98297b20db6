package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.AdminRequestDecoder;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import org.agrona.DirectBuffer;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.function.Function;

import static java.nio.ByteOrder.LITTLE_ENDIAN;

/** The framing shared by all messages of the schema {@code admin-messages.xml}: administration, change streams and pinned versions. */
public final class AdminFrames {
    /** Length of the reply to a digest request, which has no header: a byte that is set if the member leads, the index, and the digest. */
    public static final int DIGEST_ANSWER_LENGTH = 1 + 2 * Long.BYTES;

    private static final int TEXT_LENGTH_MAX = 4096;

    private AdminFrames() {
    }

    /** Returns the template id in the message's header, or -1 if the bytes are not a message of this schema. */
    public static int templateId(final DirectBuffer buffer, final int offset, final int length) {
        if (length < MessageHeaderDecoder.ENCODED_LENGTH) {
            return -1;
        }
        final int schemaId = Short.toUnsignedInt(buffer.getShort(offset + MessageHeaderDecoder.schemaIdEncodingOffset(), LITTLE_ENDIAN));
        final int templateId = Short.toUnsignedInt(buffer.getShort(offset + MessageHeaderDecoder.templateIdEncodingOffset(), LITTLE_ENDIAN));
        return schemaId == AdminRequestDecoder.SCHEMA_ID ? templateId : -1;
    }

    /**
     * Validates the header and decodes the message with {@code body}. Returns null if the message has another template, is too short, or contains a
     * length that points past its end.
     */
    static <T> T decode(final DirectBuffer message, final int templateId, final int blockLengthMin, final Function<MessageHeaderDecoder, T> body) {
        if (templateId(message, 0, message.capacity()) != templateId) {
            return null;
        }
        final MessageHeaderDecoder header = new MessageHeaderDecoder().wrap(message, 0);
        if (header.blockLength() < blockLengthMin || MessageHeaderDecoder.ENCODED_LENGTH + header.blockLength() > message.capacity()) {
            return null;
        }
        try {
            return body.apply(header);
        } catch (final IndexOutOfBoundsException | IllegalArgumentException ex) {
            return null;
        }
    }

    /** Returns a copy of the first {@code length} bytes. */
    public static byte[] copy(final DirectBuffer buffer, final int length) {
        final byte[] bytes = new byte[length];
        buffer.getBytes(0, bytes);
        return bytes;
    }

    /** Reads an i32 length or count, which cannot exceed the bytes that follow it. For use within {@link #decode}. */
    static int length(final ByteBuffer rest) {
        final int length = rest.remaining() < Integer.BYTES ? -1 : rest.getInt();
        if (length < 0 || length > rest.remaining()) {
            throw new IllegalArgumentException("a length points past the end of the message");
        }
        return length;
    }

    /** Reads a byte array that is prefixed with its i32 length. */
    static byte[] bytes(final ByteBuffer rest) {
        final byte[] bytes = new byte[length(rest)];
        rest.get(bytes);
        return bytes;
    }

    /** Encodes a reply's text as UTF-8, truncated to {@link #TEXT_LENGTH_MAX} characters. */
    static byte[] text(final String text) {
        return text.substring(0, Math.min(text.length(), TEXT_LENGTH_MAX)).getBytes(StandardCharsets.UTF_8);
    }
}
