package io.cairn.engine.embedded.call;

import io.cairn.engine.embedded.live.LiveReader;

/**
 * Gives all commands of a store to the engine's local writer, without a session. None takes the ring, where a later command could overtake it.
 *
 * @param queries null if the queries of a custom state machine take the ring too.
 */
record LocalRoute(RingRoute ring, LocalCommands commands, LocalQueries queries, Call.AtLimit atLimit) implements Route {
    @Override
    public StoreConnection connection() {
        return ring.connection();
    }

    @Override
    public LiveReader localReads() {
        return ring.localReads();
    }

    @Override
    public Route forTimeouts() {
        return new LocalRoute(ring.forTimeouts(), commands, null, atLimit);
    }

    @Override
    public Route inBackground() {
        return new LocalRoute(ring, commands, queries, Call.AtLimit.EXCEED);
    }

    @Override
    public boolean submit(final StoreConnection via, final Call<?> call) {
        if (queries != null && call.kind == Call.Kind.UNORDERED_QUERY && call.request instanceof Call.MachineQuery) {
            return queries.submit(via, call);
        }
        return call.kind == Call.Kind.COMMAND ? commands.submit(call) : via.submit(call);
    }

    @Override
    public KeyWriter keyWriter() {
        return commands;
    }

    @Override
    public void onClosed() {
        ring.onClosed();
    }

    @Override
    public boolean prefersAsyncQuery() {
        return queries != null && queries.prefersAsync();
    }

    @Override
    public boolean canReadBeside(final boolean isBlocking) {
        return ring.canReadBeside(isBlocking);
    }
}
