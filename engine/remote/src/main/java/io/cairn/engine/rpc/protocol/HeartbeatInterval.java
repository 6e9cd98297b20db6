package io.cairn.engine.rpc.protocol;

import java.util.concurrent.TimeUnit;

/**
 * How long one end of a connection may send nothing. The end that times the other out asks for an interval, in {@link ClientMessage#status}: a
 * member in CONNECTED, and a client in each HEARTBEAT, until a request is held back. A status of 0 asks for the minimum.
 *
 * <p>By default a client sends one heartbeat a second, and a member two. A member sends five to a reader, and while it holds back a request. It sends
 * news of a leader at once.
 */
public final class HeartbeatInterval {
    public static final long MIN_NS = TimeUnit.MILLISECONDS.toNanos(200);
    /** Far below the time after which NAT forgets a UDP flow. */
    private static final long MAX_NS = TimeUnit.SECONDS.toNanos(1);

    private HeartbeatInterval() {
    }

    /** Returns the nearest permitted interval. */
    public static long clampNs(final long intervalNs) {
        return Math.max(MIN_NS, Math.min(MAX_NS, intervalNs));
    }

    public static int encode(final long intervalNs) {
        return (int)TimeUnit.NANOSECONDS.toMillis(clampNs(intervalNs));
    }

    public static long decodeNs(final int status) {
        return clampNs(TimeUnit.MILLISECONDS.toNanos(status));
    }
}
