package io.cairn.engine.rpc.client;

import io.cairn.engine.rpc.protocol.VersionReply;
import io.cairn.engine.versions.Version;

/** A point-in-time view that a member of a remote cluster pins for this client. Not thread-safe. */
final class RemoteVersion implements Version {
    private static final byte[] NOTHING = new byte[0];

    private final MemberVersion held;
    private final Runnable driver;
    private final long index;

    RemoteVersion(final MemberVersion held, final long leastIndex, final Runnable driver) {
        this.held = held;
        this.driver = driver;
        try {
            index = held.ask(leastIndex, NOTHING, driver).index();
        } catch (final RuntimeException ex) {
            held.end();
            throw ex;
        }
    }

    @Override
    public long index() {
        return index;
    }

    @Override
    public Answer query(final byte[] query) {
        final VersionReply reply = held.ask(0, query, driver);
        return new Answer(reply.status(), reply.body());
    }

    @Override
    public void close() {
        held.end();
    }
}
