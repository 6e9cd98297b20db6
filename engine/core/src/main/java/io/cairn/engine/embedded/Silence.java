package io.cairn.engine.embedded;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;

/**
 * Tells an outage from a slow cluster, for those waits of a remote client that have no request's deadline. All its stores and leases share one.
 * Thread-safe.
 */
final class Silence {
    /** Longer than an ordinary failover. */
    private static final long CLOSE_WAIT_NS = TimeUnit.SECONDS.toNanos(3);
    /** Closes that follow each other within this time share their wait. */
    private static final long CLOSE_GAP_NS = TimeUnit.SECONDS.toNanos(1);

    private final NanoClock clock;
    private final long timeoutNs;
    /** True from when a call waits until the next answer to any call. The rounds of all connections write these three. */
    private volatile boolean isSilent;
    private volatile long silentSinceNs;
    private volatile boolean isAnsweredSinceCheck = true;
    /** Guarded by this object's monitor. */
    private long closeStartNs;
    private long closeCheckedNs;

    /** @param timeoutNs the client's timeout. */
    Silence(final NanoClock clock, final long timeoutNs) {
        this.clock = clock;
        this.timeoutNs = timeoutNs;
    }

    /** Called while a call is open. */
    void onWaiting() {
        if (!isSilent) {
            silentSinceNs = clock.nanoTime();
            isSilent = true;
        }
    }

    void onAnswer() {
        if (isSilent) {
            isSilent = false;
        }
        if (!isAnsweredSinceCheck) {
            isAnsweredSinceCheck = true;
        }
    }

    long timeoutNs() {
        return timeoutNs;
    }

    /**
     * Throws if all calls have gone unanswered for a whole timeout of a wait.
     *
     * @param ownTimeoutNs that of the waiting call, or 0.
     */
    void check(final long waitedNs, final long ownTimeoutNs) {
        final long silentNs = isSilent ? Math.min(waitedNs, clock.nanoTime() - silentSinceNs) : 0;
        if (ownTimeoutNs != 0 && silentNs >= ownTimeoutNs) {
            throw CallDeadline.after(ownTimeoutNs).failure();
        }
        if (silentNs >= timeoutNs) {
            throw new KeyValueException(ReplyStatus.UNAVAILABLE);
        }
    }

    /** Returns true if a close, which calls this all the while it waits, should leave the rest to expiry. */
    synchronized boolean endsCloseWait() {
        final long nowNs = clock.nanoTime();
        if (isAnsweredSinceCheck || nowNs - closeCheckedNs > CLOSE_GAP_NS) {
            isAnsweredSinceCheck = false;
            closeStartNs = nowNs;
        }
        closeCheckedNs = nowNs;
        return nowNs - closeStartNs >= Math.min(CLOSE_WAIT_NS, timeoutNs);
    }
}
