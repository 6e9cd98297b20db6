package io.cairn.engine.rpc.client;

import java.util.concurrent.TimeUnit;

/**
 * Holds a few requests back briefly while many others await their replies, so that they share a datagram (as Nagle's algorithm does). A datagram for
 * each request of a steady stream costs the leader more than the requests themselves. Owner: the thread of the client's network.
 */
final class SendDelay {
    static final int OUTSTANDING_MIN = 32;
    static final int BATCH_REQUESTS = 16;
    static final long DELAY_NS = TimeUnit.MICROSECONDS.toNanos(200);

    private final boolean isEnabled;
    private long sentNs;

    /** @param isEnabled false for a thread that sleeps when idle: it batches while it wakes up, and cannot sleep for so short a time. */
    SendDelay(final boolean isEnabled) {
        this.isEnabled = isEnabled;
    }

    boolean holds(final int outstanding, final long waiting, final long nowNs) {
        return isEnabled && outstanding >= OUTSTANDING_MIN && waiting < BATCH_REQUESTS && nowNs - sentNs < DELAY_NS;
    }

    void onSent(final long nowNs) {
        sentNs = nowNs;
    }
}
