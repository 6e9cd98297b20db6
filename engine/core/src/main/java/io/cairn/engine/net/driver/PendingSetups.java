package io.cairn.engine.net.driver;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Tracks a client's connection attempts that a member has not admitted yet. An attempt is an Aeron publication that repeats its setup frame, and a
 * member admits only a few unauthenticated streams at a time.
 *
 * <p>The client's embedded driver records here that a member replied "busy", so that the client keeps waiting with the same publication instead of
 * opening another. The client records the publications that it has given up, so that the driver stops sending their setup frames, which could still
 * take one of the member's slots. Thread-safe.
 */
public final class PendingSetups {
    /** How long a "busy" reply stays valid. It spans several setup frames, which a publication repeats every 100 ms. */
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Integer> abandoned = ConcurrentHashMap.newKeySet();
    private final Map<InetSocketAddress, Long> busySinceNs = new ConcurrentHashMap<>();

    /**
     * Suppresses the setup frames of an unconnected publication that is about to be closed. The driver would otherwise repeat them for several
     * seconds.
     */
    public void abandon(final int sessionId) {
        abandoned.add(sessionId);
    }

    /** Returns true if the member recently replied that it has no free slot for a new stream. */
    public boolean isBusy(final InetSocketAddress member) {
        final Long sinceNs = busySinceNs.get(member);
        return sinceNs != null && System.nanoTime() - sinceNs < BUSY_NS;
    }

    boolean isAbandoned(final int sessionId) {
        return !abandoned.isEmpty() && abandoned.contains(sessionId);
    }

    void onBusy(final InetSocketAddress member) {
        busySinceNs.put(member, System.nanoTime());
    }

    /** Cleans up after the driver has removed a publication to the member. */
    void onRemoved(final int sessionId, final InetSocketAddress member) {
        abandoned.remove(sessionId);
        if (!isBusy(member)) {
            busySinceNs.remove(member);
        }
    }
}
