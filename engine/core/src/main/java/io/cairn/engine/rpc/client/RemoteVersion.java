package io.cairn.engine.rpc.client;

import io.cairn.engine.client.StreamPosition;
import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.versions.Version;

import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A point-in-time view that a member of a remote cluster pins for this client. Thread-safe, except for queries that are sent ahead. */
final class RemoteVersion implements Version {
    private static final byte[] NO_QUERY = new byte[0];

    private final MemberVersion memberVersion;
    private final Runnable driver;
    private final long index;
    private final StreamPosition position;
    /** The requests that were sent ahead, by their queries. */
    private Map<ByteBuffer, MemberVersion.Request> ahead = Map.of();

    RemoteVersion(final MemberVersion memberVersion, final long leastIndex, final Runnable driver) {
        this.memberVersion = memberVersion;
        this.driver = driver;
        try {
            final VersionReply opened = memberVersion.await(memberVersion.send(leastIndex, NO_QUERY), driver);
            index = opened.index();
            position = opened.position();
        } catch (final RuntimeException ex) {
            memberVersion.end();
            throw ex;
        }
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public StreamPosition position() {
        return position;
    }

    @Override
    public Answer query(final byte[] query) {
        return await(memberVersion.send(0, query));
    }

    @Override
    public Answer query(final byte[] query, final List<byte[]> following) {
        final MemberVersion.Request request = sendOnce(query);
        final Map<ByteBuffer, MemberVersion.Request> next = new HashMap<>();
        following.forEach(each -> next.put(ByteBuffer.wrap(each), sendOnce(each)));
        ahead = next;
        return await(request);
    }

    private MemberVersion.Request sendOnce(final byte[] query) {
        final MemberVersion.Request sent = ahead.get(ByteBuffer.wrap(query));
        return sent != null ? sent : memberVersion.send(0, query);
    }

    private Answer await(final MemberVersion.Request request) {
        final VersionReply reply = memberVersion.await(request, driver);
        return new Answer(reply.status(), reply.body());
    }

    @Override
    public boolean isRemote() {
        return true;
    }

    @Override
    public void failFast() {
        memberVersion.failFast();
    }

    @Override
    public void close() {
        memberVersion.end();
    }
}
