package io.cairn.engine.rpc.client;

import java.util.concurrent.TimeUnit;

/**
 * Decides when an {@linkplain LinkKind#URGENT urgent} link needs a connection of its own. A member reads a connection in order, so a write that it
 * holds back also holds back the renewals behind it, while those of other clients advance lease time. A member that takes the requests and only
 * answers slowly would not answer another connection sooner, and would have to allocate it. Owned by the client's network thread.
 */
final class Bypass {
    private static final long DELAY_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    /** A member that has missed two heartbeats would not answer another connection either. */
    private static final long SILENCE_NS = TimeUnit.MILLISECONDS.toNanos(500);
    /** The least time on the shared connection after a bypass has failed, as it does on a full member. */
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(5);

    private boolean isActive;
    /** How long other links have kept this link's connection busy, while the member has not read it up to {@link #awaitedPosition}. */
    private long busyNs;
    private long awaitedPosition;
    private long busyMinNs = DELAY_MAX_NS;
    private long updatedNs;

    boolean isActive() {
        return isActive;
    }

    /**
     * Returns true if the link must reconnect, because {@link #isActive} has changed.
     *
     * @param waitedNs the age of the link's oldest request, or -1 if it has none.
     * @param areOthersWaiting true if another link awaits replies on a shared connection.
     */
    boolean update(final Subchannel connection, final long waitedNs, final boolean areOthersWaiting, final long nowNs) {
        final boolean isInUse = areOthersWaiting && connection.isShared();
        final boolean isBusy = isInUse && nowNs - connection.lastReceivedNs() < SILENCE_NS && connection.consumedPosition() < awaitedPosition;
        if (!isBusy) {
            awaitedPosition = isInUse ? connection.sentPosition() : 0;
        }
        // A long gap between two updates means that the client itself was paused, or the link had no connection.
        busyNs = isBusy ? busyNs + Math.max(0, Math.min(nowNs - updatedNs, SILENCE_NS)) : 0;
        updatedNs = nowNs;
        final boolean wasActive = isActive;
        isActive = wasActive ? areOthersWaiting || waitedNs >= 0 : waitedNs > DELAY_MAX_NS && busyNs > busyMinNs;
        if (waitedNs < 0) {
            busyMinNs = DELAY_MAX_NS;
        }
        return isActive != wasActive;
    }

    void onConnectionLost() {
        awaitedPosition = 0;
        if (isActive) {
            isActive = false;
            busyNs = 0;
            busyMinNs = RETRY_NS;
        }
    }
}
