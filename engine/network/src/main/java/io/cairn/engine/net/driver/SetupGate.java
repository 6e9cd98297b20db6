package io.cairn.engine.net.driver;

import io.aeron.protocol.SetupFlyweight;
import io.cairn.engine.net.auth.PortFilter;
import io.cairn.engine.net.auth.PortFilter.Verdict;
import org.agrona.collections.IntHashSet;
import org.agrona.collections.Long2LongHashMap;

import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Decides when a member may allocate the term buffers of a client's new stream, which takes milliseconds. A client repeats its setup frame while it
 * waits, so nothing is queued here, and a client that has given up costs nothing.
 * <ul>
 * <li>A frame that may have waited long in the socket counts only once its client has repeated it after the socket was empty.
 * <li>At most {@link #PLACES} clients are in their handshake at a time, so that each finishes soon, however slow the member is. Each has
 * at most {@link #PLACE_STREAMS} streams, which bounds the memory that a flood takes.
 * <li>A stream that has already sent data belongs to a connection that this member has lost, and is never admitted.
 * </ul>
 *
 * <p>Owned by the driver's receiver thread. Any thread may call {@link #onSettled} and {@link #passCount}.
 */
final class SetupGate implements PortFilter.Gate {
    static final int PLACES = 16;
    /** The streams that a client may begin before one of them has opened or ended. */
    static final int PLACE_STREAMS = 4;
    /** As long as the gateway waits for a handshake. */
    static final long PLACE_NS = TimeUnit.SECONDS.toNanos(5);
    static final long RECENT_NS = TimeUnit.MILLISECONDS.toNanos(250);
    /** More than a socket holds. Reading that many proves as much as an empty socket, which a flood may prevent. */
    static final int PASS_DATAGRAMS = 1 << 14;

    /** Streams with an admission token may fill the table of doubtful sessions twice as far, so a flood cannot keep them out. */
    private static final int DOUBTFUL_MAX = 1_024;
    private static final long DOUBTFUL_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long NO_PASS = -1;

    private record Place(IntHashSet sessionIds, long sinceNs) {
    }

    /** By the client's socket. Guarded by this object. */
    private final Map<InetSocketAddress, Place> places = new HashMap<>();
    /** For each session whose setup frame may have been old, the pass in which it was first read. */
    private final Long2LongHashMap doubtful = new Long2LongHashMap(NO_PASS);
    /** A pass over the socket ends when all that it held at the start has been read. */
    private final AtomicLong pass = new AtomicLong();
    private long passStartNs;
    private int passDatagrams;
    private long doubtfulSinceNs;
    private long cycleStartNs;
    /** True if the receiver's current duty cycle has not read the socket. */
    private boolean isUnread;

    /** Records the start of a duty cycle of the receiver. A driver that polls through a selector does not read a socket that is empty. */
    void onCycle(final long nowNs) {
        if (isUnread) {
            onRead(0, true, cycleStartNs);
        }
        isUnread = true;
        cycleStartNs = nowNs;
    }

    /** Records that a turn has read datagrams, possibly none. */
    void onRead(final int datagrams, final boolean isEmpty, final long nowNs) {
        isUnread = false;
        passDatagrams += datagrams;
        if (isEmpty || passDatagrams >= PASS_DATAGRAMS) {
            pass.setRelease(pass.getPlain() + 1);
            passStartNs = nowNs;
            passDatagrams = 0;
        }
    }

    long passCount() {
        return pass.getAcquire();
    }

    @Override
    public Verdict admit(final SetupFlyweight setup, final InetSocketAddress sender, final boolean isTrusted, final long nowNs) {
        if (setup.activeTermId() != setup.initialTermId() || setup.termOffset() != 0) {
            return Verdict.DROP;
        }
        // The filter has slots of its own for the other streams, which must not take these places.
        final boolean isAdmitted = isSenderWaiting(setup.sessionId(), isTrusted, nowNs) && (!isTrusted || tryPlace(setup.sessionId(), sender, nowNs));
        return isAdmitted ? Verdict.TAKE : Verdict.BUSY;
    }

    private boolean isSenderWaiting(final int sessionId, final boolean isTrusted, final long nowNs) {
        if (passCount() > 0 && nowNs - passStartNs <= RECENT_NS) {
            return true;
        }
        if (doubtful.isEmpty() || nowNs - doubtfulSinceNs > DOUBTFUL_NS) {
            doubtful.clear();
            doubtfulSinceNs = nowNs;
        }
        final long firstPass = doubtful.get(sessionId);
        if (firstPass == NO_PASS && doubtful.size() < (isTrusted ? 2 * DOUBTFUL_MAX : DOUBTFUL_MAX)) {
            doubtful.put(sessionId, passCount());
        }
        return firstPass != NO_PASS && firstPass != passCount();
    }

    /** A client has one place for all its streams, so one that keeps failing holds up no others. */
    private synchronized boolean tryPlace(final int sessionId, final InetSocketAddress sender, final long nowNs) {
        places.values().removeIf(place -> nowNs - place.sinceNs > PLACE_NS);
        if (!places.containsKey(sender) && places.size() >= PLACES) {
            return false;
        }
        final IntHashSet sessionIds = places.computeIfAbsent(sender, first -> new Place(new IntHashSet(), nowNs)).sessionIds;
        return sessionIds.contains(sessionId) || sessionIds.size() < PLACE_STREAMS && sessionIds.add(sessionId);
    }

    /** Frees the place of a stream whose connection has opened or ended. */
    synchronized void onSettled(final int sessionId) {
        places.values().removeIf(place -> place.sessionIds.contains(sessionId));
    }
}
