package io.cairn.engine.net.driver;

import java.net.InetSocketAddress;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * What the client's thread and its embedded driver tell each other about streams that a member has not admitted yet. A member has few slots for
 * unauthenticated streams. When many clients connect at once, each must keep waiting for a slot with one stream, and must not leave behind
 * abandoned streams that take slots. Thread safe.
 */
public final class PendingSetups {
    /** Several of the setups that a publication repeats every 100 ms. */
    private static final long BUSY_NS = TimeUnit.SECONDS.toNanos(1);

    private final Set<Integer> abandoned = ConcurrentHashMap.newKeySet();
    private final Map<InetSocketAddress, Long> busySinceNs = new ConcurrentHashMap<>();

    /** Called before a publication that is not connected is closed. The driver would otherwise repeat its setup for some seconds. */
    public void abandon(final int sessionId) {
        abandoned.add(sessionId);
    }

    /** @return true if that member has just answered a setup with "no slot now". */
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

    /** The driver has removed a publication to that member. */
    void onRemoved(final int sessionId, final InetSocketAddress member) {
        abandoned.remove(sessionId);
        if (!isBusy(member)) {
            busySinceNs.remove(member);
        }
    }
}
