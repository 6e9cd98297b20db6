package io.cairn.engine.embedded.call;

import io.cairn.engine.embedded.live.LiveReader;

import java.util.concurrent.atomic.AtomicBoolean;

/**
 * Sends a store's commands through the ring of a connection, in the session that its group shares.
 *
 * @param liveReads the engine's reader of the live state, or null if it has none.
 * @param localReads the reader that this view of the store may use, or null.
 * @param usesSession true from the store's first command on, and shared by its views.
 */
record RingRoute(Connections group, StoreConnection connection, LiveReader liveReads, LiveReader localReads, AtomicBoolean usesSession)
    implements Route {

    RingRoute(final Connections group, final LiveReader liveReads) {
        this(group, group.commands(), liveReads, liveReads, new AtomicBoolean());
    }

    @Override
    public RingRoute forTimeouts() {
        return new RingRoute(group, connection, liveReads, liveReads == null ? null : liveReads.withoutDisk(), usesSession);
    }

    @Override
    public boolean submit(final StoreConnection via, final Call<?> call) {
        return via.submit(call);
    }

    @Override
    public void onAccepted(final Call.Kind kind) {
        if (kind == Call.Kind.COMMAND && !usesSession.get() && !usesSession.getAndSet(true)) {
            group.useSession();
        }
    }

    @Override
    public void onClosed() {
        group.onStoreClosed(usesSession.get());
    }

    @Override
    public boolean canReadBeside(final boolean isBlocking) {
        return liveReads != null && liveReads.isAvailable();
    }
}
