package io.cairn.engine.cluster.membership;

import io.cairn.engine.net.Endpoints;

import java.util.concurrent.TimeUnit;

/**
 * The time that an empty member, alone in its initial member list, listens for an existing cluster before it bootstraps a new one. The caller reports
 * the time actually spent listening, so a process pause does not count. Not thread-safe.
 */
public final class ListeningPeriod {
    private static final long ADDRESS_NS = TimeUnit.SECONDS.toNanos(2);
    /**
     * The period if the endpoint is a host name. The name may have a new address, which the peers see only after their JVM's 30-second DNS cache
     * expires.
     */
    private static final long NAME_NS = TimeUnit.SECONDS.toNanos(35);
    private static final long HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(10);

    private final long periodNs;
    private long listenedNs;

    /** @param endpoint this member's HOST:PORT, or null for the shared-memory transport. */
    public ListeningPeriod(final boolean isNeeded, final String endpoint) {
        periodNs = !isNeeded ? 0 : endpoint != null && isHostName(Endpoints.host(endpoint)) ? NAME_NS : ADDRESS_NS;
    }

    private static boolean isHostName(final String host) {
        return !Endpoints.isAddress(host) && !"localhost".equalsIgnoreCase(host);
    }

    public void onListened(final long durationNs) {
        listenedNs += durationNs;
    }

    /** @param isHandshaking true if a peer has started to authenticate but has not sent a Hello yet, which extends the period. */
    public boolean isOver(final boolean isHandshaking) {
        return periodNs == 0 || listenedNs >= periodNs + (isHandshaking ? HANDSHAKE_NS : 0);
    }
}
