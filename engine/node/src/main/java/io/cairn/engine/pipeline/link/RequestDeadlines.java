package io.cairn.engine.pipeline.link;

import org.agrona.concurrent.NanoClock;

/**
 * Carries the deadlines of a remote client's requests from their callers to the network thread, so that both judge a request by the same rule. The
 * sender fills a request's slot before it commits the request to the ring, which publishes the slot.
 */
public final class RequestDeadlines {
    public static final long NO_LIMIT = Long.MAX_VALUE;

    private final NanoClock clock;
    private final long timeoutNs;
    private final long[] startsNs;
    private final long[] limitsNs;
    /** When the leader last answered the oldest request. Owner: the network thread. */
    private volatile long progressNs;

    public RequestDeadlines(final NanoClock clock, final long timeoutNs, final int inFlightMax) {
        this.clock = clock;
        this.timeoutNs = timeoutNs;
        startsNs = new long[inFlightMax];
        limitsNs = new long[inFlightMax];
        progressNs = clock.nanoTime();
    }

    public long nanoTime() {
        return clock.nanoTime();
    }

    /**
     * @param startNs when the call was made, also if this request repeats it.
     * @param limitNs the call's own timeout, or {@link #NO_LIMIT}.
     */
    public void set(final int slot, final long startNs, final long limitNs) {
        startsNs[slot] = startNs;
        limitsNs[slot] = limitNs;
    }

    public long startNs(final int slot) {
        return startsNs[slot];
    }

    public long limitNs(final int slot) {
        return limitsNs[slot];
    }

    public void onProgress(final long nowNs) {
        progressNs = nowNs;
    }

    /** Returns what is left of the client's timeout. Standing in a queue that the leader is working through does not count. */
    public long leftNs(final long startNs, final long nowNs) {
        return timeoutNs - Math.max(0, Math.min(nowNs - startNs, nowNs - progressNs));
    }
}
