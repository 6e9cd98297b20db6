package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.Endpoints;

import java.util.concurrent.TimeUnit;

/**
 * How long an empty directory that is alone in its list listens for an existing cluster before it bootstraps one. The owner reports the time that it
 * has really listened, so a pause of the process does not count. Owner: one thread.
 */
public final class ListeningPeriod {
    private static final long ADDRESS_NS = TimeUnit.SECONDS.toNanos(2);
    /** The name may have a new address, which the JVMs of the other members see only after their cache of 30 seconds. */
    private static final long NAME_NS = TimeUnit.SECONDS.toNanos(35);
    private static final long HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(10);

    private final long periodNs;
    private long listenedNs;

    /** @param endpoint of this member; null in shared memory. */
    public ListeningPeriod(final boolean isNeeded, final String endpoint) {
        periodNs = !isNeeded ? 0 : endpoint != null && isName(Endpoints.host(endpoint)) ? NAME_NS : ADDRESS_NS;
    }

    private static boolean isName(final String host) {
        return !Endpoints.isAddress(host) && !"localhost".equalsIgnoreCase(host);
    }

    public void onListened(final long durationNs) {
        listenedNs += durationNs;
    }

    /** @param isHandshaking whether a member has begun to authenticate, and has not introduced itself yet. */
    public boolean isOver(final boolean isHandshaking) {
        return periodNs == 0 || listenedNs >= periodNs + (isHandshaking ? HANDSHAKE_NS : 0);
    }
}
