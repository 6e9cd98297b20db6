package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import io.cairn.engine.embedded.call.Call;
import io.cairn.engine.embedded.call.KeyCall;
import io.cairn.engine.embedded.call.StoreCalls;
import io.cairn.engine.embedded.call.StoreCalls.FirstReply;
import io.cairn.engine.embedded.live.LiveReader;
import io.cairn.fsm.kv.LiveState;

import java.util.concurrent.CompletableFuture;

/**
 * Gets a read index: the log index that a state must include, so that a read of it sees every write that has completed. Thread-safe.
 *
 * <p>No message asks for just that. But a query is answered only once the state is up to date, and its reply names the index. So this class sends a
 * cheap query and ignores the result. Raft confirms all waiting queries in one round. On a single node, the live state has the index at hand.
 *
 * <p>{@code followsWrites} is true if the index must also include the store's asynchronous writes that are still in flight.
 */
final class ReadIndexes {
    private static final byte[] ANY_KEY = {0};
    private static final byte[] ANY_NAME = {'x'};

    private final StoreCalls calls;
    private final int tableId;

    ReadIndexes(final StoreCalls calls, final int tableId) {
        this.calls = calls;
        this.tableId = tableId;
    }

    /** Sends a get and waits for its reply, without allocating. */
    long await(final boolean followsWrites) {
        try (KeyCall call = calls.takeKeyCall()) {
            return calls.runGet(call.get(tableId, ANY_KEY, ANY_KEY.length), followsWrites).index();
        } catch (final KeyValueException ex) {
            if (ex.status() != ReplyStatus.DAMAGED) {
                throw ex;
            }
            // The key is on a lost page, but the list of tables needs no rows.
            return calls.await(calls.query(true, followsWrites, out -> out.requests().listTables(), (status, index, answer) -> index));
        }
    }

    /** Gets the index as the first reply of a long read, which has no result yet. */
    <T> CompletableFuture<FirstReply<T>> request(final boolean isBlocking, final boolean followsWrites) {
        final LiveState state = followsWrites ? null : stateOfSingleNode();
        return state != null ? CompletableFuture.completedFuture(new FirstReply<>(state.index(), null)) :
            lookUpAnyName(calls, isBlocking, followsWrites, (status, index, answer) -> new FirstReply<>(index, null));
    }

    /** Requests the index for a caller that blocks, but does not wait for the reply. */
    CompletableFuture<Long> requestAhead(final boolean followsWrites) {
        return lookUpAnyName(calls.waitingForRoom(), false, followsWrites, (status, index, answer) -> index);
    }

    /** The lookup of a table needs no rows, which may be lost. */
    private static <T> CompletableFuture<T> lookUpAnyName(
        final StoreCalls through, final boolean isBlocking, final boolean followsWrites, final Call.Decoder<T> decoder) {
        return through.query(isBlocking, followsWrites, out -> out.requests().tableByName(out.wrap(0, ANY_NAME)), decoder);
    }

    /** Returns the index that a pinned version of all tables must include, blocking. */
    long toPin() {
        return toPin(calls.pending.mayChangeAnything());
    }

    /** A single node needs no query for the index, which would wait for a long entry. */
    long toPin(final boolean followsWrites) {
        final LiveState state = followsWrites || needsTimedQueryToPin() ? null : stateOfSingleNode();
        final long index = state == null ? -1 : state.index();
        return index < 0 ? await(followsWrites) : index;
    }

    /** Opening a view waits for the Applier without a limit, so a call with a timeout first makes sure that it answers. */
    private boolean needsTimedQueryToPin() {
        return calls.hasTimeout() && !isBesideLongEntry();
    }

    /** Returns true if a query would now wait for a long entry, whereas a version can be pinned at once. */
    boolean isBesideLongEntry() {
        final LiveState state = stateOfSingleNode();
        return state != null && state.isFrozen();
    }

    /** Returns the live state if it can be read without a read index, and otherwise null. */
    LiveState stateOfSingleNode() {
        final LiveReader reads = calls.localReads();
        return reads == null || reads.needsReadIndex() ? null : reads.state();
    }
}
