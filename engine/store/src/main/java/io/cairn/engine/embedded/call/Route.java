package io.cairn.engine.embedded.call;

import io.cairn.engine.embedded.live.LiveReader;

import java.util.function.LongConsumer;

/** How the calls of one store reach its engine. It is chosen when the store is created. Thread-safe. */
sealed interface Route permits LocalRoute, RingRoute, RemoteRoute {
    /** Returns the connection that carries the queries which follow commands, and the commands unless they run locally. */
    StoreConnection connection();

    /** Returns the reader of the live state, or null if all reads need a connection. */
    LiveReader localReads();

    /** Returns the route for a view of the store with a timeout. Its callers never wait for the disk themselves, since they could not leave. */
    Route forTimeouts();

    /** Returns the route for a view whose calls never wait for room, and whose commands do not delay a close in an outage. */
    default Route inBackground() {
        return this;
    }

    /** Returns the route for a view whose asynchronous calls wait for room instead of failing. */
    default Route waitingForRoom() {
        return this;
    }

    default Call.AtLimit atLimit() {
        return Call.AtLimit.WAIT;
    }

    /** Has the contract of {@link StoreConnection#submit}. The call takes the given connection unless it can run locally. */
    boolean submit(StoreConnection via, Call<?> call);

    default KeyWriter keyWriter() {
        return connection();
    }

    /** Called when a call is counted as open, before it checks whether the store is closed. {@link #onEnded} follows. */
    default void onOpened(final Call.Kind kind) {
    }

    /** Called once it is certain that the store's close waits for the call. */
    default void onAccepted(final Call.Kind kind) {
    }

    default void onEnded(final Call.Kind kind) {
    }

    /** Returns true if a close should stop waiting for the calls that are open. */
    default boolean endsCloseWait() {
        return false;
    }

    /** Releases what the store has used of its group. */
    void onClosed();

    /** Returns true if a custom machine's query should be made asynchronously, although this thread awaits it. */
    default boolean prefersAsyncQuery() {
        return false;
    }

    /**
     * Returns true if a long read can run on a pinned version. That takes the key-value machine. In invoker mode it would hold up the thread that
     * runs the engine, or that must not wait in an asynchronous call.
     */
    boolean canReadBeside(boolean isBlocking);

    /** Returns the limit for pinning or reading a version, or 0. There is none in the engine's process, where the caller reads the disk itself. */
    default long versionTimeoutNs(final long timeoutNs) {
        return 0;
    }

    /** Returns what ends a wait behind other callers, given its length, once the cluster has answered nobody for a timeout. Null if embedded. */
    default LongConsumer outageCheck(final long timeoutNs) {
        return null;
    }
}
