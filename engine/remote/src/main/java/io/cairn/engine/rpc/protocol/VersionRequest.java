package io.cairn.engine.rpc.protocol;

import io.cairn.engine.codec.admin.MessageHeaderDecoder;
import io.cairn.engine.codec.admin.MessageHeaderEncoder;
import io.cairn.engine.codec.admin.VersionRequestDecoder;
import io.cairn.engine.codec.admin.VersionRequestEncoder;
import org.agrona.DirectBuffer;
import org.agrona.ExpandableArrayBuffer;
import org.agrona.concurrent.UnsafeBuffer;

/**
 * A client's request to create, query or release a version: a consistent view that a member pins for the client.
 *
 * @param versionId the version's id, or 0 to create one.
 * @param kind {@link #STATE} or {@link #SNAPSHOTS}, for a new version.
 * @param indexMin the log index that a new version must include.
 * @param flags a combination of the flag constants, from {@link #LAST} on.
 * @param query the query to run, or empty for none.
 */
public record VersionRequest(long versionId, int kind, long indexMin, int flags, byte[] query) {
    /** A version of the latest state, which answers state machine queries. */
    public static final int STATE = 0;
    /** A version of the member's snapshots and log, which answers {@code BackupSession} queries. */
    public static final int SNAPSHOTS = 1;

    /** Releases the version. */
    public static final int LAST = 1;
    /** The new version must include a read index, which the member gets after this request has arrived. */
    public static final int LINEARIZABLE = 2;
    /** The query is a scan, and the new version is kept only if rows remain after the reply. Otherwise the reply's version id is 0. */
    public static final int LAST_IF_COMPLETE = 4;
    /** The new version is for a stream: it counts against no limit of other readers, and the member may take it away. Release 0.7.0 ignores this. */
    public static final int REVOCABLE = 8;
    /** That stream is read by a terminal operation, which will release the version. */
    public static final int ATTENDED = 16;

    private static final int SCRATCH_LENGTH = 256;
    /**
     * Capacity of the query field. A query that fills it continues after the SBE message, to the end of the request, because a scan can contain four
     * keys of the maximum length.
     */
    private static final int QUERY_FIELD_LENGTH = 32 * 1024;

    public VersionRequest(final long versionId, final int kind, final long indexMin, final boolean isLast, final byte[] query) {
        this(versionId, kind, indexMin, isLast ? LAST : 0, query);
    }

    public boolean has(final int flag) {
        return (flags & flag) != 0;
    }

    public boolean isLast() {
        return has(LAST);
    }

    public byte[] encode() {
        final ExpandableArrayBuffer buffer = new ExpandableArrayBuffer(SCRATCH_LENGTH + query.length);
        final VersionRequestEncoder encoder = new VersionRequestEncoder().wrapAndApplyHeader(buffer, 0, new MessageHeaderEncoder());
        final int inField = Math.min(query.length, QUERY_FIELD_LENGTH);
        encoder.versionId(versionId).leastIndex(indexMin).flags((short)flags).kind((short)kind).putQuery(query, 0, inField);
        buffer.putBytes(encoder.limit(), query, inField, query.length - inField);
        return AdminFrames.copy(buffer, encoder.limit() + query.length - inField);
    }

    /** Decodes a request. Returns null if the bytes are not a valid request. */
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
            return new VersionRequest(decoder.versionId(), decoder.kind(), decoder.leastIndex(), decoder.flags(), query);
        });
    }
}
