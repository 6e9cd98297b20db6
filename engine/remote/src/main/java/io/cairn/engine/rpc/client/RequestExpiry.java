package io.cairn.engine.rpc.client;

import io.cairn.engine.embedded.EmbeddedClient;
import io.cairn.engine.pipeline.link.RequestDeadlines;

import java.util.function.LongConsumer;

/**
 * Finds the requests of a link that have timed out. Owned by the client's network thread.
 *
 * <p>The client's timeout ends any request. A call's own limit only keeps its request from being sent, because the caller stops waiting by itself.
 * It spares a command in doubt that a later one in doubt follows: after a gap, the later one's outcome could not be learned.
 */
final class RequestExpiry {
    private final RequestStore store;
    private final RequestDeadlines deadlines;
    private final LongConsumer onExpired;
    /** No request expires until {@link #quietNs} after this time. */
    private long checkedNs;
    private long quietNs;

    /** @param onExpired ends the request with the given sequence, and may end later ones. */
    RequestExpiry(final RequestStore store, final RequestDeadlines deadlines, final LongConsumer onExpired) {
        this.store = store;
        this.deadlines = deadlines;
        this.onExpired = onExpired;
        checkedNs = deadlines.nanoTime();
    }

    void onAdded(final long sequence, final long nowNs) {
        quietNs = Math.min(quietNs - Math.max(0, nowNs - checkedNs), leftNs(sequence, nowNs));
        checkedNs = nowNs;
    }

    /** Returns the time since the request's call was made. */
    long ageNs(final long sequence, final long nowNs) {
        return Math.max(0, nowNs - deadlines.startNs(slotOf(sequence)));
    }

    /** Must precede sending in each duty cycle. Returns the number of requests that it has ended. */
    int expire(final long nowNs) {
        if (nowNs - checkedNs < quietNs) {
            return 0;
        }
        checkedNs = nowNs;
        quietNs = Long.MAX_VALUE;
        long lastAwaited = store.tail() - 1;
        while (lastAwaited >= store.head() && !(isCommandInDoubt(lastAwaited) && leftNs(lastAwaited, nowNs) > 0)) {
            lastAwaited--;
        }
        int count = 0;
        for (long sequence = store.head(); sequence < store.tail(); sequence++) {
            if (store.state(sequence) == RequestStore.DONE) {
                continue;
            }
            final boolean isNeeded = sequence < lastAwaited && isCommandInDoubt(sequence);
            final boolean isSpared = isNeeded || store.state(sequence) == RequestStore.SENT;
            if ((isSpared ? timeoutLeftNs(sequence, nowNs) : leftNs(sequence, nowNs)) <= 0) {
                onExpired.accept(sequence);
                count++;
            } else {
                quietNs = Math.min(quietNs, leftNs(sequence, nowNs));
            }
        }
        return count;
    }

    private boolean isCommandInDoubt(final long sequence) {
        return store.state(sequence) != RequestStore.DONE && store.isSessionCommand(sequence) && store.isInDoubt(sequence);
    }

    private long leftNs(final long sequence, final long nowNs) {
        return Math.min(timeoutLeftNs(sequence, nowNs), deadlines.limitNs(slotOf(sequence)) - ageNs(sequence, nowNs));
    }

    private long timeoutLeftNs(final long sequence, final long nowNs) {
        return deadlines.leftNs(deadlines.startNs(slotOf(sequence)), nowNs);
    }

    /** The client reuses the slot only after the request is done. */
    private int slotOf(final long sequence) {
        return EmbeddedClient.slotOf(store.correlationId(sequence));
    }
}
