package io.cairn.engine.rpc.protocol;

import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.codec.admin.VersionReplyDecoder;
import io.cairn.engine.codec.admin.VersionReplyEncoder;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;

/**
 * A member's reply to a {@link VersionRequest}.
 *
 * @param code {@link #OK}, {@link #ELSEWHERE} or {@link #GONE}.
 * @param versionId the id for further requests, or 0 if the member holds no version.
 * @param index the last log index that the version includes.
 * @param text a human-readable explanation if there is no version, or {@link #REVOCABLE}.
 * @param body the state machine's answer to the query.
 * @param position the position of the version, or null. Its history and term follow the message as two i64.
 */
public record VersionReply(int code, long versionId, long index, int status, String text, DirectBuffer body, StreamPosition position) {
    /** The version exists, and the query, if any, was answered. */
    public static final int OK = 0;
    /** This member cannot pin a version now, but another one may. */
    public static final int ELSEWHERE = 1;
    /** The member no longer holds the version. */
    public static final int GONE = 2;
    /** The text with which a member confirms that a new version is {@linkplain VersionRequest#REVOCABLE revocable}. */
    public static final String REVOCABLE = "revocable";

    private static final int SCRATCH_LENGTH = 256;
    private static final int POSITION_LENGTH = 2 * Long.BYTES;

    /** Creates a failure reply, which has no version and no body. */
    public static VersionReply empty(final int code, final String text) {
        return new VersionReply(code, 0, 0, 0, text, new UnsafeBuffer(0, 0), null);
    }

    public byte[] encode() {
        final byte[] said = AdminFrames.text(text);
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + said.length + body.capacity());
        final VersionReplyEncoder encoder = new VersionReplyEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.versionId(versionId).index(index).status(status).code((short)code).putText(said, 0, said.length).putBody(body, 0, body.capacity());
        if (position == null) {
            return AdminFrames.copy(buffer, encoder.limit());
        }
        buffer.putLong(encoder.limit(), position.historyId(), ByteOrder.LITTLE_ENDIAN);
        buffer.putLong(encoder.limit() + Long.BYTES, position.term(), ByteOrder.LITTLE_ENDIAN);
        return AdminFrames.copy(buffer, encoder.limit() + POSITION_LENGTH);
    }

    /** Decodes a reply from a copy of the bytes. Returns null if it is not a valid reply. */
    public static VersionReply decode(final DirectBuffer received) {
        final UnsafeBuffer bytes = new UnsafeBuffer(AdminFrames.copy(received, received.capacity()));
        return AdminFrames.decode(bytes, VersionReplyDecoder.TEMPLATE_ID, VersionReplyDecoder.BLOCK_LENGTH, header -> {
            final VersionReplyDecoder decoder = new VersionReplyDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final byte[] text = new byte[decoder.textLength()];
            decoder.getText(text, 0, text.length);
            final int length = decoder.bodyLength();
            final DirectBuffer body = new UnsafeBuffer(bytes, decoder.limit() + VersionReplyDecoder.bodyHeaderLength(), length);
            final int end = decoder.limit() + VersionReplyDecoder.bodyHeaderLength() + length;
            final StreamPosition position = bytes.capacity() - end < POSITION_LENGTH ? null : new StreamPosition(
                bytes.getLong(end, ByteOrder.LITTLE_ENDIAN), decoder.index(), bytes.getLong(end + Long.BYTES, ByteOrder.LITTLE_ENDIAN));
            return new VersionReply(
                decoder.code(), decoder.versionId(), decoder.index(), decoder.status(), new String(text, StandardCharsets.UTF_8), body, position);
        });
    }
}
