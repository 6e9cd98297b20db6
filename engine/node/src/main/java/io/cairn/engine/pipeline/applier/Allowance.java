package io.cairn.engine.pipeline.applier;

import java.util.concurrent.TimeUnit;

/** Makes the room that is left of one resource last for a given time. Owner: the Applier. */
final class Allowance {
    static final long PAUSE_MAX_NS = TimeUnit.SECONDS.toNanos(1);
    /** Shorter pauses are accumulated, because a thread cannot sleep accurately for less than this. */
    private static final long DEBT_MAX_NS = TimeUnit.MILLISECONDS.toNanos(1);

    private boolean isActive;
    /** The amount used in excess of the rate, as of {@link #updatedNs}. They are forgiven {@link #PAUSE_MAX_NS} after the last charge. */
    private double debt;
    private long updatedNs;
    private long chargedNs;

    boolean admits(final long room, final long horizonNs, final long nowNs) {
        final double perNs = (double)room / Math.max(1, horizonNs);
        debt = !isActive || nowNs - chargedNs >= PAUSE_MAX_NS ? 0 : Math.max(0, debt - (nowNs - updatedNs) * perNs);
        updatedNs = nowNs;
        isActive = true;
        return debt <= DEBT_MAX_NS * perNs;
    }

    boolean lift() {
        isActive = false;
        return true;
    }

    boolean isActive() {
        return isActive;
    }

    /** @param durationNs how long it took to use the amount, which is no part of the pause. */
    void charge(final long amount, final long durationNs) {
        if (isActive) {
            debt += Math.max(0, amount);
            chargedNs = updatedNs + durationNs;
        }
    }
}
