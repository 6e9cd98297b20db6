package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.codec.admin.VersionRequestDecoder;
import io.cairn.engine.codec.admin.VersionRequestEncoder;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * What a client asks of a version that a member holds for it.
 *
 * @param versionId  0 for a new one.
 * @param kind       of a new one: a constant.
 * @param leastIndex that a new one must include.
 * @param isLast     the version is not needed any more.
 * @param query      of the state machine; empty for none.
 */
public record VersionRequest(long versionId, int kind, long leastIndex, boolean isLast, byte[] query) {
    /** The newest state, and queries of the state machine. */
    public static final int STATE = 0;
    /** The snapshots and log of the member, and queries of {@code BackupSession}. */
    public static final int SNAPSHOTS = 1;

    private static final int SCRATCH_LENGTH = 256;
    /** A query that fills its field continues after the message, to the end of the request: a scan has up to four of the longest keys. */
    private static final int QUERY_FIELD_LENGTH = 32 * 1024;

    /** @return this as bytes. */
    public byte[] encode() {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + query.length);
        final VersionRequestEncoder encoder = new VersionRequestEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        final int inField = Math.min(query.length, QUERY_FIELD_LENGTH);
        encoder.versionId(versionId).leastIndex(leastIndex).isLast((short)(isLast ? 1 : 0)).kind((short)kind).putQuery(query, 0, inField);
        buffer.putBytes(encoder.limit(), query, inField, query.length - inField);
        return AdminFrames.copy(buffer, encoder.limit() + query.length - inField);
    }

    /**
     * @param length in bytes.
     * @return the request; null where the bytes are none.
     */
    public static VersionRequest decode(final DirectBuffer buffer, final int offset, final int length) {
        final UnsafeBuffer bytes = new UnsafeBuffer(buffer, offset, length);
        return AdminFrames.decode(bytes, VersionRequestDecoder.TEMPLATE_ID, VersionRequestDecoder.BLOCK_LENGTH, header -> {
            final VersionRequestDecoder decoder = new VersionRequestDecoder()
                .wrap(bytes, MessageHeaderDecoder.ENCODED_LENGTH, header.blockLength(), header.version());
            final int queryAt = decoder.limit() + VersionRequestDecoder.queryHeaderLength();
            if (queryAt > length || decoder.queryLength() > length - queryAt) {
                return null;
            }
            final byte[] query = new byte[decoder.queryLength() == QUERY_FIELD_LENGTH ? length - queryAt : decoder.queryLength()];
            bytes.getBytes(queryAt, query);
            return new VersionRequest(decoder.versionId(), decoder.kind(), decoder.leastIndex(), decoder.isLast() != 0, query);
        });
    }
}
