package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.codec.admin.VersionReplyDecoder;
import io.cairn.engine.codec.admin.VersionReplyEncoder;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

import java.nio.charset.StandardCharsets;

/**
 * A member's answer to a {@link VersionRequest}.
 *
 * @param code      of the constants.
 * @param versionId to ask again; 0 where there is none.
 * @param index     last entry that the version includes.
 * @param text      a sentence for a person, where there is no version.
 * @param body      answer of the state machine.
 */
public record VersionReply(int code, long versionId, long index, int status, String text, DirectBuffer body) {
    /** The version answered, or is kept. */
    public static final int OK = 0;
    /** This member cannot make a version now; another one may. */
    public static final int ELSEWHERE = 1;
    /** The version is not held any more. */
    public static final int GONE = 2;

    private static final int SCRATCH_LENGTH = 256;

    /** @param code other than {@link #OK}. */
    public static VersionReply without(final int code, final String text) {
        return new VersionReply(code, 0, 0, 0, text, new UnsafeBuffer(0, 0));
    }

    /** @return this as bytes. */
    public byte[] encode() {
        final byte[] said = AdminFrames.text(text);
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + said.length + body.capacity());
        final VersionReplyEncoder encoder = new VersionReplyEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        encoder.versionId(versionId).index(index).status(status).code((short)code).putText(said, 0, said.length).putBody(body, 0, body.capacity());
        return AdminFrames.copy(buffer, encoder.limit());
    }

    /**
     * @param received from a member; copied.
     * @return the answer; null where the bytes are none, as of a member that does not know the request.
     */
    public static VersionReply decode(final DirectBuffer received) {
        final UnsafeBuffer bytes = new UnsafeBuffer(AdminFrames.copy(received, received.capacity()));
        return AdminFrames.decode(bytes, VersionReplyDecoder.TEMPLATE_ID, VersionReplyDecoder.BLOCK_LENGTH, header -> {
            final VersionReplyDecoder decoder = new VersionReplyDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final byte[] text = new byte[decoder.textLength()];
            decoder.getText(text, 0, text.length);
            final int length = decoder.bodyLength();
            final DirectBuffer body = new UnsafeBuffer(bytes, decoder.limit() + VersionReplyDecoder.bodyHeaderLength(), length);
            return new VersionReply(
                decoder.code(), decoder.versionId(), decoder.index(), decoder.status(), new String(text, StandardCharsets.UTF_8), body);
        });
    }
}
