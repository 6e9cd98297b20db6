package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.versions.Version;

/** A point-in-time view that a member of a remote cluster pins for this client. Not thread-safe. */
final class RemoteVersion implements Version {
    private static final byte[] NO_QUERY = new byte[0];

    private final MemberVersion memberVersion;
    private final Runnable driver;
    private final long index;

    RemoteVersion(final MemberVersion memberVersion, final long leastIndex, final Runnable driver) {
        this.memberVersion = memberVersion;
        this.driver = driver;
        try {
            index = memberVersion.execute(leastIndex, NO_QUERY, driver).index();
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
    public Answer query(final byte[] query) {
        final VersionReply reply = memberVersion.execute(0, query, driver);
        return new Answer(reply.status(), reply.body());
    }

    @Override
    public void close() {
        memberVersion.end();
    }
}
