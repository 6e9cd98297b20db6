package io.cairn.engine.embedded.call;

import io.cairn.engine.embedded.live.LiveReader;

import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.LongConsumer;

/**
 * Sends a store's calls to a cluster, through the ring of a remote client. Every wait ends in an outage.
 *
 * @param openWrites the open commands that a close awaits even in an outage; shared by the store's views.
 */
record RemoteRoute(RingRoute ring, Call.AtLimit atLimit, AtomicInteger openWrites) implements Route {
    @Override
    public StoreConnection connection() {
        return ring.connection();
    }

    @Override
    public LiveReader localReads() {
        return null;
    }

    @Override
    public Route forTimeouts() {
        return this;
    }

    @Override
    public Route inBackground() {
        return new RemoteRoute(ring, Call.AtLimit.EXCEED, openWrites);
    }

    @Override
    public Route waitingForRoom() {
        return atLimit == Call.AtLimit.FAIL ? new RemoteRoute(ring, Call.AtLimit.WAIT, openWrites) : this;
    }

    @Override
    public boolean submit(final StoreConnection via, final Call<?> call) {
        return ring.submit(via, call);
    }

    @Override
    public void onOpened(final Call.Kind kind) {
        if (isAwaitedInOutage(kind)) {
            openWrites.incrementAndGet();
        }
    }

    @Override
    public void onAccepted(final Call.Kind kind) {
        ring.onAccepted(kind);
    }

    @Override
    public void onEnded(final Call.Kind kind) {
        if (isAwaitedInOutage(kind)) {
            openWrites.decrementAndGet();
        }
    }

    private boolean isAwaitedInOutage(final Call.Kind kind) {
        return kind == Call.Kind.COMMAND && atLimit != Call.AtLimit.EXCEED;
    }

    @Override
    public boolean endsCloseWait() {
        return connection().endsCloseWait() && openWrites.get() == 0;
    }

    @Override
    public void onClosed() {
        ring.onClosed();
    }

    @Override
    public boolean canReadBeside(final boolean isBlocking) {
        return isBlocking || !connection().isInvoker();
    }

    @Override
    public long versionTimeoutNs(final long timeoutNs) {
        return timeoutNs;
    }

    @Override
    public LongConsumer outageCheck(final long timeoutNs) {
        return waitedNs -> connection().silence().check(waitedNs, timeoutNs);
    }
}
