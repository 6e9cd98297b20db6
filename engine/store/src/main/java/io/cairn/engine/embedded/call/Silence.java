package io.cairn.engine.embedded.call;

import io.cairn.engine.client.KeyValueException;
import io.cairn.engine.client.ReplyStatus;
import org.agrona.concurrent.NanoClock;

import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/**
 * Tells an outage from a slow cluster, for those waits of a remote client that have no request's deadline. All its stores and leases share one.
 * Thread-safe.
 */
public final class Silence {
    /** How long a close waits without a leader. Longer than an ordinary failover. */
    private static final long CLOSE_WAIT_NS = TimeUnit.SECONDS.toNanos(3);
    /** Closes that follow each other within this time share their wait. */
    private static final long CLOSE_GAP_NS = TimeUnit.SECONDS.toNanos(1);

    private final NanoClock clock;
    private final long timeoutNs;
    private final LongSupplier leaderContacts;
    /** True from when a call waits until the next answer to any call. The rounds of all connections write these three. */
    private volatile boolean isSilent;
    private volatile long silentSinceNs;
    private volatile boolean isAnsweredSinceCheck = true;
    /** Guarded by this object's monitor. */
    private long closeStartNs;
    private long closeCheckedNs;
    private long contactCount;
    private long contactNs;

    /**
     * @param timeoutNs the client's timeout.
     * @param leaderContacts returns a number that grows while the client hears from a leader.
     */
    public Silence(final NanoClock clock, final long timeoutNs, final LongSupplier leaderContacts) {
        this.clock = clock;
        this.timeoutNs = timeoutNs;
        this.leaderContacts = leaderContacts;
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

    public long timeoutNs() {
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
        final long contacts = leaderContacts.getAsLong();
        if (contacts != contactCount || closeStartNs == nowNs) {
            contactCount = contacts;
            contactNs = nowNs;
        }
        closeCheckedNs = nowNs;
        return nowNs - contactNs >= CLOSE_WAIT_NS || nowNs - closeStartNs >= timeoutNs;
    }
}
