package io.cairn.engine.rpc.client;

import io.cairn.engine.client.typed.StreamRead;
import io.cairn.engine.rpc.protocol.VersionRequest;
import io.cairn.engine.versions.RevocableVersions;
import io.cairn.engine.versions.Version;

/**
 * Pins versions of the state on the members, for a client's stores. The client limits those of its idle streams itself, because it knows how far each
 * has been read, whereas a member sees only pages. Thread-safe.
 */
final class StateVersions implements Version.Source {
    /** Below a member's limit for one client, so that the member need not choose. */
    private static final int IDLE_STREAMS_MAX = RevocableVersions.OWNER_IDLE_MAX / 2;
    /** A member of release 0.7.0 takes no version away, and counts those of streams among the 32 that it allows a client. */
    private static final int IDLE_STREAMS_MAX_ON_OLD_MEMBERS = 12;

    private final RevocableVersions streams = new RevocableVersions(IDLE_STREAMS_MAX);
    private final RevocableVersions streamsOnOldMembers = new RevocableVersions(IDLE_STREAMS_MAX_ON_OLD_MEMBERS);
    private final RemoteAgent agent;
    private final long timeoutNs;
    private final Runnable driver;

    StateVersions(final RemoteAgent agent, final long timeoutNs, final Runnable driver) {
        this.agent = agent;
        this.timeoutNs = timeoutNs;
        this.driver = driver;
    }

    @Override
    public Version open(final long leastIndex) {
        return agent.version(VersionRequest.STATE, leastIndex, timeoutNs, driver);
    }

    @Override
    public Version openBriefly(final long leastIndex) {
        return agent.open(VersionRequest.STATE, MemberVersion.Mode.BRIEF, leastIndex, 0, timeoutNs, driver);
    }

    @Override
    public Version.FirstPage tryScan(final byte[] scan, final Runnable whileWaiting) {
        return agent.scanDirectly(scan, 0, timeoutNs, driver, whileWaiting);
    }

    @Override
    public Version.Source forStream(final StreamRead read) {
        final int flags = VersionRequest.REVOCABLE | (read.isAttended() ? VersionRequest.ATTENDED : 0);
        return new Version.Source() {
            @Override
            public Version open(final long leastIndex) {
                return limited(agent.open(VersionRequest.STATE, MemberVersion.Mode.LASTING, leastIndex, flags, timeoutNs, driver), read);
            }

            @Override
            public Version.FirstPage tryScan(final byte[] scan, final Runnable whileWaiting) {
                final Version.FirstPage first = agent.scanDirectly(scan, flags, timeoutNs, driver, whileWaiting);
                return first == null ? null : new Version.FirstPage(limited(first.version(), read), first.answer());
            }
        };
    }

    private Version limited(final Version version, final StreamRead read) {
        return version instanceof RemoteVersion remote && remote.isHeld() ?
            (remote.isRevocable ? streams : streamsOnOldMembers).add(version, read) : version;
    }

    @Override
    public void closeStreams() {
        streams.close();
        streamsOnOldMembers.close();
    }
}
