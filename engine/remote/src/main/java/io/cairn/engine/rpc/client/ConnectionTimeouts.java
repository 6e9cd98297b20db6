package io.cairn.engine.rpc.client;

import io.cairn.engine.net.driver.TransportChannels;
import io.cairn.engine.rpc.client.MemberConnection.State;

import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;

/**
 * Decides how long a connection and its users wait for a member. A timeout ends the users, which may try other members, but not the connection: a new
 * one would cost a slow member more, and come no sooner. The connection ends once the member has evidently dropped it, has moved, or has been silent
 * for {@link #WAIT_MAX_NS}. Owned by the client's network thread.
 */
final class ConnectionTimeouts {
    enum Verdict {
        WAIT,
        /** The member of an open connection has just fallen silent, which ends the users. */
        SILENT,
        /** The users that have come since the last timeout must end. */
        TIMED_OUT,
        GIVE_UP
    }

    private static final long CONNECT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(1);
    private static final long HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(2);
    /** Extra connect timeout per byte of term length, about a second for 16 MiB. Both media drivers allocate the term buffers before they answer. */
    private static final long ALLOCATION_NS_PER_BYTE = 60;
    /** TLS gets a longer timeout, because a member runs one handshake at a time and its first ones are slow. */
    private static final long TLS_HANDSHAKE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long POSTPONE_MAX_NS = TimeUnit.SECONDS.toNanos(10);
    private static final long WAIT_MAX_NS = TimeUnit.SECONDS.toNanos(30);
    /** A member that answers this many probes and stays silent on an open connection has dropped it. They take about 0.2 s each. */
    private static final int OPEN_ANSWERS_MAX = 4;
    /** A step of the handshake may queue behind the allocations for other clients. */
    private static final int HANDSHAKE_ANSWERS_MAX = 16;

    private final RemoteSettings settings;
    private final ConnectionStreams streams;
    private final BooleanSupplier hasMoved;
    private final long startNs;
    private long stateSinceNs;
    /** When the wait that leads to the next timeout began. */
    private long waitSinceNs;
    private int count;
    private boolean isSilent;
    private boolean isShared;

    ConnectionTimeouts(final RemoteSettings settings, final ConnectionStreams streams, final BooleanSupplier hasMoved, final long nowNs) {
        this.settings = settings;
        this.streams = streams;
        this.hasMoved = hasMoved;
        startNs = nowNs;
        onState(nowNs);
    }

    void onState(final long nowNs) {
        stateSinceNs = nowNs;
        waitSinceNs = nowNs;
    }

    /** Lets the connection outlast a silence of its member. That needs subchannels, which can end and start again without it. */
    void onShared() {
        isShared = true;
    }

    /** Gives a user that takes over an unused connection the whole timeout. */
    void restartWait(final long nowNs) {
        waitSinceNs = nowNs;
    }

    /** Restarts the users' wait in the first seconds of an attempt, because it is known to make progress. */
    void postpone(final long nowNs) {
        if (nowNs - startNs < POSTPONE_MAX_NS) {
            waitSinceNs = nowNs;
        }
    }

    /** Judges a connection that is not open yet. */
    Verdict checkAttempt(final State state, final long nowNs) {
        final long limitNs = (state == State.FINDING ? CONNECT_TIMEOUT_NS : state == State.SECURING ? TLS_HANDSHAKE_NS : HANDSHAKE_NS) +
            ALLOCATION_NS_PER_BYTE * (settings.tls() == null ? settings.termLength() : TransportChannels.CLIENT_TERM_LENGTH);
        final long waitedNs = nowNs - stateSinceNs;
        final boolean isDropped = streams.probe(state != State.FINDING && waitedNs > limitNs / 2) >= HANDSHAKE_ANSWERS_MAX;
        final boolean mayWait = state == State.FINDING ? streams.isRequested() : streams.canProbe();
        if (isDropped || waitedNs > WAIT_MAX_NS || waitedNs > limitNs && mayWait && hasMoved.getAsBoolean()) {
            return Verdict.GIVE_UP;
        }
        if (nowNs - waitSinceNs <= limitNs) {
            return Verdict.WAIT;
        }
        return mayWait ? timeOut(Verdict.TIMED_OUT, nowNs) : Verdict.GIVE_UP;
    }

    Verdict checkOpen(final long lastReceivedNs, final long nowNs) {
        final long silentNs = nowNs - lastReceivedNs;
        final boolean wasSilent = isSilent;
        isSilent = silentNs > settings.livenessNs() || !streams.publication().isConnected();
        final boolean isDropped = streams.probe(isSilent || silentNs > settings.livenessNs() / 2) >= OPEN_ANSWERS_MAX;
        if (!isSilent) {
            return Verdict.WAIT;
        }
        if (isDropped || !isShared || !streams.canProbe() || silentNs > WAIT_MAX_NS || hasMoved.getAsBoolean()) {
            return Verdict.GIVE_UP;
        }
        if (!wasSilent) {
            return timeOut(Verdict.SILENT, nowNs);
        }
        return nowNs - waitSinceNs > CONNECT_TIMEOUT_NS ? timeOut(Verdict.TIMED_OUT, nowNs) : Verdict.WAIT;
    }

    private Verdict timeOut(final Verdict verdict, final long nowNs) {
        count++;
        waitSinceNs = nowNs;
        return verdict;
    }

    /** Returns a number that grows whenever the users must stop waiting for this member. */
    int count() {
        return count;
    }

    /** Returns true while the connection is open, but its member is not heard. */
    boolean isSilent() {
        return isSilent;
    }
}
