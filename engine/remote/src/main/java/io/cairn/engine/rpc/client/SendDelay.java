package io.cairn.engine.rpc.client;

import java.util.concurrent.TimeUnit;

/**
 * Briefly holds back new requests while many others await replies, so that they share a datagram (like Nagle's algorithm). In a steady stream, one
 * datagram per request would cost the leader more than the requests themselves. Owned by the client's network thread.
 */
final class SendDelay {
    static final int OUTSTANDING_MIN = 32;
    static final int BATCH_REQUESTS = 16;
    static final long DELAY_NS = TimeUnit.MICROSECONDS.toNanos(200);

    private final boolean isEnabled;
    private long sentNs;

    /**
     * @param isEnabled false for a network thread that sleeps when idle. Its wake-up latency already batches requests, and it cannot sleep this
     *     briefly.
     */
    SendDelay(final boolean isEnabled) {
        this.isEnabled = isEnabled;
    }

    boolean shouldDelay(final int outstanding, final long waiting, final long nowNs) {
        return isEnabled && outstanding >= OUTSTANDING_MIN && waiting < BATCH_REQUESTS && nowNs - sentNs < DELAY_NS;
    }

    void onSent(final long nowNs) {
        sentNs = nowNs;
    }
}
