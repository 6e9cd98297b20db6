package io.cairn.engine.rpc.client;

import java.util.concurrent.TimeUnit;

/**
 * Decides when a {@link SharedChannel} needs a bulk connection, and how much it may have in flight there. That amount grows while replies come
 * quickly, and shrinks when they queue up on the path. Owned by the client's network thread.
 */
final class BulkPace {
    /** The length of an ordinary full reply, and all that may be in flight on a shared connection. */
    static final int UNIT_BYTES = 256 << 10;

    /** Fills the window of a bulk connection, and is half of the requests that a member accepts on one. */
    private static final int UNITS_MAX = 8;
    /** A shared connection is fast enough while a full reply takes less. */
    private static final long SLOW_NS = TimeUnit.MILLISECONDS.toNanos(10);
    private static final int SLOW_REPLIES = 3;
    private static final long GROW_BELOW_NS = TimeUnit.MILLISECONDS.toNanos(300);
    private static final long SHRINK_ABOVE_NS = TimeUnit.MILLISECONDS.toNanos(600);
    private static final long IDLE_NS = TimeUnit.SECONDS.toNanos(5);
    private static final long RETRY_NS = TimeUnit.SECONDS.toNanos(10);

    private int slowCount;
    private int units = 1;
    private long fullReplyNs;
    private boolean wasRefused;
    private long refusedNs;

    void onReply(final int lengthBytes, final long tookNs, final long nowNs) {
        if (lengthBytes < UNIT_BYTES) {
            return;
        }
        slowCount = tookNs < SLOW_NS ? 0 : isIdle(nowNs) ? 1 : Math.min(SLOW_REPLIES, slowCount + 1);
        fullReplyNs = nowNs;
        if (tookNs < GROW_BELOW_NS) {
            units = Math.min(UNITS_MAX, units + 1);
        } else if (tookNs > SHRINK_ABOVE_NS) {
            units = Math.max(1, units / 2);
        }
    }

    void onRefused(final long nowNs) {
        wasRefused = true;
        refusedNs = nowNs;
    }

    boolean wantsConnection(final long nowNs) {
        final boolean isBackingOff = wasRefused && nowNs - refusedNs < RETRY_NS;
        return slowCount == SLOW_REPLIES && !isIdle(nowNs) && !isBackingOff;
    }

    boolean isIdle(final long nowNs) {
        return nowNs - fullReplyNs > IDLE_NS;
    }

    int units() {
        return units;
    }
}
